//! Tests the client against the Sentinel client specification, and against that of `WAIT`.

use crate::relay::Relay;
use crate::servers::{Redis, until};
use crate::{LONG, ONCE, patient, start};
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::RedisSettings;
use fencepost_tokio::redis_failover::{FailoverSettings, ReplicaSettings};
use fencepost_tokio::{LockSetup, Locks, Sentinels};
use std::time::Duration;

fn client(sentinels: &[String], redis: RedisSettings, wait: usize) -> Locks {
    let replicas = ReplicaSettings { wait, wait_timeout: Span::from_secs(1), ..Default::default() };
    let sentinels = Sentinels::new(sentinels.to_vec(), "shop").unwrap();
    start(LockSetup::sentinel(sentinels, FailoverSettings { redis, replicas }))
}

/// Starts a sentinel that never replaces the primary.
async fn sentinel_of(port: u16) -> Redis {
    let config = format!("sentinel monitor shop 127.0.0.1 {port} 2");
    Redis::with(&config).await
}

/// Makes the sentinel name another primary. The old one is not told, as after a partition or a crash.
async fn name_primary(sentinel: &Redis, primary: &Redis) {
    sentinel.ask::<()>("SENTINEL REMOVE shop").await;
    sentinel.ask::<()>(&format!("SENTINEL MONITOR shop 127.0.0.1 {} 2", primary.port)).await;
}

async fn replica_of(primary: &Redis, port: u16) -> Redis {
    let replica = Redis::with(&format!("replicaof 127.0.0.1 {port}")).await;
    let is_linked = async || primary.ask::<String>("INFO replication").await.contains("state=online");
    until("the replica follows", is_linked).await;
    replica
}

async fn warm_up(locks: &Locks) {
    locks.acquire("invoices", LONG).await.unwrap().release().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn an_idle_client_does_not_go_back_to_a_replaced_primary() {
    let (mut old, new) = (Redis::start().await, Redis::start().await);
    let sentinel = sentinel_of(old.port).await;
    let [idle, other] = [(); 2].map(|()| client(&[sentinel.url()], patient(), 0));
    warm_up(&idle).await;
    old.kill();
    name_primary(&sentinel, &new).await;
    let _guard = other.acquire("orders", LONG).await.unwrap();
    tokio::time::sleep(Duration::from_millis(200)).await;
    assert!(old.launch().await);
    idle.acquire("orders", ONCE).await.unwrap_err();
    assert!(!old.ask::<bool>("EXISTS orders").await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_client_leaves_a_primary_that_has_lost_its_replicas() {
    let (old, new) = (Redis::start().await, Redis::start().await);
    let (replica, sentinel) = (replica_of(&old, old.port).await, sentinel_of(old.port).await);
    let locks = client(&[sentinel.url()], patient(), 1);
    warm_up(&locks).await;
    name_primary(&sentinel, &new).await;
    replica.ask::<()>(&format!("REPLICAOF 127.0.0.1 {}", new.port)).await;
    let _guard = locks.acquire("orders", LONG).await.unwrap();
    assert!(new.ask::<bool>("EXISTS orders").await);
}

/// Redis 7.0 also waits for the writes of other connections, so only the number of writes shows the fault there.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_repeated_acquire_writes_before_it_waits() {
    let primary = Redis::start().await;
    let (front, link) = (Relay::to(primary.port).await, Relay::to(primary.port).await);
    let (_replica, sentinel) = (replica_of(&primary, link.port).await, sentinel_of(front.port).await);
    let locks = client(&[sentinel.url()], RedisSettings { command_retries: 1, ..patient() }, 1);
    warm_up(&locks).await;
    primary.ask::<()>("CONFIG RESETSTAT").await;
    link.set().drops_replies = true;
    front.set().breaks_after = Some("orders");
    let error = locks.acquire("orders", ONCE).await.unwrap_err();
    assert!(error.to_string().contains("too few replicas"), "{error}");
    assert_eq!(primary.count("cmdstat_set:calls=").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn slow_and_silent_sentinels_do_not_stop_an_acquire() {
    let primary = Redis::start().await;
    let sentinel = sentinel_of(primary.port).await;
    let (silent, slow) = (Relay::to(sentinel.port).await, Relay::to(sentinel.port).await);
    silent.set().drops_replies = true;
    for (delay, command_timeout) in [(150, 100), (800, 60_000)] {
        slow.set().delay = Duration::from_millis(delay);
        let settings = RedisSettings { command_timeout: Span::from_millis(command_timeout), ..patient() };
        let locks = client(&[silent.url(), slow.url()], settings, 0);
        locks.acquire(format!("order-{delay}"), Duration::from_secs(50)).await.unwrap().release().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_burst_of_waits_leaves_few_connections() {
    let primary = Redis::start().await;
    let (_replica, sentinel) = (replica_of(&primary, primary.port).await, sentinel_of(primary.port).await);
    let locks = client(&[sentinel.url()], patient(), 1);
    primary.ask::<()>("CLIENT PAUSE 120000 WRITE").await;
    let burst = tokio::task::JoinSet::from_iter((0..100).map(|number| {
        let locks = locks.clone();
        async move { locks.acquire(format!("order-{number}"), LONG).await.unwrap().release().await }
    }));
    until("all acquires wait", async || primary.count("blocked_clients:").await >= 100).await;
    primary.ask::<()>("CLIENT UNPAUSE").await;
    burst.join_all().await;
    until("most connections close", async || primary.count("connected_clients:").await < 40).await;
}
