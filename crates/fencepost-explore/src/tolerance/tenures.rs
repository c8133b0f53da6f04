//! Records runs without the movable faults, and chooses the tenures in them that the faults strike.

use super::candidate::{Candidate, World};
use super::ends::{EventId, digest, exchange, kinds_in};
use super::faults::RangedFault;
use super::latecomer::Latecomer;
use super::layout::Layout;
use super::runner::Runner;
use super::stage::{Cast, Speed};
use super::starts::{Action, Actor, Phase, Start, Turn};
use super::{Sizes, old_session, slowed_holders};
use crate::search::names_any_client;
use fencepost_model::{Distribution, EventKind, Instant, Plan, PlannedFault, PointKind, Span, TenureEvent};
use fencepost_sim::RunResult;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

/// The number of seeds among which a run takes the one whose clocks are most wrong.
const CHOICES: u64 = 4;
/// The seed of the first tenure beyond those of `RUNS`. Crowds have the seeds in between.
const FIRST_FURTHER_SEED: u64 = 10_000;
/// The number of the holder's timers before which the work ends.
const TIMERS: usize = 3;
/// The time within which servers are taken to have elected a leader, when a latecomer is recorded.
const FIRST_GRANT: Span = Span::from_secs(5);
/// The number of runs that are recorded if only a sample of the candidates is run.
const SAMPLED_RUNS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    Longest,
    Drawn,
    Shortest,
    /// It ends just before a renewal or the deadline, where the least of the lease is left.
    BeforeTimer(Span),
}

/// The clients that compete for the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rivals {
    /// All ask at once. There are this many tenures before the last rival's.
    Racing(u32),
    /// The last client asks at the worst moment. In the recorded run, it comes after this many tenures.
    Latecomer(u32),
    /// The last client asks when the first server grants the lock, and may take the holder's other votes.
    AtGrant,
    /// Two clients have two tenures each, and stay away for this long in between.
    Returning(Span),
    /// All ask at once, and the first holder works until this time. It stands for a queue ahead of the second.
    Waiting(Span),
    /// The scenario's clients ask again and again, so an earlier holder comes back as a rival, with its connections open.
    Crowd,
}

impl Rivals {
    fn tenures(self) -> u32 {
        match self {
            Rivals::Racing(tenures) | Rivals::Latecomer(tenures) => tenures,
            Rivals::AtGrant => 1,
            Rivals::Waiting(_) => 2,
            Rivals::Returning(_) | Rivals::Crowd => 3,
        }
    }
}

/// The kind of a recorded run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Recipe {
    pub speed: Speed,
    pub work: Work,
    pub rivals: Rivals,
}

const RUNS: [(Speed, Work, Rivals); 16] = [
    (Speed::Fastest, Work::Longest, Rivals::Latecomer(1)),
    (Speed::Slowest, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(1)),
    (Speed::Slowest, Work::Longest, Rivals::Latecomer(1)),
    (Speed::Fastest, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(1)),
    (Speed::Drawn, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(2)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(2)),
    (Speed::Drawn, Work::Longest, Rivals::Racing(2)),
    (Speed::Drawn, Work::Shortest, Rivals::Racing(2)),
    (Speed::Drawn, Work::Drawn, Rivals::Racing(2)),
    (Speed::Uneven, Work::Drawn, Rivals::Racing(3)),
    (Speed::Drawn, Work::Drawn, Rivals::Racing(5)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(5)),
];

/// One tenure of a recorded run.
pub(super) struct Tenure {
    pub world: Arc<World>,
    /// The faults of the run that stay where they are.
    pub fixed: Vec<RangedFault>,
    pub client: String,
    /// The servers that granted it.
    pub voters: BTreeSet<String>,
    pub starts: Vec<Start>,
    /// The kinds of events in its run.
    pub usual: BTreeSet<EventId>,
    /// The time at which the lock was first granted in its run; `None` if it never was.
    pub first_grant: Option<Span>,
    released: Instant,
    /// The time from the first server's grant until the holder released the lock.
    pub used: Span,
    shape: Shape,
    /// The part of the lease that was left when the holder released the lock, in hundredths.
    pub left: u64,
}

/// Tenures of one shape stand for each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Shape {
    speed: Speed,
    work: Work,
    /// A later holder has waited, and its session and its token are not new.
    is_later: bool,
    /// Whether it has waited for as long as behind a queue.
    has_queued: bool,
    /// Whether a fault names its holder.
    is_named: bool,
}

pub(super) struct Tenures {
    /// One from each recorded run.
    pub all: Vec<Tenure>,
    /// The indices of those at which every start is tried. Of each shape, that is the one with the fewest votes and the
    /// least of its lease left.
    pub chosen: Vec<usize>,
}

impl Tenures {
    pub fn record(runner: &mut Runner<'_>, is_sampled: bool) -> Result<Tenures, String> {
        let recipes = &RUNS[..if is_sampled { SAMPLED_RUNS } else { RUNS.len() }];
        let mut all = Vec::new();
        for (seed, &(speed, work, rivals)) in (0..).zip(recipes) {
            if runner.is_over() {
                break;
            }
            let tenure = record(runner, seed, Recipe { speed, work, rivals })?;
            let is_corner = matches!(speed, Speed::Fastest | Speed::Slowest);
            let timers = if is_corner { tenure.timers(&runner.stage.written) } else { Vec::new() };
            all.push(tenure);
            for time in timers {
                all.push(record(runner, seed, Recipe { speed, work: Work::BeforeTimer(time), rivals })?);
            }
        }
        // On the slowest network a lock may grant nothing, and then there is nothing to strike.
        if let Some(latest) = all.iter().filter_map(|tenure| tenure.first_grant).max() {
            all.retain(|tenure| tenure.first_grant.is_some());
            runner.stage.start = runner.stage.start.min(latest.saturating_mul(2));
        }
        if !is_sampled {
            all.extend(old_session::before_renewal(runner)?);
            all.extend(slowed_holders::record_all(runner)?);
        }
        let mut chosen: BTreeMap<Shape, usize> = BTreeMap::new();
        for (index, tenure) in all.iter().enumerate() {
            let best = chosen.entry(tenure.shape).or_insert(index);
            if tenure.weakness() < all[*best].weakness() {
                *best = index;
            }
        }
        // Work of a drawn length is neither the longest nor the shortest, so it has to be weaker to be worth its runs.
        let least_left = |work| all.iter().filter(|it| it.shape.work == work).map(|it| it.left).min();
        chosen.retain(|shape, index| {
            shape.work != Work::Drawn || Some(all[*index].left) < least_left(Work::Longest)
        });
        let mut chosen = Vec::from_iter(chosen.into_values());
        chosen.sort_unstable();
        Ok(Tenures { all, chosen })
    }
}

impl Tenure {
    /// Leaves the starts and the usual events empty, because only one tenure of a run needs them.
    fn of(runner: &Runner<'_>, world: &Arc<World>, run: &RunResult, turn: &Turn) -> Tenure {
        let (mut voters, mut expires) = (BTreeSet::new(), Instant::NEVER);
        for event in run.history.iter().take_while(|event| event.at <= turn.released) {
            let EventKind::Tenure(
                TenureEvent::Granted { tenure, node, promised, .. }
                | TenureEvent::Extended { tenure, node, promised },
            ) = event.kind
            else {
                continue;
            };
            if tenure == turn.tenure {
                voters.insert(run.roster.process(node).to_owned());
                expires = promised.map_or(Instant::NEVER, |lease| event.at + lease);
            }
        }
        let client = turn.client(run).to_owned();
        let mut movable = runner.faults.groups.iter().flatten();
        let is_named = movable.any(|it| names_any_client(&it.largest, std::slice::from_ref(&client)));
        Tenure {
            world: world.clone(),
            fixed: Vec::new(),
            client,
            voters,
            starts: Vec::new(),
            usual: BTreeSet::new(),
            first_grant: run
                .measures
                .as_ref()
                .and_then(|it| Some(Span::from_micros(it.grants.first()?.at_us))),
            released: turn.released,
            used: turn.released.since(Instant::START + turn.first_vote(run)),
            shape: Shape {
                speed: Speed::Uneven,
                work: Work::Longest,
                is_later: false,
                has_queued: false,
                is_named,
            },
            left: expires.since(turn.released).0 / (runner.target.lease().0 / 100).max(1),
        }
    }

    /// Otherwise it has only those near the end of its work.
    pub fn has_all_starts(&self) -> bool {
        !matches!(self.shape.work, Work::BeforeTimer(_))
    }

    fn weakness(&self) -> (usize, u64) {
        (self.voters.len(), self.left)
    }

    /// The fixed faults with their largest sizes.
    pub fn fixed_faults(&self, sizes: Sizes) -> Vec<PlannedFault> {
        self.fixed.iter().map(|fault| fault.sized(fault.range(sizes).1)).collect()
    }

    /// The lengths of work that end just before the holder's timers, as far as the scenario's work can end there.
    fn timers(&self, written: &Plan) -> Vec<Span> {
        let is_holding =
            |start: &&Start| (start.step.phase, start.step.actor) == (Phase::Holding, Actor::Holder);
        let steps = Vec::from_iter(self.starts.iter().filter(is_holding));
        let has_read = Action::Point(PointKind::Deliver, Some("read-reply".to_owned()));
        let Some(begins) = steps.iter().find(|it| it.step.action == has_read).or(steps.first()) else {
            return Vec::new();
        };
        let round_trip = self.world.plan.network.longest_latency().saturating_mul(2);
        let is_timer = |pair: &&[&Start]| {
            pair[1].step.action == Action::Deadline
                || pair[1].at.since(pair[0].at) > round_trip.saturating_mul(2)
        };
        let times = steps.windows(2).filter(is_timer).map(|pair| match pair[1].step.action {
            // The timers of a real client are not seen, only the answers to what it sends then.
            Action::Point(PointKind::Deliver, _) => pair[1].at.since(begins.at).saturating_sub(round_trip),
            _ => pair[1].at.since(begins.at),
        });
        // The calls at earlier timers may not count as work.
        let times = times
            .zip(0..)
            .map(|(time, calls)| time.saturating_sub(exchange(&self.world.plan).saturating_mul(calls)));
        let hold = &written.workload.hold;
        let can_end = |time: &Span| hold.min() < *time && *time < hold.max();
        let just_before =
            |time: Span| Span::from_millis(time.saturating_sub(Span(1)).as_millis()).max(hold.min());
        times.filter(can_end).map(just_before).take(TIMERS).collect()
    }
}

/// A tenure like one of this recipe, with other luck for each number. `None` if the search is over.
pub(super) fn further_tenure(
    runner: &mut Runner<'_>,
    Recipe { speed, work, rivals }: Recipe,
    number: u64,
) -> Result<Option<Rc<Tenure>>, String> {
    // A slow network gives the longest overrun, but a rival needs a fast one to use it.
    let by_link = Speed::ByLink(Layout::of_bits(digest(number)));
    let speeds = [speed, Speed::Uneven, Speed::Drawn, Speed::Fastest, speed, Speed::Uneven, Speed::Drawn];
    let speeds = [&speeds[..], &[by_link, Speed::Uneven, Speed::Drawn, by_link]].concat();
    let speed = speeds[number as usize % speeds.len()];
    let casts = [rivals, Rivals::Racing(1), Rivals::Racing(2), Rivals::Crowd, Rivals::Latecomer(1), rivals];
    let mut rivals = casts[number as usize % casts.len()];
    // With links of their own speeds, racing clients can split the votes for a whole run.
    if speed == by_link {
        rivals = [Rivals::Latecomer(1), Rivals::Latecomer(2), Rivals::AtGrant][number as usize % 3];
    }
    let work = [work, work, work, Work::Drawn, Work::Drawn][number as usize % 5];
    tenure_with_luck(runner, Recipe { speed, work, rivals }, number)
}

/// A tenure of exactly this recipe, with other luck for each number. `None` if the search is over.
pub(super) fn tenure_with_luck(
    runner: &mut Runner<'_>,
    recipe: Recipe,
    number: u64,
) -> Result<Option<Rc<Tenure>>, String> {
    let key = (recipe, number);
    if !runner.further_tenures.contains_key(&key) && !runner.is_over() {
        // Only the enumeration promises to try every step. Further tenures are a sample anyway.
        let had_unlisted_steps = runner.has_unlisted_steps;
        let mut tenure = record(runner, FIRST_FURTHER_SEED + number, recipe)?;
        runner.has_unlisted_steps = had_unlisted_steps;
        // Only the survey reads the usual events.
        tenure.usual.clear();
        tenure.starts.iter_mut().for_each(|start| runner.start_parts.share(start));
        tenure.starts.shrink_to_fit();
        runner.further_tenures.insert(key, Rc::new(tenure));
    }
    Ok(runner.further_tenures.get(&key).cloned())
}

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
        run = runner.record(&Candidate::unaimed(world.clone(), faults))?;
    }
    let turns = Turn::all_in(&run);
    let index = struck_turn(runner, &world, &run, &turns, rivals);
    let arrived = world.plan.workload.last_arrives.filter(|_| matches!(rivals, Rivals::Latecomer(_)));
    let late_turn = turns.get(rivals.tenures() as usize).zip(arrived);
    if let Some((late_turn, arrived)) = late_turn {
        let latecomer = Latecomer::of(&run, turns[0], *late_turn, arrived);
        world = Arc::new(world.with_latecomer(latecomer));
    }
    let mut tenure = Tenure::of(runner, &world, &run, &turns[index]);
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
        let tenure = Tenure::of(runner, world, run, &turns[*index]);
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
    if let (Rivals::Latecomer(_) | Rivals::AtGrant, Cast::Duel { .. }) = (rivals, cast)
        && plan.clients.len() > tenures as usize
    {
        let tenure = stage.start.min(FIRST_GRANT) + plan.workload.hold.max();
        plan.workload.last_arrives = Some(tenure.saturating_mul(tenures.into()));
    }
    stage.set_speed(&mut plan, speed);
    let mut world = runner.world(plan, cast);
    world.recipe = Some(Recipe { speed, work, rivals });
    (world, fixed)
}

/// One of the scenario's runs with the search's random values, at the corner of its ranges that this number selects.
pub(super) fn draw_crowd(runner: &Runner<'_>, number: u64) -> (World, Vec<PlannedFault>) {
    let Runner { target, stage, .. } = runner;
    let mut series = runner.drawn.plans(&target.variant.name);
    let seed = runner.seed(RUNS.len() as u64 * CHOICES + number);
    let mut plan = target.fitted(Plan::clone(series.draw(seed)));
    let (extremes, hold) = (series.extreme_faults(seed), plan.workload.hold.clone());
    let is_chosen = |bit: u32| (number + 1) >> bit & 1 == 1;
    for fault in &mut plan.faults {
        let ranged = RangedFault::of(fault, &extremes);
        match (is_chosen(0), is_chosen(1) && is_chosen(4)) {
            (true, _) => *fault = ranged.largest,
            (false, true) => *fault = ranged.sized(ranged.range(Sizes::Written).0.max(1)),
            (false, false) => {}
        }
    }
    plan.workload.hold = match number % 3 {
        0 => Distribution::constant(hold.max()),
        1 => hold,
        _ => Distribution::constant(hold.min()),
    };
    match (is_chosen(2), is_chosen(3)) {
        (true, true) => stage.set_speed(&mut plan, Speed::Slowest),
        (true, false) => stage.set_speed(&mut plan, Speed::Uneven),
        (false, _) => {}
    }
    stage.thin_out(&mut plan);
    let faults = plan.faults.clone();
    (runner.world(plan, Cast::AsWritten), faults)
}
