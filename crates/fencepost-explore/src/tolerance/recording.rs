//! Records one run of a recipe without the movable faults, and finds the tenure in it that they strike.

use super::candidate::{Candidate, World};
use super::ends::{exchange, kinds_in};
use super::faults::RangedFault;
use super::latecomer::Latecomer;
use super::recipe::{Recipe, Rivals, Work};
use super::runner::Runner;
use super::sizes::Sizes;
use super::stage::{Cast, Speed};
use super::starts::Turn;
use super::tenure::{Shape, Tenure};
use fencepost_model::{Distribution, Instant, Plan, Span};
use fencepost_sim::RunResult;
use std::sync::Arc;

/// The number of seeds among which a run takes the one whose clocks are most wrong.
pub(super) const CHOICES: u64 = 4;
/// The time within which servers are taken to have elected a leader, when a latecomer is recorded.
const FIRST_GRANT: Span = Span::from_secs(5);
/// The messages of a call on a new connection: a handshake, the request and its answer.
const FIRST_CALL_MESSAGES: u64 = 4;

/// Records one run, and returns the tenure in it that faults strike.
pub(super) fn record(runner: &mut Runner<'_>, seed: u64, recipe: Recipe) -> Result<Tenure, String> {
    record_with_run(runner, seed, recipe).map(|(tenure, _)| tenure)
}

pub(super) fn record_with_run(
    runner: &mut Runner<'_>,
    seed: u64,
    Recipe { speed, work, rivals }: Recipe,
) -> Result<(Tenure, RunResult), String> {
    let (world, fixed) = draw_world(runner, seed, Recipe { speed, work, rivals });
    let mut world = Arc::new(world);
    let faults = Vec::from_iter(fixed.iter().map(|fault| fault.sized(fault.range(Sizes::Written).1)));
    let mut run = runner.record(&Candidate::unaimed(world.clone(), faults.clone()))?;
    if let Speed::OnceHeld(layout) = speed {
        let granted = Turn::all_in(&run)[0].granted.since(Instant::START);
        world = Arc::new(world.changed(|plan| runner.stage.slow_down(plan, layout, Some(granted))));
        run = runner.record(&Candidate::unaimed(world.clone(), faults.clone()))?;
    }
    if rivals == Rivals::AtGrant {
        world = Arc::new(world.with_arrival(Turn::all_in(&run)[0].first_vote(&run)));
        run = runner.record(&Candidate::unaimed(world.clone(), faults.clone()))?;
    }
    if let (Speed::SlowRenewal(_), Some(renewal)) = (speed, runner.target.variant.renewal()) {
        let granted = Turn::all_in(&run)[0].granted.since(Instant::START);
        let first_call = world.plan.network.longest_latency().saturating_mul(FIRST_CALL_MESSAGES);
        let during = granted..granted + renewal + first_call;
        world = Arc::new(world.changed(|plan| runner.stage.slow_down_disks(plan, during)));
        run = runner.record(&Candidate::unaimed(world.clone(), faults))?;
    }
    let turns = Turn::all_in(&run);
    let index = struck_turn(runner, &world, &run, &turns, rivals);
    let arrived = world
        .plan
        .workload
        .last_arrives
        .filter(|_| matches!(rivals, Rivals::Latecomer(_) | Rivals::Waiting(_)));
    let late_turn = turns.get(rivals.tenures() as usize).zip(arrived);
    if let Some((late_turn, arrived)) = late_turn {
        let latecomer = Latecomer::of(&run, turns[index], *late_turn, arrived);
        world = Arc::new(world.with_latecomer(latecomer));
    }
    let mut tenure = Tenure::of(&runner.faults, runner.target.lease(), &world, &run, &turns[index]);
    let is_later = index > 0;
    tenure.starts = turns[index].starts(&run);
    tenure.usual.extend(kinds_in(&run));
    if let Work::BeforeTimer(_) = work {
        // Only its last call and the step before that are kept. Its other steps are those of the longest work.
        let last_call = tenure.released.since(Instant::START).saturating_sub(exchange(&world.plan));
        let before = tenure.starts.iter().rfind(|start| start.at < Instant::START + last_call);
        let first = before.map_or(Instant::START, |start| start.at);
        tenure.starts.retain(|start| (first..=tenure.released).contains(&start.at));
    }
    let speed = if speed == Speed::Drawn { Speed::Uneven } else { speed };
    let has_queued = matches!(rivals, Rivals::Waiting(_));
    let shape = Shape { speed, work, is_later, has_queued, ..tenure.shape };
    Ok((Tenure { fixed, shape, ..tenure }, run))
}

/// The index of the first turn or, if there are several before the last rival's, of the weakest later one.
fn struck_turn(
    runner: &Runner<'_>,
    world: &Arc<World>,
    run: &RunResult,
    turns: &[Turn],
    rivals: Rivals,
) -> usize {
    let with_rival = turns.len().saturating_sub(1).min(rivals.tenures() as usize);
    let later = match rivals {
        Rivals::Returning(_) => turns.len() / 2..turns.len() - 1,
        Rivals::Latecomer(_) | Rivals::AtGrant => return 0,
        _ => 1..with_rival,
    };
    let rank = |index: &usize| {
        let tenure = Tenure::of(&runner.faults, runner.target.lease(), world, run, &turns[*index]);
        (!tenure.shape.is_named, tenure.weakness())
    };
    later.min_by_key(rank).unwrap_or(0)
}

/// Draws a duel. Of several seeds, it has the one whose clocks are most wrong.
fn draw_world(
    runner: &Runner<'_>,
    seed: u64,
    Recipe { speed, work, rivals }: Recipe,
) -> (World, Vec<RangedFault>) {
    let Runner { target, stage, faults, .. } = runner;
    let error = |plan: &Plan| -> u128 {
        let machines =
            plan.machines.iter().filter(|it| it.role == "client").take(2).chain(&plan.machines[..1]);
        let drifted = |ppm: i32| target.lease().millionths(ppm.unsigned_abs().into()).0;
        machines.map(|it| u128::from(it.wall_offset.unsigned_abs()) + u128::from(drifted(it.ppm))).sum()
    };
    let mut series = runner.drawn.plans(&target.variant.name);
    let choices = if error(&stage.written) == 0 { 1 } else { CHOICES };
    let plans = (0..choices).map(|nth| Plan::clone(series.draw(runner.seed(seed * choices + nth))));
    let mut plan = target.fitted(plans.max_by_key(error).expect("there is a choice"));
    let fixed = faults.fixed_in(&plan, &series);
    let workload = &mut plan.workload;
    if let Rivals::Waiting(until) = rivals {
        workload.first_work_ends = Some(until);
    }
    if !workload.is_scheduled() && rivals != Rivals::Crowd {
        workload.think = Distribution::constant(workload.think.min());
    }
    workload.hold = match work {
        Work::Longest => Distribution::constant(workload.hold.max()),
        Work::Drawn => workload.hold.clone(),
        Work::Shortest => Distribution::constant(workload.hold.min()),
        Work::BeforeTimer(time) => Distribution::constant(time),
    };
    // The clients that any of the faults names have to stay.
    plan.faults = fixed.iter().chain(faults.groups.iter().flatten()).map(|it| it.largest.clone()).collect();
    let cast = match rivals {
        Rivals::Crowd => stage.cast_crowd(&mut plan),
        Rivals::Returning(absence) => stage.cast_return(&mut plan, absence),
        _ => stage.cast_duel(&mut plan, rivals.tenures()),
    };
    let tenures = rivals.tenures();
    if let (Rivals::Latecomer(_) | Rivals::AtGrant | Rivals::Waiting(_), Cast::Duel { .. }) = (rivals, cast)
        && plan.clients.len() > tenures as usize
    {
        let tenure = stage.start.min(FIRST_GRANT) + plan.workload.hold.max();
        let queue = plan.workload.first_work_ends.unwrap_or_default();
        plan.workload.last_arrives = Some(queue + tenure.saturating_mul(tenures.into()));
    }
    stage.set_speed(&mut plan, speed);
    let mut world = runner.world(plan, cast);
    world.recipe = Some(Recipe { speed, work, rivals });
    (world, fixed)
}
