//! Ends a run that has used up its budget, and tells a flood from a run that is merely large.

use super::WorldState;
use fencepost_model::{Budget, Finding, Instant, Span};

/// A run floods if its last steps are closer together than this, for each group of owners.
const FLOOD_INTERVAL: Span = Span::from_micros(10);
const OWNERS_IN_GROUP: u64 = 10;
/// The steps that such a group may take at one instant, as when all begin at once.
const BURST: u64 = 10_000;

pub(crate) struct BudgetUse {
    limits: Budget,
    /// The number of steps after which the budget has to be checked again.
    next_check: u64,
    /// The steps and the time at which half of the steps were used, or else those of the start.
    middle: (u64, Instant),
    /// Whether the run has used up its budget without a flood. That is no fault of the lock.
    pub is_cut_short: bool,
}

impl BudgetUse {
    pub fn of(limits: Budget) -> BudgetUse {
        BudgetUse { limits, next_check: limits.steps / 2, middle: (0, Instant::START), is_cut_short: false }
    }
}

impl WorldState {
    /// Whether the run has to end. Reports a flood as misbehaviour.
    #[inline(always)]
    pub fn has_used_up_budget(&mut self) -> bool {
        let is_due = self.steps > self.budget.next_check || self.network.bytes > self.budget.limits.bytes;
        is_due && self.check_budget()
    }

    #[cold]
    fn check_budget(&mut self) -> bool {
        let (steps, bytes, limits) = (self.steps, self.network.bytes, self.budget.limits);
        if steps <= limits.steps && bytes <= limits.bytes {
            self.budget.middle = (steps, self.now);
            self.budget.next_check = limits.steps;
            return false;
        }
        if self.has_time_nearly_stopped() {
            let used = format!("{steps} steps and {bytes} bytes in flight by {}", self.now.in_seconds());
            self.misbehaved(None, Finding::Flooded(used));
        } else {
            self.budget.is_cut_short = true;
        }
        true
    }

    fn has_time_nearly_stopped(&self) -> bool {
        let (steps_then, then) = self.budget.middle;
        let groups = (self.clients.owners.len() as u64).div_ceil(OWNERS_IN_GROUP).max(1);
        let of_one_group = BURST + self.now.since(then).0 / FLOOD_INTERVAL.0;
        self.steps - steps_then > of_one_group.saturating_mul(groups)
    }
}
