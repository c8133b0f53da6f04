//! Tries one schedule after the other: orders first, then faults.

mod cold;
mod drive;
mod follow_ups;
mod jobs;
mod learn;
mod margin;
pub mod numbered;
mod obstacles;
mod one_process;
pub mod patterns;
pub mod policy;
mod pool;
pub mod references;
pub mod repeats;
mod replay;
pub mod result;
pub(crate) mod saved;
mod workers;

use crate::fault::FaultType;
use crate::history::roles::Hints;
use crate::history::stores;
use crate::judge::Verdict;
use crate::record::RunRecord;
use crate::schedule::{Numbered, Pace, Schedule, Serial};
use crate::testbed::{PreparedData, Subject, Testbed};
use drive::Profile;
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::Doubt;
use fencepost_model::Span;
use follow_ups::follow_ups;
use jobs::spots;
use learn::{Learned, learn, learn_job};
pub use obstacles::{Fallback, Unjudgeable};
use policy::Policy;
pub(crate) use pool::Pool;
use pool::{Task, TaskResult};
use repeats::Deed;
use result::Findings;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

/// The number of runs that each testbed does before their results are looked at.
const RUNS_PER_ROUND: usize = 8;

/// The settings of a search for the orders and faults that spoil the outcome of a program.
#[derive(Clone, Debug)]
pub struct TryOptions {
    pub subject: Arc<Subject>,
    pub hints: Hints,
    pub policy: Policy,
    pub kinds: Vec<FaultType>,
    /// The most faults in a run with numbered places; 0 for no such runs.
    pub depth: usize,
    /// The number of testbeds. Each has its own processor.
    pub jobs: usize,
    /// The name of the only schedule to run; `None` for all of them.
    pub replay: Option<String>,
    /// Whether the results keep every run.
    pub keeps_runs: bool,
    /// The time between SIGTERM and SIGKILL for a worker; `None` for the usual ones.
    pub grace: Option<Span>,
    /// The things that the request of each copy did in a session; empty without one.
    pub deeds: Vec<Deed>,
    /// Whether the search leaves out the runs that say more about one request than about the two.
    pub is_brief: bool,
    /// The causes that an earlier race has confirmed from a cold start.
    pub confirmed: BTreeSet<Cause>,
}

/// The runs that come after all orders.
pub(crate) struct Later {
    faults: Vec<Schedule>,
    on_waiters: Vec<Schedule>,
    /// An order that is repeated from a cold start; `None` if none is.
    pub sample: Option<Schedule>,
}

impl Later {
    pub const fn runs(&self) -> usize {
        self.faults.len() + self.on_waiters.len()
    }
}

/// The testbeds, and those with a third copy; `None` if no copy may be added.
type Pools<'a> = (&'a Pool, Option<&'a Pool>);

/// The caller's side of a search.
pub struct SearchHooks<'a> {
    /// Whether the time for the search is over.
    pub is_over: &'a (dyn Fn() -> bool + Sync),
    /// Whether the run with this name is this machine's to do.
    pub is_own: &'a dyn Fn(&str) -> bool,
    /// Gets the results once the program has been learned, and after each round.
    pub on_progress: &'a mut dyn FnMut(&Findings),
}

struct Search<'a, 'b> {
    options: &'a TryOptions,
    hooks: &'a mut SearchHooks<'b>,
    pool: &'a Pool,
    /// The testbeds with a third copy, for faults on waiters; `None` if no copy may be added.
    larger_pool: Option<&'a Pool>,
    profile: Arc<Profile>,
    findings: Findings,
    /// The schedules that harmless runs have suggested.
    follow_ups: Vec<Schedule>,
    /// The schedules with a second fault, each with its rank among those with the same first one.
    pairs: Vec<(usize, Schedule)>,
}

impl TryOptions {
    /// Searches until everything is tried, the time is over, or the user stops it. Fails if the program
    /// cannot be started.
    pub fn run(&self, hooks: &mut SearchHooks<'_>) -> io::Result<Result<Findings, Unjudgeable>> {
        self.with_prepared(|options, prepared| options.run_once(&prepared, hooks))
    }

    /// Runs `--before`, and then `work`. That is called again if a program has turned out to be a worker, or to need TLS
    /// or a password.
    pub(crate) fn with_prepared<T, E>(
        &self,
        mut work: impl FnMut(&TryOptions, Arc<PreparedData>) -> io::Result<Result<T, E>>,
    ) -> io::Result<Result<T, E>> {
        self.subject.with_retries(|| {
            let prepared = Arc::new(Testbed::prepare(self.subject.clone(), self.subject.setup.host()?)?);
            let mut options = self.clone();
            loop {
                let result = work(&options, prepared.clone());
                match result.as_ref().err().and_then(|error| options.subject.with_worker_after(error)) {
                    Some(subject) => options.subject = Arc::new(subject),
                    None => return result,
                }
            }
        })
    }

    /// Learns the program from runs without overlap. One that never ends is a worker, or else is tested turn by turn.
    fn learn(&self, hints: &Hints, pool: &Pool) -> io::Result<Result<Learned, Unjudgeable>> {
        let endless = match learn(&self.subject, hints, &self.deeds, pool)? {
            Err(obstacle) if obstacle.fallback == Some(Fallback::Workers) => obstacle,
            learned => return Ok(learned),
        };
        // Jobs and ticks are found by leaps in virtual time, and have neither a critical section nor numbered places.
        let (setup, is_numbered) =
            (&self.subject.setup, self.replay.as_deref().and_then(Numbered::named).is_some());
        if setup.ends_loops || setup.is_real_time || self.depth > 0 || is_numbered {
            return Ok(Err(Unjudgeable { fallback: Some(Fallback::Turns), ..endless }));
        }
        Ok(learn_job(&self.subject, hints, pool)?.map_err(|reason| {
            let reason = reason.unwrap_or(endless);
            Unjudgeable {
                fallback: if hints.keys.is_empty() { reason.fallback } else { Some(Fallback::Turns) },
                ..reason
            }
        }))
    }

    const fn lengths(&self) -> spots::Lengths {
        spots::Lengths { grace: self.grace, floor: self.policy.floor, lease: self.hints.lease }
    }

    fn run_once(
        &self,
        prepared: &Arc<PreparedData>,
        hooks: &mut SearchHooks<'_>,
    ) -> io::Result<Result<Findings, Unjudgeable>> {
        let is_over = hooks.is_over;
        let larger = self.subject.with_third_copy().map(Arc::new);
        std::thread::scope(|scope| {
            let larger_pool = larger.as_ref().map(|it| Pool::start(scope, 1, (it, prepared), is_over));
            let pool = Pool::start(scope, self.jobs, (&self.subject, prepared), is_over);
            let mut findings = match self.learn_work(&pool)? {
                Ok(findings) => findings,
                Err(obstacle) => return Ok(Err(obstacle)),
            };
            findings.touched.merge(&prepared.touched);
            let pools = (&pool, larger_pool.as_ref());
            match self.try_orders(findings, pools, hooks)? {
                (findings, Some(later)) => self.try_faults(findings, later, pools, hooks).map(Ok),
                (findings, None) => Ok(Ok(findings)),
            }
        })
    }

    /// Runs the work without overlap, and returns the results from which a search starts.
    pub(crate) fn learn_work(&self, pool: &Pool) -> io::Result<Result<Findings, Unjudgeable>> {
        let (subject, setup) = (&self.subject, &self.subject.setup);
        let are_alike = (0..subject.work.len()).all(|copy| subject.are_alike(0, copy));
        let hints = Hints { are_alike: are_alike && !subject.is_service(), ..self.hints.clone() };
        Ok(self.learn(&hints, pool)?.map(|Learned { references, is_cold }| {
            let mut findings = Findings::new(references, self.policy.clone());
            (findings.is_cold, findings.is_service) = (is_cold, subject.is_service());
            (findings.has_own_store, findings.ends_loops) = (!setup.stores.is_empty(), setup.ends_loops);
            (findings.has_workers, findings.has_prelude) =
                (!setup.beside().is_empty(), subject.prelude.is_some());
            findings.keeps_set_up = subject.keeps_set_up();
            findings.kept = self.keeps_runs.then(Vec::new);
            findings
        }))
    }

    /// Tries all orders. Returns the runs that are left; `None` if the search is over.
    pub(crate) fn try_orders(
        &self,
        findings: Findings,
        pools: Pools<'_>,
        hooks: &mut SearchHooks<'_>,
    ) -> io::Result<(Findings, Option<Later>)> {
        self.search(findings, pools, hooks, |search| search.try_orders())
    }

    pub(crate) fn try_faults(
        &self,
        findings: Findings,
        later: Later,
        pools: Pools<'_>,
        hooks: &mut SearchHooks<'_>,
    ) -> io::Result<Findings> {
        Ok(self.search(findings, pools, hooks, |search| search.try_faults(&later).map(|()| None))?.0)
    }

    fn search(
        &self,
        findings: Findings,
        (pool, larger_pool): Pools<'_>,
        hooks: &mut SearchHooks<'_>,
        stage: impl FnOnce(&mut Search<'_, '_>) -> io::Result<Option<Later>>,
    ) -> io::Result<(Findings, Option<Later>)> {
        let references = &findings.references;
        let profile = Arc::new(match &references.job {
            Some(job) => Profile::of_job(job),
            None => Profile::of(&references.baseline(), self.hints.table_lease()),
        });
        let (follow_ups, pairs) = Default::default();
        let mut search =
            Search { options: self, hooks, pool, larger_pool, profile, findings, follow_ups, pairs };
        let later = match stage(&mut search) {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => return Err(error),
            Err(_) => {
                search.findings.doubts.extend(search.findings.is_complete().then_some(Doubt::EndedEarly));
                None
            }
            Ok(later) => later,
        };
        Ok((search.findings, later))
    }
}

impl Search<'_, '_> {
    fn try_orders(&mut self) -> io::Result<Option<Later>> {
        if let Some(job) = self.findings.references.job.clone() {
            return self.try_job(&job).map(|()| None);
        }
        let usual: Vec<RunRecord> = self.findings.references.usual().cloned().collect();
        for run in &usual {
            let verdict = self.judge(run)?;
            self.findings.add(run, verdict);
        }
        let (options, baseline) = (self.options, &self.findings.references.baseline());
        // Printed lines show the lock in a server, and `judge::holders` asks whether the work goes there too.
        let setup = &options.subject.setup;
        if setup.after.is_none() && !(setup.lines.has_outside() && setup.stores.is_empty()) {
            self.findings.doubts.extend(stores::unseen_data(baseline));
        }
        let mut orders = patterns::orders(&options.subject, baseline);
        let shared = patterns::in_one_process(&options.subject, &orders);
        let mut faults =
            patterns::faults(&options.subject, baseline, options.hints.table_lease(), &options.kinds);
        if let Some(numbered) = options.replay.as_deref().and_then(Numbered::named) {
            return self.replay_numbered(numbered).map(|()| None);
        }
        if let Some(name) = &options.replay {
            let name = patterns::current_name(name, usual.iter());
            return self.replay(&name, [orders, shared, faults].concat(), usual).map(|()| None);
        }
        patterns::drop_equivalent(&mut orders, baseline, options.is_brief);
        [&mut orders, &mut faults]
            .into_iter()
            .for_each(|all| all.retain(|it| (self.hooks.is_own)(&it.to_string())));
        self.findings.planned = orders.len() + faults.len();
        (self.hooks.on_progress)(&self.findings);
        // Damage that needs no overlap would show in every run, and hide everything else.
        if self.findings.sorted().first().is_some_and(|it| it.cause().is_some() && it.fails(&options.policy))
        {
            self.findings.planned = 0;
            return Ok(None);
        }
        self.try_all(&orders)?;
        let (pairs, waits): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.follow_ups).into_iter().partition(|it| it.fault().is_none());
        let (on_waiters, waits): (Vec<_>, Vec<_>) = waits.into_iter().partition(Schedule::hits_waiter);
        faults.splice(..0, waits);
        faults.sort_by_key(patterns::need);
        self.try_all(&pairs)?;
        self.try_one_process(if options.is_brief { Vec::new() } else { shared })?;
        let sample = orders.get(1).filter(|_| !options.is_brief).cloned();
        Ok(Some(Later { faults, on_waiters, sample }))
    }

    fn try_faults(&mut self, Later { faults, on_waiters, sample }: &Later) -> io::Result<()> {
        self.try_all(faults)?;
        self.find_margins()?;
        self.compare_with_cold(sample.as_ref())?;
        self.try_numbered()?;
        if !on_waiters.is_empty() {
            self.add_third_copy()?;
        }
        self.try_all(on_waiters)
    }

    /// Gives all further runs a third copy, so that one can wait behind another.
    fn add_third_copy(&mut self) -> io::Result<()> {
        let Some(pool) = self.larger_pool.take() else { return Ok(()) };
        self.pool = pool;
        let serial =
            |variation| self.task(Schedule::Serial(Serial { variation, ..Serial::whole(0..3) }), false);
        for result in pool.run(vec![serial(0), serial(1)], 1, &self.profile) {
            let run = self.record_of(result)?;
            self.findings.references.extend(run.into_iter().collect());
        }
        Ok(())
    }

    fn task(&self, schedule: Schedule, is_optional: bool) -> Task {
        // A server that already knows a script would shift the numbers of the places.
        let is_cold = self.findings.is_cold || matches!(schedule, Schedule::Numbered(_));
        Task { schedule, is_cold, is_optional }
    }

    fn try_all(&mut self, schedules: &[Schedule]) -> io::Result<()> {
        // The first rounds are short, so that an early finding is shown early. Workers need no rounds, because
        // none of their runs asks for a reference.
        let mut rest = schedules;
        for size in [1, 2, 4].into_iter().chain(std::iter::repeat(RUNS_PER_ROUND)) {
            let round;
            let size = if self.findings.jobs.is_some() { rest.len() } else { size * self.pool.size() };
            (round, rest) = rest.split_at(rest.len().min(size));
            if round.is_empty() || (self.hooks.is_over)() {
                break;
            }
            let tasks = round.iter().map(|schedule| self.task(schedule.clone(), true)).collect();
            for (schedule, result) in round.iter().zip(self.pool.run(tasks, self.pool.size(), &self.profile))
            {
                let was_run = result.is_some();
                match self.record_of(result)? {
                    Some(run) => self.add(&run)?,
                    // After a deployment, either copy may be the one that gets to the spot.
                    None if was_run && schedule.trial().is_some_and(|it| it.redeployed.is_some()) => {
                        self.findings.planned -= 1
                    }
                    None => self.findings.missed += usize::from(was_run),
                }
            }
            (self.hooks.on_progress)(&self.findings);
            // A fault that has shown a foreign release is followed up at once, before the time may end.
            if round.iter().any(|schedule| schedule.fault().is_some()) {
                let third_attempts = std::mem::take(&mut self.follow_ups);
                self.try_all(&third_attempts)?;
            }
        }
        Ok(())
    }

    /// Does a single run; `None` if it does not get to its place.
    fn run_one(&mut self, schedule: Schedule) -> io::Result<Option<RunRecord>> {
        let result = self.pool.run(vec![self.task(schedule, false)], 1, &self.profile).next();
        self.record_of(result.flatten())
    }

    /// The record of a run that got to its place. A run that broke down makes the result unclear.
    fn record_of(&mut self, result: TaskResult) -> io::Result<Option<RunRecord>> {
        match result.transpose() {
            Err(error)
                if !matches!(
                    error.kind(),
                    io::ErrorKind::Interrupted | io::ErrorKind::ReadOnlyFilesystem
                ) =>
            {
                self.findings.doubts.insert(Doubt::BrokeDown(error.to_string()));
                Ok(None)
            }
            result => Ok(result?.filter(|run| run.is_reached)),
        }
    }

    /// Judges a run, after any further runs without overlap that this needs.
    fn judge(&mut self, run: &RunRecord) -> io::Result<Verdict> {
        loop {
            let (verdict, missing) = self.findings.references.judge(run);
            if missing.is_empty() {
                return Ok(verdict);
            }
            let tasks =
                missing.into_iter().take(self.pool.size()).map(|it| self.task(Schedule::Serial(it), false));
            for result in Vec::from_iter(self.pool.run(tasks.collect(), self.pool.size(), &self.profile)) {
                let Some(serial) = self.record_of(result)? else { return Ok(Verdict::default()) };
                self.findings.references.extend(vec![serial]);
            }
        }
    }

    fn add(&mut self, run: &RunRecord) -> io::Result<()> {
        let mut verdict = self.judge(run)?;
        let mut shown = run.clone();
        if verdict.has_damage() && self.needs_no_shared_process(run)? {
            verdict = Verdict::default();
        }
        let is_warm = self.options.subject.is_service() && !self.findings.is_cold;
        let news = if is_warm { self.findings.news(run, &verdict) } else { Vec::new() };
        if !news.is_empty() {
            let is_cold = !news.iter().all(|it| it.is_some_and(|it| self.options.confirmed.contains(&it)));
            let Some(confirmed) = self.repeat(&run.schedule, &verdict, is_cold)? else {
                self.findings.missed += 1;
                return Ok(());
            };
            (shown, verdict) = confirmed;
        }
        self.findings.tried.push(run.schedule.clone());
        self.findings.touched.merge(&run.touched);
        if self.options.replay.is_none() {
            let mut more = self.suggested_by(&shown, &verdict);
            more.retain(|it| it.kind().is_none_or(|kind| self.options.kinds.contains(&kind)));
            self.findings.planned += more.len();
            self.follow_ups.extend(more);
        }
        self.findings.add(&shown, verdict);
        (self.hooks.on_progress)(&self.findings);
        Ok(())
    }

    /// The further schedules that a run suggests.
    fn suggested_by(&mut self, run: &RunRecord, verdict: &Verdict) -> Vec<Schedule> {
        match (&verdict.course, &run.schedule) {
            (Some(course), Schedule::Watched(watched)) if watched.pace == Pace::Quick => {
                let trials = spots::follow_ups(&self.profile.job, self.options.lengths(), run, course);
                trials.into_iter().map(|it| spots::schedule(&self.profile.job, it, Pace::Quick)).collect()
            }
            (None, _) if !verdict.has_damage() => follow_ups(run, &self.findings.references)
                .into_iter()
                .chain(self.follow_numbered(run))
                .collect(),
            _ => Vec::new(),
        }
    }
}
