//! The locks and workloads that ship with fencepost.
//!
//! Each system has a folder with its data sheet (`descriptor`), its algorithm (`lock`), the code
//! that derives tenures from store events (`projection`), and a README of what is modelled and what
//! is left out. The servers are models of real ones. They are under `stores`, one folder for each
//! kind of store, and know nothing about locks.
//!
//! To add a lock here, add its folder and a line in [`catalogue`]. To add a lock from your own
//! crate, write it against a port, such as [`KeyValue`](stores::kv::KeyValue), and pass it to the
//! system that has these servers.
//!
//! ```
//! use fencepost_catalogue::{catalogue, redis};
//!
//! // Pass the constructor of your own lock instead of `RedisLock::new`.
//! let with_mine = catalogue().with("mine", redis::system(redis::RedisLock::new));
//! assert_eq!(with_mine.external_locks().collect::<Vec<_>>(), ["mine"]);
//! assert!(with_mine.system("raft").is_some());
//! ```

#[macro_use]
mod declare;
mod background_renewal;
pub mod consul;
mod contender_queue;
pub mod coordinator;
pub mod dynamodb;
mod enabled_defects;
pub mod etcd;
mod external;
pub mod file;
mod holder_rows;
pub mod kubernetes;
mod late_writes;
mod lease;
pub mod naive;
pub mod optimistic;
mod owner_claims;
pub mod paxos;
mod polling;
pub mod presets;
pub mod raft;
mod recipe;
pub mod redis;
pub mod redis_failover;
pub mod redlock;
mod session;
pub mod sql_session;
pub mod sql_table;
pub mod stores;
mod system_parts;
pub mod trivial;
pub mod workloads;
pub mod zookeeper;

pub use enabled_defects::EnabledDefects;

use fencepost_explore::{COMPARISON, Catalogue, LockList};

/// The path below `scenarios/` and the text of every scenario that ships, sorted by path. They are
/// embedded, so that `fencepost run classics` works without a checkout.
const SCENARIOS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/scenarios.rs"));

/// Returns all locks, workloads, presets and scenarios that ship.
pub fn catalogue() -> Catalogue {
    let locks = Catalogue::new()
        .with("none", trivial::NoLock)
        .with("always", trivial::FixedAnswer::ALWAYS)
        .with("never", trivial::FixedAnswer::NEVER)
        .with("redis", redis::shipped())
        .with("redlock", redlock::shipped())
        .with("naive-quorum", naive::shipped())
        .with("paxos", paxos::shipped())
        .with("raft", raft::shipped())
        .with("etcd", etcd::shipped())
        .with("zookeeper", zookeeper::shipped())
        .with("consul", consul::shipped())
        .with("kubernetes", kubernetes::shipped())
        .with("dynamodb", dynamodb::shipped())
        .with("coordinator", coordinator::shipped())
        .with("file", file::shipped())
        .with("optimistic", optimistic::shipped())
        .with("redis-failover", redis_failover::shipped())
        .with("redis-semaphore", redis::recipes::semaphore())
        .with("redis-rwlock", redis::recipes::read_write())
        .with("zookeeper-semaphore", zookeeper::recipes::semaphore())
        .with("zookeeper-rwlock", zookeeper::recipes::read_write())
        .with("etcd-rwlock", etcd::read_write::system())
        .with("consul-semaphore", consul::semaphore::system())
        .with("postgres-advisory", sql_session::SqlSessionLock::Advisory)
        .with("mysql-get-lock", sql_session::SqlSessionLock::GetLock)
        .with("sql-for-update", sql_session::SqlSessionLock::ForUpdate)
        .with("sql-row", sql_table::SqlTableLock::Row)
        .with("sql-lease", sql_table::SqlTableLock::Lease)
        .with_lock_list(LockList { name: COMPARISON, text: include_str!("comparison.toml") })
        .with_workload(workloads::RegisterWorkload)
        .with_workload(workloads::CounterWorkload)
        .with_workload(workloads::NestedWorkload);
    let use_cases = fencepost_model::UseCase::ALL.iter().map(|(it, ..)| workloads::UseCaseWorkload(*it));
    let locks = use_cases.fold(locks, Catalogue::with_workload);
    let locks = presets::ALL.iter().fold(locks, |catalogue, preset| catalogue.with_preset(*preset));
    let scenarios = SCENARIOS.iter();
    scenarios.fold(locks.mark_as_shipped(), |catalogue, (path, text)| catalogue.with_scenario(path, text))
}
