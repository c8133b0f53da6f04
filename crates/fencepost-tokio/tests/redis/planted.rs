//! The simulator's planted defects do the same damage on a real server, and the correct lock does none.

use crate::servers::{Redis, until};
use crate::{LONG, ONCE, patient, start};
use fencepost_catalogue::EnabledDefects;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::{RedisDefect, RedisSettings};
use fencepost_tokio::{AcquireError, LockSetup};

/// The correct settings with `false`, and those with the defect with `true`.
fn twins(settings: RedisSettings, defect: &str) -> [(RedisSettings, bool); 2] {
    let defects = EnabledDefects::named(RedisDefect::SPECS, &[defect.to_owned()]);
    [(settings.clone(), false), (settings.with(defects), true)]
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_release_deletes_the_key_of_the_next_holder() {
    for defect in ["release-no-owner-check", "constant-owner-token"] {
        for (settings, is_planted) in twins(patient(), defect) {
            let server = Redis::start().await;
            let locks = start(LockSetup::redis(server.url(), settings));
            let former = locks.acquire("orders", ONCE).await.unwrap();
            server.ask::<()>("DEL orders").await;
            let _next = locks.acquire("orders", ONCE).await.unwrap();
            former.release().await;
            assert_eq!(locks.acquire("orders", ONCE).await.is_ok(), is_planted, "{defect}");
        }
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_extension_misses_the_loss() {
    for (settings, is_planted) in twins(patient(), "extend-false-success") {
        let server = Redis::start().await;
        let guard = start(LockSetup::redis(server.url(), settings)).acquire("orders", ONCE).await.unwrap();
        server.ask::<()>("SET orders another").await;
        assert_eq!(guard.extend().await.is_ok(), is_planted);
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_acquire_leaves_its_key_after_a_time_out() {
    let settings = RedisSettings { command_timeout: Span::from_secs(1), ..patient() };
    for (settings, is_planted) in twins(settings, "ambiguous-acquire-abandoned") {
        let server = Redis::start().await;
        let locks = start(LockSetup::redis(server.url(), settings));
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
