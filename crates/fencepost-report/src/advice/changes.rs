//! Proposed changes: options of the user's library as code, and other measures.

use super::headline::noun;
use super::{AdviceResult, HazardResult, Headroom, words};
use crate::formatting::{either, list};
use crate::width::hanging;
use fencepost_explore::advise::SuggestedChange;
use fencepost_explore::store::quoted;
use fencepost_model::{Commit, Gate, SettingValue, Span};
use fencepost_scenario::{Advice, HoldFigures};
use std::fmt::Write;

/// A suggested change to the lock's options, as text.
pub(super) struct Suggestion {
    /// One or more lines of code that the user can paste.
    pub code: String,
    /// The option's current value, and why the change helps.
    pub reason: String,
}

pub(super) fn suggestions(advice: &Advice, advised: &AdviceResult) -> Vec<Suggestion> {
    let changes = advised.suggested_changes().into_iter();
    let suggest = |change: SuggestedChange| Suggestion {
        code: code(advice, &change),
        reason: reason(advice, advised, &change),
    };
    changes.map(suggest).collect()
}

/// Formats a suggested change as code for the user's lock library, or as a line of the advice file if no
/// library was chosen.
fn code(advice: &Advice, change: &SuggestedChange) -> String {
    let Some(chosen) = &advice.variant.preset else {
        return format!("settings = {{ {} }}", assignment(change));
    };
    let mut options = chosen.options.clone();
    options.set(&change.option, change.then.clone());
    (chosen.preset.code)(&options, &change.option).unwrap_or_else(|| assignment(change))
}

/// Formats a proposed setting as it is typed in an advice file: `expire = "50s"`.
pub(crate) fn assignment(change: &SuggestedChange) -> String {
    let SuggestedChange { option, then, .. } = change;
    match then {
        SettingValue::Span(Span::ZERO) => format!("no `{option}`"),
        SettingValue::Flag(_) | SettingValue::Number(_) => format!("{option} = {then}"),
        _ => format!("{option} = \"{then}\""),
    }
}

fn reason(advice: &Advice, advised: &AdviceResult, change: &SuggestedChange) -> String {
    let (option, now) = (&change.option, &change.now);
    let mut effects: Vec<String> = Vec::new();
    let cures = advised.long_work.iter().flat_map(|work| &work.cures);
    if cures.into_iter().any(|cure| cure.option == *option) {
        effects.push(match change.then {
            SettingValue::Span(span) if span > Span::ZERO => "the lease outlasts the work".to_owned(),
            _ => "the lock is renewed while the work lasts".to_owned(),
        });
    }
    let remedied = |row: &&HazardResult| row.remedy.as_ref().is_some_and(|one| one.change.option == *option);
    let rows: Vec<&HazardResult> = advised.rows.iter().filter(remedied).collect();
    if !rows.is_empty() {
        let is_confirmed = rows.iter().all(|row| row.remedy.as_ref().is_some_and(|remedy| remedy.confirmed));
        let doubt = if is_confirmed { "" } else { " by the formula, but the search did not confirm it" };
        effects.push(format!("it tolerates {}{doubt}", list(rows.iter().map(|row| tolerated_hazard(row)))));
    }
    let is_doubled =
        advice.headroom.is_none() && rows.iter().any(|row| tolerance_after_change(row).is_some());
    let headroom = if is_doubled {
        " The aim is twice your figure; `headroom = \"5s\"` sets another headroom."
    } else {
        ""
    };
    format!("Now {now}. With the change, {}.{headroom}", effects.join(", and "))
}

/// How much of the hazard the lock would tolerate after the suggested change. `None` if that is unlimited, or
/// if the user did not state how large the hazard is.
fn tolerance_after_change(row: &HazardResult) -> Option<u64> {
    row.user_amount.and(row.remedy.as_ref()?.tolerance)
}

fn tolerated_hazard(row: &HazardResult) -> String {
    let amount = tolerance_after_change(row).map(|amount| format!(" of {}", words::value(row.axis, amount)));
    format!("a {}{}", noun(row.hazard), amount.unwrap_or_default())
}

const ONE_AFTER_THE_OTHER: &str = "a lock prevents two at once, but not one after the other: if the same job is due on \
                                   several machines, a second one may do it again. Keep the lock for longer than the clocks \
                                   of the machines differ, or record which jobs are done";

/// Whether this looks like a scheduled job short enough to run twice: a machine whose clock is behind would
/// find the lock already released.
fn is_short_job(advice: &Advice) -> bool {
    const ONCE_A_MINUTE: u64 = 24 * 60;
    let holds = advice.environment.holds.as_ref();
    let is_scheduled = |holds: &&HoldFigures| holds.per_day.is_some_and(|times| times <= ONCE_A_MINUTE);
    let is_short = holds.filter(is_scheduled).is_some_and(|holds| holds.sample.max <= Span::from_secs(5));
    is_short && advice.variant.gate != Gate::OncePerKey
}

/// Advice beyond changing a single option: how to use the library for long work, warnings about its current
/// options, and what to try if no option helps.
pub(super) fn remarks(advice: &Advice, advised: &AdviceResult) -> Vec<String> {
    let preset = advice.variant.preset.as_ref();
    let mut remarks = Vec::new();
    if advised.long_work.as_ref().is_some_and(|work| work.is_harmless) {
        let repeated =
            "the work outlives the lease, so others repeat it in vain; the resource keeps only one result";
        remarks.push(repeated.to_owned());
    }
    if advised.long_work.is_some() {
        remarks.extend(preset.map(|chosen| chosen.preset.for_long_work.to_owned()));
    }
    if advice.variant.commit == Commit::AfterRelease && advised.is_safe() != Some(true) {
        remarks.push("commit the work first, and release the lock afterwards".to_owned());
    }
    if is_short_job(advice) {
        remarks.push(ONE_AFTER_THE_OTHER.to_owned());
    }
    remarks.extend(preset.map(|chosen| (chosen.preset.warnings)(&chosen.options)).unwrap_or_default());
    let lacks_remedy = |row: &&HazardResult| {
        let is_short = matches!(row.headroom, Headroom::Short(_) | Headroom::None | Headroom::NotPromised);
        is_short && row.remedy.is_none()
    };
    let unremedied =
        either(advised.rows.iter().filter(lacks_remedy).map(|row| format!("a {}", noun(row.hazard))));
    if !unremedied.is_empty() {
        let of = preset.map_or_else(|| "this lock".to_owned(), |chosen| chosen.preset.name.to_owned());
        remarks.push(format!(
            "no single option of {of} makes it safe against {unremedied}. To see what does, run `fencepost remedies {}`",
            quoted(&advice.path)
        ));
    }
    remarks
}

/// Formats all suggested changes and remarks. Empty if nothing has to change.
pub(super) fn describe(advice: &Advice, advised: &AdviceResult) -> String {
    let (suggestions, remarks) = (suggestions(advice, advised), remarks(advice, advised));
    if suggestions.is_empty() && remarks.is_empty() {
        return String::new();
    }
    let mut text = "\nWhat to change\n".to_owned();
    for Suggestion { code, reason } in suggestions {
        code.lines().for_each(|line| text += &format!("  {line}\n"));
        let _ = writeln!(text, "      {}", hanging(&reason, 6));
    }
    for remark in remarks {
        let _ = writeln!(text, "  - {}", hanging(&remark, 4));
    }
    text
}
