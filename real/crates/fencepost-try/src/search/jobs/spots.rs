//! Chooses the spots and the faults.
//!
//! A fault between two changes has the same result wherever it strikes, so there is one spot before each change,
//! and one at each end of a sleep.

use crate::fault::InjectedFault;
use crate::history::job::marks::{is_change, mark};
use crate::history::job::{Job, MAX_REPEATS, SLEEP};
use crate::judge::Course;
use crate::plan::{GRACE, HORIZON};
use crate::record::{Answer, Condition, Happening, KeyUse, RunEvent, RunRecord, Step};
use crate::schedule::{Cast, Moment, Pace, PauseEnd, Place, Schedule, Spot, Trial, Watched, WorkerFault};
use crate::search::patterns;
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Fact, StatementKind};
use std::collections::{BTreeMap, BTreeSet};

/// The most reads of a client that are spots.
const MAX_CLIENT_READS: usize = 4;
/// The distance of a spot from the event at either end of a sleep.
const JUST: Span = Span::from_millis(2);
/// The most by which the time in the name of a run may differ from that of its spot.
const MAX_DRIFT_MS: u64 = 50;
const SIGTERM: i32 = 15;
/// The grace period of a deployment that lets any job finish.
const LONG_GRACE: Span = Span::from_secs(3600);
/// The time at which a copy without work is deployed anew, if the job begins well after it.
const IDLE_DEPLOYMENT: Instant = Instant(Span::from_secs(5).0);

/// The user's choices.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lengths {
    /// `None` for the usual grace period, and a long one if that is too short for the job.
    pub grace: Option<Span>,
    /// A length of pause that has to be tried; `None` if there is none.
    pub floor: Option<Span>,
    /// The lease that the user has named; a pause just beyond it is tried too.
    pub lease: Option<Span>,
}

#[derive(Default)]
struct Spots {
    pauses: Vec<Spot>,
    kills: Vec<Spot>,
    deployments: Vec<Spot>,
    cuts: Vec<Spot>,
}

/// The schedule that repeats the run in which the job was learned, up to the spot of this trial.
pub fn schedule(job: &Job, trial: Trial, pace: Pace) -> Schedule {
    let cast = if job.is_periodic() { Cast::Together } else { Cast::Alone };
    Schedule::Watched(Watched { cast, trial: Some(trial), pace })
}

/// All runs that are known in advance, in the order of the bad luck that they need.
pub fn trials(job: &Job, lengths: Lengths) -> Vec<Trial> {
    let Spots { pauses, mut kills, mut deployments, cuts } = spots(job);
    kills.extend(late_expiries(job).into_iter().chain(idle_changes(job)));
    deployments.extend(idle_copies(job).map(|copy| Spot::Time { copy, at: IDLE_DEPLOYMENT }));
    // In a backlog, the work of the others on other jobs may look like a takeover.
    let has_backlog = !job.is_periodic() && job.usual_effects().len() > job.kinds.len();
    let lease = lengths.lease.map(|lease| lease + Span::from_secs(1));
    let ends = [lengths.floor, lease, has_backlog.then_some(HORIZON)].into_iter().flatten();
    let ends = [PauseEnd::Finished].into_iter().chain(ends.map(PauseEnd::After));
    let faults = [
        (WorkerFault::ORDER, &pauses),
        (WorkerFault::Deployment { grace: lengths.grace.unwrap_or(GRACE) }, &deployments),
        (WorkerFault::Kill, &kills),
        (WorkerFault::Cut, &cuts),
    ];
    let faults = faults.into_iter().chain(ends.map(|end| (WorkerFault::Pause(end), &pauses)));
    let mut names = BTreeSet::new();
    faults
        .flat_map(|(fault, spots)| {
            spots.iter().map(move |spot| Trial { spot: spot.clone(), fault, redeployed: None })
        })
        .chain(slow_clients(job))
        .filter(|trial| names.insert(trial.to_string()))
        .collect()
}

/// The spots at which a copy has taken a key, and not yet given it its expiry. They may lie before the job, as in an
/// election. A key that a kill leaves there stays for ever.
fn late_expiries(job: &Job) -> Vec<Spot> {
    let record = &job.source;
    let (mut taken, mut spots) = (BTreeSet::new(), BTreeMap::new());
    for event in record.events.iter().take_while(|event| event.at <= job.end()) {
        let copy = record.attempts[event.attempt].copy;
        let Some(step) = event.step().filter(|_| !job.clients.contains(&copy)) else { continue };
        for key in &step.keys {
            match [&key.before, &key.after].map(|value| value.as_ref().map(|it| it.expires.is_some())) {
                [None, Some(false)] if key.condition != Condition::None => {
                    taken.insert((copy, &key.name));
                }
                [Some(false), Some(true)] if taken.contains(&(copy, &key.name)) => {
                    spots
                        .entry(&step.statement.name)
                        .or_insert_with(|| patterns::place(copy, step, Moment::Before));
                }
                _ => {}
            }
        }
    }
    spots.into_values().map(Spot::Statement).collect()
}

/// The spots within the job at which a copy has made a lasting change that it also makes when it has no work, as when
/// it takes a lock for a sweep.
fn idle_changes(job: &Job) -> Vec<Spot> {
    let (record, mut spots) = (&job.source, BTreeMap::new());
    for event in
        record.events.iter().filter(|it| (job.begin()..=job.end()).contains(&it.at) && job.is_idle(it))
    {
        let copy = record.attempts[event.attempt].copy;
        let Some(step) = event.step().filter(|_| !job.clients.contains(&copy)) else { continue };
        let lasts =
            |key: &KeyUse| key.is_written && key.after.as_ref().is_some_and(|it| it.expires.is_none());
        if step.keys.iter().any(|key| key.before.is_none() && lasts(key))
            || step.keys.is_empty() && ends(step)
        {
            spots.entry(&step.statement.name).or_insert_with(|| patterns::place(copy, step, Moment::After));
        }
    }
    spots.into_values().map(Spot::Statement).collect()
}

/// Pauses each client between two reads that follow each other directly, until the job has ended.
fn slow_clients(job: &Job) -> Vec<Trial> {
    let record = &job.source;
    let mut trials = Vec::new();
    for (index, attempt) in
        record.attempts.iter().enumerate().filter(|(_, it)| job.clients.contains(&it.copy))
    {
        let steps = record.steps(index).map(|(_, step)| step).skip_while(|step| !is_change(step));
        let steps: Vec<&Step> = steps.filter(|step| step.sent < job.end()).collect();
        let reads = steps.windows(2).filter_map(|pair| {
            let is_direct =
                pair[1].sent.since(pair[0].sent) <= SLEEP && pair[1].count as usize <= MAX_REPEATS;
            (is_direct && !pair.iter().any(|step| is_change(step))).then_some(pair[1])
        });
        trials.extend(reads.take(MAX_CLIENT_READS).map(|step| Trial {
            spot: Spot::Statement(patterns::place(attempt.copy, step, Moment::Before)),
            fault: WorkerFault::Pause(PauseEnd::After(Span::from_millis(
                (job.end().since(step.sent) + SLEEP).as_millis(),
            ))),
            redeployed: None,
        }));
    }
    trials
}

/// Whether SIGTERM ended the copy at once, so that a deployment is nothing but a kill.
pub fn is_like_kill(run: &RunRecord) -> bool {
    let attempt = run.watch.victim().map(|victim| &run.attempts[victim]);
    let signalled = Answer::Exit(ProgramExit::Signal(SIGTERM));
    attempt
        .and_then(|it| it.answer.as_ref())
        .is_some_and(|(at, answer)| *answer == signalled && *at <= run.watch.struck_at() + JUST)
}

/// The runs that a run suggests.
pub fn follow_ups(job: &Job, lengths: Lengths, run: &RunRecord, course: &Course) -> Vec<Trial> {
    let Some(trial @ Trial { fault: WorkerFault::Deployment { grace: GRACE }, .. }) = run.schedule.trial()
    else {
        return delay(job, run, course).into_iter().collect();
    };
    let was_killed = run.events.iter().any(|it| it.what == Happening::Fault(InjectedFault::Kill));
    match trial.spot {
        Spot::Time { copy, at: IDLE_DEPLOYMENT } if course.removed_lock.is_some() => {
            after_deployment(job, copy)
        }
        _ if was_killed && lengths.grace.is_none() => {
            vec![trial.with(WorkerFault::Deployment { grace: LONG_GRACE })]
        }
        _ => Vec::new(),
    }
}

/// Delays only the statement, if a pause before it may have stopped the only sweep. That is so if the paused copy has
/// a lock of the database for which the others ask in vain.
fn delay(job: &Job, run: &RunRecord, course: &Course) -> Option<Trial> {
    let trial = run.schedule.trial().filter(|it| it.fault == WorkerFault::Pause(PauseEnd::Finished))?;
    let is_before = matches!(trial.spot, Spot::Statement(Place { moment: Moment::Before, .. }));
    let is_kept = course.has_claim && course.takeover.is_none() && !job.is_periodic();
    let is_locked_out = run.facts().any(|fact| matches!(fact, Fact::Refused { .. }));
    (is_before && is_kept && is_locked_out).then(|| trial.with(WorkerFault::Delay))
}

/// The run with this name, among the planned ones and those that can follow from them.
pub fn named(job: &Job, planned: &[Trial], name: &str) -> Option<Trial> {
    let length =
        name.rsplit(':').next()?.strip_suffix("ms").and_then(|it| it.parse().ok()).map(Span::from_millis);
    let later = idle_copies(job).flat_map(|copy| after_deployment(job, copy));
    let trials: Vec<Trial> = planned.iter().cloned().chain(later).collect();
    let candidates = trials.iter().flat_map(|trial| {
        let others = match (trial.fault, length) {
            (WorkerFault::Deployment { .. }, Some(grace)) => WorkerFault::Deployment { grace },
            (WorkerFault::ORDER, _) => WorkerFault::ORDER,
            (WorkerFault::Pause(_), _) if name.ends_with(":delay") => WorkerFault::Delay,
            (WorkerFault::Pause(_), length) => {
                WorkerFault::Pause(length.map_or(PauseEnd::TakenOver, PauseEnd::After))
            }
            (fault, _) => fault,
        };
        [trial.with(others), trial.clone()]
    });
    // In a program whose threads race, the times of a run differ a little from search to search.
    let drift = |trial: &Trial| {
        let Spot::Time { copy, at } = trial.spot else { return (trial.to_string() == name).then_some(0) };
        let is_named = |at| Trial { spot: Spot::Time { copy, at }, ..trial.clone() }.to_string() == name;
        (0..=MAX_DRIFT_MS)
            .find(|ms| is_named(at + Span::from_millis(*ms)) || is_named(at - Span::from_millis(*ms)))
    };
    candidates.filter_map(|trial| Some((drift(&trial)?, trial))).min_by_key(|it| it.0).map(|it| it.1)
}

/// Pauses of either copy at the start of the job, after this one has been deployed anew.
fn after_deployment(job: &Job, deployed: usize) -> Vec<Trial> {
    let places = spots(job).pauses.into_iter().filter_map(|spot| match spot {
        Spot::Statement(place) => Some(place),
        Spot::Time { .. } => None,
    });
    let places =
        places.take(MAX_REPEATS).flat_map(|place| [Place { copy: deployed, ..place.clone() }, place]);
    let fault = WorkerFault::Pause(PauseEnd::Finished);
    places
        .map(|it| Trial { spot: Spot::Statement(it), fault, redeployed: Some((deployed, IDLE_DEPLOYMENT)) })
        .collect()
}

/// The workers that run well before the job begins.
fn idle_copies(job: &Job) -> impl Iterator<Item = usize> {
    let copies: BTreeSet<usize> = job.source.attempts.iter().map(|attempt| attempt.copy).collect();
    let has_time = copies.len() > job.clients.len() + 1 && job.begin().0 > 2 * IDLE_DEPLOYMENT.0;
    copies.into_iter().filter(move |copy| has_time && !job.clients.contains(copy))
}

fn spots(job: &Job) -> Spots {
    let (events, mut spots) = (&job.source.events, Spots::default());
    let (mut repeats, mut latest) = (BTreeMap::new(), BTreeMap::<usize, &RunEvent>::new());
    for &index in &job.events {
        let event = &events[index];
        let previous = latest.insert(event.attempt, event);
        let count = repeats.entry((event.attempt, mark(event))).or_insert(0);
        *count += 1;
        if *count <= MAX_REPEATS {
            spots.add(job, index, previous);
        }
    }
    // A tick may consist of one effect, and its copy may still hold a lock.
    if let Some(spot) = spots.pauses.first().cloned().filter(|_| spots.kills.is_empty()) {
        spots.add_all(spot);
    }
    spots
}

impl Spots {
    /// Adds the spots around one event of the job. `previous` is the job's event before it in the same copy.
    fn add(&mut self, job: &Job, index: usize, previous: Option<&RunEvent>) {
        let (events, event) = (&job.source.events, &job.source.events[index]);
        let copy = job.source.attempts[event.attempt].copy;
        // No fault can fall between the statements of one message.
        let place = |step: &Step, moment| {
            let own =
                || events.iter().filter_map(RunEvent::step).filter(|it| it.connection == step.connection);
            let first = own().take_while(|it| *it != step).filter(|it| !it.statement.continues).last();
            let last =
                own().skip_while(|it| *it != step).skip(1).take_while(|it| it.statement.continues).last();
            let end =
                if moment == Moment::Before { first.filter(|_| step.statement.continues) } else { last };
            Spot::Statement(patterns::place(copy, end.unwrap_or(step), moment))
        };
        let own_step = |other: &'_ RunEvent| other.step().filter(|_| other.attempt == event.attempt).cloned();
        let after_sleep = previous.filter(|previous| event.at.since(previous.at) > SLEEP);
        let asleep = after_sleep.map(|previous| Spot::Time { copy, at: previous.at + JUST });
        // The claim may be invisible, as in a store of the user. Then the job's first event is already its work.
        let has_begun = previous.is_some() || job.is_effect(event) && !job.is_periodic();
        let mut later = events[index + 1..].iter().filter_map(own_step);
        if let Some(step) = event.step() {
            self.deployments.extend(asleep);
            let is_open =
                |step: &Step| is_change(step) && step.keys.is_empty() && step.server.is_some() && !ends(step);
            if !previous.and_then(RunEvent::step).is_some_and(is_open) || !is_open(step) {
                self.pauses.push(place(step, Moment::Before));
            }
            self.cuts.extend((!is_open(step) && !job.is_effect(event)).then(|| place(step, Moment::After)));
            if is_open(step) {
                let commit = later.clone().find(|it| it.connection == step.connection && ends(it));
                commit.into_iter().for_each(|commit| self.add_all(place(&commit, Moment::Before)));
            } else if has_begun {
                self.add_all(place(step, Moment::Before));
            }
        } else if job.is_effect(event) {
            self.kills.extend(asleep.clone());
            self.deployments.extend(asleep);
            // A poll or a heartbeat of another thread may come shortly before the line, and not in each search.
            let is_cause = |it: &&RunEvent| {
                job.has(it) || it.at + JUST >= event.at && (previous.is_none() || !job.is_idle(it))
            };
            match job.step_before(index).filter(is_cause).and_then(RunEvent::step) {
                Some(step) if job.reported_write(index).is_some() => {
                    self.pauses.push(place(step, Moment::After))
                }
                Some(step) => self.add_all(place(step, Moment::After)),
                None if has_begun && previous.is_none() => {
                    self.add_all(Spot::Time { copy, at: event.at - JUST })
                }
                None => self.pauses.push(Spot::Time { copy, at: event.at - JUST }),
            }
        } else {
            self.deployments.extend(asleep);
        }
        // A poll and an acknowledgement may be the same statement, and then the latter has no mark of the job.
        let is_last_effect = job.events.iter().rfind(|it| job.is_effect(&events[**it])) == Some(&index);
        let has_more = job.events.iter().any(|it| *it > index && own_step(&events[*it]).is_some());
        if let Some(next) =
            later.next().filter(|it| is_last_effect && !has_more && it.sent <= event.at + SLEEP)
        {
            self.add_all(place(&next, Moment::Before));
        }
    }

    fn add_all(&mut self, spot: Spot) {
        self.pauses.push(spot.clone());
        self.kills.push(spot.clone());
        self.deployments.push(spot);
    }
}

/// Whether a step ends its transaction.
fn ends(step: &Step) -> bool {
    matches!(step.statement.kind, StatementKind::Commit | StatementKind::Rollback)
        || step.facts.iter().any(|fact| matches!(fact, Fact::Committed | Fact::Granted { is_row: false, .. }))
}
