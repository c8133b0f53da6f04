//! Connections that break, close, lead to a replica or are slow to open.

use crate::relay::Relay;
use crate::servers::{Redis, until};
use crate::{LONG, ONCE, patient, start};
use fencepost_tokio::LockSetup;
use fencepost_tokio::lock::Released;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::{RedisSettings, WaitBy};
use fencepost_tokio::redlock::RedlockSettings;
use std::time::Duration;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn an_acquire_goes_on_after_a_broken_connection() {
    for wait_by in [WaitBy::Polling, WaitBy::Notice] {
        let server = Redis::start().await;
        let relay = Relay::to(server.port).await;
        let locks =
            start(LockSetup::redis(relay.url(), RedisSettings { wait_by, fencing: true, ..patient() }));
        locks.acquire("orders", ONCE).await.unwrap().release().await;
        relay.set().breaks_after = Some("orders");
        assert_eq!(locks.acquire("orders", LONG).await.unwrap().token(), Some(3), "{wait_by:?}");
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn the_last_attempt_comes_when_the_wait_ends() {
    let (server, pause) = (Redis::start().await, Span::from_secs(60));
    for setup in [
        LockSetup::redis(server.url(), RedisSettings { retry_min: pause, retry_max: pause, ..patient() }),
        LockSetup::redlock(
            [server.url()],
            RedlockSettings { retry_min: pause, retry_max: pause, node_timeout: pause, ..Default::default() },
        ),
    ] {
        let locks = start(setup);
        server.ask::<()>("SET orders another PX 500").await;
        locks.acquire("orders", Duration::from_secs(1)).await.unwrap().release().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn an_answer_from_a_replica_opens_a_new_connection() {
    let (old, new) = (Redis::start().await, Redis::start().await);
    let relay = Relay::to(old.port).await;
    let locks = start(LockSetup::redis(relay.url(), patient()));
    locks.acquire("orders", ONCE).await.unwrap().release().await;
    old.ask::<()>(&format!("REPLICAOF 127.0.0.1 {}", new.port)).await;
    relay.set().target = new.port;
    let _guard = locks.acquire("orders", LONG).await.unwrap();
    assert!(new.ask::<bool>("EXISTS orders").await);
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_connection_that_was_closed_while_idle_costs_no_attempt() {
    let server = Redis::start().await;
    for url in [server.url(), server.socket_url()] {
        let local = tokio::task::LocalSet::new();
        let test = async {
            let locks = LockSetup::redis(url, patient()).unwrap().spawn_local();
            locks.acquire("orders", ONCE).await.unwrap().release().await;
            server.ask::<()>("CLIENT KILL TYPE normal").await;
            // The lock runs on this thread, so it has seen the end of its connection by the next answer.
            until("it is closed", async || server.count("connected_clients:").await == 1).await;
            locks.acquire("orders", ONCE).await.unwrap().release().await;
        };
        local.run_until(test).await;
    }
}

/// The login and the command each take more than half of the time-out.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn the_login_does_not_use_up_the_time_of_the_first_command() {
    let server = Redis::with("requirepass secret").await;
    let relay = Relay::to(server.port).await;
    relay.set().delay = Duration::from_secs(1);
    let settings = RedlockSettings { node_timeout: Span::from_millis(1_900), ..Default::default() };
    let locks = start(LockSetup::redlock([format!("redis://:secret@127.0.0.1:{}/1", relay.port)], settings));
    drop(locks.acquire("orders", ONCE).await.unwrap());
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_user_who_may_not_publish_can_release() {
    let server = Redis::with("user shop on >secret ~* resetchannels +@all").await;
    let settings = RedisSettings { wait_by: WaitBy::Notice, ..patient() };
    let locks = start(LockSetup::redis(format!("redis://shop:secret@127.0.0.1:{}", server.port), settings));
    let guard = locks.acquire("orders", ONCE).await.unwrap();
    let (next, released) = tokio::join!(locks.acquire("orders", LONG), guard.release());
    assert_eq!((released, next.is_ok()), (Released::Released, true));
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn no_error_shows_a_password() {
    let server = Redis::with("rename-command AUTH ''\nrename-command HELLO ''").await;
    // Redis repeats only the beginning of a long argument.
    for password in ["hunter2".to_owned(), "hunter2".repeat(40)] {
        for url in [
            format!("redis://:{password}@127.0.0.1:{}", server.port),
            format!("{}?pass={password}", server.socket_url()),
            format!("{}?pass={password}&protocol=resp3", server.socket_url()),
        ] {
            let error = start(LockSetup::redis(url, patient())).acquire("orders", ONCE).await.unwrap_err();
            assert!(
                !format!("{error} {error:?}").contains("hunter2") && error.to_string().contains('('),
                "{error}"
            );
        }
    }
}
