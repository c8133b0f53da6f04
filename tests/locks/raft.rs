//! Tests the lock on a replicated log under faults. Messages take 1 ms, and the first leader is
//! elected within 1.5 s.

use crate::support::{Run, ScriptedRun, acquire_once, wait_and_release};
use fencepost_catalogue::{etcd, paxos, raft};
use fencepost_model::{Event, EventKind, Instant, LogChange, NodeId, Span, StoreEvent};

fn with_raft(settings: &str) -> ScriptedRun {
    ScriptedRun::with(raft::shipped(), settings)
}

/// One client that takes the lock once, after a leader has been elected.
fn one_tenure(settings: &str) -> ScriptedRun {
    with_raft(settings).client_after("2s", "c1", async |me| me.try_to_hold("300ms").await)
}

/// If the reply to an acquire is lost, the client's retry returns the original result, with a deadline that
/// counts from the first attempt.
#[test]
fn a_command_that_was_sent_again_is_carried_out_once() {
    // Drop the second `acquire-reply`, because the first one answers the request that opens the session.
    let lost = "message = { kind = 'acquire-reply', nth = 2, lose = true }";
    let run = one_tenure("ttl = '8s'").fault(lost).run();
    assert!(run.fired_at(0).is_some());
    assert!(run.has_line("c1: has it") && run.has_line("c1: Released"));
    let granted = run.lines(&["grant "]).into_iter().filter(|line| line.contains(" to "));
    assert_eq!(granted.count(), 2, "one grant to the client, and one to the probe");
    run.assert_all_hold();
}

/// The lock survives a power cut at all members. The new leader restarts the lease's timer.
#[test]
fn the_lock_survives_a_power_cut_of_all_members() {
    let power_cut = |member| format!("at = '3s'\npower-cut = {{ who = '{member}', restart-after = '1s' }}");
    let run = with_raft("ttl = '4s'")
        .set("length = '20s'")
        .set("workload.patience = '15s'")
        .client_after("2s", "c1", async |me| me.must_hold("1h").await)
        .client_after("4s 500ms", "c2", wait_and_release)
        .fault(&power_cut("raft-1"))
        .fault(&power_cut("raft-2"))
        .fault(&power_cut("raft-3"))
        .run();
    let is_election = |event: &&Event| {
        matches!(event.kind, EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }))
    };
    let elected = run.result.history.iter().rfind(is_election).expect("a leader was elected").at;
    assert!(elected > Instant(4_000_000_000), "a new leader is elected after the power cut");
    assert!(run.time_of("c2: has it").since(elected) >= Span::from_secs(4), "a whole lease has to pass");
    run.assert_all_hold();
}

/// Waiters get the lock in the order of their log entries.
#[test]
fn waiters_are_served_in_their_order() {
    let mut builder = with_raft("ttl = '8s'").set("workload.patience = '9s'").set("length = '20s'");
    let clients = [("c3", "2000ms"), ("c1", "2100ms"), ("c4", "2200ms"), ("c2", "2300ms")];
    for (client, delay) in clients {
        builder = builder.client_after(delay, client, async |me| me.must_hold("500ms").await);
    }
    let run = builder.run();
    assert!(clients.map(|(client, _)| run.time_of(&format!("{client}: has it"))).is_sorted());
    run.assert_all_hold();
}

/// A dead waiter holds the others up for `waiter-timeout` at most.
#[test]
fn a_dead_waiter_loses_its_place() {
    let run = with_raft("ttl = '8s', waiter-timeout = '1s'")
        .set("length = '20s'")
        .set("workload.patience = '9s'")
        .client_after("2s", "c1", async |me| me.must_hold("3s").await)
        .client_after("2s 500ms", "c2", acquire_once)
        .client_after("3s", "c3", wait_and_release)
        .fault("at = '3s 200ms'\nkill = { who = 'c2' }")
        .run();
    let (released, had) = (run.time_of("c1: Released"), run.time_of("c3: has it"));
    assert!(had.since(released) < Span::from_millis(500));
    run.assert_all_hold();
}

/// After the leader is partitioned away, the new leader grants the lock only once the old holder's lease must
/// have ended.
#[test]
fn a_leader_without_a_majority_grants_nothing() {
    let run = with_raft("ttl = '2s'")
        .set("length = '12s'")
        .set("workload.patience = '8s'")
        .client_after("2s", "c1", async |me| me.must_hold("1h").await)
        .client_after("3s", "c2", acquire_once)
        .fault("at = '2s 500ms'\npartition = { who = 'leader', hold = '6s' }")
        .run();
    let (mine, theirs) = (run.time_of("c1: has it"), run.time_of("c2: has it"));
    assert!(theirs.since(mine) >= Span::from_secs(2));
    assert!(theirs < Instant(8_500_000_000), "while the old leader is still cut off");
    run.assert_all_hold();
}

/// Builds a run in which two clients take the lock in a loop, and one Raft member is down from 3 s to 7 s.
fn with_member_down() -> ScriptedRun {
    with_raft("ttl = '2s', snapshot-every = 8")
        .clients(2)
        .set("length = '15s'")
        .fault("at = '3s'\nkill = { who = 'raft-2', restart-after = '4s' }")
        .each_client(async |me| {
            me.sleep("2s").await;
            while me.owner.may_begin() {
                me.try_to_hold("20ms").await;
            }
        })
}

/// The time, the member and the log index of each snapshot that was installed.
fn installed_snapshots(run: &Run) -> Vec<(Instant, (NodeId, u64))> {
    run.select_events(|kind| match kind {
        EventKind::Store(StoreEvent::Log { node, change: LogChange::Installed { index, .. } }) => {
            Some((*node, *index))
        }
        _ => None,
    })
}

/// A member that was down catches up from a snapshot, so the cluster survives the loss of another member.
#[test]
fn a_member_that_was_away_catches_up_by_a_snapshot() {
    let run = with_member_down().fault("at = '9s'\nkill = { who = 'raft-1' }").run();
    assert!(!installed_snapshots(&run).is_empty(), "no snapshot was installed");
    run.assert_all_hold();
}

/// A member that restarts right after receiving a snapshot recovers from it, not from its old log.
#[test]
fn a_member_restarts_right_after_it_was_sent_a_snapshot() {
    let first = installed_snapshots(&with_member_down().run())[0];
    for after_ms in [3, 40] {
        let at = (first.0 + Span::from_millis(after_ms)).0 / 1_000;
        let kill = format!("at = '{at}us'\npower-cut = {{ who = 'raft-2', restart-after = '1ms' }}");
        let run = with_member_down().fault(&kill).run();
        assert!(run.fired_at(1).is_some());
        run.assert_all_hold();
        let again =
            installed_snapshots(&run).into_iter().filter(|(_, snapshot)| *snapshot == first.1).count();
        assert_eq!(again, 1, "the snapshot is installed only once");
    }
}

#[test]
fn a_cancelled_acquire_is_undone() {
    let ttl = "ttl = '8s'";
    for lock in
        [with_raft(ttl), ScriptedRun::with(paxos::shipped(), ttl), ScriptedRun::with(etcd::shipped(), ttl)]
    {
        let run = lock
            .set("length = '20s'")
            .set("workload.patience = '15s'")
            .client_after("2s", "c1", async |me| {
                me.acquire().await;
                me.sleep("1h").await;
            })
            .client_after("3s", "c2", wait_and_release)
            .fault("on = { event = 'granted', owner = 'c1.1' }\ncancel = { who = 'c1' }")
            .run();
        assert!(run.fired_at(0).is_some() && !run.has_line("c1: has it"));
        assert!(run.time_of("c2: has it") < Instant(4_000_000_000), "c2 does not wait for a lease to end");
        run.assert_all_hold();
    }
}
