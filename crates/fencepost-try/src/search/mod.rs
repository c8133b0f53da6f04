//! Tries one schedule after the other: orders first, then faults.

mod drive;
mod follow_ups;
pub mod learn;
mod margin;
pub mod numbered;
pub mod patterns;
mod pool;
pub mod references;
pub mod result;
pub(crate) mod saved;

use crate::fault::FaultType;
use crate::history::roles::Hints;
use crate::history::stores;
use crate::judge::Verdict;
use crate::record::RunRecord;
use crate::schedule::{Numbered, Schedule, Serial};
use crate::testbed::{PreparedData, Subject};
use drive::Profile;
use fencepost_model::Span;
use fencepost_report::program::facts::{Doubt, Searched};
use follow_ups::follow_ups;
use learn::{Learned, Unjudgeable, learn};
use pool::{Job, JobResult, Pool};
use references::References;
use result::{Findings, Policy};
use std::io;
use std::sync::Arc;

/// The number of runs that each testbed does before their results are looked at.
const RUNS_PER_ROUND: usize = 8;

/// The settings of a search for the orders and faults that spoil the outcome of a program.
#[derive(Debug)]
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
}

/// The things that a search has found out so far.
pub trait Results {
    fn summary(&self) -> Searched;

    /// The numbers of runs that are done and that are planned.
    fn progress(&self) -> (usize, usize);

    /// The content of the file that `--log` writes.
    fn log(&self, has_all_runs: bool) -> String;

    /// All runs that were judged; empty unless they were to be kept.
    fn runs(&self) -> &[RunRecord] {
        &[]
    }

    /// Whether a finding fails the test, and no later run can show one that needs less.
    fn has_leading_finding(&self) -> bool {
        false
    }

    /// `None` for programs that never end.
    fn references(&self) -> Option<&References> {
        None
    }
}

/// The caller's side of a search.
pub struct SearchHooks<'a> {
    /// Whether the time for the search is over.
    pub is_over: &'a (dyn Fn() -> bool + Sync),
    /// Whether the run with this name is this machine's to do.
    pub is_own: &'a dyn Fn(&str) -> bool,
    /// Gets the results once the program has been learned, and after each round.
    pub on_progress: &'a mut dyn FnMut(&dyn Results),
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
    pub(crate) fn run_once(
        &self,
        prepared: &PreparedData,
        hooks: &mut SearchHooks<'_>,
    ) -> io::Result<Result<Findings, Unjudgeable>> {
        let is_over = hooks.is_over;
        let larger = self.subject.with_third_copy().map(Arc::new);
        let are_alike = (0..self.subject.work.len()).all(|copy| self.subject.are_alike(0, copy));
        let hints = Hints { are_alike: are_alike && !self.subject.is_service(), ..self.hints.clone() };
        std::thread::scope(|scope| {
            let larger_pool = larger.as_ref().map(|it| Pool::start(scope, 1, (it, prepared), is_over));
            let pool = Pool::start(scope, self.jobs, (&self.subject, prepared), is_over);
            let Learned { references, is_cold } = match learn(&self.subject, &hints, &pool)? {
                Ok(learned) => learned,
                Err(obstacle) => return Ok(Err(obstacle)),
            };
            let profile = Arc::new(Profile::of(&references.baseline(), hints.table_lease()));
            let mut findings = Findings::new(references, self.policy.clone());
            (findings.is_cold, findings.is_service) = (is_cold, self.subject.is_service());
            findings.references.all().for_each(|run| findings.touched.merge(&run.touched));
            findings.touched.merge(&prepared.touched);
            (findings.has_own_store, findings.ends_loops) =
                (!self.subject.setup.stores.is_empty(), self.subject.setup.ends_loops);
            findings.kept = self.keeps_runs.then(Vec::new);
            let mut search = Search {
                options: self,
                hooks,
                pool: &pool,
                larger_pool: larger_pool.as_ref(),
                profile,
                findings,
                follow_ups: Vec::new(),
                pairs: Vec::new(),
            };
            match search.run() {
                Err(error) if error.kind() != io::ErrorKind::Interrupted => return Err(error),
                Err(_) if search.findings.is_complete() => {
                    search.findings.doubts.insert(Doubt::EndedEarly);
                }
                _ => {}
            }
            Ok(Ok(search.findings))
        })
    }
}

impl Search<'_, '_> {
    fn run(&mut self) -> io::Result<()> {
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
        let mut faults =
            patterns::faults(&options.subject, baseline, options.hints.table_lease(), &options.kinds);
        if let Some(numbered) = options.replay.as_deref().and_then(Numbered::named) {
            return self.replay_numbered(numbered);
        }
        if let Some(name) = &options.replay {
            let name = patterns::current_name(name, usual.iter());
            return self.replay(&name, [orders, faults].concat(), usual);
        }
        [&mut orders, &mut faults]
            .into_iter()
            .for_each(|all| all.retain(|it| (self.hooks.is_own)(&it.to_string())));
        self.findings.planned = orders.len() + faults.len();
        (self.hooks.on_progress)(&self.findings);
        // Damage that needs no overlap would show in every run, and hide everything else.
        if self.findings.sorted().first().is_some_and(|it| it.cause().is_some() && options.policy.fails(it)) {
            self.findings.planned = 0;
            return Ok(());
        }
        self.try_all(&orders)?;
        let (pairs, waits): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.follow_ups).into_iter().partition(|it| it.fault().is_none());
        let (on_waiters, waits): (Vec<_>, Vec<_>) = waits.into_iter().partition(Schedule::hits_waiter);
        faults.splice(..0, waits);
        faults.sort_by_key(patterns::need);
        self.try_all(&pairs)?;
        self.try_all(&faults)?;
        self.find_margins()?;
        self.compare_with_cold(orders.get(1))?;
        self.try_numbered()?;
        if !on_waiters.is_empty() {
            self.add_third_copy()?;
        }
        self.try_all(&on_waiters)
    }

    /// Gives all further runs a third copy, so that one can wait behind another.
    fn add_third_copy(&mut self) -> io::Result<()> {
        let Some(pool) = self.larger_pool.take() else { return Ok(()) };
        self.pool = pool;
        let serial =
            |variation| self.job(Schedule::Serial(Serial { variation, ..Serial::whole(0..3) }), false);
        for result in pool.run(vec![serial(0), serial(1)], 1, &self.profile) {
            let run = self.record_of(result)?;
            self.findings.references.extend(run.into_iter().collect());
        }
        Ok(())
    }

    fn job(&self, schedule: Schedule, is_optional: bool) -> Job {
        // A server that already knows a script would shift the numbers of the places.
        let is_cold = self.findings.is_cold || matches!(schedule, Schedule::Numbered(_));
        Job { schedule, is_cold, is_optional }
    }

    fn try_all(&mut self, schedules: &[Schedule]) -> io::Result<()> {
        // The first rounds are short, so that an early finding is shown early.
        let mut rest = schedules;
        for size in [1, 2, 4].into_iter().chain(std::iter::repeat(RUNS_PER_ROUND)) {
            let round;
            (round, rest) = rest.split_at(rest.len().min(size * self.pool.size()));
            if round.is_empty() {
                break;
            }
            let jobs = round.iter().map(|schedule| self.job(schedule.clone(), true)).collect();
            for result in self.pool.run(jobs, self.pool.size(), &self.profile) {
                let was_run = result.is_some();
                match self.record_of(result)? {
                    Some(run) => self.add(&run)?,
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

    /// The record of a run that got to its place. A run that broke down makes the result unclear.
    fn record_of(&mut self, result: JobResult) -> io::Result<Option<RunRecord>> {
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
            let jobs =
                missing.into_iter().take(self.pool.size()).map(|it| self.job(Schedule::Serial(it), false));
            for result in self.pool.run(jobs.collect(), self.pool.size(), &self.profile) {
                let Some(serial) = self.record_of(result)? else { return Ok(Verdict::default()) };
                self.findings.references.extend(vec![serial]);
            }
        }
    }

    fn add(&mut self, run: &RunRecord) -> io::Result<()> {
        let mut verdict = self.judge(run)?;
        let mut shown = run.clone();
        if self.options.subject.is_service() && !self.findings.is_cold && self.findings.is_news(run, &verdict)
        {
            let Some(confirmed) = self.run_cold(&run.schedule, &verdict)? else {
                self.findings.missed += 1;
                return Ok(());
            };
            (shown, verdict) = confirmed;
        }
        self.findings.tried.push(run.schedule.clone());
        self.findings.touched.merge(&run.touched);
        if !verdict.has_damage() && self.options.replay.is_none() {
            let mut more = follow_ups(&shown, &self.findings.references);
            more.extend(self.follow_numbered(&shown));
            more.retain(|it| it.fault().is_none_or(|fault| self.options.kinds.contains(&fault.kind())));
            self.findings.planned += more.len();
            self.follow_ups.extend(more);
        }
        self.findings.add(&shown, verdict);
        (self.hooks.on_progress)(&self.findings);
        Ok(())
    }

    /// Repeats a run from a cold start, so that nothing which earlier runs left in a service can be its cause.
    /// If it differs from the `warm` result, it is repeated once more: a race may need open connections.
    fn run_cold(&mut self, schedule: &Schedule, warm: &Verdict) -> io::Result<Option<(RunRecord, Verdict)>> {
        let serial = Serial { variation: 2, ..Serial::whole(0..self.options.subject.work.len()) };
        let schedules =
            [(schedule.clone(), true), (Schedule::Serial(serial), false), (schedule.clone(), false)];
        let jobs = schedules.map(|(schedule, is_cold)| Job { schedule, is_cold, is_optional: false });
        let mut runs = Vec::new();
        for result in self.pool.run(jobs.into(), 1, &self.profile) {
            runs.push(self.record_of(result)?);
        }
        self.findings.references.extend(runs.remove(1).into_iter().collect());
        let mut last = None;
        for run in runs.into_iter().flatten() {
            let verdict = self.judge(&run)?;
            let is_final = verdict.has_damage() || !warm.has_damage() && verdict.signs == warm.signs;
            last = Some((run, verdict));
            if is_final {
                break;
            }
        }
        Ok(last)
    }

    /// Repeats one harmless run from a cold start, as a sample for all of them.
    fn compare_with_cold(&mut self, schedule: Option<&Schedule>) -> io::Result<()> {
        let is_warm = self.options.subject.is_service() && !self.findings.is_cold;
        let Some(schedule) =
            schedule.filter(|_| is_warm && !self.findings.has_damage() && self.findings.is_complete())
        else {
            return Ok(());
        };
        if let Some((run, verdict)) =
            self.run_cold(schedule, &Verdict::default())?.filter(|it| it.1.has_damage())
        {
            self.findings.add(&run, verdict);
        }
        Ok(())
    }

    /// Runs only the schedule with this name.
    fn replay(&mut self, name: &str, mut planned: Vec<Schedule>, usual: Vec<RunRecord>) -> io::Result<()> {
        if let Some(serial) = usual.into_iter().find(|run| run.schedule.to_string() == name) {
            self.findings.replayed = Some(serial);
            return Ok(());
        }
        let is_planned = planned.iter().any(|schedule| schedule.named(name).is_some());
        let is_origin = |it: &&Schedule| {
            !is_planned
                && name.starts_with(&format!("{it}:"))
                && it.fault().is_none_or(|_| name.ends_with(":third") || name.ends_with(":retry"))
        };
        if let Some(origin) = planned.iter().filter(is_origin).max_by_key(|it| it.to_string().len()).cloned()
        {
            let result = self.pool.run(vec![self.job(origin, false)], 1, &self.profile).remove(0);
            planned.extend(
                self.record_of(result)?.iter().flat_map(|run| follow_ups(run, &self.findings.references)),
            );
        }
        let Some(schedule) = planned.iter().find_map(|schedule| schedule.named(name)) else {
            let message = format!("this program has no run `{name}`; its statements may have changed");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        };
        self.findings.planned = 1;
        if schedule.hits_waiter() {
            self.add_third_copy()?;
        }
        let result = self.pool.run(vec![self.job(schedule, false)], 1, &self.profile).remove(0);
        match self.record_of(result)? {
            Some(run) => {
                self.add(&run)?;
                self.findings.replayed = Some(run);
            }
            None => self.findings.missed += 1,
        }
        Ok(())
    }
}
