//! Draws a whole scenario from a number: clients, workload, network and faults.
//!
//! Each world switches most features off, because they hide each other's bugs (swarm testing: Groce and others, 2012).

mod bare_majority;
mod comeback;
mod commands;
mod dice;
mod faults;
mod frame;
mod late_release;
mod long_hang;
mod protocol;
mod rehearsal;
mod renewals;
mod routine;
mod slow_step;
mod targets;
mod triggers;
mod workload;

pub(crate) use dice::Dice;
pub(crate) use frame::WorldKind;
pub(crate) use rehearsal::Rehearsal;
pub(crate) use routine::Routine;
pub(crate) use slow_step::with_slow_step;

use crate::subject::Subject;
use crate::usual;
use dice::range;
use fencepost_model::{Alternative, Claim, Plan, Span, WorkloadPlan};
use fencepost_scenario::drawn::{Conditions, FaultAction, Timing};
use fencepost_scenario::{ClaimLimits, Scenario, Vocabulary};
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

/// The numbers of worlds that each batch may use.
pub(crate) const WORLDS_PER_BATCH: u64 = 200;
/// The number of the worlds that are not drawn.
pub(crate) const REHEARSAL: u64 = u64::MAX;

/// The number of the first world with a bare majority. Such worlds end each batch.
pub(crate) const FIRST_BARE_MAJORITY: u64 = 1 << 60;

/// The number of the first world with a slow step. Such worlds follow the drawn ones of each batch.
pub(crate) const FIRST_SLOW_STEP: u64 = 1 << 61;

/// The number of the first routine of a real system.
pub(crate) const FIRST_ROUTINE: u64 = 1 << 62;

type TimedFault = (Timing, FaultAction);

pub(crate) struct World {
    pub number: u64,
    pub kind: WorldKind,
    is_meant_tame: bool,
    /// Whether it is tame only if the failover in it is orderly.
    needs_order: bool,
    pub scenario: Scenario,
}

impl World {
    /// `alone` is a scenario with only the lock.
    pub fn draw(
        subject: &Subject,
        alone: Scenario,
        rehearsal: &Rehearsal,
        vocabulary: &Vocabulary,
        number: u64,
    ) -> World {
        let usual = |conditions| (WorldKind::Protocol, subject.has_usual_promises, conditions);
        let (kind, is_meant_tame, mut conditions) = match number {
            REHEARSAL => (WorldKind::Protocol, false, Rehearsal::conditions(subject, vocabulary)),
            FIRST_SLOW_STEP.. => usual(slow_step::conditions(subject, vocabulary, number)),
            FIRST_BARE_MAJORITY.. => {
                let conditions = bare_majority::conditions(subject, rehearsal, vocabulary, number);
                (WorldKind::BareMajority, subject.has_usual_promises, conditions)
            }
            _ if let Some(conditions) = long_hang::conditions(subject, vocabulary, number) => {
                (WorldKind::Slow, false, conditions)
            }
            _ if aims_at_protocol(subject, rehearsal, number) => {
                usual(protocol::draw(subject, rehearsal, vocabulary, number))
            }
            _ => {
                let frame = Frame::draw(subject, rehearsal, number);
                (frame.kind, frame.is_tame, conditions_in(&frame, vocabulary))
            }
        };
        let needs_order = kind == WorldKind::Comeback && subject.tolerates.is_none();
        if let Some(timeout) = subject.job.write_timeout {
            conditions.workload.resource_timeout = timeout;
        }
        let mut scenario = conditions.around(alone);
        // The systematic search makes its plans from the scenario.
        scenario.limit_steps(steps_of_a_run(subject));
        World { number, kind, is_meant_tame, needs_order, scenario }
    }

    pub fn of_routine(subject: &Subject, alone: Scenario, routine: &Routine, number: u64) -> World {
        let (scenario, is_meant_tame) = (routine.conditions(subject).around(alone), routine.is_tame(subject));
        World { number, kind: WorldKind::Routine, is_meant_tame, needs_order: false, scenario }
    }

    /// One client and no fault, with this time for each message and each sync.
    pub fn calm(
        subject: &Subject,
        alone: Scenario,
        vocabulary: &Vocabulary,
        [latency, sync]: [Span; 2],
    ) -> World {
        let workload = WorkloadPlan { per_owner: Some(1), ..workload::plain(subject, vocabulary) };
        let (length, latency, sync) =
            (Span::from_millis(1), range(latency, latency), Some(range(sync, sync)));
        let scenario =
            Conditions { length, clients: 1, owners: 1, latency, sync, workload, faults: Vec::new() }
                .around(alone);
        World { number: REHEARSAL, kind: WorldKind::Tiny, is_meant_tame: false, needs_order: false, scenario }
    }

    /// Whether this run of the world is known to keep what the lock assumes.
    pub fn is_tame(&self, run: &RunResult) -> bool {
        self.is_meant_tame && (!self.needs_order || comeback::is_orderly(run))
    }

    /// `claims` are those of the lock for the workload of this world.
    pub fn plan(&self, subject: &Subject, claims: &[Claim], seed: u64) -> Plan {
        let mut plan = self.scenario.plan(&subject.variant.name, seed);
        plan.budget.steps = plan.budget.steps.min(steps_of_a_run(subject));
        if self.is_meant_tame && !matches!(self.kind, WorldKind::Comeback | WorldKind::Routine) {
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
        let turn = self.number.wrapping_add(seed);
        let is_wanted = self.kind == WorldKind::Harsh && turn.is_multiple_of(3) && !all.is_empty();
        is_wanted.then(|| all[(turn / 3) as usize % all.len()])
    }
}

fn steps_of_a_run(subject: &Subject) -> u64 {
    let by_lease = subject.lease().unwrap_or_default().as_millis().saturating_mul(STEPS_PER_MILLISECOND);
    let least = if subject.is_real() { LEAST_REAL_BUDGET } else { LEAST_BUDGET };
    by_lease.max(least)
}

/// All routines of a real system. `record` runs those that show its commands.
pub(crate) fn routines(
    subject: &Subject,
    record: impl Fn(&Routine) -> Result<RunResult, String>,
) -> Result<Vec<Routine>, String> {
    let Some(lease) = subject.lease().filter(|_| subject.is_real()) else { return Ok(Vec::new()) };
    let run = record(&commands::rehearsal(subject, lease))?;
    let failed = record(&commands::failed_wait(lease))?;
    Ok([
        routine::all(subject, lease),
        late_release::routines(subject, lease, &record)?,
        commands::routines(subject, lease, &run),
        commands::late_replies(subject, lease, &run),
        commands::in_failed_wait(lease, &failed),
        renewals::routines(subject, lease, &record(&renewals::rehearsal(lease))?),
    ]
    .concat())
}

/// Decides whether a world's faults aim at the protocol. The choice is made per batch, so that these worlds
/// get the same share of the steps with any lease.
fn aims_at_protocol(subject: &Subject, rehearsal: &Rehearsal, world: u64) -> bool {
    let one_in = match (subject.is_service(), rehearsal.election.is_some()) {
        (true, true) => 2,
        (true, false) => 4,
        (false, true) => 8,
        (false, false) => return false,
    };
    world / WORLDS_PER_BATCH % one_in == 1
        || protocol::has_maintenance(subject, world)
        || protocol::has_unsynced_grants(rehearsal, world)
}

fn conditions_in(frame: &Frame<'_>, vocabulary: &Vocabulary) -> Conditions {
    let Frame { kind, length, clients, owners, ref dice, .. } = *frame;
    let latency = dice.up_to(frame.latency);
    let slowest = || if frame.is_easy() { EASY_SYNC } else { dice.percent_of(frame.pace, 2, 50) };
    let sync = (kind == WorldKind::Storm && !dice.one_in(3)).then(|| dice.up_to(slowest()));
    Conditions {
        length,
        clients,
        owners,
        latency,
        sync,
        workload: workload::draw(frame, vocabulary),
        faults: faults::draw(frame),
    }
}
