//! Tries each fault with quick leaps, and then repeats the runs behind each result with time running normally.

use super::drive::{Driver, Survey};
use super::job::Job;
use super::obstacle;
use super::pace::Pace;
use super::plan;
pub use super::plan::Lengths;
use super::results::WorkerResults;
use super::trial::{Trial, WorkerRun};
use crate::fault::FaultType;
use crate::history::History;
use crate::history::noise::Noise;
use crate::parallel::in_parallel;
use crate::result::Policy;
use crate::search::SearchHooks;
use crate::search::learn::Unjudgeable;
use crate::testbed::{Subject, Testbed};
use fencepost_machine::in_virtual_time;
use fencepost_model::StopFlag;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

/// A search for the faults that make a job run twice or never.
#[derive(Debug)]
pub struct WorkerSearch {
    pub subject: Arc<Subject>,
    pub policy: Policy,
    pub kinds: Vec<FaultType>,
    pub lengths: Lengths,
    /// The number of runs at the same time.
    pub jobs: usize,
    /// The name of the only run to do; `None` for all of them.
    pub replay: Option<String>,
}

struct Search<'a, 'b> {
    options: &'a WorkerSearch,
    driver: Driver<'a>,
    hooks: &'a mut SearchHooks<'b, WorkerResults>,
    results: WorkerResults,
}

impl WorkerSearch {
    /// Searches until everything is tried, the time is over, or the user stops it. The inner error says why nothing
    /// can be judged; it is `None` if the program is no worker.
    pub fn run(
        &self,
        hooks: &mut SearchHooks<'_, WorkerResults>,
    ) -> io::Result<Result<WorkerResults, Option<Unjudgeable>>> {
        self.subject.with_retries(|| self.run_once(hooks))
    }

    fn run_once(
        &self,
        hooks: &mut SearchHooks<'_, WorkerResults>,
    ) -> io::Result<Result<WorkerResults, Option<Unjudgeable>>> {
        let prepared = Testbed::prepare(self.subject.clone(), in_virtual_time()?)?;
        let driver = Driver { subject: &self.subject, prepared: &prepared };
        let (mut surveys, stop) = (Vec::new(), StopFlag::new());
        let kinds = [Survey::Together(Pace::Quick), Survey::Alone];
        in_parallel(&kinds, self.jobs, &stop, |it| driver.survey(*it), &mut |run| surveys.push(run))?;
        let [together, alone]: [WorkerRun; 2] = surveys.try_into().map_err(|_| io::ErrorKind::Interrupted)?;
        let mut job = Job::learn(alone, &together);
        if !job.is_periodic() && !job.data.is_empty() {
            let repeats = [job.source.record.clone(), driver.survey(Survey::Later)?.record];
            job.noise = Noise::learn(
                &[repeats.iter().map(|it| History::of(it, &job.roles)).collect()],
                1,
                &[],
                &job.roles,
            );
        }
        if let Err(obstacle) = obstacle::check(&job, &driver) {
            return Ok(Err(obstacle));
        }
        let mut results =
            WorkerResults { job: Arc::new(job), policy: self.policy.clone(), ..WorkerResults::default() };
        results.has_stores = !self.subject.setup.stores.is_empty();
        results.touched.merge(&prepared.touched);
        results.unclear.extend(results.job.source.record.troubles.iter().cloned());
        results.add(together);
        let mut search = Search { options: self, driver, hooks, results };
        match search.run() {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => Err(error),
            _ => Ok(Ok(search.results)),
        }
    }
}

impl Search<'_, '_> {
    fn run(&mut self) -> io::Result<()> {
        let mut trials = plan::trials(&self.results.job, self.options.lengths);
        if let Some(name) = &self.options.replay {
            return self.replay(name, trials);
        }
        trials.retain(|it| {
            self.options.kinds.contains(&it.fault.kind()) && (self.hooks.is_own)(&it.to_string())
        });
        self.results.planned = trials.len();
        (self.hooks.on_progress)(&self.results);
        self.confirm()?;
        // Damage that needs no fault would show in every run, and hide everything else.
        if self.results.runs[0].cause.is_some() {
            self.results.planned = self.results.done;
            return Ok(());
        }
        // One deployment shows whether the others would be more than kills.
        let has_kills = self.options.kinds.contains(&FaultType::Kill);
        let is_deployment = |trial: &mut Trial| has_kills && trial.fault.kind() == FaultType::Terminate;
        let mut deployments: Vec<Trial> = trials.extract_if(.., is_deployment).collect();
        trials.splice(..0, deployments.drain(..deployments.len().min(1)));
        let mut trials = self.try_quickly(&trials)?;
        if self.results.runs.iter().any(|it| plan::is_like_kill(&it.run)) {
            self.results.planned -= deployments.len();
        } else {
            trials.splice(..0, deployments);
        }
        while !trials.is_empty() {
            trials = self.try_quickly(&trials)?;
        }
        self.confirm()
    }

    /// Does these runs with quick leaps, and returns those that they suggest.
    fn try_quickly(&mut self, trials: &[Trial]) -> io::Result<Vec<Trial>> {
        let (job, options, mut follow_ups) = (Arc::clone(&self.results.job), self.options, Vec::new());
        let runs: Vec<_> = trials.iter().map(|trial| (Some(trial.clone()), Pace::Quick)).collect();
        self.try_all(&runs, &mut |results, _, run| {
            let Some(judged) = run.map(|run| results.add(run)) else { return };
            let mut more = plan::follow_ups(&job, options.lengths, &judged.run, &judged.verdict);
            more.retain(|trial| options.kinds.contains(&trial.fault.kind()));
            results.planned += more.len();
            follow_ups.extend(more);
        })?;
        Ok(follow_ups)
    }

    /// Does these runs, and hands each one over with its position; `None` if it did not get to its spot.
    fn try_all(
        &mut self,
        runs: &[(Option<Trial>, Pace)],
        take: &mut dyn FnMut(&mut WorkerResults, usize, Option<WorkerRun>),
    ) -> io::Result<()> {
        let (driver, is_over, stop) = (self.driver, self.hooks.is_over, StopFlag::new());
        let job = Arc::clone(&self.results.job);
        let work = |(position, (trial, pace)): &(usize, &(Option<Trial>, Pace))| {
            let run = match trial {
                _ if is_over() => Err(io::ErrorKind::Interrupted.into()),
                Some(trial) => driver.trial(&job, trial, *pace),
                None => driver.survey(Survey::Together(*pace)),
            };
            match run {
                Err(error)
                    if matches!(
                        error.kind(),
                        io::ErrorKind::Interrupted | io::ErrorKind::ReadOnlyFilesystem
                    ) =>
                {
                    Err(error)
                }
                run => Ok((*position, run)),
            }
        };
        let (results, on_progress) = (&mut self.results, &mut self.hooks.on_progress);
        let tasks: Vec<_> = runs.iter().enumerate().collect();
        in_parallel(&tasks, self.options.jobs, &stop, work, &mut |(position, run): (
            usize,
            io::Result<WorkerRun>,
        )| {
            let run = run.map_err(|error| results.unclear.insert(format!("a run broke down: {error}"))).ok();
            let trial = runs[position].0.as_ref();
            let is_missed = run.as_ref().is_some_and(|run| trial.is_some() && run.fault.is_none());
            // After a deployment, either copy may be the one that gets to the spot.
            results.missed += usize::from(is_missed && trial.is_some_and(|it| it.redeployed.is_none()));
            results.done += 1;
            take(results, position, run.filter(|_| !is_missed));
            on_progress(results);
        })?;
        if stop.is_raised() { Err(io::ErrorKind::Interrupted.into()) } else { Ok(()) }
    }

    /// Shortens the harmful pauses, and repeats the leading run of each topic until all of them are exact.
    fn confirm(&mut self) -> io::Result<()> {
        let mut probed = BTreeSet::new();
        loop {
            // Each run comes with the index of the one that it repeats; `None` for a probe.
            let (mut runs, mut originals) = (Vec::new(), Vec::new());
            for index in self.results.leading().into_values().collect::<BTreeSet<_>>() {
                let mut probes = self.results.shorter_pauses(index);
                probes.retain(|probe| probed.insert(probe.to_string()));
                let repeat = self.results.runs[index].repeat().filter(|_| probes.is_empty());
                originals.extend(probes.iter().map(|_| None).chain(repeat.iter().map(|_| Some(index))));
                runs.extend(probes.into_iter().map(|probe| (Some(probe), Pace::Quick)));
                runs.extend(repeat.map(|trial| (trial, Pace::Thorough)));
            }
            if runs.is_empty() {
                return Ok(());
            }
            self.results.planned += runs.len();
            self.try_all(&runs, &mut |results, position, run| match originals[position] {
                Some(index) => results.refine(index, run),
                None => run.into_iter().for_each(|run| _ = results.add(run)),
            })?;
        }
    }

    fn replay(&mut self, name: &str, planned: Vec<Trial>) -> io::Result<()> {
        self.results.is_replay = true;
        (self.hooks.on_progress)(&self.results);
        if name == "together" {
            return self.confirm();
        }
        let Some(trial) = plan::named(&self.results.job, &planned, name) else {
            let names: Vec<String> = planned.iter().map(Trial::to_string).collect();
            let message = format!(
                "this program has no run `{name}`; its statements may have changed. Its runs are: {}",
                names.join(", ")
            );
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        };
        self.results.planned = 1;
        self.try_all(&[(Some(trial), Pace::Thorough)], &mut |results, _, run| {
            run.into_iter().for_each(|run| _ = results.add(run));
        })
    }
}
