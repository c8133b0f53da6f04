//! Describes verdicts and counter-examples in words.

use super::Checked;
use fencepost_history::{
    Action, Certainty, CitedEvent, CounterExample, HistoryVerdict, LeaseTerm, Phase, PropertyVerdict,
    Uncertainty, ViolationKind,
};
use fencepost_report::formatting::list;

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
        HistoryVerdict::Unclear(doubt) => explain_uncertainty(checked, doubt),
    }
}

fn explain_uncertainty(checked: &Checked, doubt: &Uncertainty) -> String {
    match doubt {
        Uncertainty::SilentOwner(example) => {
            let text = describe_violation(checked, example);
            match checked.rules.lease {
                LeaseTerm::Unknown => format!(
                    "{text}, or a lease ran out: add `--lease 30s` with your lease, or `--lease none`"
                ),
                _ => format!("{text}, or one of them had stopped without a line in the log"),
            }
        }
        Uncertainty::Possible(example) => {
            let text = describe_violation(checked, example);
            match checked.rules.clock_error {
                Some(error) => format!("possibly {text}; clocks may be {error} apart"),
                None if checked.has_tied_handover => {
                    format!("possibly {text}; equal times do not show the order")
                }
                None if matches!(checked.rules.lease, LeaseTerm::Of(_)) => {
                    format!("possibly {text}; a reply came after its lease")
                }
                None => format!("possibly {text}; the history has no start of the acquire"),
            }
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
        Uncertainty::NothingKnown => "nothing was ever stable".to_owned(),
    }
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
