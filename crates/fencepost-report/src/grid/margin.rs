//! The words for the margin and the longest outage of a cell.

use crate::formatting::{decimal, in_words};
use fencepost_explore::grid::{Cell, Column, Doubt, Harm};
use fencepost_model::{FaultImpact, FaultKind, Span};
use fencepost_sweep::store::StoredMargin;

/// The first words of a margin, each with its meaning.
pub(super) const LEGEND: [(&str, &str); 5] = [
    ("over", "a larger fault breaks it; at this size the search finds nothing"),
    ("under", "it breaks if the crashed machine is back sooner"),
    (ANY_SIZE, "no size of the fault was found to be safe"),
    (NO_FAULT, "it breaks without a fault too"),
    (NOT_KNOWN, "the margin could not be measured"),
];

const ANY_SIZE: &str = "any size";
const NO_FAULT: &str = "no fault";
const NOT_KNOWN: &str = "size unclear";

pub(super) const OUTAGE: (&str, &str) =
    ("outage", "the longest time in which a healthy client asked and nobody got it");

/// The margin in a few words, such as `over 1.7 s`. `None` if nothing broke, or no margin was looked for.
pub(crate) fn short(cell: &Cell) -> Option<String> {
    let Some((margin, _)) = &cell.margin else {
        let was_sought =
            !cell.failures.is_empty() && cell.searched.is_some() && cell.longest_outage.is_some();
        return was_sought.then(|| NOT_KNOWN.to_owned());
    };
    Some(match margin.safe {
        _ if margin.fault.is_none() => NO_FAULT.to_owned(),
        None => ANY_SIZE.to_owned(),
        Some(safe) => {
            format!("{} {}", if Some(safe) < margin.breaks { "over" } else { "under" }, size(margin, safe))
        }
    })
}

/// The margin with its fault, such as `pause over 1.7 s`.
pub(crate) fn long(cell: &Cell) -> Option<String> {
    let short = short(cell)?;
    Some(match cell.margin.as_ref().and_then(|(margin, _)| kind(margin)).map(FaultKind::facts) {
        None => short,
        Some(facts) if short == ANY_SIZE => format!("any {}", facts.noun),
        Some(facts) => {
            let noun = if facts.size.is_some() { facts.noun } else { "down for" };
            format!("{noun} {short}{}", times(cell).map(|times| format!(", {times}")).unwrap_or_default())
        }
    })
}

/// The margin of a cell whose data is at risk, in words that need no legend. It has a size only if `is_smallest` says that
/// no cell beside it can have a smaller one.
pub(super) fn plain(cell: &Cell, is_smallest: bool) -> String {
    let unknown = || "yes, size unclear".to_owned();
    let (Some((margin, _)), Some(short)) = (&cell.margin, short(cell)) else { return unknown() };
    let is_crash = kind(margin).is_some_and(|kind| kind.facts().impact == FaultImpact::Crash);
    match margin.safe {
        // The smallest fault did a milder harm, so the data may still have a margin.
        None if Harm::of_property(&margin.property) > Harm::Exclusion => unknown(),
        None if margin.fault.is_none() => "even without".to_owned(),
        None if is_crash => "any crash".to_owned(),
        None => short,
        Some(_) if !is_smallest => unknown(),
        Some(safe) => {
            let size = match (is_crash, Some(safe) < margin.breaks) {
                (true, true) => format!("down {short}"),
                (true, false) => format!("restart within {}", size(margin, safe)),
                _ => short,
            };
            times(cell).map_or(size.clone(), |times| format!("{size}, {times}"))
        }
    }
}

/// A key that puts the cell first whose margin protects least.
pub(super) fn rank(cell: &Cell) -> (u8, u64) {
    match cell.margin.as_ref().map(|(margin, _)| (margin, margin.safe)) {
        Some((margin, None)) if Harm::of_property(&margin.property) <= Harm::Exclusion => {
            (0, margin.fault.is_some().into())
        }
        None | Some((_, None)) => (1, 0),
        Some((margin, Some(safe))) if Some(safe) > margin.breaks => (2, u64::MAX - safe),
        Some((_, Some(safe))) => (3, safe),
    }
}

/// Says how often the fault has to strike at the margin; `None` if once is enough.
pub(super) fn times(cell: &Cell) -> Option<String> {
    let (margin, _) = cell.margin.as_ref().filter(|(margin, _)| margin.safe.is_some() && margin.times > 1)?;
    Some(if margin.times == 2 { "twice".to_owned() } else { format!("{} times", margin.times) })
}

/// A size of the margin's fault, with its unit.
pub(crate) fn size(margin: &StoredMargin, size: u64) -> String {
    match Span(size).as_millis() {
        _ if kind(margin) == Some(FaultKind::Drift) => format!("{size} ppm"),
        millis @ ..1_000 => format!("{millis} ms"),
        millis => format!("{} s", decimal(millis, 3)),
    }
}

fn kind(margin: &StoredMargin) -> Option<FaultKind> {
    FaultKind::of(margin.fault.as_deref()?)
}

/// The longest outage; `None` if it was not measured, or the cell's fault has no target.
pub(crate) fn outage(cell: &Cell) -> Option<String> {
    let (outage, _) = cell.longest_outage.filter(|_| cell.doubt != Some(Doubt::NoTarget))?;
    Some(if outage.as_millis() == 0 { "none".to_owned() } else { in_words(outage) })
}

/// The margin and the longest outage, as lines below the harms of a cell. Without faults, the wait for a hand-over is no outage.
pub(crate) fn lines(column: &Column, cell: Option<&Cell>) -> impl Iterator<Item = String> + use<> {
    let outage = cell
        .filter(|_| !column.faults.is_empty())
        .and_then(outage)
        .map(|outage| format!("{} {outage}", OUTAGE.0));
    cell.and_then(long).into_iter().chain(outage)
}
