//! Turns an aimed attempt into a plan.

use super::attempt::{Cast, Moment, Shot, Sizes, Speed, Work};
use super::faults::{Faults, RangedFault, WrittenFault, duration, is_movable, origin, resize};
use super::moments::{Moments, first_grant};
use super::stage::{Stage, keep_owners};
use crate::search::{SearchFindings, SearchTarget, names_any_client};
use fencepost_model::{
    Distribution, Fault, FaultKind, Instant, Placement, Plan, PlannedFault, SettingValue, Span, Trigger,
    UseCase,
};
use fencepost_scenario::{ClaimLimits, Scenario};
use std::sync::Arc;

/// The number of steps up to which a run is recorded, so that memory does not grow with the lease.
const RECORDED_STEPS: u64 = 100_000;
/// The number of steps within which a free lock is granted, if it is at all.
const GRANT_STEPS: u64 = 5_000;
/// The number of seeds among which an attempt picks the one with the wanted clocks, or the wanted first holder.
const CHOICES: u64 = 16;
/// The number of tenures for which a duel waits until a fault's event comes.
const AWAITED_TENURES: u32 = 4;

pub(super) struct Aim {
    /// The scenario, with random values that do not depend on its name.
    scenario: Scenario,
    pub stage: Stage,
    pub faults: Faults,
    pub moments: Moments,
    /// Times just past the time-outs of the lock, the owners and the network, in ascending order.
    pub timeouts: Vec<Span>,
    /// The slowest corner at which there is anything to judge.
    slowest: Speed,
    within: Option<ClaimLimits>,
}

impl Aim {
    /// Watches one tenure. If the lock hangs in it, that is added to `findings`.
    pub fn of(
        target: &SearchTarget<'_>,
        scenario: Scenario,
        faults: Faults,
        findings: &mut SearchFindings,
    ) -> Result<Aim, String> {
        let mut stage = Stage::of(target);
        let mut alone = target.fitted(scenario.plan(&target.variant.name, 0));
        alone.faults.clear();
        alone.workload.hold = Distribution::constant(alone.workload.hold.max());
        keep_owners(&mut alone, 1, 1);
        stage.duel(&mut alone, 0);
        (alone.workload.per_owner, alone.budget.steps) = (Some(1), alone.budget.steps.min(RECORDED_STEPS));
        let alone = Arc::new(alone);
        let run = target.copy().with_early_tail().history_with_places(&alone)?;
        stage.start = first_grant(&run).since(Instant::START).saturating_mul(2).min(stage.start);
        let moments = Moments::of(&run, &stage.written);
        if run.judgement.properties.iter().flat_map(|it| it.verdict.violations()).any(|it| it.ends_the_run())
        {
            findings.count(&alone, Ok(run), target);
        }
        let mut slow = Arc::unwrap_or_clone(alone);
        (slow.network.latency, slow.workload.hold) =
            (Speed::Slowest.of(&slow.network.latency), Distribution::default());
        slow.budget.steps = GRANT_STEPS;
        let is_locked_out = stage.is_at_tail(&slow)
            && !findings.has_fatal_run()
            && target.measured(&Arc::new(slow), true)?.measures.is_none_or(|it| it.grants.is_empty());
        let slowest = if is_locked_out { Speed::Uneven } else { Speed::Slowest };
        let is_within = scenario.within_claims && !faults.written.is_empty();
        let within = is_within.then(|| ClaimLimits::of(&target.variant, &stage.written.workload));
        Ok(Aim { timeouts: timeouts(&stage), scenario, stage, faults, moments, slowest, within })
    }

    /// `sizes` apply to the faults of the kind `varied`, or to all if that is `None`.
    pub fn plan(
        &self,
        target: &SearchTarget<'_>,
        shot: &Shot,
        sizes: Sizes,
        varied: Option<FaultKind>,
    ) -> Plan {
        let sized = |fault: &RangedFault| {
            let (mut planned, is_varied) =
                (fault.harsh.clone(), varied.is_none_or(|it| it == fault.harsh.what.kind()));
            let range = match sizes {
                Sizes::Between { mild, harsh } if is_varied => (mild, harsh),
                _ => fault.range,
            };
            resize(&mut planned.what, shot.size.within(range, &self.timeouts));
            planned
        };
        let mut plan = self.drawn(target, shot);
        let is_kept = |fault: &PlannedFault| shot.cast == Cast::Whole || !is_movable(fault);
        plan.faults.retain(|fault| is_kept(fault) && self.faults.written.contains_key(origin(fault)));
        if !plan.faults.is_empty() {
            let extremes = self.scenario.plans(&target.variant.name).extreme_faults(plan.case.seed);
            plan.faults.iter_mut().for_each(|fault| *fault = sized(&RangedFault::of(fault, &extremes)));
        }
        let awaited = plan.faults.iter().filter_map(awaited_number).max();
        for (index, moment) in shot.strikes.iter().filter(|_| shot.cast != Cast::Whole) {
            let mut fault = sized(&self.faults.movable[*index]);
            let same = || plan.faults.iter().filter(|other| origin(other) == origin(&fault));
            let (earlier, on_target) =
                (same().count(), same().filter(|it| it.what.target() == fault.what.target()).count());
            let fits = |written: &WrittenFault| {
                let is_apart = matches!(moment, Moment::Tenure(_) | Moment::AfterGrant(_))
                    || written.gap.saturating_mul(on_target as u64) <= target.lease();
                earlier < written.most && is_apart
            };
            if self.faults.written.get(origin(&fault)).map_or(earlier == 0, fits) {
                fault.name = format!("{}.{}", origin(&fault), earlier + 1);
                fault.place = match fault.what {
                    Fault::Message { .. } => Placement::WithMessage,
                    _ => self.place(&fault.what, *moment, shot, &plan, varied),
                };
                plan.faults.push(fault);
            }
        }
        let tenures = shot.strikes.iter().map(|(_, moment)| moment.tenures()).fold(shot.tenure, u32::max);
        let tenures = tenures.max(awaited.unwrap_or(0).min(AWAITED_TENURES));
        match shot.cast {
            Cast::Duel | Cast::GivingUp(_) => self.stage.duel(&mut plan, tenures),
            Cast::Crowd => self.stage.crowd(&mut plan, tenures),
            Cast::Whole => self.stage.thin_out(&mut plan),
        }
        // A fault that waits for the 20th grant needs the whole run.
        if awaited.is_some() {
            plan.length = plan.length.max(self.stage.written.length);
        }
        self.within.iter().for_each(|limits| limits.apply_to(&mut plan));
        plan
    }

    fn place(
        &self,
        fault: &Fault,
        moment: Moment,
        shot: &Shot,
        plan: &Plan,
        varied: Option<FaultKind>,
    ) -> Placement {
        let (lasts, mut larger) = (duration(fault), fault.clone());
        if varied.is_none_or(|kind| kind == fault.kind()) {
            resize(&mut larger, shot.ends_as);
        }
        let later = duration(&larger).saturating_sub(lasts);
        let mut place = self.moments.place(moment, shot.tenure, plan, lasts + later);
        if let Placement::At(after) | Placement::On(Trigger { after, .. }) = &mut place {
            *after += later;
        }
        place
    }

    /// The drawn plan of an attempt, at its corner. Of several seeds, it has the one whose clocks are most wrong.
    fn drawn(&self, target: &SearchTarget<'_>, shot: &Shot) -> Plan {
        let error = |plan: &Plan| -> u128 {
            let machines =
                plan.machines.iter().filter(|it| it.role == "client").take(2).chain(&plan.machines[..1]);
            let drifted = |ppm: i32| target.lease().millionths(ppm.unsigned_abs().into()).0;
            machines.map(|it| u128::from(it.wall_offset.unsigned_abs()) + u128::from(drifted(it.ppm))).sum()
        };
        let choices = if error(&self.stage.written) == 0 { 1 } else { CHOICES };
        let plans =
            (0..choices).map(|nth| self.scenario.plan(&target.variant.name, shot.seed * choices + nth));
        let mut plan = target.fitted(plans.max_by_key(error).expect("there is a choice"));
        let speed = if shot.speed == Speed::Slowest { self.slowest } else { shot.speed };
        (plan.network.latency, plan.disk.sync) = (speed.of(&plan.network.latency), speed.of(&plan.disk.sync));
        let (work, timers) = (&mut plan.workload, &self.moments.timers);
        if shot.races && work.use_case() != Some(UseCase::Scheduler) {
            work.think = Distribution::constant(work.think.min());
        }
        let (least, most) = (work.hold.min(), work.hold.max());
        work.hold = match shot.work {
            Work::BeforeTimer(index, messages) if !timers.is_empty() => {
                let lead = plan.network.latency.max().saturating_mul(messages) + Span(1);
                let end = Span::from_millis(timers[index % timers.len()].saturating_sub(lead).as_millis());
                Distribution::constant(end.clamp(least, most))
            }
            Work::Longest | Work::BeforeTimer(..) => Distribution::constant(most),
            Work::Drawn => work.hold.clone(),
            Work::Shortest => Distribution::constant(least),
        };
        plan
    }

    /// Changes the seed of a duel until the client that its faults name gets the lock first, if they name any.
    pub fn at_holder(&self, target: &SearchTarget<'_>, shot: Shot) -> Shot {
        let names = |faults: &[PlannedFault], client: &str| {
            faults
                .iter()
                .any(|it| it.what.kind() != FaultKind::Skew && names_any_client(it, &[client.to_owned()]))
        };
        for choice in 0..CHOICES {
            let is_late = choice >= CHOICES / 4;
            let speed = if choice >= CHOICES / 2 { Speed::Uneven } else { shot.speed };
            let other =
                Shot { seed: shot.seed + choice, races: shot.races && !is_late, speed, ..shot.clone() };
            let mut plan = self.plan(target, &other, Sizes::Written, None);
            let faults = std::mem::take(&mut plan.faults);
            if !plan.clients.iter().any(|client| names(&faults, &client.name)) {
                break;
            }
            plan.workload.hold = Distribution::default();
            let Ok(run) = target.measured(&Arc::new(plan), true) else { break };
            let Some(grant) = run.measures.iter().flat_map(|it| &it.grants).next() else { break };
            if names(&faults, run.roster.process(run.roster.owners[grant.owner as usize].process)) {
                return other;
            }
        }
        shot
    }
}

/// The number of the event or message that a fault waits for; `None` if it has a time.
fn awaited_number(fault: &PlannedFault) -> Option<u32> {
    match (&fault.place, &fault.what) {
        (_, Fault::Message { nth, .. }) => Some(*nth),
        (Placement::On(trigger), _) => Some(trigger.nth),
        (Placement::AtPoint(point), _) => Some(point.nth),
        _ => None,
    }
}

fn just_past(time: Span) -> Span {
    time + Span(time.0 / 20)
}

/// The times from the sending of a message until just past each of its retransmissions.
pub(super) fn retransmissions(plan: &Plan) -> impl Iterator<Item = Span> {
    (1..16).map(|tries| just_past(plan.network.retransmit.saturating_mul((1 << tries) - 1)))
}

fn timeouts(stage: &Stage) -> Vec<Span> {
    let Plan { variant, workload, .. } = &stage.written;
    let settings = variant.settings.iter().filter_map(|(_, value)| match value {
        SettingValue::Span(span) => Some(*span),
        _ => None,
    });
    let all =
        settings.chain([workload.resource_timeout]).map(just_past).chain(retransmissions(&stage.written));
    let mut all: Vec<Span> = all.filter(|time| *time > Span::ZERO && *time <= stage.horizon).collect();
    all.sort_unstable();
    all.dedup();
    all
}
