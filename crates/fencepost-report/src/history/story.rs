//! Describes verdicts and counter-examples in words.

use super::{Checked, ClockDoubt};
use crate::formatting::list;
use fencepost_history::{
    Action, Certainty, CitedEvent, CounterExample, HistoryVerdict, LeaseTerm, Phase, PropertyVerdict,
    Uncertainty, ViolationKind,
};
use fencepost_model::Span;

/// The label printed for a verdict, such as `holds` or `BROKEN`.
pub(super) fn word(opinion: &HistoryVerdict) -> &'static str {
    match opinion {
        HistoryVerdict::Holds => "holds",
        HistoryVerdict::Violated(_) => "BROKEN",
        HistoryVerdict::Unclear(_) => "unclear",
        HistoryVerdict::NotOffered => "not offered",
    }
}

/// Explains a verdict. Empty if there is nothing to add.
pub(super) fn why(checked: &Checked, row: &PropertyVerdict) -> String {
    match &row.opinion {
        // With `--clock-error`, say explicitly that holders cannot have overlapped. Other passing verdicts
        // get no explanation.
        HistoryVerdict::Holds
            if checked.rules.clock_error.is_some()
                && row.property.starts_with("exclusive-")
                && row.property != "exclusive-effect" =>
        {
            "an overlap is excluded".to_owned()
        }
        HistoryVerdict::Holds | HistoryVerdict::NotOffered => String::new(),
        HistoryVerdict::Violated(example) => describe_violation(checked, example),
        HistoryVerdict::Unclear(doubt) => {
            let clocks = checked.clock_doubt.as_ref().filter(|it| it.properties.contains(&row.property));
            match (doubt, clocks) {
                (Uncertainty::Possible(example), Some(clocks)) => blame_clocks(checked, example, clocks),
                _ => explain_uncertainty(checked, doubt),
            }
        }
    }
}

fn blame_clocks(checked: &Checked, example: &CounterExample, clocks: &ClockDoubt) -> String {
    format!(
        "possibly {}; the clocks of two machines can be {} apart, which would explain it: state your own bound, as in \
         `--clock-error 5ms`, or `--clock-error 0s` for one machine",
        describe_violation(checked, example),
        clocks.error
    )
}

fn explain_uncertainty(checked: &Checked, doubt: &Uncertainty) -> String {
    match doubt {
        Uncertainty::SilentOwner(example) => {
            format!("{}, or {}", describe_violation(checked, example), why_silent(checked, example))
        }
        Uncertainty::Possible(example) => {
            format!("possibly {}; {}", describe_violation(checked, example), why_possible(checked, example))
        }
        Uncertainty::NeedsSearch(example) => {
            let text = describe_violation(checked, example);
            let advice = match checked.rules.lease {
                LeaseTerm::Never => "",
                _ => " or a lease that ran out does: --lease none excludes that",
            };
            format!("{text}, or an unknown outcome explains it{advice}")
        }
        Uncertainty::Budget { steps } => {
            format!("the search stopped after {steps} steps: --budget allows more")
        }
        Uncertainty::Uncontended => {
            "no lock had a second owner, so nothing was tested: add the logs of the other clients, or say which value \
             is the owner and which the lock, with --field or --pattern"
                .to_owned()
        }
        Uncertainty::NothingKnown => "nothing was ever stable".to_owned(),
    }
}

/// What else may have happened, if no line shows that a holding lasted until the next one began.
fn why_silent(checked: &Checked, example: &CounterExample) -> String {
    let LeaseTerm::Of(lease) = checked.rules.lease else {
        return match checked.rules.lease {
            LeaseTerm::Unknown => "a lease ran out: add `--lease 30s` with your lease, or `--lease none`",
            _ => "one of them had stopped without a line in the log: log `lost` or `releasing` then",
        }
        .to_owned();
    };
    let slack =
        checked.rules.clock_error.unwrap_or_default().0 + checked.rules.log_delay.unwrap_or_default().0;
    let is_near_end = |it: &[CitedEvent]| gap(it).is_some_and(|gap| gap.abs_diff(lease.0) <= slack);
    match example.events.get(..2).is_some_and(is_near_end) && checked.rules.trusts_logged_ends {
        true => format!("the lease had just run out: {}", late_start(checked)),
        false => {
            "one of them had stopped without a line in the log: log `lost` or `releasing` then".to_owned()
        }
    }
}

/// What the lines of a counter-example leave open, and what would settle it.
fn why_possible(checked: &Checked, example: &CounterExample) -> String {
    let (rules, events) = (checked.rules, &example.events[..]);
    let error = rules.clock_error.unwrap_or_default().0;
    let last_gap = events.len().checked_sub(2).and_then(|at| gap(&events[at..]));
    let is_late_line = events.last().is_some_and(|it| (it.action, it.phase) == (Action::Release, Phase::Ok));
    let delay = rules.log_delay.unwrap_or_default();
    let advice = "log `releasing` before the call";
    let is_near = |pair: &[CitedEvent]| pair[0].who != pair[1].who && gap(pair).is_some_and(|it| it <= error);
    match last_gap {
        None if is_late_line => format!(
            "`released` is logged after the call, and has no time: {advice}, or give each line a time"
        ),
        Some(gap) if is_late_line && gap <= delay.0 && checked.is_unit_open => {
            format!(
                "`released` may be logged {delay} after the call, and the unit of the times is not certain: add --time-unit, or {advice}"
            )
        }
        Some(gap) if is_late_line && gap <= delay.0.saturating_add(error) && gap > error => {
            format!("`released` may be logged {delay} after the call: {advice}, or lower --log-delay")
        }
        _ if error > 0 && (events.windows(2).any(is_near) || !matches!(rules.lease, LeaseTerm::Of(_))) => {
            format!("clocks may be {} apart: a lower --clock-error would settle it", Span(error))
        }
        _ if events.windows(2).any(is_near) && (checked.has_tied_handover || is_late_line) => {
            "equal times do not show the order: log finer times".to_owned()
        }
        _ if matches!(rules.lease, LeaseTerm::Of(_)) && rules.trusts_logged_ends => {
            format!("the lease may just have run out: {}", late_start(checked))
        }
        _ if matches!(rules.lease, LeaseTerm::Of(_)) => {
            "a lease may have run out before the reply or the next acquire: log `lost` when it does"
                .to_owned()
        }
        _ => "a reply may have come after its lease: add --lease".to_owned(),
    }
}

fn late_start(checked: &Checked) -> String {
    let delay = checked.rules.log_delay.unwrap_or_default();
    format!(
        "`acquired` may be logged {delay} after its start. Log `acquiring` before the call, or lower --log-delay"
    )
}

/// The nanoseconds between the first two events; `None` if they have no times.
fn gap(events: &[CitedEvent]) -> Option<u64> {
    Some(events[1].stamp.at?.abs_diff(events[0].stamp.at?))
}

fn describe_violation(checked: &Checked, example: &CounterExample) -> String {
    let who = |index: usize| {
        let event = example.events.get(index).or(example.events.last());
        event.map_or("?".to_owned(), |event| checked.owner(event.who))
    };
    let token = |index: usize| example.events.get(index).and_then(|event| event.token).unwrap_or(0);
    let text = match example.story {
        ViolationKind::Overlap { certainty, lasted } => {
            let sure = match (certainty, checked.rules.clock_error) {
                (Certainty::Certain, Some(_)) => " for certain",
                _ => "",
            };
            let lasted = lasted.map(|span| format!(" for {span}")).unwrap_or_default();
            format!("{} and {} overlap{sure}{lasted}", who(0), who(1))
        }
        ViolationKind::TakenAgain => format!("{} took it again without having released it", who(0)),
        ViolationKind::TooMany { permits } => format!("{} held at once, of {permits}", example.events.len()),
        ViolationKind::NotHeld => format!("{} got a success for a lock that it did not hold", who(0)),
        ViolationKind::TokenNotLarger { .. } => {
            format!("token {} of {} came after token {} of {}", token(1), who(1), token(0), who(0))
        }
        ViolationKind::TwoTokens => {
            format!("one tenure of {} has tokens {} and {}", who(0), token(0), token(1))
        }
        ViolationKind::StaleWrite if example.events.iter().any(|event| event.token.is_none()) => {
            format!("a write of {} was taken after an operation of {}, which is newer", who(1), who(0))
        }
        ViolationKind::StaleWrite => {
            format!("a write of {} with token {} was taken after token {}", who(1), token(1), token(0))
        }
        ViolationKind::NoOrder => {
            format!("no order of the calls explains this result of {}", who(usize::MAX))
        }
        ViolationKind::Lost => "an element that was known is gone".to_owned(),
        ViolationKind::Stale => "a read missed an element that was known".to_owned(),
        ViolationKind::Twice => "a read has an element twice".to_owned(),
    };
    let mut lines: Vec<_> = example.events.iter().map(|event| event.stamp.line).collect();
    lines.dedup();
    let lines = match lines[..] {
        [] => String::new(),
        [line] => format!(", {}", checked.position(line)),
        _ if checked.files.len() > 1 => {
            format!(", {}", list(lines.iter().map(|line| checked.position(*line))))
        }
        _ => format!(", lines {}", list(&lines)),
    };
    let key = if checked.keys.len() > 1 { format!(" [{}]", checked.key(example.key)) } else { String::new() };
    format!("{text}{lines}{key}")
}

/// Names an event as in fencepost's own history format.
pub(super) fn event(event: &CitedEvent) -> String {
    let word = match (event.action, event.phase) {
        (Action::Acquire | Action::AcquireShared, Phase::Invoke) => "acquiring",
        (Action::Acquire | Action::AcquireShared, Phase::Ok) => "acquired",
        (Action::Release, Phase::Invoke) => "releasing",
        (Action::Release, Phase::Ok) => "released",
        (Action::Release, Phase::Fail) => "release refused",
        (Action::Extend, Phase::Invoke) => "extending",
        (Action::Extend, Phase::Ok) => "extended",
        (Action::Add, Phase::Ok) => "added",
        (action, _) => action.word(),
    };
    match event.token {
        Some(token) => format!("{word}, token {token}"),
        None => word.to_owned(),
    }
}
