//! Finds the setting with which a holder that cannot renew stops early enough to survive a second fault.

use super::widening::{Widener, Widening, is_clearly_wider, is_free_of};
use crate::changes::steps::Steps;
use crate::margins::limits::GuardedHarm;
use crate::margins::other_harms::FamilyMargin;
use crate::margins::what_if::Tolerated;
use fencepost_explore::grid::FaultFamily;

/// A cure has to leave at least the lease divided by this.
const LEAST_SHARE: u64 = 20;

impl Widener<'_> {
    /// `None` if the search was stopped, or the pair has no failing run.
    pub fn pair_cure(&self, pair: &FamilyMargin, harm: GuardedHarm) -> Option<Widening> {
        let faults = pair.faults;
        let (_, cell) = *self.job.table.family(self.job.in_grid(self.row), faults).first()?;
        let worst = self.job.worst.get(&cell.row)?;
        let plan = match harm {
            GuardedHarm::Data => worst.damage.as_ref()?,
            GuardedHarm::TwoHolders => worst.two_holders.as_ref()?,
        };
        let lease = self.row.lock.lease().filter(|_| faults != FaultFamily::DriftInPartition);
        let Tolerated::Margin(before) = &pair.tolerated else { return None };
        let is_wider = |tolerated: &Tolerated| match tolerated {
            Tolerated::Margin(margin) if margin.tolerated() < lease.unwrap_or_default().0 / LEAST_SHARE => {
                false
            }
            _ => is_clearly_wider(tolerated, before),
        };

        let vocabulary = self.job.what_if.catalogue.vocabulary();
        let steps = Steps::of(self.row, &vocabulary);
        let found = self.first_that_helps(steps.for_reserve(), plan, is_free_of(harm.harm()), |changed| {
            let tolerated = self.job.tolerated_by(changed, (faults, harm), is_wider)?;
            Some(Widening { faults, changes: steps.changes(changed), tolerated })
        });
        let unchanged = Widening { faults, changes: Vec::new(), tolerated: pair.tolerated.clone() };
        (!self.job.what_if.stop.is_raised()).then(|| found.unwrap_or(unchanged))
    }
}
