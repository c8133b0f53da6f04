//! Tests that a run is judged the same after it was written as EDN and read again.

use super::readers::judged;
use fencepost_check::export;
use fencepost_history::{HistoryRules, HistoryVerdict, LeaseTerm, Report};
use fencepost_model::{
    Call, ClientEvent, Event, EventKind, Instant, LockEntry, LockId, OpTag, Outcome, OwnerEntry, OwnerId,
    ProcessId, Roster, Token,
};
use std::sync::Arc;

/// Writes calls as EDN, one after the other. A call without an outcome never returns.
fn written(calls: &[(u32, Call, Option<Outcome>)]) -> String {
    written_after(0, calls)
}

/// Like `written`, for owners that have been restarted this many times.
fn written_after(restarts: u16, calls: &[(u32, Call, Option<Outcome>)]) -> String {
    let owner = |name: &str| OwnerEntry { name: name.into(), process: ProcessId(0) };
    let roster = Roster {
        owners: vec![owner("c1.1"), owner("c2.1")],
        locks: vec![LockEntry { name: "orders".into() }],
        ..Roster::default()
    };
    let mut events = Vec::new();
    let mut emit = |client| {
        let n = events.len() as u64;
        events.push(Event { n, at: Instant(n * 1_000), kind: EventKind::Client(client) });
    };
    for (op, (owner, call, outcome)) in (1..).zip(calls) {
        let (call, lock) = (*call, LockId(0));
        let tag = OpTag { owner: OwnerId(*owner), incarnation: restarts, attempt: op, op };
        emit(ClientEvent::Invoked { tag, call, lock });
        if let Some(outcome) = outcome {
            emit(ClientEvent::Returned { tag, call, lock, outcome: *outcome });
        }
    }
    export::edn(&Arc::new(roster), &Arc::new(fencepost_check::Rules::default()), &events)
}

fn strict(text: &str) -> Report {
    judged(
        text,
        HistoryRules { lease: LeaseTerm::Never, search: true, ..HistoryRules::of("fenced".parse().unwrap()) },
    )
}

fn granted(token: u64) -> Option<Outcome> {
    Some(Outcome::Granted { deadline: None, token: Some(Token(token)) })
}

#[test]
fn a_run_is_judged_the_same_when_it_comes_back() {
    let fine = [
        (0, Call::Acquire, granted(1)),
        (1, Call::Acquire, Some(Outcome::Unknown)),
        (0, Call::Release, Some(Outcome::Unknown)),
        (0, Call::Release, Some(Outcome::NotHeld)),
        (1, Call::Status, Some(Outcome::Free)),
        (1, Call::Acquire, granted(2)),
        (1, Call::Release, Some(Outcome::Released)),
        (0, Call::Acquire, None),
    ];
    let text = written(&fine);
    assert!(text.starts_with(
        "{:index 0, :time 0, :process 0, :type :invoke, :f :acquire, :value {:client \"c1.1\"}}\n"
    ));
    assert_eq!(strict(&text).worst(), &HistoryVerdict::Holds, "{text}");

    let twice = [
        (0, Call::Acquire, granted(1)),
        (1, Call::Acquire, granted(2)),
        (0, Call::Release, Some(Outcome::Released)),
    ];
    assert!(matches!(strict(&written(&twice)).of("exclusive-grant"), Some(HistoryVerdict::Violated(_))));
}

/// A restarted owner is exported under a new name. Otherwise it would appear to still hold the lock from
/// before the crash.
#[test]
fn a_restarted_owner_has_a_name_of_its_own() {
    let names = [0, 1, 2].map(|restarts| {
        let text = written_after(restarts, &[(0, Call::Acquire, None)]);
        text.split('"').nth(1).map(str::to_owned)
    });
    assert_eq!(names.map(Option::unwrap), ["c1.1", "c1.1~2", "c1.1~3"]);
}
