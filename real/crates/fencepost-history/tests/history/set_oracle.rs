//! Random histories of sets that lose elements, and an oracle for them.

use super::generate::push;
use super::random::Rng;
use fencepost_history::{Action, Atom, CallValue, HistoryEvent, Phase, Stamp};

struct Open {
    asked: Stamp,
    action: Action,
    value: CallValue,
    seen: Option<Vec<Atom>>,
}

pub fn history(rng: &mut Rng) -> Vec<HistoryEvent> {
    let mut events: Vec<HistoryEvent> = Vec::new();
    let mut set: Vec<Atom> = Vec::new();
    let mut open: [Option<Open>; 3] = [None, None, None];
    let (mut made, calls, mut next) = (0, 4 + rng.below(6), 0);
    for _ in 0..60 {
        let who = rng.below(3) as usize;
        match open[who].take() {
            None if made == calls => {}
            None => {
                made += 1;
                let (action, value) = if rng.percent(45) {
                    next += 1;
                    (Action::Add, CallValue::One(Atom::Int(next)))
                } else {
                    (Action::Read, CallValue::None)
                };
                let asked = push(&mut events, who, action, Phase::Invoke, None, None, value.clone());
                open[who] = Some(Open { asked, action, value, seen: None });
            }
            Some(Open { asked, action, value, seen: None }) => {
                if let CallValue::One(element) = &value {
                    set.push(*element);
                }
                // Sometimes inject a bug: an element disappears, permanently or for this read only, or
                // appears twice.
                let mut seen = set.clone();
                if !seen.is_empty() && rng.percent(12) {
                    let place = rng.below(seen.len() as u64) as usize;
                    match rng.below(3) {
                        0 => drop(set.remove(place)),
                        1 => drop(seen.remove(place)),
                        _ => seen.push(seen[place]),
                    }
                }
                open[who] = Some(Open { asked, action, value, seen: Some(seen) });
            }
            Some(Open { asked, action, value, seen: Some(seen) }) => {
                let phase = [Phase::Ok, Phase::Ok, Phase::Ok, Phase::Ok, Phase::Fail, Phase::Info]
                    [rng.below(6) as usize];
                let reported = match (action, phase) {
                    (Action::Read, Phase::Ok) => CallValue::Many(seen.into()),
                    _ => value,
                };
                push(&mut events, who, action, phase, None, Some(asked), reported);
            }
        }
    }
    events
}

/// Whether no read missed an element known to be in the set, or returned one twice. `None` if the last read
/// saw no element.
pub fn verdict(events: &[HistoryEvent]) -> Option<bool> {
    let reads: Vec<(u64, u64, &[Atom])> = events
        .iter()
        .filter_map(|event| match (event.action, event.phase, &event.value) {
            (Action::Read, Phase::Ok, CallValue::Many(seen)) => {
                Some((event.invoked?.n, event.stamp.n, &seen[..]))
            }
            _ => None,
        })
        .collect();
    let is_twice = |seen: &[Atom]| (1..seen.len()).any(|place| seen[..place].contains(&seen[place]));
    if reads.iter().any(|(_, _, seen)| is_twice(seen)) {
        return Some(false);
    }
    let mut any_stable = false;
    for event in events.iter().filter(|event| (event.action, event.phase) == (Action::Add, Phase::Invoke)) {
        let CallValue::One(element) = &event.value else { continue };
        let added = events.iter().find(|end| end.phase == Phase::Ok && end.invoked == Some(event.stamp));
        let added = added.map(|end| end.stamp.n);
        let known_by = |known: u64| {
            added.is_some_and(|added| added < known)
                || reads.iter().any(|(_, returned, seen)| *returned < known && seen.contains(element))
        };
        if reads.iter().any(|(asked, _, seen)| !seen.contains(element) && known_by(*asked)) {
            return Some(false);
        }
        let last = |is_there: bool| {
            let reported = reads.iter().filter(|(_, returned, seen)| {
                *returned > event.stamp.n && seen.contains(element) == is_there
            });
            reported.map(|(asked, ..)| *asked).max()
        };
        any_stable |= last(true).is_some() && last(true) > last(false);
    }
    any_stable.then_some(true)
}
