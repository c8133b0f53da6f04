//! Decides which plans a claim covers, and fits a drawn plan into them.

use super::dice::Dice;
use crate::tolerance::candidate::Candidate;
use crate::tolerance::claim::{Claim, Margin, NOTICEABLE, SafeSizes};
use crate::tolerance::faults::{resize, size_of};
use crate::tolerance::runner::Runner;
use crate::tolerance::sizes::{Sizes, noise};
use fencepost_model::PlannedFault;

impl Claim<'_> {
    /// The number of the search's runs so far that the claim covers.
    pub fn runs(&self, runner: &Runner<'_>) -> u64 {
        runner.tried.iter().filter(|it| !it.world.is_seed && self.covers(runner, it)).count() as u64
    }

    pub fn covers(&self, runner: &Runner<'_>, candidate: &Candidate) -> bool {
        let is_in_range = |fault: &PlannedFault| self.size_in_range(runner, fault) == size_of(&fault.what);
        let Some(Margin { kind, faults, safe }) = self.margin else {
            return runner.faults.axis.is_some() || candidate.faults.iter().all(is_in_range);
        };
        let count = runner.count(candidate, kind);
        let is_safe = safe.zip(runner.size(candidate, kind)).is_some_and(|(safe, size)| safe.contains(size));
        let is_unlimited = |fault: &&PlannedFault| !is_safe || !runner.varies(fault, kind);
        (1..faults + usize::from(is_safe)).contains(&count)
            && candidate.faults.iter().filter(is_unlimited).all(is_in_range)
    }

    /// A similar candidate that the claim covers; `None` if there is none. A fault that gets another size may keep its end
    /// in place of its start, unless `keeps_start`.
    pub(super) fn fitted(
        &self,
        runner: &Runner<'_>,
        candidate: &Candidate,
        keeps_start: bool,
        dice: &mut Dice,
    ) -> Option<Candidate> {
        let mut fitted = self.with_sizes_in_range(runner, candidate);
        let Some(Margin { kind, faults, safe }) = self.margin else {
            return Some(fitted).filter(|it| self.covers(runner, it));
        };
        let doubts_count = safe.is_none() || faults > 1 && dice.one_in(3);
        while runner.count(&fitted, kind) > faults - usize::from(doubts_count) {
            let indices =
                (0..fitted.faults.len()).filter(|index| runner.varies(&fitted.faults[*index], kind));
            fitted = fitted.without(dice.pick(indices)?);
        }
        if let Some(safe) = safe.filter(|_| runner.count(&fitted, kind) == faults) {
            let before = runner.size(candidate, kind)?;
            let keeps_size = safe.contains(before) && !dice.one_in(3);
            let fine = noise(&runner.stage.written, kind);
            let size = if keeps_size { before } else { safe.draw(fine, dice) };
            fitted = runner.resized(&fitted, kind, size);
            if !keeps_start && dice.one_in(2) {
                fitted = fitted.ending_like(candidate, &runner.faults);
            }
        }
        Some(fitted).filter(|it| self.covers(runner, it))
    }

    fn with_sizes_in_range(&self, runner: &Runner<'_>, candidate: &Candidate) -> Candidate {
        if let (Some(_), Some(last), Sizes::Between { least, most }) =
            (runner.faults.axis, candidate.faults.last(), self.sizes)
        {
            let size = runner.size(candidate, last.what.kind()).unwrap_or(most);
            return runner.resized(candidate, last.what.kind(), size.clamp(least, most));
        }
        let mut faults = candidate.faults.clone();
        for fault in &mut faults {
            self.size_in_range(runner, fault).into_iter().for_each(|size| resize(&mut fault.what, size));
        }
        candidate.with_faults(faults)
    }

    /// The nearest size that the fault's range allows; `None` if the fault has no size.
    fn size_in_range(&self, runner: &Runner<'_>, fault: &PlannedFault) -> Option<u64> {
        let size = size_of(&fault.what)?;
        Some(runner.faults.range_of(fault, self.sizes).map_or(size, |(least, most)| size.clamp(least, most)))
    }
}

impl SafeSizes {
    /// Most sizes lie near the edge. Some lie near the far end, because a small fault can do what a larger one does not.
    fn draw(self, fine: u64, dice: &mut Dice) -> u64 {
        let width = self.edge.abs_diff(self.far);
        let distance = match dice.between(1, 6) {
            1 | 2 => 0,
            3 | 4 => dice.any_scale(self.edge / NOTICEABLE, width),
            5 => dice.between(0, width),
            _ => width - dice.any_scale(fine, width),
        };
        // A clock that is not moved at all would forget its direction.
        if self.far < self.edge { (self.edge - distance).max(1) } else { self.edge + distance }
    }
}
