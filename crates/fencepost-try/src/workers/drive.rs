//! Carries out one run of workers, from a cold start.

use super::events::mark;
use super::job::Job;
use super::judge::REPEATS_OF_TWO_LEADERS;
use super::pace::Pace;
use super::session::{MINUTE, Session};
use super::trial::{PauseEnd, Spot, Trial, WorkerFault, WorkerRun};
use crate::fault::InjectedFault;
use crate::plan::SLACK;
use crate::record::{Happening, RunEvent};
use crate::schedule::{Schedule, Serial};
use crate::testbed::{Gate, PreparedData, Subject, Testbed};
use fencepost_machine::in_virtual_time;
use fencepost_model::{Instant, Span};
use std::io;
use std::sync::Arc;

const HOUR: Span = Span::from_secs(3600);
/// The time for which a run waits for the other copies after a fault.
pub const HORIZON: Span = HOUR.saturating_mul(24);
/// The length of the hasty part of a run without faults. A daily job fires three times in such a run.
pub const SURVEY: Span = HOUR.saturating_mul(71);
/// The grace period of a deployment, as in Kubernetes.
pub const GRACE: Span = Span::from_secs(30);
/// The length of such a run if effects come at least every minute.
const SHORT_SURVEY: Span = Span::from_secs(1800);
/// The time for which a fresh copy is watched, to learn what it does without work.
const IDLE_WATCH: Span = Span::from_secs(300);
/// The time between the starts of two copies, unless the user has set it.
const STAGGER: Span = Span::from_secs(1);
/// The delay of one statement. A sweep that comes every minute or two falls into it.
const DELAY: Span = Span::from_secs(125);
/// The longest time that a copy is taken to need from its start to its first job.
const LONGEST_START: Span = Span::from_secs(3);

/// A run without a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survey {
    /// All copies run.
    Together(Pace),
    /// One copy of each program runs. At the end they start again, with nothing left to do.
    Alone,
    /// One copy of each program runs, an hour later and with other ids and random numbers.
    Later,
}

#[derive(Clone, Copy)]
pub struct Driver<'a> {
    pub subject: &'a Arc<Subject>,
    pub prepared: &'a PreparedData,
}

impl Driver<'_> {
    fn copies(&self) -> std::ops::Range<usize> {
        0..self.subject.work.len()
    }

    /// Whether an earlier copy is the same program.
    pub fn is_twin(&self, copy: usize) -> bool {
        (0..copy).any(|other| self.subject.are_alike(other, copy))
    }

    fn start(&self, survey: Survey) -> io::Result<Session> {
        let is_together = matches!(survey, Survey::Together(_));
        let variation = u32::from(survey == Survey::Alone);
        let schedule = Schedule::Serial(Serial { variation, ..Serial::default() });
        let mut testbed =
            Testbed::start(self.subject.clone(), in_virtual_time()?, self.prepared, &schedule, 0)?;
        if survey == Survey::Later {
            testbed.shift_clocks(HOUR + Span::from_secs(61));
        }
        let mut session = Session::new(testbed);
        let stagger = Some(self.subject.setup.stagger).filter(|it| *it > Span::ZERO).unwrap_or(STAGGER);
        for copy in self.copies().filter(|copy| is_together || !self.is_twin(*copy)) {
            session.starts.insert(copy, Instant::START + stagger.saturating_mul(copy as u64));
        }
        Ok(session)
    }

    pub fn survey(&self, survey: Survey) -> io::Result<WorkerRun> {
        let mut session = self.start(survey)?;
        session.may_have_clients = true;
        if let Survey::Together(pace) = survey {
            (session.pace, session.run.pace) = (pace, pace);
        }
        session.wait(MINUTE.saturating_mul(3))?;
        if session.has_fast_ticks() {
            session.busy = Span::ZERO;
            session.wait(SHORT_SURVEY)?;
        } else {
            session.wait(HOUR.saturating_mul(2))?;
            session.pace = Pace::Hasty;
            session.wait(SURVEY)?;
        }
        if survey == Survey::Alone {
            // The kill of the first copy divides the run.
            for copy in self.copies().filter(|copy| session.testbed.is_working(*copy)).collect::<Vec<_>>() {
                let index = inject(&mut session, copy, InjectedFault::Kill)?;
                session.run.fault = session.run.fault.or(index);
            }
            session.busy = Span::ZERO;
            session.wait(IDLE_WATCH)?;
        }
        session.finish(self.copies().len())
    }

    pub fn trial(&self, job: &Job, trial: &Trial, pace: Pace) -> io::Result<WorkerRun> {
        let source = if job.is_periodic() { Survey::Together(Pace::Quick) } else { Survey::Alone };
        let mut session = self.start(source)?;
        session.retired.extend(&job.clients);
        (session.run.trial, session.run.pace) = (Some(trial.clone()), pace);
        if let Some((copy, at)) = trial.redeployed {
            session.wait(at.since(session.now()))?;
            inject(&mut session, copy, InjectedFault::Terminate)?;
            end_within(&mut session, copy, GRACE)?;
        }
        if reach(&mut session, job, trial)? {
            self.strike(&mut session, job, trial, pace)?;
        }
        session.finish(self.copies().len())
    }

    fn strike(&self, session: &mut Session, job: &Job, trial: &Trial, pace: Pace) -> io::Result<()> {
        let copy = trial.spot.copy();
        let fault = match trial.fault {
            WorkerFault::Deployment { .. } => InjectedFault::Terminate,
            WorkerFault::Kill => InjectedFault::Kill,
            WorkerFault::Cut => InjectedFault::Cut,
            WorkerFault::Pause(_) => InjectedFault::Pause(Span::ZERO),
            WorkerFault::Delay => InjectedFault::SlowWork(Span::ZERO),
        };
        // After a kill, the restarted copy plays the part of the twins, which saves a start.
        let has_twins = !job.is_periodic() && trial.fault != WorkerFault::Kill;
        for twin in self.copies().filter(|twin| has_twins && self.is_twin(*twin)) {
            session.starts.insert(twin, session.now());
            session.retired.extend(
                Some(copy)
                    .filter(|_| fault == InjectedFault::Terminate && self.subject.are_alike(copy, twin)),
            );
        }
        session.run.fault = inject(session, copy, fault)?;
        (session.pace, session.run.first_leap) = (pace, None);
        wake_up(session, job);
        match trial.fault {
            WorkerFault::Pause(end) => {
                pause(session, job, end)?;
                resume(session, job, copy)?;
            }
            WorkerFault::Delay => {
                session.wait(DELAY)?;
                resume(session, job, copy)?;
            }
            WorkerFault::Deployment { grace } => end_within(session, copy, grace)?,
            WorkerFault::Cut => session.testbed.resume(copy)?,
            WorkerFault::Kill => {}
        }
        let end = session.now() + HORIZON;
        if session.run.resumed.is_none() && !job.is_settled(&session.run) {
            let victim = session.run.victim();
            session.watch_to_the_end(HORIZON, |event| job.settles(event, victim))?;
        }
        session.pace = if job.is_periodic() { Pace::Quick } else { Pace::Hasty };
        let Some(ticks) = job.ticks.first() else { return outlast(session, job, end) };
        await_ticks(session, job, 2, end.since(session.now()) + ticks.period.saturating_mul(3))?;
        // One repeat may be a late tick. Two leaders go on repeating each other.
        if session.run.resumed.is_some()
            && !ticks.repeats(&job.effects(&session.run.record.events)).is_empty()
        {
            let periods = ticks.period.saturating_mul(REPEATS_OF_TWO_LEADERS as u64);
            await_ticks(session, job, 2 * REPEATS_OF_TWO_LEADERS, periods)?;
        }
        Ok(())
    }
}

/// Waits until more effects have come than this many ticks have, for at most `longest`.
fn await_ticks(session: &mut Session, job: &Job, count: usize, longest: Span) -> io::Result<()> {
    let mut left = count * job.ticks.iter().map(|ticks| ticks.size).sum::<usize>() + 1;
    session.watch(longest, |event| {
        left = left.saturating_sub(job.effects(std::slice::from_ref(event)).len());
        left == 0
    })?;
    session.wait(session.awake_until.since(session.now()).max(SLACK))
}

/// Waits for late repeats until `end`. The first effect too many ends that.
fn outlast(session: &mut Session, job: &Job, end: Instant) -> io::Result<()> {
    let usual = job.effects(&job.source.record.events).len();
    while job.effects(&session.run.record.events).len() <= usual {
        if !session.watch(end.since(session.now()), |event| job.is_effect(event))? {
            return Ok(());
        }
    }
    session.wait(job.duration().min(GRACE) + SLACK)
}

/// Injects a fault, and returns the index of its event.
fn inject(session: &mut Session, copy: usize, fault: InjectedFault) -> io::Result<Option<usize>> {
    session.testbed.inject(copy, fault)?;
    session.absorb()?;
    Ok(session.run.record.events.iter().rposition(|event| event.what == Happening::Fault(fault)))
}

/// Lets time run normally for a while. Schedulers may drop a tick that comes late.
fn wake_up(session: &mut Session, job: &Job) {
    session.wake_up(job.routine());
    session.busy = job.ticks.first().map_or(job.duration(), |ticks| ticks.period).saturating_mul(2);
    let awake =
        job.ticks.first().map(|ticks| ticks.period.saturating_mul(2).clamp(GRACE, MINUTE.saturating_mul(2)));
    session.awake_until = session.now() + awake.unwrap_or(Span::ZERO);
}

/// Runs up to the spot of the fault. Returns whether the run got there as the run without faults did.
fn reach(session: &mut Session, job: &Job, trial: &Trial) -> io::Result<bool> {
    match &trial.spot {
        Spot::Statement(place) => {
            session.testbed.set_gate(place.copy, Some(Gate::At(place.clone())));
            let is_held = |event: &RunEvent| matches!(event.what, Happening::Held { .. });
            session.watch(job.end().since(session.now()) + MINUTE, is_held)
        }
        Spot::Time { copy, at } => {
            // A pause comes just before a timer fires, and in the source a leap may have delayed that.
            match trial.fault {
                WorkerFault::Pause(_) => session.approach(*at)?,
                _ => session.wait(at.since(session.now()))?,
            }
            let progress = |events: &[RunEvent]| job.effects(events).iter().filter(|it| it.at <= *at).count();
            Ok(session.testbed.is_working(*copy)
                && progress(&session.run.record.events) == progress(&job.source.record.events))
        }
    }
}

/// Gives a copy that got SIGTERM this much time to end, and then kills it.
fn end_within(session: &mut Session, copy: usize, grace: Span) -> io::Result<()> {
    let attempt = session.testbed.attempt_of(copy);
    session.testbed.resume(copy)?;
    let has_ended = |event: &RunEvent| Some(event.attempt) == attempt && event.what == Happening::Answered;
    if session.testbed.is_working(copy) && !session.watch(grace, has_ended)? {
        inject(session, copy, InjectedFault::Kill)?;
    }
    Ok(())
}

/// Waits until the pause is to end.
fn pause(session: &mut Session, job: &Job, end: PauseEnd) -> io::Result<()> {
    let mut takeover = job.takeover(&session.run);
    let victim = session.run.victim();
    let is_job = |event: &RunEvent| {
        Some(event.attempt) != victim && mark(event).is_some_and(|mark| job.marks.contains_key(&mark))
    };
    let mut has_begun = false;
    let mut takes_over = |event: &RunEvent| {
        has_begun = is_job(event);
        takeover.is(event)
    };
    match end {
        PauseEnd::After(length) => session.watch_to_the_end(length, |_| false).map(drop),
        PauseEnd::Brief => {
            let longest = job.begin().since(Instant::START).min(LONGEST_START) + STAGGER;
            session.watch(longest, &mut takes_over).and_then(|_| session.wait(SLACK))
        }
        _ if !session.watch_to_the_end(HORIZON, &mut takes_over)? => Ok(()),
        PauseEnd::TakenOver => session.wait(SLACK),
        PauseEnd::Finished if has_begun || session.watch(HOUR, is_job)? => {
            session.awake_until = session.now() + job.duration().min(MINUTE);
            session.wait(job.duration() + SLACK)
        }
        PauseEnd::Finished => Ok(()),
    }
}

fn resume(session: &mut Session, job: &Job, copy: usize) -> io::Result<()> {
    session.testbed.resume(copy)?;
    session.run.resumed = Some(session.now());
    wake_up(session, job);
    Ok(())
}
