//! A brute-force reference check for whether two owners thought they held a lock at the same time.

use super::generate::push;
use super::random::Rng;
use fencepost_history::{Action, CallValue, HistoryEvent, LeaseTerm, Phase, Stamp};
use fencepost_model::Span;

/// Inserts "lock lost" events at random positions.
pub fn with_losses(events: Vec<HistoryEvent>, rng: &mut Rng) -> Vec<HistoryEvent> {
    let mut result: Vec<HistoryEvent> = Vec::new();
    let mut places: Vec<Stamp> = Vec::new();
    for event in events {
        if rng.percent(8) {
            push(&mut result, event.who.0 as usize, Action::Lost, Phase::Ok, None, None, CallValue::None);
        }
        let invoked = event.invoked.map(|invoked| places[invoked.n as usize]);
        let HistoryEvent { who, action, phase, token, value, .. } = event;
        places.push(push(&mut result, who.0 as usize, action, phase, token, invoked, value));
    }
    result
}

struct Belief {
    who: u32,
    shared: bool,
    from: u64,
    /// The number of the event at which the owner stops thinking that it holds the lock; `u64::MAX` if it
    /// never does.
    until: u64,
    /// The earliest time at which the owner may have given up the lock without logging it.
    may_end: Option<i64>,
    expires: Option<i64>,
}

/// Whether no two conflicting owners thought they held the lock at once; `None` if the log cannot decide it.
pub fn verdict(events: &[HistoryEvent], lease: LeaseTerm) -> Option<bool> {
    let beliefs: Vec<Belief> = events.iter().filter_map(|event| belief(events, event, lease)).collect();
    let mut expected = Some(true);
    for (place, later) in beliefs.iter().enumerate() {
        for earlier in &beliefs[..place] {
            let is_apart =
                later.from > earlier.until || earlier.who == later.who || earlier.shared && later.shared;
            if is_apart {
                continue;
            }
            let began = later.from as i64 * 10;
            let may_be_apart = earlier.may_end.is_some_and(|may_end| began >= may_end)
                || later.expires.is_some_and(|expires| began >= expires);
            if !may_be_apart {
                return Some(false);
            }
            expected = None;
        }
    }
    expected
}

fn belief(events: &[HistoryEvent], acquired: &HistoryEvent, lease: LeaseTerm) -> Option<Belief> {
    let begins = |event: &HistoryEvent| event.action.is_acquire() && event.phase == Phase::Ok;
    if !begins(acquired) {
        return None;
    }
    let mine = || {
        let after = acquired.stamp.n as usize + 1;
        events[after..].iter().filter(|event| event.who == acquired.who)
    };
    let end = mine().find(|event| {
        let is_end = event.action == Action::Release && event.phase == Phase::Invoke;
        is_end || event.action == Action::Lost || begins(event)
    });
    let until = end.map_or(u64::MAX, |end| end.stamp.n);
    let renewals = mine().filter(|event| event.action == Action::Extend && event.phase == Phase::Ok);
    let renewals = renewals.filter(|event| event.stamp.n < until).chain([acquired]);
    let asked = renewals.filter_map(|event| event.invoked?.at).max().unwrap();
    let expires = match lease {
        LeaseTerm::Of(Span(lease)) => Some(asked + lease as i64),
        _ => None,
    };
    let may_end = match end {
        None => Some(i64::MIN),
        Some(end) if begins(end) => Some(i64::MIN),
        Some(end) if end.action == Action::Lost => None,
        Some(end) => {
            let done = events.iter().find(|event| event.invoked == Some(end.stamp));
            let is_done = done.is_some_and(|done| done.phase == Phase::Ok);
            // A successful release proves that the tenure had not expired.
            if lease == LeaseTerm::Unknown && !is_done { Some(i64::MIN) } else { expires }
        }
    };
    let shared = acquired.action == Action::AcquireShared;
    Some(Belief { who: acquired.who.0, shared, from: acquired.stamp.n, until, may_end, expires })
}
