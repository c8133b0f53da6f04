//! Detects work that outlives its lease, so that the lock ends without any fault.

use super::baseline::BaselineFigures;
use super::missing::{is_renewed, lease_of, stops_at_deadline};
use super::options::{SuggestedChange, options, time_options, with_option};
use super::restore::smallest_change;
use super::study::Study;
use super::takeover::failing_run_of;
use crate::margin::{Axis, FailingRun};
use fencepost_model::{Gate, SettingKind, SettingValue, Settings, Span};
use fencepost_scenario::{Advice, Variant};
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
    let harm = super::harmful_properties(advice.variant.gate).iter();
    let harm = harm.filter_map(|property| Some((*property, failing_run_of(&run, &plan, property)?))).next();
    let stops = stops_at_deadline(advice);
    let is_first_accepted = matches!(advice.variant.gate, Gate::OncePerKey | Gate::IfVersion);
    let is_harmless = harm.is_none() && !stops && is_first_accepted;
    Ok(Some(LongWork { hold, lease, stops, harm, is_harmless, cures: cures(advice, hold) }))
}

/// Suggests option changes that turn on renewal, then the smallest change that makes the lease long enough.
fn cures(advice: &Advice, hold: Span) -> Vec<SuggestedChange> {
    let outlasts = |settings: &Settings, hold: Span| {
        let variant = Variant { settings: settings.clone(), ..advice.variant.clone() };
        lease_of(&variant).is_some_and(|lease| is_renewed(&variant) || lease >= hold)
    };
    let mut cures = Vec::new();
    for (spec, now) in options(advice) {
        let then = match (spec.kind, &now) {
            (SettingKind::Flag, SettingValue::Flag(is_on)) => SettingValue::Flag(!is_on),
            (SettingKind::Span { min: Span::ZERO, .. }, SettingValue::Span(span)) if *span > Span::ZERO => {
                SettingValue::Span(Span::ZERO)
            }
            _ => continue,
        };
        if with_option(advice, spec.name, then.clone()).is_some_and(|settings| outlasts(&settings, hold)) {
            cures.push(SuggestedChange { option: spec.name.to_owned(), now, then });
        }
    }
    let with_margin = hold + Span(hold.0 / MARGIN_DIVISOR);
    cures.extend(smallest_change(&time_options(advice), |name, value| {
        with_option(advice, name, SettingValue::Span(value))
            .is_some_and(|settings| outlasts(&settings, with_margin))
    }));
    cures
}
