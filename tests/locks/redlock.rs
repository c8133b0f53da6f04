//! Tests Redlock under faults. Messages take 1 ms, so an acquire without open connections is
//! applied after 3 ms and answered after 4 ms, on all nodes at once.

use crate::support::{Run, ScriptedRun, acquire_once, wait_and_release};
use fencepost_catalogue::redlock;
use fencepost_lock::Env;
use fencepost_model::{EventKind, Instant, TenureEvent, property_name};
use std::collections::BTreeMap;

fn with_redlock(settings: &str) -> ScriptedRun {
    ScriptedRun::with(redlock::shipped(), settings)
}

/// One client that tries to take the lock once, and holds it for 100 ms if it succeeds.
fn one_acquire(settings: &str) -> ScriptedRun {
    with_redlock(settings).client("c1", async |me| me.try_to_hold("100ms").await)
}

/// The number of nodes that granted each tenure.
fn votes(run: &Run) -> Vec<usize> {
    let mut votes = BTreeMap::new();
    for event in &run.result.history {
        if let EventKind::Tenure(TenureEvent::Granted { tenure, .. }) = event.kind {
            *votes.entry(tenure).or_insert(0) += 1;
        }
    }
    votes.into_values().collect()
}

/// An acquire succeeds with one node down. A killed node refuses the connection at once, but a node without
/// power makes the client wait for its time-out.
#[test]
fn a_majority_is_enough() {
    let dead = one_acquire("ttl = '8s'").fault("at = '0s'\nkill = { who = 'node-2' }").run();
    assert_eq!(dead.lines(&["c1:"]), ["4ms c1: has it", "106ms c1: Released"]);
    dead.assert_all_hold();
    let unpowered = one_acquire("ttl = '8s'").fault("at = '0s'\npower-cut = { who = 'node-2' }").run();
    assert_eq!(unpowered.lines(&["c1:"]), ["50ms c1: has it", "200ms c1: Released"]);
    unpowered.assert_all_hold();
}

/// An acquire that wins only one of three nodes is refused, and deletes its key there.
#[test]
fn a_minority_is_not_enough() {
    let run = one_acquire("ttl = '8s'")
        .fault("at = '0s'\nkill = { who = 'node-1' }")
        .fault("at = '0s'\nkill = { who = 'node-3' }")
        .run();
    assert_eq!(run.lines(&["c1.1 acquire"]).len(), 2, "it asks again when the nodes are back");
    let refused = run.time_of("c1.1 acquire: Refused { reason: NoMajority }");
    let created = run.times_of("orders created");
    let tries = created.iter().filter(|at| **at < refused).count();
    assert!(tries > 10, "each try creates one key: {tries}");
    assert_eq!(run.times_of("orders removed: Deleted").len(), created.len());
    run.assert_all_hold();
}

/// With `asks = 'in-turn'`, each node is asked after the previous one has answered or timed out.
#[test]
fn in_turn_a_node_waits_for_the_one_before() {
    let run =
        one_acquire("ttl = '8s', asks = 'in-turn'").fault("at = '0s'\npower-cut = { who = 'node-2' }").run();
    assert_eq!(run.lines(&["c1:"])[0], "58ms c1: has it", "4 ms for each that is up, 50 ms for the other");
    run.assert_all_hold();
}

/// Keys that two attempts left on different nodes are separate tenures, and do not add up to a majority.
#[test]
fn leftover_keys_of_two_tries_are_two_tenures() {
    let run = one_acquire("ttl = '8s'")
        .set("workload.patience = '150ms'")
        .fault("at = '0s'\nkill = { who = 'node-3' }")
        .fault("message = { kind = 'acquire', nth = 2, lose = true }")
        .fault("message = { kind = 'release', nth = 1, delay = '1s' }")
        .fault("message = { kind = 'release', nth = 2, delay = '1s' }")
        .fault("message = { kind = 'release', nth = 3, delay = '1s' }")
        .run();
    assert!(!run.has_line("c1: has it"));
    let votes = votes(&run);
    assert_eq!(votes[..2], [1, 1]);
    assert_eq!(votes.last(), Some(&3), "the probe wins all three nodes");
    run.assert_all_hold();
}

/// An acquire is not granted if the client is paused and reads the replies only after the lease has expired.
#[test]
fn answers_that_are_read_too_late_win_nothing() {
    let run = with_redlock("ttl = '1s'")
        .set("workload.patience = '500ms'")
        .client("c1", acquire_once)
        .fault("at = '3ms 500us'\npause = { who = 'c1', hold = '2s' }")
        .run();
    assert_eq!(run.lines(&["c1:"]), ["2s 3ms 500us c1: Unknown"]);
    run.assert_all_hold();
}

/// The deadline is counted from before the first request, so late replies leave less of the lease.
#[test]
fn slow_answers_shorten_the_validity() {
    let run = with_redlock("ttl = '1s', drift-allowance = 10000, reserve = '100ms'")
        .fault("message = { kind = 'acquire-reply', delay = '30ms' }")
        .client("c1", async |me| {
            let began = me.env().mono();
            let guard = me.must_acquire().await;
            me.log(format!("valid for {}", guard.deadline().expect("the lease has a deadline").since(began)));
        })
        .run();
    assert!(run.has_line("c1: valid for 890ms"));
}

/// An extension succeeds on a majority, even if one node is unreachable.
#[test]
fn a_majority_extends() {
    let run = with_redlock("ttl = '1s'")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            for _ in 0..3 {
                me.sleep("600ms").await;
                me.extend(&mut guard).await;
            }
            me.sleep("1h").await;
        })
        .client_after("100ms", "c2", wait_and_release)
        .fault("at = '500ms'\npartition = { who = 'node-3', hold = '4s' }")
        .run();
    assert_eq!(run.lines(&["c1: Ok"]).len(), 3);
    // The last extension arrived after 1.9 s, so `c2` cannot get the lock until one lease later.
    assert!(run.time_of("c2: has it") > Instant(2_900_000_000));
    run.assert_all_hold();
}

/// An extension without a majority has an unknown outcome, and leaves the old lease valid.
#[test]
fn an_extension_without_a_majority_changes_nothing() {
    let run = with_redlock("ttl = '1s'")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.sleep("500ms").await;
            me.extend(&mut guard).await;
            me.sleep("300ms").await;
            me.release(guard).await;
        })
        .fault("at = '400ms'\npartition = { who = 'node-2', hold = '200ms' }")
        .fault("at = '400ms'\npartition = { who = 'node-3', hold = '200ms' }")
        .run();
    assert_eq!(run.lines(&["c1: Err"]), ["554ms c1: Err(Unknown)"]);
    assert!(run.has_line("belief 0 ended: Released"), "the lock is held until the release");
    run.assert_all_hold();
}

/// An extension beyond the `extensions` limit fails, so that every tenure ends.
#[test]
fn extensions_are_limited() {
    let run = with_redlock("ttl = '1s', extensions = 1")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.log(format!("{:?} {:?}", guard.extend().await, guard.extend().await));
        })
        .run();
    assert!(run.has_line("c1: Ok(()) Err(Unknown)"));
    assert_eq!(run.message_times("extend").len(), 3);
}

/// With `persistence = 'silent'`, a restarted node ignores requests until its lost keys would have expired.
/// Without that, two clients get the lock.
#[test]
fn a_silent_node_is_away_for_a_lease() {
    let restarted = |persistence: &str| {
        with_redlock(&format!("ttl = '2s', persistence = '{persistence}'"))
            .client("c1", async |me| {
                me.must_acquire().await;
                me.sleep("1h").await;
            })
            .client_after("100ms", "c2", async |me| {
                me.acquire_with_retry().await;
                me.sleep("1h").await;
            })
            .fault("at = '500ms'\nrestart = { who = 'node-1' }")
            .fault("at = '500ms'\nrestart = { who = 'node-2' }")
            .run()
    };
    let silent = restarted("silent");
    assert!(silent.time_of("c2: has it") > Instant(2_500_000_000));
    silent.assert_all_hold();
    let forgetful = restarted("none");
    assert!(forgetful.time_of("c2: has it") < Instant(1_000_000_000));
    assert!(!forgetful.violations(property_name::EXCLUSIVE_GRANT).is_empty());
}

/// If a delayed acquire reaches a node after the release, a retry of the release deletes its key.
#[test]
fn a_vote_that_comes_after_the_release_is_removed_too() {
    let run = one_acquire("ttl = '8s'").fault("message = { kind = 'acquire', nth = 2, delay = '1s' }").run();
    assert_eq!(run.lines(&["c1:"]), ["50ms c1: has it", "154ms c1: Released"]);
    let late = run.times_of("orders created")[2];
    assert_eq!(late, Instant(1_003_000_000));
    let gone = run.times_of("orders removed: Deleted")[2];
    assert!(gone > late && gone < Instant(2_100_000_000));
    run.assert_all_hold();
}

#[test]
fn a_cancelled_acquire_is_undone_everywhere() {
    let run = one_acquire("ttl = '8s'").fault("at = '3ms 500us'\ncancel = { who = 'c1' }").run();
    assert_eq!(
        run.times_of("orders removed: Deleted").len(),
        9,
        "the keys of c1, of its retry and of the probe"
    );
    run.assert_all_hold();
}

/// A promoted replica that lacks the key votes again, however durable each node is. That takes a majority of
/// nodes, and the lock does not claim to survive it.
#[test]
fn failovers_of_a_majority_grant_the_lock_twice_if_the_replicas_lag() {
    let failed_over = |nodes: &[&str], is_lagging: bool| {
        let failover = "promotion = 'managed', detect = '100ms', promote = '1ms', redirect = '0s'";
        let mut run =
            with_redlock(&format!("ttl = '8s', persistence = 'aof-always', replicas = 1, {failover}"))
                .client_after("100ms", "c1", async |me| {
                    me.must_acquire().await;
                    me.sleep("1h").await;
                })
                .client_after("200ms", "c2", async |me| {
                    me.acquire_with_retry().await;
                    me.sleep("1h").await;
                });
        for node in nodes {
            if is_lagging {
                let cut = format!("who = '{node}', from = '{node}-replica-1', hold = '1h'");
                run = run.fault(&format!("at = '50ms'\npartition = {{ {cut} }}"));
            }
            run = run.fault(&format!("at = '500ms'\npower-cut = {{ who = '{node}' }}"));
        }
        run.run()
    };
    let majority = ["node-1", "node-2"];
    let lost = failed_over(&majority, true);
    assert!(lost.time_of("c2: has it") < Instant(2_000_000_000));
    let blame = format!("{:?}", lost.violations(property_name::EXCLUSIVE_GRANT)[0]);
    assert!(blame.contains("SynchronousReplication"), "{blame}");
    for twin in [failed_over(&majority, false), failed_over(&majority[..1], true)] {
        assert!(twin.time_of("c2: has it") > Instant(8_000_000_000));
        assert_eq!(twin.violations(property_name::EXCLUSIVE_GRANT), []);
    }
}
