//! Tests transactions at the resource. The lock grants every acquire immediately, so owners wait only for
//! each other's rows.

use crate::support::{Run, ScriptedRun, plan_of_case, record_plan};
use fencepost_catalogue::trivial;
use fencepost_model::{Access, ClientEvent, Commit, Event, EventKind, OpTag, ResourceEvent, Span};

/// Builds a run with two clients. The first writes at once and commits after two seconds. The second starts
/// after half a second, and reads, writes and commits.
fn two_writers() -> ScriptedRun {
    let builder = ScriptedRun::with(trivial::none(), "").variant("commit = 'before-release'");
    builder
        .set("workload.resource-timeout = '4s'")
        .client("c1", async |me| {
            if me.life > 0 {
                return;
            }
            let guard = me.must_acquire().await;
            me.log(format!("wrote {:?}", guard.write(0).await));
            me.sleep("2s").await;
            me.log(format!("committed {:?}", guard.commit().await));
            me.log(format!("then wrote {:?}", guard.write(0).await));
        })
        .client_after("500ms", "c2", async |me| {
            let guard = me.must_acquire().await;
            me.log(format!("read {:?}", guard.read().await));
            me.log(format!("wrote {:?}", guard.write(0).await));
            me.log(format!("committed {:?}", guard.commit().await));
        })
}

/// Runs the clients. Returns the run and its committed updates, as pairs of parent and new version.
fn updates(builder: ScriptedRun) -> (Run, Vec<(u64, u64)>) {
    let run = builder.run();
    let update = |kind: &EventKind| match kind {
        EventKind::Resource(ResourceEvent::Decided {
            access: Access::Commit { parent, version }, ..
        }) => Some((*parent, *version)),
        _ => None,
    };
    let updates = run.select_events(update).into_iter().map(|(_, update)| update).collect();
    (run, updates)
}

#[test]
fn a_write_waits_for_the_commit_and_a_read_does_not() {
    let (run, updates) = updates(two_writers());
    assert!(run.time_of("c2: read Ok(0)") < run.time_of("c1: committed Ok(())"), "the read does not wait");
    assert!(run.time_of("c2: wrote Ok(2)") >= run.time_of("c1: committed Ok(())"));
    assert_eq!(updates, [(0, 1), (0, 2)], "the first update is lost");
    assert_eq!(run.violations("no-lost-update").len(), 1);
    assert!(run.has_line("c1: then wrote Err(Unknown)"), "the transaction is over");
}

/// A second writer blocks until the first one commits, and is then rejected because the row's version has
/// changed.
#[test]
fn a_blocked_write_is_checked_against_committed_data() {
    let (run, updates) = updates(two_writers().variant("gate = 'if-version'"));
    assert!(run.has_line("c2: wrote Err(Notified)"));
    assert_eq!(updates, [(0, 1)]);
}

/// Killing an owner closes its connection, which rolls back its transaction and unlocks the row.
#[test]
fn the_row_of_a_killed_owner_is_freed() {
    let kill = "at = '1s'\nkill = { who = 'c1', restart-after = '5s' }";
    let (run, updates) = updates(two_writers().fault(kill));
    let freed = run.time_of("c2: wrote Ok(1)").since(run.time_of("c1 dies"));
    assert!(freed < Span::from_millis(10), "after {freed}");
    assert_eq!(updates, [(0, 1)], "the killed owner's write is rolled back");
}

/// A paused owner keeps its row locked, so the next writer waits for its commit.
#[test]
fn the_row_of_a_paused_owner_stays_locked() {
    let (run, updates) = updates(two_writers().fault("at = '1s'\npause = { who = 'c1', hold = '3s' }"));
    assert!(run.time_of("c2: wrote Ok(2)") >= run.time_of("c1: committed Ok(())"));
    assert_eq!(updates, [(0, 1), (0, 2)]);
}

/// After an owner's power cut, nothing closes its connection. The row stays locked, and the next writer times
/// out.
#[test]
fn the_row_of_an_owner_without_power_stays_locked() {
    let cut = "at = '1s'\npower-cut = { who = 'c1', restart-after = '8s' }";
    let (run, updates) = updates(two_writers().fault(cut));
    assert!(run.has_line("c2: wrote Err(Unknown)"));
    assert_eq!(updates, []);
}

/// After an unanswered operation, the client closes the connection, which rolls back the transaction.
#[test]
fn an_operation_without_an_answer_ends_the_transaction() {
    let late = "message = { kind = 'write-reply', nth = 1, delay = '9s' }";
    let (run, updates) = updates(two_writers().fault(late));
    assert!(run.has_line("c1: wrote Err(Unknown)"));
    assert!(run.has_line("c1: committed Err(Unknown)"));
    assert_eq!(updates, [(0, 1)], "only the second owner commits");
}

/// An owner whose deadline passes before its write or its commit commits nothing.
#[test]
fn an_owner_past_its_deadline_commits_nothing() {
    let (mut held_back, mut committed) = (0, 0);
    for seed in 0..12 {
        let mut plan = plan_of_case(&format!("pause-past-lease/plain@{seed}"));
        (plan.workload.commit, plan.workload.obeys_deadline) = (Commit::BeforeRelease, true);
        let result = record_plan(&plan);
        let unsent: Vec<OpTag> = attempts_with(&result.history, |kind| match kind {
            EventKind::Client(ClientEvent::HeldBack { tag }) => Some(*tag),
            _ => None,
        });
        let done: Vec<OpTag> = attempts_with(&result.history, |kind| match kind {
            EventKind::Resource(ResourceEvent::Decided { tag, access: Access::Commit { .. }, .. }) => {
                Some(*tag)
            }
            _ => None,
        });
        assert!(unsent.iter().all(|tag| !done.contains(tag)), "{}: {unsent:?}", plan.case);
        (held_back, committed) = (held_back + unsent.len(), committed + done.len());
    }
    assert!(held_back > 0 && committed > held_back, "{held_back} kept back, {committed} committed");
}

/// Extracts operation tags from the history with `of`, and maps each to the tag of the acquire that began its
/// tenure.
fn attempts_with(history: &[Event], of: impl Fn(&EventKind) -> Option<OpTag>) -> Vec<OpTag> {
    history.iter().filter_map(|event| of(&event.kind)).map(|tag| tag.of_attempt()).collect()
}
