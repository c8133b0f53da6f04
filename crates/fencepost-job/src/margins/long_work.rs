//! Detects work that outlives its lease, so that the lock ends without any fault.

use super::study::Study;
use super::takeover::failing_run_of;
use crate::changes::candidates::{CandidateSearch, ChangeKind};
use crate::changes::{SuggestedChange, is_server_option, options, with_changes};
use crate::missing::{is_renewed, lease_of, stops_at_deadline};
use crate::scenarios::baseline::BaselineFigures;
use fencepost_explore::margin::{Axis, FailingRun};
use fencepost_model::{Gate, SettingKind, SettingValue, Span};
use fencepost_scenario::Advice;
use std::sync::Arc;

/// Work that takes longer than its lease, which nothing renews.
#[derive(Clone, Debug)]
pub struct LongWork {
    pub hold: Span,
    pub lease: Span,
    /// Whether the owner stops at its deadline, so that its work is never completed.
    pub stops: bool,
    /// The property that breaks without any fault, and the run that shows it. `None` if the owner
    /// stops in time, or the resource refuses its late writes.
    pub harm: Option<(&'static str, FailingRun)>,
    /// Whether the work is still completed correctly. The resource accepts only the first result of each job,
    /// so duplicates merely waste effort.
    pub is_harmless: bool,
    /// Suggested changes, each to a single option, that would make the lease last as long as the work.
    pub cures: Vec<SuggestedChange>,
}

impl LongWork {
    /// Whether the long work does harm even without a fault.
    pub fn does_harm(&self) -> bool {
        self.harm.is_some()
    }
}

/// Sets the safety margin of a suggested lease: with 4, the lease is a quarter longer than the work.
const MARGIN_DIVISOR: u64 = 4;

/// Checks whether the work outlives its lease. `None` if it does not.
pub(crate) fn long_work(study: &Study<'_>) -> Result<Option<LongWork>, String> {
    let (advice, BaselineFigures { hold, .. }) = (&study.advice, &study.calm);
    let Some((hold, lease)) = hold.zip(lease_of(&advice.variant)) else { return Ok(None) };
    if is_renewed(&advice.variant) || hold < lease {
        return Ok(None);
    }
    let target = study.contended_target(Axis::PauseHold)?;
    let plan = Arc::new(target.fault_free_plan(0));
    let run = target.run(&plan, false)?;
    let harm = super::hazard::harmful_properties(advice.variant.gate).iter();
    let harm = harm.filter_map(|property| Some((*property, failing_run_of(&run, &plan, property)?))).next();
    let stops = stops_at_deadline(advice);
    let is_first_accepted = matches!(advice.variant.gate, Gate::OncePerKey | Gate::IfVersion);
    let is_harmless = harm.is_none() && !stops && is_first_accepted;
    Ok(Some(LongWork { hold, lease, stops, harm, is_harmless, cures: cures(study, hold, lease) }))
}

/// Whether the longest work in the file outlives a lease that nothing renews.
pub(crate) fn outlives_lease(advice: &Advice) -> bool {
    let times = advice.environment.holds.as_ref().zip(lease_of(&advice.variant));
    !is_renewed(&advice.variant) && times.is_some_and(|(holds, lease)| holds.max >= lease)
}

/// Suggests option changes that turn on renewal, then the smallest change that makes the lease long enough.
/// An option of the server is suggested only if none of the client helps.
fn cures(Study { advice, vocabulary, .. }: &Study<'_>, hold: Span, lease: Span) -> Vec<SuggestedChange> {
    let outlasts = |changes: &[SuggestedChange], hold: Span| {
        let variant = with_changes(advice, changes, vocabulary).map(|changed| changed.variant);
        variant.is_some_and(|it| lease_of(&it).is_some_and(|lease| is_renewed(&it) || lease >= hold))
    };
    let mut cures = Vec::new();
    let third = Span::from_millis(lease.as_millis() / 3);
    for (spec, now) in
        options(&advice.variant).into_iter().filter(|(spec, _)| !is_server_option(advice, spec.name))
    {
        let values: Vec<SettingValue> = match (spec.kind, &now) {
            (SettingKind::Flag, SettingValue::Flag(is_on)) => vec![(!is_on).into()],
            // Leave a fixed lease out, or begin to renew in time.
            (SettingKind::Span { min: Span::ZERO, .. }, _) => vec![Span::ZERO.into(), third.into()],
            _ => continue,
        };
        let mut changes = values.into_iter().map(|then| SuggestedChange::of(spec.name, now.clone(), then));
        cures.extend(changes.find(|change| outlasts(std::slice::from_ref(change), hold)));
    }
    let with_margin = hold + Span(hold.0 / MARGIN_DIVISOR);
    let is_sufficient = |changes: &[SuggestedChange]| outlasts(changes, with_margin);
    let search = CandidateSearch {
        advice,
        reach: hold.saturating_mul(4),
        shortens: false,
        is_sufficient: &is_sufficient,
    };
    cures.extend(search.of_kind(ChangeKind::Time).into_iter().take(1).flatten());
    if cures.is_empty() {
        cures.extend(search.of_kind(ChangeKind::Server).into_iter().take(1).flatten());
    }
    cures
}
