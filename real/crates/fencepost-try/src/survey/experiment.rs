//! Runs a library's test program with a chosen work duration, and injects a fault at one of its steps.

use super::observed::{
    Consequence, ERROR, LOST, RELEASE_FAILED, STOCK, WORKING, WRITTEN, fault_at, has_crashed, is_harmed,
    printed,
};
use crate::fault::{InjectedFault, PlacedFault};
use crate::history::History;
use crate::history::locks::{LockChange, LockKind};
use crate::history::roles::{Hints, Roles};
use crate::record::{KeyUse, NumberedPlace, RunEvent, RunRecord};
use crate::schedule::Numbered;
use crate::search::numbered::{late_start, long_pause, run_alone};
use crate::store::ServerKind;
use crate::story::story;
use crate::testbed::Subject;
use fencepost_findings::StoryStep;
use fencepost_findings::facts::Store;
use fencepost_findings::survey::{LibraryDefect, LibraryWorker, SurveyRun, SurveyedStore};
use fencepost_model::{Instant, Span};
use std::collections::BTreeSet;
use std::io;
use std::rc::Rc;
use std::sync::Arc;

pub struct LibrarySurvey<'a> {
    pub worker: &'a LibraryWorker,
    /// Builds a fault search from arguments of `fencepost try`. Using the same parser ensures that the
    /// command printed in the report reproduces the run.
    pub prepare: &'a dyn Fn(Vec<String>) -> io::Result<PreparedSearch>,
    /// Whether to repeat the run behind each answer, to check that it is reproducible.
    pub repeats: bool,
}

/// The kind of server that keeps the lock, and the options of `fencepost try` that start it.
pub const fn servers_of(store: SurveyedStore) -> (ServerKind, &'static str) {
    match store {
        SurveyedStore::Redis => (ServerKind::Redis, ""),
        SurveyedStore::Redlock => (ServerKind::Redis, "--redis 6379,6380,6381,6382"),
        SurveyedStore::Sentinel => (ServerKind::Redis, "--sentinel 26379"),
        SurveyedStore::Etcd => (ServerKind::Etcd, "--etcd 2379"),
        SurveyedStore::Zookeeper => (ServerKind::Zookeeper, "--zookeeper 2181"),
        SurveyedStore::Consul => (ServerKind::Consul, "--consul 8500"),
        SurveyedStore::Postgres => (ServerKind::Postgres, "--postgres 5432"),
        SurveyedStore::Mysql => (ServerKind::Mysql, "--mysql 3306"),
    }
}

/// A test, with the command-line options and programs that reproduce it.
pub struct PreparedSearch {
    pub subject: Arc<Subject>,
    pub hints: Hints,
    pub options: String,
    pub command: String,
}

/// The time that the second worker spends under the lock: long enough to be still working when the first one
/// resumes from a pause.
const SECOND_WORK: Span = Span::from_secs(3);
/// The search for the longest harmless pause ends once a harmful one is this close.
const PRECISION: Span = Span::from_millis(20);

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
    prepared: PreparedSearch,
    /// The run without faults.
    pub baseline: RunRecord,
    roles: Roles,
    pub work: Span,
}

/// One run of a library's test program, with its outcome and the library defects that it revealed.
pub(super) struct Trial {
    experiment: Rc<Experiment>,
    faults: Vec<PlacedFault>,
    pub run: RunRecord,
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
        let run = &experiment.baseline;
        if printed(run, 0, WORKING).is_some() {
            return Ok(experiment);
        }
        let reason = run.troubles.first().map(ToString::to_string).or(run.attempts[0].last_line.clone());
        let reason = reason.map(|it| format!(": {it}"));
        Err(io::Error::other(format!("the worker printed no line `{WORKING}`{}", reason.unwrap_or_default())))
    }

    /// Like [`Experiment::with_waiters`], but accepts a run in which nobody gets the lock.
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
        let baseline = prepared.run_calm()?;
        let roles = Roles::learn([&baseline].into_iter(), &prepared.hints);
        Ok(Rc::new(Experiment { prepared, baseline, roles, work }))
    }

    fn history(&self) -> History<'_> {
        History::of(&self.baseline, &self.roles)
    }

    /// Whether a key in Redis is the lock. Any other is known only by what the workers print.
    pub fn has_lock_key(&self) -> bool {
        self.history().locks.iter().any(|event| event.kind == LockKind::Key)
    }

    /// The lease or the time-out of a session; `None` if there is none.
    pub fn lease(&self) -> Option<Span> {
        if self.has_lock_key() { self.history().longest_lease() } else { self.prepared.hints.lease }
    }

    pub fn long_pause(&self) -> Span {
        long_pause(&self.history(), &self.prepared.hints)
    }

    /// Finds the place that `at` describes in the run without faults. `None` if the program makes no
    /// such request, or does not wait for its reply.
    pub fn place(&self, at: InjectionPoint) -> Option<&NumberedPlace> {
        let (run, history, has_key) = (&self.baseline, self.history(), self.has_lock_key());
        let uses = |event: &RunEvent, is_wanted: &dyn Fn(&KeyUse) -> bool| {
            event.step().is_some_and(|step| step.keys.iter().any(is_wanted))
        };
        let is_lock = |event: &RunEvent| match has_key {
            true => uses(event, &|key| self.roles.is_lock_key(&key.name)),
            false => event.step().is_some_and(|step| {
                run.stores.get(step.server.unwrap_or(0)).is_some_and(|it| it.0 != Store::Redis)
            }),
        };
        let sent = |event: &RunEvent| run.place_of(event, true).map_or(event.at, |place| place.at);
        let (InjectionPoint::Request(step) | InjectionPoint::Reply(step)) = at else {
            return run.place_of(run.events.iter().find(|it| it.attempt == 1 && is_lock(it))?, true);
        };
        let (began, own) = (printed(run, 0, WORKING)?, run.events.iter().filter(|event| event.attempt == 0));
        let mut changes =
            own.clone().filter(|it| is_lock(it) && (!has_key || uses(it, &|key| key.is_written)));
        let write = own
            .clone()
            .find(|it| sent(it) >= began + self.work && uses(it, &|key| key.name == STOCK && key.is_written));
        let request = match step {
            Step::Acquire if has_key => {
                // A lock on several servers is taken once most of them have granted it.
                let grants: Vec<_> =
                    history.locks_of(0).filter(|it| it.is_grant() && it.kind == LockKind::Key).collect();
                let first: Vec<_> = grants.iter().filter(|it| it.lock == grants[0].lock).collect();
                let servers: BTreeSet<_> = first.iter().map(|it| it.server).collect();
                &run.events[first.get(servers.len() / 2)?.index]
            }
            Step::Acquire => changes.rfind(|it| sent(it) < began)?,
            Step::Read => own.clone().find(|it| sent(it) >= began && uses(it, &|key| key.name == STOCK))?,
            Step::Renewal => {
                let times = changes.clone().map(sent).filter(|at| (began..began + self.work).contains(at));
                let first = first_regular(began, times)?;
                changes.find(|it| sent(it) == first)?
            }
            Step::Write => write?,
            // A renewal may coincide with the write.
            Step::Release => changes.find(|it| write.is_some_and(|write| sent(it) > sent(write)))?,
        };
        run.place_of(request, matches!(at, InjectionPoint::Request(_)))
    }

    pub fn without_fault(self: &Rc<Self>, what: &str) -> io::Result<Trial> {
        self.record(Vec::new(), self.baseline.clone(), what)
    }

    /// Runs the experiment with `fault` injected at `at`. `what` describes the fault for the report, in a
    /// sentence without a full stop.
    pub fn with(self: &Rc<Self>, fault: InjectedFault, at: InjectionPoint, what: &str) -> io::Result<Trial> {
        let missed = || io::Error::other(format!("the worker did not get to {at:?}"));
        let faults = vec![PlacedFault { place: self.place(at).ok_or_else(missed)?.place, fault }];
        let run = self.attempt(&faults)?;
        if run.is_reached { self.record(faults, run, what) } else { Err(missed()) }
    }

    /// Runs with these faults. If that does no harm, runs again with a worker that starts when the lock is free.
    fn attempt(&self, faults: &[PlacedFault]) -> io::Result<RunRecord> {
        let (subject, patience) = (&self.prepared.subject, self.long_pause().saturating_mul(5));
        let limit = Span(self.baseline.end().0).saturating_mul(2) + patience;
        let run =
            |stagger| run_alone(subject, &self.roles, Numbered { faults: faults.to_vec(), stagger }, limit);
        let first = run(None)?;
        let stagger =
            late_start(&History::of(&first, &self.roles), &subject.setup).filter(|_| !is_harmed(&first));
        Ok(stagger.map(|it| run(Some(it))).transpose()?.filter(is_harmed).unwrap_or(first))
    }

    fn story(&self, run: &RunRecord) -> Vec<StoryStep> {
        story(run, None, &self.roles).iter().map(|line| line.step()).collect()
    }

    fn record(self: &Rc<Self>, faults: Vec<PlacedFault>, run: RunRecord, what: &str) -> io::Result<Trial> {
        if let Some(trouble) = run.troubles.first() {
            return Err(io::Error::other(trouble.to_string()));
        }
        let consequence = Consequence::of(&run);
        // Blame the library for a hang only if its lock has a lease and no worker was killed. Without a
        // lease, any failed release blocks waiters; dead holders are surveyed separately.
        let should_recover =
            self.lease().is_some() && faults.iter().all(|it| it.fault != InjectedFault::Kill);
        let is_foreign =
            History::of(&run, &self.roles).locks.iter().any(|it| it.change == LockChange::RemovedForeign);
        let defects = [
            (should_recover && consequence == Consequence::Stuck).then_some(LibraryDefect::Hang),
            is_foreign.then_some(LibraryDefect::ForeignRelease),
            has_crashed(&run).then_some(LibraryDefect::Crash),
        ];
        let PreparedSearch { options, command, .. } = &self.prepared;
        let flags =
            if faults.is_empty() { "--no-fault".to_owned() } else { format!("--replay {}", run.schedule) };
        let reported = SurveyRun {
            summary: format!("{what}. {}", consequence.descriptions().1),
            command: format!("fencepost try {options}{flags} -- {command}"),
            story: self.story(&run),
        };
        let defects = defects.into_iter().flatten().collect();
        Ok(Trial { experiment: self.clone(), faults, run, consequence, defects, reported })
    }
}

impl PreparedSearch {
    fn run_calm(&self) -> io::Result<RunRecord> {
        let setup = &self.subject.setup;
        run_alone(&self.subject, &Roles::default(), Numbered::default(), setup.limit)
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
        let again = match self.faults[..] {
            [] => self.experiment.prepared.run_calm()?,
            _ => self.experiment.attempt(&self.faults)?,
        };
        let step = |it: &StoryStep| (it.who.clone(), it.text.split(' ').take(2).collect::<String>());
        Ok(self.experiment.story(&again).iter().map(step).eq(self.reported.story.iter().map(step)))
    }

    /// Shortens the pause of a harmful run. Returns the longest that does no harm, and the shortest that does.
    pub fn margin(&self, mut harmful: Span) -> io::Result<(Span, Span)> {
        // The margin is probably the time until the second worker began, unless it was slow to notice the free lock.
        let taken_over = printed(&self.run, 1, WORKING)
            .zip(fault_at(&self.run))
            .map(|(next, at)| next.since(at).as_millis());
        let (mut safe, mut guesses) = (
            Span::ZERO,
            taken_over
                .into_iter()
                .flat_map(|it| [it + 10, it.saturating_sub(10), it.saturating_sub(240)])
                .map(Span::from_millis),
        );
        while harmful.saturating_sub(safe) > PRECISION {
            let middle = Span::from_millis(safe.as_millis().midpoint(harmful.as_millis()));
            let length = guesses.find(|it| safe < *it && *it < harmful).unwrap_or(middle);
            let run = self
                .experiment
                .attempt(&[PlacedFault { fault: InjectedFault::Pause(length), ..self.faults[0] }])?;
            *(if is_harmed(&run) || !run.is_reached { &mut harmful } else { &mut safe }) = length;
        }
        Ok((safe, harmful))
    }
}
