//! The snippets of the manual of 2cbe69e3, and each Rust name that its prose mentions. Do not edit: this has to compile.
//! The snippets that are lines of a template are in `programs.tar.gz`.

use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply};
use fencepost::model::{Mono, Preset, ServiceLevel, Span, Token};
use fencepost::raft::{RaftLog, ReplicatedState, service};
use fencepost::sim::{MessageLabel, ReportedState, Server, Service, SimEnv, SimSystem};
use fencepost::store::{self, Expect, Store, Version};
use fencepost::stores::{Purpose, kv::KeyValue};
use fencepost::{consul::system as _, etcd::system as _, paxos::system as _, raft::system as _, zookeeper::system as _};
use fencepost::{history, redis, redis_failover::system as _, redlock::system as _};
use fencepost_io::fs::{File, OpenOptions};
use fencepost_io::net::{TcpListener, TcpStream};
use fencepost_io::{attempt_id, instant, mono, report_holder, report_leader, report_state};
use fencepost_io::{report_ack, report_applied, report_freed, report_log, report_recovered, report_snapshot, report_vote};
use fencepost_tokio::{AcquireError, LockGuard, LockSetup, Locks, Sentinels};
use fencepost_tokio::{lock as _, model as _, stores as _};
use fencepost_tokio::redis::{RedisLock, RedisSettings, WaitBy};
use fencepost_tokio::{redis_failover::FailoverSettings, redlock::{RedlockLock, RedlockSettings}};
use std::time::Duration;

fn on_redis() -> impl SimSystem {
    let system = redis::system(RedisLock::new).with_settings(&["fencing"]);
    let _keyed = |keys| redis::system(RedisLock::new).keyed(keys);
    let _projected = |make| redis::system(RedisLock::new).with_projection(make);
    system.with_descriptor(|descriptor| {
        let _ = |settings| (descriptor.features)(settings).service_level;
        descriptor
    })
}

fn in_a_test() {
    fencepost::verify("mine", on_redis()).assert_held();
    fencepost::scenario("scenarios").variant("mine", on_redis()).assert_expected();
}

fn on_a_store<MyLock: Lock>(new: fn(SimEnv, store::SimStore, Span) -> MyLock) -> Service {
    fencepost::store::service(new).with_tokens()
}

async fn calls_of_a_store(store: impl Store, until: Mono) -> bool {
    let expect = match store.get(Purpose::Release, "key", until).await {
        Reply::Done(Some(object)) if object.value.is_empty() => Expect::Version(object.version),
        Reply::Done(Some(_)) => Expect::Anything,
        Reply::Done(None) => Expect::Absent,
        Reply::Unknown | Reply::Refused => return false,
    };
    let _: Reply<Option<Version>> = store.put(Purpose::Release, "key", "value", expect, until).await;
    matches!(store.delete(Purpose::Release, "key", Expect::Anything, until).await, Reply::Done(true))
}

fn calls_of_a_client(request: AcquireRequest, deadline: Mono) -> Acquired<u64> {
    let _ = (&request.name, &request.wait_until, &request.mode, &request.held);
    let _ = [Extended::Until(Some(deadline)), Extended::NotHeld, Extended::Unreachable, Extended::Unknown];
    let _ = [Released::Released, Released::NotHeld, Released::Unknown];
    Acquired::Granted(Grant::new(attempt_id(), Lease::until(Some(deadline)), Some(Token(1))))
}

fn sleeping_and_presets<E: Env>() {
    let _ = (E::sleep_until_retry, Preset::MAY_HIDE_HARM);
}

fn own_servers(service: Service) -> Service {
    let _ = MessageLabel::ACQUIRE;
    let service = service.with_tokens().with_leader().without_extend().tolerating_corruption().tolerating_wipe();
    service.with_invariant("one-serves", |servers: &[ReportedState<bool>]| {
        let count = servers.iter().filter(|it| it.is_alive && *it.state).count();
        if count > 1 { Err(format!("{count} servers serve")) } else { Ok(()) }
    })
}

async fn in_production() -> Result<(), Box<dyn std::error::Error>> {
    let url = std::env::args().nth(1).ok_or("name a server, such as redis://127.0.0.1:6379")?;
    let settings = RedisSettings { fencing: true, renew: Some(Span::from_secs(3)), ..Default::default() };
    let locks = LockSetup::redis(url, settings)?.spawn()?;

    let guard = locks.acquire("orders", Duration::from_secs(5)).await?;
    println!("token {:?}", guard.token());
    tokio::select! {
        biased;
        why = guard.lost() => return Err(why.into()),
        () = tokio::time::sleep(Duration::from_secs(15)) => {} // your work
    }
    println!("{:?}", guard.release().await);
    Ok(())
}

fn production_in_prose(urls: [&str; 3], error: AcquireError) -> Result<bool, Box<dyn std::error::Error>> {
    let sentinels = || Sentinels::new(urls, "mymaster")?.with_primary_login("rediss://primary");
    let _ = LockSetup::sentinel(sentinels()?, FailoverSettings::default())?;
    let _ = LockSetup::redlock(urls, RedlockSettings::default())?;
    let _ = LockSetup::custom_redis(urls[0], RedisSettings::default(), RedisLock::new)?;
    let _ = LockSetup::custom_sentinel(sentinels()?, FailoverSettings::default(), RedisLock::new)?;
    let _ = LockSetup::custom_redlock(urls, RedlockSettings::default(), RedlockLock::new)?;
    let _ = (Locks::wait_for_releases, LockGuard::check, WaitBy::Notice);
    Ok(matches!(error, AcquireError::ReservedName { .. } | AcquireError::Stopped | AcquireError::Unknown { .. }))
}
