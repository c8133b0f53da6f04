//! Runs a library's test program with a chosen work duration, and injects a fault at one of its steps.

use super::observed::{Consequence, ERROR, LOST, RELEASE_FAILED, WORKING, WRITTEN, has_crashed, printed};
use super::{LibrarySurvey, servers_of};
use crate::fault::{InjectedFault, PlacedFault};
use crate::lock_search::finding::ProgramFinding;
use crate::lock_search::obstacle::obstacle;
use crate::lock_search::places::CandidatePlace;
use crate::lock_search::report::Results;
use crate::lock_search::search::{FaultFreeRun, FaultRun, FaultSearch};
use crate::obstacle::describe_trouble;
use crate::words::copy_name;
use fencepost_model::{Instant, Span};
use fencepost_report::libraries::{LibraryDefect, SurveyRun};
use fencepost_report::program::{StoryStep, TryFinding};
use std::io;
use std::rc::Rc;

/// A fault search, with the command-line options and programs that reproduce it.
pub struct PreparedSearch {
    pub search: FaultSearch,
    pub options: String,
    pub command: String,
}

/// The time that the second worker spends under the lock: long enough to be still working when the first one
/// resumes from a pause.
const SECOND_WORK: Span = Span::from_secs(3);

/// A request of the first program copy, at which a fault can be injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Acquire,
    Read,
    Renewal,
    Write,
    Release,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum InjectionPoint {
    Request(Step),
    Reply(Step),
    /// The first request of the second program copy.
    Waiter,
}

pub(super) struct Experiment {
    pub prepared: PreparedSearch,
    pub baseline: FaultFreeRun,
    pub work: Span,
}

/// One run of a library's test program, with its outcome and the library defects that it revealed.
pub(super) struct Trial {
    experiment: Rc<Experiment>,
    pub run: FaultRun,
    pub consequence: Consequence,
    pub defects: Vec<LibraryDefect>,
    pub reported: SurveyRun,
}

impl Experiment {
    /// Runs two copies of a program without faults. `options` are added to those of its servers.
    pub fn new(
        survey: &LibrarySurvey<'_>,
        command: &[String],
        work: Span,
        options: &str,
    ) -> io::Result<Rc<Experiment>> {
        Self::with_waiters(&[SECOND_WORK], survey, command, work, options)
    }

    /// Like [`Experiment::new`], but starts one waiting worker for each given work duration.
    pub fn with_waiters(
        waiters: &[Span],
        survey: &LibrarySurvey<'_>,
        command: &[String],
        work: Span,
        options: &str,
    ) -> io::Result<Rc<Experiment>> {
        let experiment = Self::unchecked(waiters, survey, command, work, options)?;
        match obstacle(&experiment.baseline, &command[0]) {
            Some((message, help)) => Err(io::Error::other(format!("{message}; {help}"))),
            None => Ok(experiment),
        }
    }

    /// Like [`Experiment::with_waiters`], but accepts a run in which no lock could be recognised.
    pub fn unchecked(
        waiters: &[Span],
        survey: &LibrarySurvey<'_>,
        command: &[String],
        work: Span,
        options: &str,
    ) -> io::Result<Rc<Experiment>> {
        let (_, servers) = servers_of(survey.worker.store);
        let options =
            format!("{servers} {options} --server real --stagger 200ms --limit 20m --inside ^{WORKING}");
        let mut words: Vec<String> = options.split_whitespace().map(String::from).collect();
        words.extend(survey.worker.lease.map(|lease| format!("--lease={lease}")));
        words.push(format!("--outside=^({WRITTEN}|{LOST}|{RELEASE_FAILED}|{ERROR})"));
        let work = Span::from_millis(work.as_millis());
        for (separator, work) in [("--", &work)].into_iter().chain(waiters.iter().map(|work| ("//", work))) {
            let seconds = (work.as_millis() as f64 / 1000.0).to_string();
            words.extend([&[separator.to_owned()], command, &[seconds]].concat());
        }
        let prepared = (survey.prepare)(words)?;
        let baseline = prepared.search.baseline()?;
        Ok(Rc::new(Experiment { prepared, baseline, work }))
    }

    /// Finds the injection point that `at` describes in the fault-free run. `None` if the program makes no
    /// such request, or does not wait for its reply.
    pub fn place(&self, at: InjectionPoint) -> Option<&CandidatePlace> {
        let began = printed(&self.baseline.outcome, 0, WORKING)?;
        let (InjectionPoint::Request(step) | InjectionPoint::Reply(step)) = at else {
            return self.baseline.candidates.iter().find(|candidate| candidate.place.copy == 1);
        };
        let places = || self.baseline.candidates.iter().filter(|candidate| candidate.place.copy == 0);
        let done = began + self.work;
        let renewals = places().filter(|candidate| {
            candidate.is_send && candidate.role.changes_lock && (began..done).contains(&candidate.at)
        });
        let renewal = first_regular(began, renewals.map(|candidate| candidate.at));
        let write = places().find(|candidate| {
            candidate.is_send
                && candidate.at >= done
                && candidate.role.writes_data
                && !candidate.role.concerns_lock
        });
        let request = places().filter(|candidate| candidate.is_send).find(|candidate| match step {
            Step::Acquire => candidate.role.takes_lock,
            Step::Read => candidate.at >= began && candidate.role.reads_data && !candidate.role.concerns_lock,
            Step::Renewal => Some(candidate.at) == renewal && candidate.role.changes_lock,
            Step::Write => write.is_some_and(|write| write.place == candidate.place),
            // Take the first lock change strictly after the write as the release, because a renewal may
            // coincide with the write.
            Step::Release => {
                write.is_some_and(|write| candidate.at > write.at) && candidate.role.changes_lock
            }
        })?;
        match at {
            InjectionPoint::Request(_) | InjectionPoint::Waiter => Some(request),
            InjectionPoint::Reply(_) => {
                places().find(|candidate| !candidate.is_send && candidate.command == request.command)
            }
        }
    }

    pub fn without_fault(self: &Rc<Self>, what: &str) -> io::Result<Trial> {
        self.record(self.baseline.clone().into(), what)
    }

    /// Runs the experiment with `fault` injected at `at`. `what` describes the fault for the report, in a
    /// sentence without a full stop.
    pub fn with(self: &Rc<Self>, fault: InjectedFault, at: InjectionPoint, what: &str) -> io::Result<Trial> {
        let missed = || io::Error::other(format!("the worker did not get to {at:?}"));
        let run = self.attempt(&[PlacedFault { place: self.place(at).ok_or_else(missed)?.place, fault }])?;
        if run.was_injected() { self.record(run, what) } else { Err(missed()) }
    }

    fn attempt(&self, faults: &[PlacedFault]) -> io::Result<FaultRun> {
        self.prepared.search.attempt(&self.baseline, faults)
    }

    fn to_report(&self, run: &FaultRun) -> TryFinding {
        let PreparedSearch { options, command, .. } = &self.prepared;
        Results::new(command.clone(), options.clone(), String::new(), &self.baseline).to_report(run)
    }

    fn record(self: &Rc<Self>, run: FaultRun, what: &str) -> io::Result<Trial> {
        if let Some((copy, trouble)) = run.outcome.troubles.first() {
            return Err(io::Error::other(describe_trouble(&copy_name(*copy), trouble)));
        }
        let (consequence, TryFinding { repeat, story, .. }) = (Consequence::of(&run), self.to_report(&run));
        // Blame the library for a hang only if its lock has a lease and no worker was killed. Without a
        // lease, any failed release blocks waiters; dead holders are surveyed separately.
        let should_recover = self.baseline.locks.longest_lease().is_some()
            && run.faults.iter().all(|it| it.fault != InjectedFault::Kill);
        let is_foreign = run.judged.findings.contains(&ProgramFinding::RemovedForeignLock);
        let defects = [
            (should_recover && consequence == Consequence::Stuck).then_some(LibraryDefect::Hang),
            is_foreign.then_some(LibraryDefect::ForeignRelease),
            has_crashed(&run).then_some(LibraryDefect::Crash),
        ];
        let reported = SurveyRun {
            summary: format!("{what}. {}", consequence.descriptions().1),
            command: repeat,
            story,
        };
        let defects = defects.into_iter().flatten().collect();
        Ok(Trial { experiment: self.clone(), run, consequence, defects, reported })
    }
}

/// Returns the time of the first lease renewal that follows a full renewal interval. This skips the early
/// renewal that etcd's client sends.
fn first_regular(began: Instant, renewals: impl Iterator<Item = Instant>) -> Option<Instant> {
    let intervals: Vec<_> =
        renewals.scan(began, |last, at| Some((at, at.since(std::mem::replace(last, at))))).collect();
    let longest = intervals.iter().map(|(_, interval)| interval.0).max()?;
    intervals.into_iter().find(|(_, interval)| interval.0 > longest / 10 * 9).map(|(at, _)| at)
}

impl Trial {
    /// Repeats the run, and returns whether it has the same steps in the same order. Tokens and exact times
    /// may differ.
    pub fn repeats(&self) -> io::Result<bool> {
        let again = match self.run.faults[..] {
            [] => self.experiment.prepared.search.baseline()?.into(),
            _ => self.experiment.attempt(&self.run.faults)?,
        };
        let step = |it: &StoryStep| {
            (it.who.clone(), it.text.split(' ').take(2).collect::<String>(), it.wrong.clone())
        };
        Ok(self.experiment.to_report(&again).story.iter().map(step).eq(self.reported.story.iter().map(step)))
    }
}
