//! Operations on Redis with Sentinel, each followed by its cure.

use super::model::Model;
use super::process::RealInstant;
use super::redis_client::{RedisClient, TIMEOUT, call};
use super::redis_cluster::RedisCluster;
use super::story::{
    HARMLESS, LEASE_ENDS, LOCK_IS_FORGOTTEN, LONG_LEASE, NO_NEW_GRANTS, Observation, SHORT_LEASE, Story,
};
use std::time::Duration;

const SETTINGS: &str = "fencing = true, command-retries = 2, ttl = '600s', down-after = '30s'";
const BACKUP: &str = "at = '47s', backup = {}";
const PAUSED_FAILOVER: &str = "at = '93s', failover = { pause-writes = '15s' }";
const PAUSE: Duration = Duration::from_secs(15);

fn model<'a>(faults: &'a [&'a str]) -> Model<'a> {
    Model { lock: "redis-failover", settings: SETTINGS, faults }
}

fn begin(redis: &RedisCluster, timeout: Duration, back_up: impl FnOnce()) -> Story<RedisClient> {
    let client = |name| RedisClient::new(name, redis.sentinels[0].port, timeout);
    Story::begin(client("holder"), client("rival"), back_up)
}

fn while_held(operation: fn(&mut RedisCluster)) -> Observation {
    let mut redis = RedisCluster::start();
    let mut story = begin(&redis, TIMEOUT, || {});
    story.hold(LONG_LEASE);
    redis.wait_for_replicas();
    operation(&mut redis);
    story.finish(redis.running())
}

fn restore_while_held(lease: Duration) -> (RedisCluster, Story<RedisClient>) {
    let (mut redis, mut backup) = (RedisCluster::start(), Vec::new());
    let mut story = begin(&redis, TIMEOUT, || backup = redis.back_up());
    story.hold(lease);
    redis.restore(&backup);
    (redis, story)
}

/// Fails over while the lock is free. Then the holder asks on its old connection, and the rival on a new one.
fn fail_over(pause: Option<Duration>, timeout: Duration, demote: fn(&RedisCluster)) -> Observation {
    let mut redis = RedisCluster::start();
    let mut story = begin(&redis, timeout, || {});
    redis.wait_for_replicas();
    if let Some(pause) = pause {
        redis.command(&format!("CLIENT PAUSE {} WRITE", pause.as_millis()));
    }
    call(redis.sentinels[0].port, "SENTINEL FAILOVER main");
    redis.wait_for_promotion();
    let promoted = RealInstant::now();
    redis.wait_for_new_address();
    demote(&redis);
    story.hold(LONG_LEASE);
    story.let_rival_ask();
    redis.wait_for_demotion();
    println!("real: {:.1} s from promotion to demotion", promoted.elapsed().as_secs_f64());
    story.finish(redis.running())
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_primary_that_returns_empty_loses_the_lock_and_its_tokens() {
    let real = while_held(|redis| {
        redis.servers[0].wipe();
        redis.launch(0);
        redis.wait_for_replicas();
    });
    model(&["at = '96s', wipe = { who = 'leader', restart-after = '500ms' }"])
        .assert_agrees(real, LOCK_IS_FORGOTTEN);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn an_empty_primary_is_harmless_after_a_replica_took_over() {
    let real = while_held(|redis| {
        redis.servers[0].wipe();
        redis.set_down_after(5_000);
        redis.wait_for_new_address();
        redis.launch(0);
        redis.wait_for_demotion();
    });
    // The downtime leaves room for further elections after a split vote.
    let faults = ["at = '96s', wipe = { who = 'leader', restart-after = '60s' }"];
    let settings = "fencing = true, command-retries = 2, ttl = '600s', down-after = '5s'";
    Model { settings, ..model(&faults) }.assert_agrees(real, HARMLESS);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_restore_loses_the_lock_and_repeats_tokens() {
    let (mut redis, story) = restore_while_held(LONG_LEASE);
    let real = story.finish(redis.running());
    model(&[BACKUP, "at = '96s', restore = { restart-after = '1s' }"]).assert_agrees(real, LOCK_IS_FORGOTTEN);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_restore_is_safe_with_a_raised_counter_after_one_lease() {
    let (mut redis, story) = restore_while_held(SHORT_LEASE);
    redis.command("INCRBY fence 1000000");
    story.wait_one_lease();
    let real = story.finish(redis.running());
    let faults = [BACKUP, "at = '96s', restore = { restart-after = '10s', raise-tokens = true }"];
    let settings = "fencing = true, command-retries = 2, ttl = '10s', renew = '3s', down-after = '30s'";
    Model { settings, ..model(&faults) }.assert_agrees(real, LEASE_ENDS);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn both_primaries_of_a_planned_failover_grant_the_lock() {
    model(&["at = '93s', failover = {}"]).assert_agrees(fail_over(None, TIMEOUT, |_| {}), LOCK_IS_FORGOTTEN);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_failover_with_paused_writes_is_harmless_if_clients_time_out() {
    model(&[PAUSED_FAILOVER]).assert_agrees(fail_over(Some(PAUSE), TIMEOUT, |_| {}), HARMLESS);
}

/// The pause also blocks the sentinels' `PUBLISH`, and their commands behind it. So the old primary is still
/// a primary when the pause ends, and runs the commands that have waited.
#[test]
#[ignore = "needs --long, redis-server"]
fn a_client_that_waits_out_the_pause_gets_the_lock_from_the_old_primary() {
    let real = fail_over(Some(PAUSE), Duration::from_secs(60), |_| {});
    let settings = &format!("{SETTINGS}, command-timeout = '60s'");
    Model { settings, ..model(&[PAUSED_FAILOVER]) }.assert_agrees(real, LOCK_IS_FORGOTTEN);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_primary_that_is_demoted_during_the_pause_grants_nothing() {
    let real = fail_over(Some(PAUSE), Duration::from_secs(60), RedisCluster::demote);
    let settings = &format!("{SETTINGS}, command-timeout = '60s'");
    // The real rival asks once the holder has its answer. So this pause has to end before the model's rival comes.
    let faults = ["at = '93s', failover = { pause-writes = '4s', demote = true }"];
    Model { settings, ..model(&faults) }.assert_agrees(real, HARMLESS);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_full_store_refuses_only_new_grants() {
    let real = while_held(|redis| redis.fill());
    model(&["at = '96s', refuse-writes = { hold = '74s', full = true }"]).assert_agrees(real, NO_NEW_GRANTS);
}

#[test]
#[ignore = "needs --long, redis-server"]
fn a_full_store_grants_again_once_it_has_room() {
    let real = while_held(|redis| {
        redis.fill();
        redis.command("DEL junk");
    });
    model(&["at = '96s', refuse-writes = { hold = '10s', full = true }"]).assert_agrees(real, HARMLESS);
}
