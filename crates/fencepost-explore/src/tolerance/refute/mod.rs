//! Attacks an answer with drawn plans, until one refutes it or many in a row have failed to.
//!
//! Nothing here knows a lock or a kind of fault. A miss is mended in `variation.rs`, by varying a further value of a plan.

mod coverage;
mod dice;
mod patience;
mod pool;
mod variation;

use super::candidate::Candidate;
use super::claim::{Claim, Upheld};
use super::runner::{BATCH, Purpose, Runner};
use super::tenures::Tenures;
use dice::Dice;
use patience::Patience;
use pool::{Danger, Pool};
use variation::Drawer;

/// One of so many plans is drawn afresh. The others are variations of leads.
const FRESH: u64 = 6;
/// The same if no fault can be moved, so that a lead has few values to vary.
const FRESH_IF_UNAIMED: u64 = 2;

/// The attack on the answers to one question. Each answer that it refutes is followed by a more cautious one.
pub(super) struct Attack {
    dice: Dice,
    patience: Patience,
    draws: u64,
}

/// A run that refutes a claim.
#[derive(Clone)]
pub(super) struct Hit {
    pub candidate: Candidate,
    /// The steps of the simulator that it took to find.
    pub cost: u64,
}

pub(super) enum Verdict {
    Refuted(Hit),
    Upheld { is_approximate: bool },
}

/// Whether a single event sets this margin of two holders, while nothing guards the data. The margin of the data then
/// rests on the same event, and only the attack on this claim looks for worse luck.
pub(super) fn hides_damage(runner: &Runner<'_>, claim: &Claim<'_>) -> bool {
    let pool = Pool::of(runner, claim);
    pool.danger == Danger::Cliff && pool.is_data_at_risk
}

impl Attack {
    /// `cost_of_miss` is the number of steps that it took to find the harm, if the enumeration has missed it.
    pub fn new(runner: &Runner<'_>, cost_of_miss: Option<u64>) -> Attack {
        let patience = Patience::new(runner.effort, cost_of_miss);
        Attack { dice: Dice::new(runner.seed(0)), patience, draws: 0 }
    }

    pub fn refute(
        &mut self,
        runner: &mut Runner<'_>,
        tenures: &Tenures,
        claim: &Claim<'_>,
    ) -> Result<Verdict, String> {
        self.patience.note_answer(claim.margin);
        if claim.is_empty() || runner.is_sampled {
            return Ok(Verdict::Upheld { is_approximate: false });
        }
        if let Some(earlier) = runner.upheld.iter().find(|earlier| earlier.implies(claim)) {
            return Ok(Verdict::Upheld { is_approximate: earlier.is_approximate });
        }
        let mut pool = Pool::of(runner, claim);
        // Sizes beyond the scenario's ranges are no finding about the scenario.
        let purpose = if claim.margin.is_some() { Purpose::Narrow } else { Purpose::Judge };
        while !runner.is_over() && self.patience.is_left(claim, pool.danger) {
            let first_step = runner.steps;
            let batch = self.draw_batch(runner, tenures, claim, &pool)?;
            runner.run(&batch, purpose)?;
            // A plan that could not be drawn counts too, so that the attack ends.
            let (steps, kind) = ((runner.steps - first_step) / BATCH as u64, runner.target.variant.kind);
            (0..BATCH).for_each(|_| match kind.has_opaque_client() {
                true => self.patience.spend_in_full(steps, kind),
                false => self.patience.spend(steps),
            });
            if let Some(hit) = batch.iter().find(|it| runner.has_done(it, claim.harm)) {
                return Ok(Verdict::Refuted(Hit { candidate: hit.clone(), cost: self.patience.in_vain }));
            }
            batch.iter().for_each(|candidate| pool.add(runner, claim, candidate));
        }
        let is_approximate = self.patience.is_too_short();
        runner.upheld.push(Upheld::of(claim, is_approximate));
        Ok(Verdict::Upheld { is_approximate })
    }

    fn draw_batch(
        &mut self,
        runner: &mut Runner<'_>,
        tenures: &Tenures,
        claim: &Claim<'_>,
        pool: &Pool,
    ) -> Result<Vec<Candidate>, String> {
        let fresh = if runner.faults.groups.is_empty() { FRESH_IF_UNAIMED } else { FRESH };
        let mut drawer =
            Drawer { runner, tenures, sizes: claim.sizes, dice: &mut self.dice, draws: self.draws };
        self.draws += BATCH as u64;
        let mut batch = Vec::new();
        for _ in 0..BATCH {
            let lead = pool.lead(drawer.dice).filter(|_| !drawer.dice.one_in(fresh));
            let Some(drawn) = drawer.draw(lead)? else { continue };
            // In another run, only the start of a fault is aimed at a step.
            let keeps_start = lead.is_none_or(|lead| lead.world.plan.key != drawn.world.plan.key);
            batch.extend(claim.fitted(drawer.runner, &drawn, keeps_start, drawer.dice));
        }
        assert!(batch.iter().all(|it| claim.covers(runner, it)), "a plan outside the claim cannot refute it");
        Ok(batch)
    }
}
