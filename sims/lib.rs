//! The locks and workloads that ship with fencepost.
//!
//! Each system has a folder in `locks` with its data sheet (`descriptor`), its algorithm (`lock`), the code
//! that derives tenures from store events (`projection`), and a README of what is modelled and what
//! is left out. The servers are models of real ones. They are under `stores`, one folder for each
//! kind of store, and know nothing about locks.
//!
//! To add a lock here, add its folder and its `pub mod` line to `locks/mod.rs`. To add a lock from your own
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
//!
//! **Features.** `simulator` is on by default. Without it, only the clients of the locks on Redis and their port
//! remain, which is all that a program on real servers needs. They then have no planted defects.

#![cfg_attr(
    not(feature = "simulator"),
    allow(
        dead_code,
        unused_imports,
        unused_labels,
        reason = "the clients share their files with helpers of the simulator"
    )
)]

#[macro_use]
mod data_sheet;
mod locks;
#[cfg(feature = "simulator")]
pub mod presets;
mod shared;
#[cfg(feature = "simulator")]
pub mod store;
pub mod stores;
#[cfg(feature = "simulator")]
pub mod workloads;

pub use data_sheet::enabled_defects::EnabledDefects;
#[cfg(feature = "simulator")]
pub use locks::external::ExternalSystem;
#[cfg(feature = "simulator")]
pub use locks::quorum as paxos;
pub use locks::*;
#[cfg(feature = "simulator")]
pub use shared::system_parts::SystemParts;

#[cfg(feature = "simulator")]
use fencepost_sweep::{COMPARISON, Catalogue, FOUR_LOCKS, LockList};
#[cfg(feature = "simulator")]
use include_dir::{Dir, include_dir};

/// The name and the files of each suite of scenarios. They are embedded, so that `fencepost run classics`
/// works without a checkout.
#[cfg(feature = "simulator")]
static SUITES: &[(&str, Dir<'_>)] = include!(concat!(env!("OUT_DIR"), "/suites.rs"));

#[cfg(feature = "simulator")]
const SYSTEMS: &[shared::system_parts::Systems] = include!(concat!(env!("OUT_DIR"), "/systems.rs"));

/// The text of `explain.txt` in each folder of locks, for `fencepost explain`.
#[cfg(feature = "simulator")]
pub const EXPLANATIONS: &[&str] = include!(concat!(env!("OUT_DIR"), "/explanations.rs"));

/// The name and the text of each file of the suite that a team starts from. It is copied, and so not built in.
#[cfg(feature = "simulator")]
pub fn team_suite() -> impl Iterator<Item = (&'static std::path::Path, &'static str)> {
    static FILES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../scenarios/team");
    FILES.files().map(|file| (file.path(), file.contents_utf8().expect("TOML is UTF-8")))
}

/// Returns all locks, workloads, presets and scenarios that ship.
#[cfg(feature = "simulator")]
pub fn catalogue() -> Catalogue {
    let comparison = LockList { name: COMPARISON, text: include_str!("lock_lists/comparison.toml") };
    let four_locks = LockList { name: FOUR_LOCKS, text: include_str!("lock_lists/four_locks.toml") };
    let grid = LockList { name: "grid", text: include_str!("lock_lists/grid.toml") };
    let mut catalogue =
        Catalogue::new().with_lock_list(comparison).with_lock_list(four_locks).with_lock_list(grid);
    for system in SYSTEMS.iter().copied().flatten().map(|make| make()) {
        catalogue = catalogue.with(system.descriptor.name, shared::system_parts::Shipped(system));
    }
    for (suite, folder) in SUITES {
        for file in folder.files().filter(|file| file.path().extension().is_some_and(|it| it == "toml")) {
            let path = format!("{suite}/{}", file.path().display()).leak();
            catalogue = catalogue.with_scenario(path, file.contents_utf8().expect("TOML is UTF-8"));
        }
    }
    let use_cases = fencepost_model::UseCase::ALL.iter().map(|(it, ..)| workloads::UseCaseWorkload(*it));
    let catalogue = workloads::BASIC
        .into_iter()
        .chain([workloads::IN_STEP, workloads::STATUS_CALLS])
        .fold(catalogue, Catalogue::with_workload);
    let catalogue = use_cases.fold(catalogue, Catalogue::with_workload);
    presets::ALL.iter().copied().fold(catalogue, Catalogue::with_preset).mark_as_shipped()
}
