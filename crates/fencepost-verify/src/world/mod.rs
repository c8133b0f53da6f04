//! Draws a whole scenario from a number: clients, workload, network and faults.
//!
//! Each world switches most features off, because they hide each other's bugs (swarm testing: Groce and others, 2012).

mod comeback;
mod dice;
mod faults;
mod frame;
mod workload;

pub(crate) use dice::Dice;
pub(crate) use frame::WorldKind;

use crate::subject::Subject;
use crate::usual;
use fencepost_model::{Alternative, Claim, Plan, Span};
use fencepost_scenario::{ClaimLimits, SCENARIO_FORMAT, Scenario, Vocabulary, parse};
use fencepost_sim::RunResult;
use fencepost_sweep::store::is_safety;
use frame::Frame;

/// The budget of a run in steps. It grows with the lease, because waiting for a longer one takes more retries.
const LEAST_BUDGET: u64 = 300_000;
const STEPS_PER_MILLISECOND: u64 = 5;
/// Each timer and each packet of a real program is a step.
const LEAST_REAL_BUDGET: u64 = 1_000_000;
/// The longest sync of a disk that is not slow.
const EASY_SYNC: Span = Span::from_millis(10);

pub(crate) struct World {
    pub number: u64,
    pub kind: WorldKind,
    is_meant_tame: bool,
    /// Whether it is tame only if the failover in it is orderly.
    needs_order: bool,
    pub scenario: Scenario,
}

impl World {
    /// Fails if the drawn text is no valid scenario, which is a bug in this module.
    pub fn draw(subject: &Subject, vocabulary: &Vocabulary, number: u64) -> Result<World, String> {
        let frame = Frame::draw(subject, number);
        let Frame { kind, length, clients, owners, is_tame, ref dice, .. } = frame;
        let mut text =
            format!("format = {SCENARIO_FORMAT}\ntitle = \"World {number}\"\nlength = \"{length}\"\n");
        text += &format!("[clients]\ncount = {clients}\nowners-per-client = {owners}\n");
        text += &format!("[network]\nlatency = {}\n", frame.up_to(frame.latency));
        if kind == WorldKind::Storm && !dice.one_in(3) {
            let slowest = if frame.is_easy() { EASY_SYNC } else { dice.percent_of(frame.pace, 2, 50) };
            text += &format!("[disk]\nsync = {}\n", frame.up_to(slowest));
        }
        text.extend(
            [&workload::draw(&frame, vocabulary), &subject.table, &faults::draw(&frame)].map(String::as_str),
        );
        let id = format!("world-{number}");
        let scenario = parse(&id, &id, &text, vocabulary).map_err(|mistakes| mistakes.render(false))?;
        let needs_order = kind == WorldKind::Comeback && subject.tolerates.is_none();
        Ok(World { number, kind, is_meant_tame: is_tame, needs_order, scenario })
    }

    /// Whether this run of the world is known to keep what the lock assumes.
    pub fn is_tame(&self, run: &RunResult) -> bool {
        self.is_meant_tame && (!self.needs_order || comeback::is_orderly(run))
    }

    /// `claims` are those of the lock for the workload of this world.
    pub fn plan(&self, subject: &Subject, claims: &[Claim], seed: u64) -> Plan {
        let mut plan = self.scenario.plan(&subject.variant.name, seed);
        let by_lease = subject.lease().unwrap_or_default().as_millis().saturating_mul(STEPS_PER_MILLISECOND);
        let least = if subject.is_real() { LEAST_REAL_BUDGET } else { LEAST_BUDGET };
        plan.budget.steps = by_lease.clamp(least, plan.budget.steps);
        if self.is_meant_tame && self.kind != WorldKind::Comeback {
            let usual = subject
                .has_usual_promises
                .then(|| usual::assumed_of(&subject.variant, subject.tolerates.is_some()));
            ClaimLimits::of(usual.as_ref().unwrap_or(&subject.variant), &plan.workload).apply_to(&mut plan);
        } else if let Some(assumed) = self.claim_to_keep(claims, seed) {
            ClaimLimits::of_alternative(&subject.variant, assumed).apply_to(&mut plan);
        }
        plan
    }

    /// Chooses one claim of safety for every third run of a harsh world. The faults stay as harsh as that claim allows.
    fn claim_to_keep<'a>(&self, claims: &'a [Claim], seed: u64) -> Option<&'a Alternative> {
        let all =
            claims.iter().filter(|claim| is_safety(claim.property)).flat_map(|claim| &claim.alternatives);
        let all = Vec::from_iter(all.filter(|assumed| !assumed.is_empty()));
        let turn = self.number + seed;
        let is_wanted = self.kind == WorldKind::Harsh && turn.is_multiple_of(3) && !all.is_empty();
        is_wanted.then(|| all[(turn / 3) as usize % all.len()])
    }
}
