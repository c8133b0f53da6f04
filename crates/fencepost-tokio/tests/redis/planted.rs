//! The simulator's planted defects do the same damage on a real server, and the correct lock does none.
//! They take effect only in a build with the simulator, such as that of the whole workspace.

use crate::servers::{Redis, until};
use crate::{LONG, ONCE, patient, start};
use fencepost_catalogue::EnabledDefects;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::{RedisDefect, RedisLock, RedisSettings};
use fencepost_tokio::redis_failover::FailoverSettings;
use fencepost_tokio::redlock::{RedlockDefect, RedlockSettings};
use fencepost_tokio::{AcquireError, LockSetup, Locks, Sentinels};

/// The correct settings and those with the defect, each with whether the defect takes effect.
fn twins(settings: RedisSettings, defect: RedisDefect) -> [(RedisSettings, bool); 2] {
    let defects =
        EnabledDefects::named(RedisDefect::SPECS, &[RedisDefect::SPECS[defect as usize].name.into()]);
    [settings.clone(), settings.with(defects)].map(|it| (it.clone(), it.has(defect)))
}

/// Gives the settings directly to the lock, because the setup refuses defects.
fn start_unchecked(server: &Redis, settings: RedisSettings) -> Locks {
    start(LockSetup::custom_redis(server.url(), patient(), |env, store, _| {
        RedisLock::new(env, store, settings)
    }))
}

#[test]
fn settings_with_a_planted_bug_are_refused() {
    let named = |specs| EnabledDefects::named(specs, &["ttl-from-response".to_owned()]);
    let (url, redis) = ("redis://unused", patient().with(named(RedisDefect::SPECS)));
    let sentinels = Sentinels::new([url], "shop").unwrap();
    for setup in [
        LockSetup::redis(url, redis.clone()),
        LockSetup::sentinel(sentinels, FailoverSettings { redis, ..Default::default() }),
        LockSetup::redlock([url], RedlockSettings::default().with(named(RedlockDefect::SPECS))),
    ] {
        let error = setup.unwrap_err().to_string();
        assert!(error.contains("`ttl-from-response` is available only in the simulator"), "{error}");
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_release_deletes_the_key_of_the_next_holder() {
    for defect in [RedisDefect::ReleaseNoOwnerCheck, RedisDefect::ConstantOwnerToken] {
        for (settings, is_planted) in twins(patient(), defect) {
            let server = Redis::start().await;
            let locks = start_unchecked(&server, settings);
            let former = locks.acquire("orders", ONCE).await.unwrap();
            server.ask::<()>("DEL orders").await;
            let _next = locks.acquire("orders", ONCE).await.unwrap();
            former.release().await;
            assert_eq!(locks.acquire("orders", ONCE).await.is_ok(), is_planted, "{defect:?}");
        }
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_extension_misses_the_loss() {
    for (settings, is_planted) in twins(patient(), RedisDefect::ExtendFalseSuccess) {
        let server = Redis::start().await;
        let guard = start_unchecked(&server, settings).acquire("orders", ONCE).await.unwrap();
        server.ask::<()>("SET orders another").await;
        assert_eq!(guard.extend().await.is_ok(), is_planted);
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_acquire_leaves_its_key_after_a_time_out() {
    let settings = RedisSettings { command_timeout: Span::from_secs(1), ..patient() };
    for (settings, is_planted) in twins(settings, RedisDefect::AmbiguousAcquireAbandoned) {
        let server = Redis::start().await;
        let locks = start_unchecked(&server, settings);
        let _connected = locks.acquire("invoices", LONG).await.unwrap();
        server.signal("STOP");
        let error = locks.acquire("orders", ONCE).await.unwrap_err();
        server.signal("CONT");
        assert_eq!(matches!(error, AcquireError::Unknown { .. }), !is_planted, "{error}");
        let is_executed =
            async || server.ask::<String>("INFO commandstats").await.contains("cmdstat_set:calls=2,");
        until("the acquire is executed", is_executed).await;
        until("the key is as expected", async || server.ask::<bool>("EXISTS orders").await == is_planted)
            .await;
    }
}
