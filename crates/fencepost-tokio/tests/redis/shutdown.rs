//! A program can wait for its releases before it ends.

use crate::servers::Redis;
use crate::{LONG, ONCE, patient, start};
use fencepost_tokio::LockSetup;
use fencepost_tokio::lock::Released;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::RedisSettings;
use std::time::Duration;

const SHORT: Duration = Duration::from_millis(30);

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn the_wait_ends_when_the_key_of_a_dropped_guard_is_gone() {
    let server = Redis::start().await;
    for renew in [None, Some(Span::from_secs(300))] {
        let locks = start(LockSetup::redis(server.url(), RedisSettings { renew, ..patient() }));
        assert!(locks.wait_for_releases(ONCE).await);
        let guard = locks.acquire("orders", ONCE).await.unwrap();
        assert!(!locks.wait_for_releases(SHORT).await);
        server.ask::<()>("CLIENT PAUSE 120000 WRITE").await;
        drop(guard);
        assert!(!locks.wait_for_releases(SHORT).await);
        let unpause = server.ask::<()>("CLIENT UNPAUSE");
        assert_eq!(
            tokio::join!(locks.wait_for_releases(LONG), locks.wait_for_releases(LONG), unpause),
            (true, true, ())
        );
        assert!(!server.ask::<bool>("EXISTS orders").await);
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_release_that_is_repeated_in_the_background_is_pending() {
    let server = Redis::start().await;
    let locks = start(LockSetup::redis(server.url(), patient()));
    let guard = locks.acquire("orders", ONCE).await.unwrap();
    server.ask::<()>("CONFIG SET min-replicas-to-write 1").await;
    assert_eq!(guard.release().await, Released::Unreachable);
    assert!(!locks.wait_for_releases(SHORT).await);
}
