//! Random operations at a resource, and an oracle that compares every pair.

use super::generate::push;
use super::random::Rng;
use fencepost_history::{Action, CallValue, HistoryEvent, Phase};

pub fn history(rng: &mut Rng) -> Vec<HistoryEvent> {
    let mut events = Vec::new();
    let is_numbered = rng.percent(50);
    let mut newest = 1;
    for _ in 0..3 + rng.below(5) {
        newest += rng.below(2);
        let action = if rng.percent(50) { Action::GuardedRead } else { Action::GuardedWrite };
        let phase = if rng.percent(15) { Phase::Fail } else { Phase::Ok };
        let late = if rng.percent(15) { rng.below(newest) } else { 0 };
        let tenure = rng.percent(95).then_some(newest - late);
        push(&mut events, rng.below(3) as usize, action, phase, tenure, None, CallValue::None);
    }
    for event in events.iter_mut().filter(|_| is_numbered) {
        event.tenure = event.token.take();
    }
    events
}

/// Whether no write of an older tenure was accepted after an operation of a newer one.
pub fn verdict(events: &[HistoryEvent]) -> Option<bool> {
    let taken: Vec<&HistoryEvent> = events.iter().filter(|event| event.phase == Phase::Ok).collect();
    let order = |event: &HistoryEvent| event.tenure.or(event.token);
    let is_late = |place: usize| {
        let late = taken[place];
        late.action == Action::GuardedWrite
            && taken[..place].iter().any(|early| order(late).is_some_and(|late| order(early) > Some(late)))
    };
    Some(!(0..taken.len()).any(is_late))
}
