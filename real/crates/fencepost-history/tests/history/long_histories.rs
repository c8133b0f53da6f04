//! Tests that the search finishes on long histories in which owners keep making calls after unknown outcomes.

use super::generate::push;
use super::random::Rng;
use fencepost_history::{
    Action, CallValue, HistoryEvent, HistoryJudge, HistoryRules, HistoryVerdict, LeaseTerm, Model, Phase,
};

fn history(calls: u64, rng: &mut Rng) -> Vec<HistoryEvent> {
    let mut events: Vec<HistoryEvent> = Vec::new();
    let mut call = |who, action, phase, token| {
        let invoked = push(&mut events, who, action, Phase::Invoke, None, None, CallValue::None);
        push(&mut events, who, action, phase, token, Some(invoked), CallValue::None);
    };
    for token in 1..=calls / 2 {
        let who = rng.below(5) as usize;
        let forgets_acquire = rng.percent(2);
        let acquired = if forgets_acquire { Phase::Info } else { Phase::Ok };
        call(who, Action::Acquire, acquired, (!forgets_acquire).then_some(token));
        // Occasionally add a release that has an unknown outcome and no effect, before the one that succeeds.
        if rng.percent(2) {
            call(who, Action::Release, Phase::Info, None);
        }
        call(who, Action::Release, Phase::Ok, None);
    }
    events
}

#[test]
fn a_long_history_of_named_clients_is_decided() {
    let events = history(10_000, &mut Rng(7));
    let rules = HistoryRules { lease: LeaseTerm::Never, search: true, ..HistoryRules::of(Model::Fenced) };
    assert_eq!(HistoryJudge::new(rules).judge(&events).worst(), &HistoryVerdict::Holds);
}
