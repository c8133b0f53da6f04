use crate::servers::{Redis, until};
use crate::{LONG, ONCE, contend, orders, patient, start, tokens_up_to};
use fencepost_tokio::lock::Released;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::{RedisLock, RedisSettings, WaitBy};
use fencepost_tokio::redis_failover::{FailoverSettings, ReplicaSettings};
use fencepost_tokio::{LockSetup, Sentinels};

struct Group {
    primary: Redis,
    replica: Redis,
    sentinels: Vec<Redis>,
}

impl Group {
    async fn start() -> Group {
        let primary = Redis::start().await;
        let replica = Redis::with(&format!("replicaof 127.0.0.1 {}", primary.port)).await;
        let is_linked = async || primary.ask::<String>("INFO replication").await.contains("state=online");
        until("the replica follows", is_linked).await;
        let config = format!(
            "sentinel monitor shop 127.0.0.1 {} 2\n\
             sentinel down-after-milliseconds shop 2000\nsentinel failover-timeout shop 3000",
            primary.port
        );
        let mut sentinels = Vec::new();
        for _ in 0..3 {
            sentinels.push(Redis::with(&config).await);
        }
        for sentinel in &sentinels {
            let knows_all = async || sentinel.ask::<String>("INFO").await.contains("slaves=1,sentinels=3");
            until("the sentinels know the group", knows_all).await;
        }
        Group { primary, replica, sentinels }
    }

    fn sentinels(&self, name: &str) -> Sentinels {
        Sentinels::new(self.sentinels.iter().map(Redis::url), name).unwrap()
    }
}

fn settings(wait: usize, wait_timeout: Span) -> FailoverSettings {
    let redis = RedisSettings { fencing: true, wait_by: WaitBy::Notice, ..patient() };
    FailoverSettings { redis, replicas: ReplicaSettings { wait, wait_timeout, ..Default::default() } }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_lock_and_its_tokens_survive_a_failover() {
    let mut group = Group::start().await;
    let copied = start(LockSetup::sentinel(group.sentinels("shop"), settings(1, Span::from_secs(30))));
    let plain = start(LockSetup::custom_sentinel(
        group.sentinels("shop"),
        settings(0, Span::from_secs(30)),
        RedisLock::new,
    ));
    assert_eq!(contend(&[copied.clone(), plain.clone()], orders).await, tokens_up_to(80));
    let guard = copied.acquire("orders", LONG).await.unwrap();
    group.primary.kill();

    // A promotion closes the connections of all clients.
    let is_promoted =
        async || group.replica.try_ask("INFO").await.is_ok_and(|it: String| it.contains("role:master"));
    until("the replica is promoted", is_promoted).await;
    let is_held =
        async || plain.acquire("orders", ONCE).await.unwrap_err().to_string().contains("somebody else");
    until("the client finds the new primary", is_held).await;
    assert_eq!(guard.release().await, Released::Released);
    let next = plain.acquire("orders", LONG).await.unwrap();
    assert_eq!(next.token(), Some(82));

    // The new primary has no replica that could confirm a write. The first sentinel is not needed.
    group.sentinels[0].kill();
    let strict = start(LockSetup::sentinel(group.sentinels("shop"), settings(1, Span::from_millis(20))));
    let error = strict.acquire("invoices", ONCE).await.unwrap_err();
    assert!(error.to_string().contains("too few replicas"), "{error}");
    until("the key is deleted", async || !group.replica.ask::<bool>("EXISTS invoices").await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn no_lock_comes_from_a_replica_or_an_unknown_group() {
    let primary = Redis::start().await;
    let replica = Redis::with(&format!("replicaof 127.0.0.1 {}", primary.port)).await;
    let sentinel = Redis::with(&format!("sentinel monitor stale 127.0.0.1 {} 2", replica.port)).await;
    let redis = RedisSettings { command_timeout: Span::from_millis(150), ..patient() };
    let through = |name: &str| {
        let settings = FailoverSettings { redis: redis.clone(), ..Default::default() };
        start(LockSetup::sentinel(Sentinels::new([sentinel.url()], name).unwrap(), settings))
    };
    for (locks, cause) in [
        (through("stale"), "it is not the primary"),
        (through("other"), "it monitors no `other`"),
        (start(LockSetup::redis(replica.url(), patient())), "READONLY"),
    ] {
        until(cause, async || locks.acquire("orders", ONCE).await.unwrap_err().to_string().contains(cause))
            .await;
    }
}
