//! Proposed changes: options of the user's library as code, and other measures.

use super::headline::noun;
use super::{AdviceResult, Hazard, HazardResult, Headroom, words};
use crate::formatting::{distinct, either, list};
use crate::width::hanging;
use fencepost_job::advise::{Proposal, Remedy, SuggestedChange, may_idle_out};
use fencepost_job::guard::{HeadroomLossReason, headroom_losses};
use fencepost_model::{Commit, Gate, SettingValue, Span};
use fencepost_scenario::{Advice, HoldFigures};
use fencepost_sweep::store::quoted;
use std::fmt::Write;

/// A suggested change to the lock's options, as text.
pub(super) struct Suggestion {
    /// One or more lines of code that the user can paste.
    pub code: String,
    /// The option's current value, and why the change helps.
    pub reason: String,
}

pub(super) fn suggestions(advice: &Advice, advised: &AdviceResult) -> Vec<Suggestion> {
    let suggest = |proposal: Proposal<'_>| {
        let lines = proposal.changes.iter().map(|change| code(advice, &proposal.changes, change));
        Suggestion { code: distinct(lines).join("\n"), reason: reason(advised, &proposal) }
    };
    advised.proposals().into_iter().map(suggest).collect()
}

/// Formats a suggested change as code for the user's lock library, or as a line of the advice file if no
/// library was chosen. `together` are all changes that it is made with.
pub(super) fn code(advice: &Advice, together: &[SuggestedChange], change: &SuggestedChange) -> String {
    if change.is_of_program() {
        return assignment(change);
    }
    let Some(chosen) = &advice.variant.preset else {
        let settings: Vec<String> =
            together.iter().filter(|it| !it.is_of_program()).map(assignment).collect();
        return format!("settings = {{ {} }}", settings.join(", "));
    };
    let mut options = chosen.options.clone();
    together.iter().for_each(|change| options.set(&change.option, change.then.clone()));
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

fn reason(advised: &AdviceResult, proposal: &Proposal<'_>) -> String {
    let remedies: Vec<&Remedy> =
        proposal.rows.iter().chain(&proposal.keeps_lock).filter_map(|row| row.remedy.as_ref()).collect();
    let value = |change: &SuggestedChange| match change.now {
        SettingValue::Span(Span::ZERO) => "not set".to_owned(),
        _ => change.now.to_string(),
    };
    let (now, effects) =
        (list(proposal.changes.iter().map(value)), effects(advised, proposal).join(", and "));
    let is_confirmed = remedies.iter().all(|remedy| remedy.confirmed);
    let doubt = if is_confirmed { "" } else { " by the formula, but the search did not confirm it" };
    let with = if proposal.changes.len() > 1 { "With these changes together" } else { "With the change" };
    let mut text = format!("Now {now}. {with}, {effects}{doubt}.");
    if remedies.iter().any(|remedy| remedy.is_doubled && remedy.tolerance.is_some()) {
        text += " The aim is twice your figure; `headroom = \"5s\"` sets another headroom.";
    }
    if let Some(wait) = remedies.iter().filter_map(|remedy| remedy.longer_takeover).max() {
        let _ = write!(text, " A dead holder's lock is then free again in {}.", words::value(None, wait));
    }
    let weakened = distinct(remedies.iter().flat_map(|remedy| &remedy.weakens));
    if !weakened.is_empty() {
        let hazards = list(weakened.iter().map(|hazard| format!("a {}", noun(**hazard))));
        let _ =
            write!(text, " But it weakens the lock against {hazards}; no change was found that does not.");
    }
    if remedies.iter().any(|remedy| remedy.is_of_server) {
        text += " This is a setting of the server, which a hosted one may not offer.";
    }
    text
}

/// Lists what a proposal achieves.
fn effects(advised: &AdviceResult, proposal: &Proposal<'_>) -> Vec<String> {
    let mut effects = Vec::new();
    if let Some(work) = advised.long_work.as_ref().filter(|_| proposal.cures_long_work) {
        effects.push(match proposal.changes[0].then {
            SettingValue::Span(span) if span > work.lease => "the lease outlasts the work".to_owned(),
            _ => "the lock is renewed while the work lasts".to_owned(),
        });
    }
    let after = |row: &HazardResult| Some(words::value(row.axis, row.remedy.as_ref()?.tolerance?));
    let of = |row: &HazardResult| after(row).map(|amount| format!(" of {amount}")).unwrap_or_default();
    let (deaths, others): (Vec<&HazardResult>, _) =
        proposal.rows.iter().partition(|row| row.hazard == Hazard::Death);
    if !others.is_empty() {
        let hazards = others.iter().map(|row| format!("a {}{}", noun(row.hazard), of(row)));
        effects.push(format!("it tolerates {}", list(hazards)));
    }
    effects.extend(
        deaths
            .iter()
            .filter_map(|row| Some(format!("a dead holder's lock is free again in {}", after(row)?))),
    );
    effects.extend(proposal.keeps_lock.map(|row| {
        let outage = after(row).map_or("any outage".to_owned(), |amount| format!("an outage of {amount}"));
        format!("a healthy holder keeps its lock in {outage}")
    }));
    effects
}

const IDLE_CONNECTION: &str = "the lock's connection is idle while you work. Hosted databases, proxies and load \
                               balancers close idle connections, some after a few minutes, and the lock ends \
                               unnoticed: send a query such as `SELECT 1` on it every minute";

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
    } else if may_idle_out(advice) {
        remarks.push(IDLE_CONNECTION.to_owned());
    }
    if advice.variant.commit == Commit::AfterRelease && advised.is_safe() != Some(true) {
        remarks.push("commit the work first, and release the lock afterwards".to_owned());
    }
    if is_short_job(advice) {
        remarks.push(ONE_AFTER_THE_OTHER.to_owned());
    }
    remarks.extend(preset.map(|chosen| (chosen.preset.warnings)(&chosen.options)).unwrap_or_default());
    remarks.extend(without_remedy(advice, advised));
    remarks
}

/// Names the shortfalls and failed floors that no change of options was found for.
fn without_remedy(advice: &Advice, advised: &AdviceResult) -> Vec<String> {
    let of = advice.variant.preset.as_ref().map_or("this lock", |chosen| chosen.preset.name);
    let (mut remarks, losses) = (Vec::new(), headroom_losses(advice, advised, None));
    let lacks_remedy = |row: &&HazardResult| {
        let is_short = matches!(row.headroom, Headroom::Short(_) | Headroom::None | Headroom::NotPromised);
        let is_below_floor = !matches!(row.headroom, Headroom::NotKnown(_))
            && losses
                .iter()
                .any(|it| it.hazard == row.hazard && matches!(it.why, HeadroomLossReason::BelowFloor(_)));
        (is_short || is_below_floor) && row.remedy.is_none()
    };
    let unremedied =
        either(advised.rows.iter().filter(lacks_remedy).map(|row| format!("a {}", noun(row.hazard))));
    if !unremedied.is_empty() {
        remarks.push(format!(
            "no single option of {of} makes it safe against {unremedied}. To see what does, run `fencepost remedies {}`",
            quoted(&advice.path)
        ));
    }
    let is_below_floor = losses.iter().any(|loss| matches!(loss.why, HeadroomLossReason::LosesLock(_)));
    let is_lost = |row: &HazardResult| {
        row.remedy.is_none()
            && (words::is_exceeded(row) || is_below_floor && !matches!(row.headroom, Headroom::NotKnown(_)))
    };
    if advised.keeps_lock.as_ref().is_some_and(is_lost) {
        remarks.push(format!(
            "no option of {of} lets a holder keep its lock through such an outage without making it less safe: be \
             ready to take the lock again, and to repeat the work"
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
