//! Limits the size and combination of the faults that a search injects to what the lock claims to tolerate.
//! Results are cached, because most faults differ only in their injection point, which does not affect the
//! limits.

use fencepost_model::{Fault, Plan, PlannedFault};
use fencepost_scenario::ClaimLimits;
use std::mem::discriminant;
use std::sync::Arc;

/// The limits that the lock's claims set on adding a fault to a plan.
pub(super) struct DeviationLimits<'a> {
    /// The limits from the lock's claims; `None` if the search may exceed them.
    within: Option<&'a ClaimLimits>,
    /// A scratch copy of the plan. A candidate fault is added to it to see whether the lock's claims allow
    /// the fault, cap its size or forbid it.
    scratch: Plan,
    /// Cache for `capped`: each fault with its capped form, or `None` if the claims forbid it.
    capped_faults: Vec<(Fault, Option<Fault>)>,
    /// Cache for `allows`: each fault, and whether the claims allow it in addition to the others.
    fits: Vec<(Fault, bool)>,
}

impl<'a> DeviationLimits<'a> {
    pub fn in_plan(within: Option<&'a ClaimLimits>, plan: &Arc<Plan>) -> DeviationLimits<'a> {
        DeviationLimits { within, scratch: (**plan).clone(), capped_faults: Vec::new(), fits: Vec::new() }
    }

    /// Caps a fault's size so that `of` such faults together stay within the lock's claims. Faults added
    /// later then never change earlier ones. `None` if the claims forbid the fault.
    pub fn capped(&mut self, fault: PlannedFault, of: usize) -> Option<PlannedFault> {
        let Some(within) = self.within else { return Some(fault) };
        let left = match self.capped_faults.iter().find(|(known, _)| are_alike(known, &fault.what)) {
            Some((_, left)) => left.clone(),
            None => {
                let what = fault.what.clone();
                self.scratch.faults = vec![fault.clone(); of.max(1)];
                within.apply_to(&mut self.scratch);
                let left = self.scratch.faults.drain(..).next().map(|fault| fault.what);
                self.capped_faults.push((what, left.clone()));
                left
            }
        };
        Some(PlannedFault { what: with_size_of(fault.what, left?), ..fault })
    }

    /// Whether the lock's claims still allow `last` on top of the `earlier` faults. Those must be
    /// the same in every call, because results are cached.
    pub fn allows(&mut self, earlier: &[PlannedFault], last: &PlannedFault) -> bool {
        let Some(within) = self.within else { return true };
        if let Some((_, fits)) = self.fits.iter().find(|(known, _)| are_alike(known, &last.what)) {
            return *fits;
        }
        self.scratch.faults = earlier.iter().chain([last]).cloned().collect();
        within.apply_to(&mut self.scratch);
        let fits = self.scratch.faults.len() > earlier.len();
        self.fits.push((last.what.clone(), fits));
        fits
    }
}

/// Whether two faults are equal, apart from which message they hit.
fn are_alike(one: &Fault, other: &Fault) -> bool {
    match (one, other) {
        (Fault::Message { effect: one, .. }, Fault::Message { effect: other, .. }) => one == other,
        _ => discriminant(one) == discriminant(other) && one == other,
    }
}

/// Gives the fault `what` the size of `like`, a similar fault that was already capped. If `what` hits a
/// single message, it still hits the same message.
fn with_size_of(what: Fault, like: Fault) -> Fault {
    match (what, like) {
        (Fault::Message { kind, nth, client, .. }, Fault::Message { effect, .. }) => {
            Fault::Message { kind, nth, client, effect }
        }
        (_, like) => like,
    }
}
