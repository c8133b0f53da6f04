//! The words for the margin and the longest outage of a cell.

use super::short::OUTAGE;
use super::words::Tone;
use crate::formatting::{decimal, distinct, list};
use fencepost_explore::grid::{Cell, Column, Doubt, Outage};
use fencepost_job::Tolerated;
use fencepost_model::{FaultImpact, FaultKind, Span};
use fencepost_sweep::store::{OtherFault, StoredMargin};

/// The first words of a margin, each with its meaning.
pub(super) const LEGEND: [(&str, &str); 6] = [
    ("over", "a larger fault causes the failure above; at this size the search finds none"),
    ("under", "it breaks if the crashed machine is back sooner"),
    (SEEN_AT, NO_SAFE_SIZE),
    (ANY_SIZE, "no size of the fault was found to be safe"),
    (NO_FAULT, "it breaks without a fault too"),
    (NOT_KNOWN, "the margin could not be measured"),
];

const ANY_SIZE: &str = "any size";
const NO_FAULT: &str = "no fault";
const NOT_KNOWN: &str = "size unclear";

const SEEN_AT: &str = "seen at";

/// The meaning of the size of an approximate margin.
pub(crate) const STILL_MOVING: &str = "a run failed at this size, and no size is known to be safe: the search was still finding others when it ended";

const NO_SAFE_SIZE: &str = "a run failed at this size, and no size is known to be safe: the search was still finding \
    others when it ended, or it has left out a margin that the terminal does not show. `--out` searches those too";

pub(crate) const OUTAGE_MEANING: &str =
    "the longest time for which the lock is unavailable to a healthy client";

/// The margin in a few words, such as `over 1.7 s`. `None` if nothing broke, or no margin was looked for.
pub(crate) fn short(cell: &Cell) -> Option<String> {
    let Some((margin, _)) = cell.worst_margin() else {
        let was_sought =
            !cell.failures.is_empty() && cell.searched.is_some() && cell.longest_outage.is_some();
        return was_sought.then(|| NOT_KNOWN.to_owned());
    };
    Some(match margin.safe {
        _ if margin.fault.is_none() => NO_FAULT.to_owned(),
        None if margin.approximate => seen_at(margin),
        None => ANY_SIZE.to_owned(),
        Some(safe) => {
            let side = if Some(safe) < margin.breaks { "over" } else { "under" };
            format!("{side} {}", size(margin, safe))
        }
    })
}

/// The margin with its fault, such as `pause over 1.7 s`.
pub(crate) fn long(cell: &Cell) -> Option<String> {
    let short = short(cell)?;
    let text = match cell.worst_margin().and_then(|(margin, _)| kind(margin)).map(FaultKind::facts) {
        None => short,
        Some(facts) if short == ANY_SIZE => format!("any {}", facts.noun),
        Some(facts) => {
            let noun =
                if facts.size.is_some() || short.starts_with(SEEN_AT) { facts.noun } else { "down for" };
            format!("{noun} {short}{}", times(cell).map(|times| format!(", {times}")).unwrap_or_default())
        }
    };
    Some(text + &cell.worst_margin().and_then(|(margin, _)| beside(margin)).unwrap_or_default())
}

/// The other faults that the harm needs, such as `, with a pause of 5.5 s`. `None` if it needs none.
pub(crate) fn beside(margin: &StoredMargin) -> Option<String> {
    let words = |other: &OtherFault| {
        let kind = FaultKind::of(&other.fault)?;
        let facts = kind.facts();
        Some(match other.size.filter(|_| facts.size.is_some()) {
            Some(size) => format!("a {} of {}", facts.noun, amount(Some(kind), size)),
            None => format!("a {}", facts.noun),
        })
    };
    let all = distinct(margin.beside.iter().filter_map(words));
    (!all.is_empty()).then(|| format!(", with {}", list(all)))
}

/// The size in the failing run of an approximate margin.
fn seen_at(margin: &StoredMargin) -> String {
    format!("{SEEN_AT} {}", size(margin, margin.breaks.unwrap_or(0)))
}

/// A margin in words that need no legend, such as `pause > 8.3 s`. `None` if the harm needs no fault.
pub(crate) fn plain(margin: &StoredMargin) -> Option<String> {
    let is_upper_limit = margin.safe < margin.breaks;
    let noun = match kind(margin)? {
        FaultKind::Partition => "partition",
        FaultKind::Jump => "jump",
        FaultKind::Skew => "skew",
        FaultKind::Drift => "drift",
        kind if kind.facts().impact != FaultImpact::Crash => kind.facts().noun,
        _ if margin.safe.is_none() && !margin.approximate => "crash",
        _ if is_upper_limit => "downtime",
        _ => "restart",
    };
    let plural = if noun.ends_with("sh") { "es" } else { "s" };
    let faults = if margin.times > 1 { format!("{} {noun}{plural}", margin.times) } else { noun.to_owned() };
    Some(match margin.safe {
        None if margin.approximate => {
            format!("{faults} of {}", plain_size(margin, margin.breaks.unwrap_or(0)))
        }
        None => format!("any {faults}"),
        Some(safe) => {
            let side = if is_upper_limit { '>' } else { '<' };
            format!("{faults} {side} {}", plain_size(margin, safe))
        }
    })
}

/// A size as people say it. Minutes are rounded towards the safe side.
fn plain_size(margin: &StoredMargin, safe: u64) -> String {
    const MINUTE: u64 = Span::from_secs(60).0;
    let minutes = if margin.safe < margin.breaks { safe / MINUTE } else { safe.div_ceil(MINUTE) };
    match minutes {
        _ if kind(margin) == Some(FaultKind::Drift) => format!("{} %", decimal(safe, 4)),
        ..20 => size(margin, safe),
        20..60 => format!("{minutes} min"),
        _ if minutes % 60 == 0 => format!("{} h", minutes / 60),
        _ => format!("{} h {} min", minutes / 60, minutes % 60),
    }
}

/// A result in the words of a cell of the short table.
pub(crate) fn tolerated(result: &Tolerated) -> String {
    match result {
        Tolerated::All => "safe".to_owned(),
        Tolerated::Margin(margin) => plain(margin).unwrap_or_else(|| "unsafe without a fault".to_owned()),
        Tolerated::Unknown(_) => "unclear".to_owned(),
    }
}

/// The text and the tone of a cell with this result; `None` stands for faults that have no target.
pub(crate) fn cell(result: Option<&Tolerated>) -> (String, Tone) {
    let tone = match result {
        Some(Tolerated::All) => Tone::Good,
        Some(Tolerated::Margin(margin)) if margin.fault.is_none() => return ("unsafe".to_owned(), Tone::Bad),
        Some(Tolerated::Margin(_)) => Tone::Bad,
        _ => Tone::Neutral,
    };
    (result.map_or("no target".to_owned(), tolerated), tone)
}

/// A warning if some margins read differently, although the search cannot tell them apart.
pub(crate) fn tie(margins: &[&StoredMargin]) -> Option<&'static str> {
    let is_tied =
        |one: &&StoredMargin| margins.iter().any(|other| are_alike(one, other) && plain(one) != plain(other));
    margins.iter().any(is_tied).then_some("a difference of up to a tenth is no ranking")
}

/// Whether two margins of one kind differ by at most a tenth, which is the largest step between two digits.
pub(crate) fn are_alike(one: &StoredMargin, other: &StoredMargin) -> bool {
    let kind = |it: &StoredMargin| (it.fault.clone(), it.times, it.safe < it.breaks, it.approximate);
    let [size, other_size] = [one, other].map(|it| it.safe.unwrap_or(0));
    kind(one) == kind(other) && size.abs_diff(other_size) <= size.min(other_size) / 10
}

/// Says how often the fault has to strike at the margin; `None` if once is enough.
pub(super) fn times(cell: &Cell) -> Option<String> {
    let (margin, _) = cell.worst_margin().filter(|(margin, _)| margin.times > 1)?;
    Some(if margin.times == 2 { "twice".to_owned() } else { format!("{} times", margin.times) })
}

/// A size of the margin's fault, with its unit.
pub(crate) fn size(margin: &StoredMargin, size: u64) -> String {
    amount(kind(margin), size)
}

fn amount(kind: Option<FaultKind>, size: u64) -> String {
    match Span(size).as_millis() {
        _ if kind == Some(FaultKind::Drift) => format!("{size} ppm"),
        millis @ ..1_000 => format!("{millis} ms"),
        millis => format!("{} s", decimal(millis, 3)),
    }
}

fn kind(margin: &StoredMargin) -> Option<FaultKind> {
    FaultKind::of(margin.fault.as_deref()?)
}

/// The longest outage; `None` if it was not measured, or the cell's fault has no target.
pub(crate) fn outage(cell: &Cell) -> Option<String> {
    Some(match cell.outage.filter(|_| cell.doubt != Some(Doubt::NoTarget))? {
        Outage::Lasts(length) if length.as_millis() == 0 => "none".to_owned(),
        outage => outage.to_string(),
    })
}

/// The margin and the longest outage, as lines below the harms of a cell. Without faults, the wait for a hand-over is no outage.
pub(crate) fn lines(column: &Column, cell: Option<&Cell>) -> impl Iterator<Item = String> + use<> {
    let outage = cell
        .filter(|_| !column.faults.is_empty())
        .and_then(outage)
        .map(|outage| format!("{OUTAGE} {outage}"));
    let with_harm = |cell: &Cell| match (&cell.failures[..], cell.worst_margin()) {
        ([_, _, ..], Some((margin, _))) => Some(format!("{}: {}", margin.harm().word(), long(cell)?)),
        _ => long(cell),
    };
    cell.and_then(with_harm).into_iter().chain(outage)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_margins_that_differ_by_less_than_the_precision_get_a_word_against_ranking() {
        let pause = |millis| {
            let mut margin = StoredMargin::default();
            margin.fault = Some("pause".to_owned());
            margin.safe = Some(Span::from_millis(millis).0);
            margin.breaks = Some(Span::from_millis(millis + 100).0);
            margin
        };
        let [small, near, far] = [8_300, 8_500, 20_000].map(pause);
        assert!(tie(&[&small, &far, &near]).is_some());
        assert_eq!(tie(&[&small, &far, &small]), None);
    }

    #[test]
    fn a_moving_margin_gives_only_its_run_and_names_the_other_fault() {
        let mut margin = StoredMargin::default();
        margin.fault = Some("partition".to_owned());
        margin.safe = Some(Span::from_millis(400).0);
        margin.breaks = Some(Span::from_millis(410).0);
        margin.times = 1;
        assert_eq!((plain(&margin).as_deref(), beside(&margin)), (Some("partition > 400 ms"), None));
        margin = margin.without_safe_size();
        margin.beside =
            vec![OtherFault { fault: "pause".to_owned(), size: Some(Span::from_millis(5_500).0) }];
        assert_eq!(plain(&margin).as_deref(), Some("partition of 410 ms"));
        assert_eq!(beside(&margin).as_deref(), Some(", with a pause of 5.5 s"));
    }
}
