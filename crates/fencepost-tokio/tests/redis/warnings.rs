//! Failed renewals and lost locks are reported through `tracing`.

use crate::mock::mock;
use crate::servers::until;
use crate::{ONCE, patient};
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::RedisSettings;
use fencepost_tokio::redis_failover::FailoverSettings;
use fencepost_tokio::redlock::RedlockSettings;
use fencepost_tokio::{LockSetup, Sentinels};
use std::cell::RefCell;
use std::fmt::Debug;
use tokio::task::LocalSet;
use tracing::field::Field;
use tracing::{Event, Level, Metadata, Subscriber, span};

thread_local! {
    /// The fields of this thread's warnings.
    static LOG: RefCell<String> = RefCell::default();
}

struct Recorder;

impl Subscriber for Recorder {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        *metadata.level() == Level::WARN
    }

    fn event(&self, event: &Event<'_>) {
        event.record(&mut |field: &Field, value: &dyn Debug| {
            LOG.with_borrow_mut(|log| *log += &format!("{field}={value:?} "));
        });
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}

/// Holds a lock until something is logged, or until it is extended if `extends`. Returns the log.
async fn log_of(setup: LockSetup, extends: bool) -> String {
    let hold = async {
        let guard = setup.spawn_local().acquire("orders", ONCE).await.unwrap();
        match extends {
            true => assert_eq!(guard.extend().await, Ok(true)),
            false => until("a warning is logged", async || LOG.with_borrow(|log| !log.is_empty())).await,
        }
    };
    LocalSet::new().run_until(hold).await;
    LOG.take()
}

#[tokio::test]
async fn a_failed_renewal_is_a_warning_with_the_lock_and_the_cause() {
    tracing::subscriber::set_global_default(Recorder).unwrap();
    let redis = RedisSettings { renew: Some(Span::from_millis(5)), ..patient() };
    let RedisSettings { ttl, renew, command_timeout: node_timeout, .. } = redis;
    for (answer, expected) in
        [(":1", None), ("+QUEUED", Some("QUEUED")), (":0", Some("is lost lock=\"orders\""))]
    {
        let url = &*mock("+OK", answer).await;
        let failover = FailoverSettings { redis: redis.clone(), ..Default::default() };
        for setup in [
            LockSetup::redis(url, redis.clone()),
            LockSetup::sentinel(Sentinels::new([url], "shop").unwrap(), failover),
            LockSetup::redlock([url], RedlockSettings { ttl, renew, node_timeout, ..Default::default() }),
        ] {
            let log = log_of(setup.unwrap(), expected.is_none()).await;
            let has = |text| log.contains("did not renew the lease lock=\"orders\"") && log.contains(text);
            assert!(expected.map_or(log.is_empty(), has), "{answer}: {log}");
        }
    }
}
