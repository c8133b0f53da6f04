//! Only the answer that a command is known to have grants or extends a lock.

use crate::mock::mock;
use crate::{ONCE, patient};
use fencepost_tokio::redis::{RedisSettings, WaitBy};
use fencepost_tokio::redis_failover::FailoverSettings;
use fencepost_tokio::redlock::RedlockSettings;
use fencepost_tokio::{AcquireError, LockSetup, Sentinels, SetupError};
use tokio::task::LocalSet;

const ANSWERS: [&str; 11] =
    ["+OK", ":1", ":0", ":-1", "+QUEUED", "+", "$2\r\nOK", "$1\r\n1", "*0", "*1\r\n+OK", "*2\r\n:1\r\n:1"];

/// Asks once. The lock's clean-ups end with the call.
async fn acquire(setup: Result<LockSetup, SetupError>) -> Result<(), AcquireError> {
    let attempt = async { setup.unwrap().spawn_local().acquire("orders", ONCE).await.map(drop) };
    LocalSet::new().run_until(attempt).await
}

#[tokio::test]
async fn an_unexpected_answer_is_no_grant() {
    for answer in ANSWERS {
        let url = &*mock(answer, answer).await;
        let redis = |fencing, wait_by| LockSetup::redis(url, RedisSettings { fencing, wait_by, ..patient() });
        let RedisSettings { ttl, command_timeout: node_timeout, .. } = patient();
        let failover = FailoverSettings { redis: patient(), ..Default::default() };
        for (setup, grant) in [
            (redis(false, WaitBy::Polling), "+OK"),
            (redis(false, WaitBy::Notice), "+OK"),
            (redis(true, WaitBy::Polling), ":1"),
            (redis(true, WaitBy::Notice), ":1"),
            (LockSetup::sentinel(Sentinels::new([url], "shop").unwrap(), failover), "+OK"),
            (LockSetup::redlock([url], RedlockSettings { ttl, node_timeout, ..Default::default() }), "+OK"),
        ] {
            match acquire(setup).await {
                Err(AcquireError::Unknown { cause: Some(cause) }) if answer != grant => {
                    assert!(cause.contains("unexpected answer"), "{answer:?}: {cause}");
                }
                result => assert_eq!((result, answer), (Ok(()), grant)),
            }
        }
    }
}

#[tokio::test]
async fn an_unexpected_answer_confirms_no_replica() {
    for answer in ANSWERS {
        let sentinels = Sentinels::new([mock("+OK", answer).await], "shop").unwrap();
        let mut settings = FailoverSettings { redis: patient(), ..Default::default() };
        settings.replicas.wait = 1;
        assert_eq!(
            acquire(LockSetup::sentinel(sentinels, settings)).await.is_ok(),
            answer == ":1",
            "{answer:?}"
        );
    }
}

#[tokio::test]
async fn an_unexpected_answer_is_no_extension() {
    for answer in ANSWERS {
        let setup = LockSetup::redis(mock("+OK", answer).await, patient()).unwrap();
        let extend = async { setup.spawn_local().acquire("orders", ONCE).await.unwrap().extend().await };
        let expected = (answer != ":0").then_some(answer == ":1");
        assert_eq!(LocalSet::new().run_until(extend).await.ok(), expected, "{answer:?}");
    }
}
