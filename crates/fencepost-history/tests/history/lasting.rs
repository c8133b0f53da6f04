//! Tests that the search finishes on long histories in which owners keep making calls after unknown outcomes.

use super::chance::Chance;
use fencepost_history::{
    Action, CallValue, HistoryEvent, HistoryJudge, HistoryOwnerId, HistoryRules, HistoryVerdict, LeaseTerm,
    ObjectId, Phase, Stamp,
};

fn history(calls: u64, chance: &mut Chance) -> Vec<HistoryEvent> {
    let mut events: Vec<HistoryEvent> = Vec::new();
    let mut call = |who: u32, action: Action, phase: Phase, token: Option<u64>| {
        for (phase, token) in [(Phase::Invoke, None), (phase, token)] {
            let n = events.len() as u64;
            let stamp = Stamp { n, line: n + 1, at: None };
            let invoked = (phase != Phase::Invoke).then(|| events[events.len() - 1].stamp);
            let (key, who, value) = (ObjectId(0), HistoryOwnerId(who), CallValue::None);
            events.push(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure: None, value });
        }
    };
    for token in 1..=calls / 2 {
        let who = chance.below(5) as u32;
        let forgets_acquire = chance.percent(2);
        let acquired = if forgets_acquire { Phase::Info } else { Phase::Ok };
        call(who, Action::Acquire, acquired, (!forgets_acquire).then_some(token));
        if chance.percent(2) {
            call(who, Action::Release, Phase::Info, None);
        }
        // Occasionally add a release that has an unknown outcome and no effect, before the one that succeeds.
        call(who, Action::Release, Phase::Ok, None);
    }
    events
}

fn judged(events: &[HistoryEvent]) -> HistoryVerdict {
    let rules =
        HistoryRules { lease: LeaseTerm::Never, search: true, ..HistoryRules::of("fenced".parse().unwrap()) };
    let mut examiner = HistoryJudge::new(rules);
    events.iter().for_each(|event| examiner.take(event));
    examiner.finish().worst().clone()
}

#[test]
fn a_long_history_of_named_clients_is_decided() {
    let events = history(10_000, &mut Chance(7));
    assert_eq!(judged(&events), HistoryVerdict::Holds);
}
