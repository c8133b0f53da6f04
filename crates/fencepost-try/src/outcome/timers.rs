//! Tells the time stamps that a timer sets from damage.
//!
//! A copy that is held lives longer, so its maintenance in the background gets further. The same delay without overlap
//! shows which columns that fills.

use super::locks::KnownLocks;
use super::parts::{MASKED, NULL, Noise, Part, Parts};
use crate::fault::InjectedFault;
use crate::record::{Attempt, RunRecord};
use crate::schedule::{Extent, Serial, Turn};
use fencepost_model::Span;
use std::collections::{BTreeMap, BTreeSet};

/// The time that is added to a delay, so that a timer which has just fired finishes its work.
const EXTRA: Span = Span::from_millis(20);

/// Whether an outcome has the expected number of rows in some part, but fewer NULLs in one of its columns.
pub(super) fn fills_more(found: &Parts, expected: &Parts) -> bool {
    found.iter().any(|(name, part)| {
        let expected = expected.get(name).cloned().unwrap_or_default();
        !gains(&expected, part, NULL).is_empty()
    })
}

/// The schedule in which the held copy of this run is just as late, but works after all others; `None` if no copy was
/// merely late.
pub(super) fn late_alone(run: &RunRecord, copies: usize) -> Option<Serial> {
    let (overlap, (_, delay)) = (run.schedule.overlap()?, run.delay()?);
    let fault = match overlap.fault {
        None => InjectedFault::SlowWork(delay + EXTRA),
        Some(fault) => fault.is_delay().then_some(fault)?,
    };
    let copy = overlap.place.copy;
    let mut serial = Serial::whole((1..copies).map(|distance| (copy + distance) % copies));
    serial.turns.push(Turn { copy, extent: Extent::Fault(overlap.place.clone(), fault) });
    Some(serial)
}

/// The masked columns that a late copy fills more often than a punctual one, although all answers are the same.
pub(super) fn stamps(
    runs: &BTreeMap<Serial, Vec<RunRecord>>,
    noise: &Noise,
    locks: &KnownLocks,
) -> BTreeSet<(String, String)> {
    let is_late = |turn: &Turn| matches!(turn.extent, Extent::Fault(_, fault) if fault.is_delay());
    let mut stamps = BTreeSet::new();
    for (serial, late) in runs.iter().filter(|(serial, _)| serial.turns.iter().any(is_late)) {
        let Some(usual) = runs.get(&Serial::whole(serial.turns.iter().map(|turn| turn.copy))) else {
            continue;
        };
        if late[0].attempts.iter().map(Attempt::label).ne(usual[0].attempts.iter().map(Attempt::label)) {
            continue;
        }
        let mut usual = noise.parts(&usual[0], locks);
        for (name, part) in noise.parts(&late[0], locks) {
            let columns = gains(&part, &usual.remove(&name).unwrap_or_default(), MASKED);
            stamps.extend(columns.into_iter().map(|column| (name.clone(), column)));
        }
    }
    stamps
}

/// The columns in which a part has this value more often than another part with as many rows.
fn gains(part: &Part, other: &Part, value: &str) -> Vec<String> {
    let [own, others] = [part, other].map(Part::values);
    let cells =
        own.keys().chain(others.keys()).filter(|cell| cell.1 == value && part.total() == other.total());
    let more = cells.filter(|cell| own.get(cell).unwrap_or(&0) > others.get(cell).unwrap_or(&0));
    more.map(|(column, _)| (*column).to_owned()).collect()
}
