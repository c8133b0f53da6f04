//! Decides how long an attack goes on. All amounts are steps of the simulator, at the default effort.

use super::pool::Danger;
use crate::tolerance::claim::{Claim, Margin};
use fencepost_model::LockKind;

/// The steps that a run costs beside its own, for drawing and setting up its plan.
const SET_UP: u64 = 500;
/// The steps of a run beyond these count only a quarter, so that a slow lock gets enough runs too.
const LONG_RUN: u64 = 3_000;
/// A step of code on tokio takes as long as this many of a model.
const TOKIO_STEP: u64 = 4;
/// The patience after a hit that the enumeration missed, as a multiple of the cost of finding that hit.
const AFTER_MISS: u64 = 6;
const LIMITS_AFTER_MISS: [u64; 2] = [3_000_000, 9_000_000];
/// An attack ends after these steps, even if the answer still moves.
const MOST: u64 = 15_000_000;

#[derive(Default)]
pub(super) struct Patience {
    spent: u64,
    /// The part of `spent` since the answer last moved noticeably.
    pub in_vain: u64,
    /// The margin to which it moved then.
    margin: Option<Margin>,
    /// The most steps that it took to move the answer noticeably; `None` if the enumeration has missed nothing.
    slowest_hit: Option<u64>,
    effort: u64,
}

impl Patience {
    pub fn new(effort: u64, slowest_hit: Option<u64>) -> Patience {
        Patience { effort, slowest_hit, ..Patience::default() }
    }

    /// Counts a run of this many steps.
    pub fn spend(&mut self, steps: u64) {
        let cost = (SET_UP + steps).min(LONG_RUN.max(steps / 4));
        self.spent += cost;
        self.in_vain += cost;
    }

    /// Counts a run of a user's own code in full, because that can poll without ever being idle.
    pub fn spend_in_full(&mut self, steps: u64, kind: LockKind) {
        let cost = SET_UP + if kind.is_on_tokio() { steps * TOKIO_STEP } else { steps };
        self.spent += cost;
        self.in_vain += cost;
    }

    /// Begins again if the answer has moved noticeably.
    pub fn note_answer(&mut self, margin: Option<Margin>) {
        if let Some((old, new)) = self.margin.zip(margin) {
            if !old.is_far_from(new) {
                return;
            }
            self.slowest_hit = self.slowest_hit.max(Some(self.in_vain));
        }
        self.margin = margin;
        self.in_vain = 0;
    }

    /// Missing a harm is worse than misjudging its margin, so that claim gets more.
    pub fn is_left(&self, claim: &Claim<'_>, danger: Danger) -> bool {
        let usual = match (danger, claim.margin) {
            (Danger::Cliff, _) => 3_000_000,
            (Danger::Near, None) => 4_000_000,
            (Danger::Near, Some(_)) => 800_000,
            (Danger::Disturbed, _) => 150_000,
            (Danger::Quiet, _) => 30_000,
        };
        let [least, most] = LIMITS_AFTER_MISS.map(|steps| steps * self.effort);
        let limit =
            self.slowest_hit.map_or(usual * self.effort, |steps| (steps * AFTER_MISS).clamp(least, most));
        self.in_vain < limit && self.spent < MOST * self.effort
    }

    /// Whether hits were so rare, or so many, that a longer attack would probably have found a further one.
    pub fn is_too_short(&self) -> bool {
        let [_, most] = LIMITS_AFTER_MISS;
        self.spent >= MOST * self.effort
            || self.slowest_hit.is_some_and(|steps| steps * AFTER_MISS > most * self.effort)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tolerance::claim::SafeSizes;
    use crate::tolerance::sizes::Sizes;
    use fencepost_model::FaultKind;

    fn claim(edge: u64) -> Claim<'static> {
        let margin = Margin { kind: FaultKind::Pause, faults: 1, safe: Some(SafeSizes { edge, far: 0 }) };
        Claim { harm: &|_| true, sizes: Sizes::Written, margin: Some(margin) }
    }

    /// The number of runs of 500 steps until the patience is over, or `most`.
    fn runs(patience: &mut Patience, edge: u64, danger: Danger, most: usize) -> usize {
        patience.note_answer(claim(edge).margin);
        let spend = |_: &usize| patience.is_left(&claim(edge), danger).then(|| patience.spend(500)).is_some();
        (0..most).take_while(spend).count()
    }

    #[test]
    fn danger_and_effort_buy_runs() {
        let all = [(1, Danger::Quiet), (1, Danger::Near), (4, Danger::Near)];
        let runs =
            all.map(|(effort, danger)| runs(&mut Patience::new(effort, None), 1_000, danger, usize::MAX));
        assert_eq!(runs, [30, 800, 3_200]);
    }

    #[test]
    fn only_a_noticeable_move_renews_the_patience() {
        for (edge, further_runs) in [(990, 20), (500, 3_000)] {
            let mut patience = Patience::new(1, None);
            runs(&mut patience, 1_000, Danger::Quiet, 10);
            assert_eq!(runs(&mut patience, edge, Danger::Quiet, usize::MAX), further_runs);
            assert!(!patience.is_too_short());
        }
    }

    #[test]
    fn a_late_hit_makes_a_margin_approximate() {
        let mut patience = Patience::new(1, None);
        runs(&mut patience, 1_000, Danger::Cliff, 2_000);
        assert_eq!(runs(&mut patience, 500, Danger::Cliff, usize::MAX), 9_000);
        assert!(patience.is_too_short());
    }
}
