//! Tests the lock on a replicated log under faults. Messages take 1 ms, and the first leader is
//! elected within 1.5 s.

use crate::support::{Run, ScriptedClient, ScriptedRun};
use fencepost_catalogue::{etcd, paxos};
use fencepost_model::{EventKind, Instant, LogChange, NodeId, Span, StoreEvent, TenureEvent};

/// One client that takes the lock once, after a leader has been elected.
fn one_tenure(settings: &str) -> ScriptedRun {
    ScriptedRun::with_raft(settings).client_after("2s", "c1", async |me| me.try_to_hold("300ms").await)
}

/// If the reply to an acquire is lost, the client's retry returns the original result, with a deadline that
/// counts from the first attempt.
#[test]
fn a_command_that_was_sent_again_is_carried_out_once() {
    // Drop the second `acquire-reply`, because the first one answers the request that opens the session.
    let lost = "message = { kind = 'acquire-reply', nth = 2, lose = true }";
    let run = one_tenure("ttl = '8s'").fault(lost).run();
    assert!(run.fired_at(0).is_some(), "{}", run.all());
    assert!(run.has_line("c1: has it") && run.has_line("c1: Released"), "{}", run.all());
    let granted = run.select_events(|kind| match kind {
        EventKind::Tenure(TenureEvent::Granted { .. }) => Some(()),
        _ => None,
    });
    assert_eq!(granted.len(), 2, "the client's and the probe's:\n{}", run.all());
    run.assert_all_hold();
}

/// The lock survives a power cut at all members. The new leader restarts the lease's timer.
#[test]
fn a_power_cut_of_everybody_forgets_nothing() {
    let everybody = |play: ScriptedRun| {
        (1..=3).fold(play, |play, member| {
            play.fault(&format!("at = '3s'\npower-cut = {{ who = 'raft-{member}', restart-after = '1s' }}"))
        })
    };
    let run = everybody(
        ScriptedRun::with_raft("ttl = '4s'")
            .clients(2)
            .length("20s")
            .workload("patience = '15s'")
            .client_after("2s", "c1", async |me| {
                let _guard = me.acquire().await.expect("nobody else asks");
                me.sleep("1h").await;
            })
            .client_after("4s 500ms", "c2", async |me| {
                me.acquire_with_retry().await.release().await;
            }),
    )
    .run();
    let elected = run.select_events(|kind| match kind {
        EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }) => Some(()),
        _ => None,
    });
    let (last, ()) = elected.last().expect("somebody was elected");
    assert!(*last > Instant(4_000_000_000), "another leader leads after the cut");
    let had = run.time_of("c2: has it");
    assert!(had.since(*last) >= Span::from_secs(4), "not before a whole lease:\n{}", run.all());
    run.assert_all_hold();
}

/// Waiters get the lock in the order of their log entries.
#[test]
fn waiters_are_served_in_their_order() {
    let mut play = ScriptedRun::with_raft("ttl = '8s'").clients(4).workload("patience = '9s'").length("20s");
    for (place, client) in ["c3", "c1", "c4", "c2"].into_iter().enumerate() {
        play = play.client(client, async move |me: ScriptedClient| {
            me.sleep(&format!("{}ms", 2_000 + 100 * place)).await;
            me.must_hold("500ms").await;
        });
    }
    let run = play.run();
    let order: Vec<_> = run.lines(&["c"]).into_iter().filter(|line| line.ends_with("has it")).collect();
    let names: Vec<_> =
        order.iter().filter_map(|line| line.split(' ').find(|word| word.starts_with('c'))).collect();
    assert_eq!(names, ["c3:", "c1:", "c4:", "c2:"], "{}", run.all());
    run.assert_all_hold();
}

/// A dead waiter holds the others up for `waiter-timeout` at most.
#[test]
fn a_dead_waiter_loses_its_place() {
    let run = ScriptedRun::with_raft("ttl = '8s', waiter-timeout = '1s'")
        .clients(3)
        .length("20s")
        .workload("patience = '9s'")
        .client_after("2s", "c1", async |me| me.must_hold("3s").await)
        .client_after("2s 500ms", "c2", async |me| {
            me.acquire().await;
        })
        .client_after("3s", "c3", async |me| {
            me.acquire_with_retry().await.release().await;
        })
        .fault("at = '3s 200ms'\nkill = { who = 'c2' }")
        .run();
    let (released, had) = (run.time_of("c1: Released"), run.time_of("c3: has it"));
    assert!(had.since(released) < Span::from_millis(500), "{}", run.all());
    run.assert_all_hold();
}

/// The new leader grants the lock only when the old holder's lease must have ended.
#[test]
fn a_leader_without_a_majority_grants_nothing() {
    let run = ScriptedRun::with_raft("ttl = '2s'")
        .clients(2)
        .length("12s")
        .workload("patience = '8s'")
        .client_after("2s", "c1", async |me| {
            let _guard = me.acquire().await.expect("nobody else asks");
            me.sleep("1h").await;
        })
        .client_after("3s", "c2", async |me| {
            me.acquire().await;
        })
        .fault("at = '2s 500ms'\npartition = { who = 'leader', hold = '6s' }")
        .run();
    let (mine, theirs) = (run.time_of("c1: has it"), run.time_of("c2: has it"));
    assert!(theirs.since(mine) >= Span::from_secs(2), "{}", run.all());
    assert!(theirs < Instant(8_500_000_000), "while the old leader is still cut off:\n{}", run.all());
    run.assert_all_hold();
}

/// Two busy clients, and a member that is down from 3 s to 7 s.
fn member_away() -> ScriptedRun {
    ScriptedRun::with_raft("ttl = '2s', snapshot-every = 8")
        .clients(2)
        .length("15s")
        .fault("at = '3s'\nkill = { who = 'raft-2', restart-after = '4s' }")
        .each_client(async |me| {
            me.sleep("2s").await;
            while me.owner.may_begin() {
                me.try_to_hold("20ms").await;
            }
        })
}

/// The time, the member and the log index of each snapshot that was installed.
fn installed(run: &Run) -> Vec<(Instant, (NodeId, u64))> {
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
    let run = member_away().fault("at = '9s'\nkill = { who = 'raft-1' }").run();
    assert!(!installed(&run).is_empty(), "nobody was sent a snapshot");
    run.assert_all_hold();
}

/// A member that restarts right after receiving a snapshot recovers from it, not from its old log.
#[test]
fn a_member_restarts_right_after_it_was_sent_a_snapshot() {
    let first = installed(&member_away().run())[0];
    for after_ms in [3, 40] {
        let at = (first.0 + Span::from_millis(after_ms)).0 / 1_000;
        let kill = format!("at = '{at}us'\npower-cut = {{ who = 'raft-2', restart-after = '1ms' }}");
        let run = member_away().fault(&kill).run();
        assert!(run.fired_at(1).is_some(), "{}", run.all());
        run.assert_all_hold();
        let again = installed(&run).into_iter().filter(|(_, snapshot)| *snapshot == first.1).count();
        assert_eq!(again, 1, "it has the snapshot, and needs it only once");
    }
}

#[test]
fn a_cancelled_acquire_is_undone() {
    let locks: [fn() -> ScriptedRun; 3] = [
        || ScriptedRun::with_raft("ttl = '8s'"),
        || ScriptedRun::with(paxos::shipped()).with_settings("ttl = '8s'"),
        || ScriptedRun::with(etcd::shipped()).with_settings("ttl = '8s'"),
    ];
    for lock in locks {
        let run = lock()
            .clients(2)
            .length("20s")
            .workload("patience = '15s'")
            .client_after("2s", "c1", async |me| {
                me.acquire().await;
                me.sleep("1h").await;
            })
            .client_after("3s", "c2", async |me| {
                me.acquire_with_retry().await.release().await;
            })
            .fault("on = { event = 'granted', owner = 'c1.1' }\ncancel = { who = 'c1' }")
            .run();
        assert!(run.fired_at(0).is_some() && !run.has_line("c1: has it"), "{}", run.all());
        assert!(
            run.time_of("c2: has it") < Instant(4_000_000_000),
            "and not when a lease is over:\n{}",
            run.all()
        );
        run.assert_all_hold();
    }
}
