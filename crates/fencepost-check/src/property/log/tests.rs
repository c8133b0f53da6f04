//! Tests each Raft property with a history that violates it and a similar one that does not.

use super::{ELECTION_SAFETY, LEADER_COMPLETENESS, LOG_MATCHING, NAMES, STATE_MACHINE_SAFETY, all};
use crate::{Judge, Rules};
use fencepost_model::{
    EndOfRun, Event, EventKind, Instant, Judgement, LogChange, ProcessId, Roster, StoreEvent, Verdict,
};

/// Judges a run in which the members reported these changes of their logs, in order.
fn judged(reported: &[(u32, LogChange)]) -> Judgement {
    let mut judge = Judge::with(Roster::default().into(), Rules::default(), all());
    for (n, (node, change)) in reported.iter().enumerate() {
        let event = StoreEvent::Log { node: ProcessId(*node), change: *change };
        judge.observe(&Event { n: n as u64, at: Instant(n as u64), kind: EventKind::Store(event) });
    }
    judge.finish(EndOfRun::Complete, Instant(reported.len() as u64))
}

/// Asserts that exactly this property is violated, or none if `property` is empty.
fn breaks(reported: &[(u32, LogChange)], property: &str) {
    let judgement = judged(reported);
    for name in NAMES {
        let broken = matches!(judgement.of(name), Some(Verdict::Violated(_)));
        assert_eq!(broken, name == property, "{name}: {:?}", judgement.of(name));
    }
}

fn elected(term: u64) -> LogChange {
    LogChange::Elected { term }
}

fn appended(index: u64, term: u64, digest: u64) -> LogChange {
    LogChange::Appended { index, term, digest }
}

fn applied(index: u64, digest: u64, within: u64) -> LogChange {
    LogChange::Applied { index, digest, within }
}

/// A history in which one entry reaches a majority and is applied.
const COMMITTED: [(u32, LogChange); 4] = [
    (1, LogChange::Elected { term: 1 }),
    (1, LogChange::Appended { index: 1, term: 1, digest: 7 }),
    (2, LogChange::Appended { index: 1, term: 1, digest: 7 }),
    (1, LogChange::Applied { index: 1, digest: 7, within: 1 }),
];

fn after_commit(more: &[(u32, LogChange)]) -> Vec<(u32, LogChange)> {
    [&COMMITTED, more].concat()
}

#[test]
fn two_leaders_of_one_term() {
    breaks(&[(1, elected(3)), (2, elected(3))], ELECTION_SAFETY);
    breaks(&[(1, elected(3)), (1, elected(3)), (2, elected(4))], "");
}

/// The event that a member reports when it restarts without a snapshot. It empties the checker's copy of that
/// member's log, until the member reports the entries on its disk.
const FOUND: LogChange = LogChange::Found { index: 0, term: 0 };

#[test]
fn two_histories_behind_one_entry() {
    let first = [(1, appended(1, 1, 7)), (1, appended(2, 2, 8))];
    let other = [(2, appended(1, 1, 9)), (2, appended(2, 2, 8))];
    breaks(&[first, other].concat(), LOG_MATCHING);
    breaks(&[first, [(2, appended(1, 1, 7)), (2, appended(2, 2, 8))]].concat(), "");
}

/// Entries that were overwritten or lost no longer count as part of a member's log.
#[test]
fn overwritten_or_lost_entries_are_ignored() {
    let reported = [
        (1, appended(1, 1, 7)),
        (1, appended(2, 1, 8)),
        (1, appended(2, 2, 9)),
        (2, appended(1, 1, 7)),
        (2, appended(2, 1, 8)),
        (2, FOUND),
        (2, appended(1, 1, 7)),
        (2, appended(2, 2, 9)),
    ];
    breaks(&reported, "");
}

/// It is not a violation if a power cut restores an overwritten entry and the next leader builds on it.
#[test]
fn entries_restored_by_a_power_cut_count_again() {
    let ours = [(1, appended(1, 1, 7)), (1, appended(2, 1, 8)), (1, appended(2, 2, 9))];
    let told_anew = [(1, FOUND), (1, appended(1, 1, 7)), (1, appended(2, 1, 8)), (1, appended(3, 3, 5))];
    let others = [(2, appended(1, 1, 7)), (2, appended(2, 1, 8)), (2, appended(3, 3, 5))];
    breaks(&[&ours[..], &told_anew, &others].concat(), "");
    breaks(&[&ours[..], &[(1, appended(3, 3, 5))], &others].concat(), LOG_MATCHING);
}

/// A member that starts from a snapshot counts as having all entries that the snapshot covers.
#[test]
fn a_snapshot_stands_for_its_history() {
    let ours = [(1, appended(1, 1, 7)), (1, appended(2, 1, 8)), (1, appended(3, 1, 9))];
    let installed = (2, LogChange::Installed { index: 2, term: 1 });
    breaks(&[&ours[..], &[installed, (2, appended(3, 1, 9))]].concat(), "");
    breaks(&[&ours[..], &[installed, (2, appended(3, 1, 5))]].concat(), LOG_MATCHING);
    let unknown = (2, LogChange::Installed { index: 9, term: 4 });
    breaks(&[&ours[..], &[unknown, (2, appended(10, 4, 1))]].concat(), "");
}

#[test]
fn a_leader_without_what_was_committed() {
    breaks(&after_commit(&[(3, elected(2))]), LEADER_COMPLETENESS);
    breaks(&after_commit(&[(2, elected(2))]), "");
    let other = [(3, appended(1, 2, 9)), (3, elected(3))];
    breaks(&after_commit(&other), LEADER_COMPLETENESS);
    breaks(&after_commit(&[(3, LogChange::Installed { index: 1, term: 1 }), (3, elected(2))]), "");
}

/// A new leader must have every committed entry, even if the old leader learns of the commit only after the
/// election.
#[test]
fn a_commit_that_is_reported_after_an_election_still_counts() {
    let before = [(1, elected(1)), (1, appended(1, 1, 7)), (3, elected(2)), (1, applied(1, 7, 1))];
    breaks(&before, LEADER_COMPLETENESS);
    let known_later = [(1, elected(1)), (1, appended(1, 1, 7)), (3, elected(2)), (1, applied(1, 7, 2))];
    breaks(&known_later, "");
}

#[test]
fn two_entries_applied_at_one_index() {
    breaks(&after_commit(&[(2, applied(1, 8, 1))]), STATE_MACHINE_SAFETY);
    breaks(&after_commit(&[(2, applied(1, 7, 1)), (2, applied(1, 7, 5))]), "");
}
