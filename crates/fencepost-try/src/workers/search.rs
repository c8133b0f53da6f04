//! Tries each fault with quick leaps, and then repeats the runs behind each result with time running normally.

use super::drive::{Driver, Survey};
use super::obstacle;
use super::pace::Pace;
use super::plan::{self, Lengths};
use super::results::WorkerResults;
use super::trial::{Trial, WorkerRun};
use crate::fault::FaultType;
use crate::parallel::in_parallel;
use crate::search::learn::Unjudgeable;
use crate::search::patterns::current_name;
use crate::search::{SearchHooks, TryOptions};
use crate::testbed::PreparedData;
use fencepost_model::StopFlag;
use fencepost_report::program::facts::Doubt;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

struct Search<'a, 'b> {
    options: &'a TryOptions,
    lengths: Lengths,
    driver: Driver<'a>,
    hooks: &'a mut SearchHooks<'b>,
    results: WorkerResults,
}

/// Searches for the faults that make a job run twice or never. The inner error says why nothing can be judged; it is
/// `None` if the program is no worker.
pub(crate) fn search(
    options: &TryOptions,
    prepared: &PreparedData,
    hooks: &mut SearchHooks<'_>,
) -> io::Result<Result<WorkerResults, Option<Unjudgeable>>> {
    let (driver, mut surveys) = (Driver { subject: &options.subject, prepared }, Vec::new());
    let kinds = [Survey::Together(Pace::Quick), Survey::Alone];
    in_parallel(&kinds, options.jobs, &StopFlag::new(), |it| driver.survey(*it), &mut |run| {
        surveys.push(run)
    })?;
    if surveys.len() < kinds.len() {
        return Err(io::ErrorKind::Interrupted.into());
    }
    let mut results = WorkerResults::learn(surveys, options.hints.clone());
    if !results.job.is_periodic() && !results.job.data.is_empty() {
        results.surveys.push(driver.survey(Survey::Later)?);
        results = WorkerResults::learn(results.surveys, results.hints);
    }
    if let Err(obstacle) = obstacle::check(&results.job, &driver) {
        return Ok(Err(obstacle));
    }
    (results.policy, results.has_stores) = (options.policy.clone(), !options.subject.setup.stores.is_empty());
    results.touched.merge(&prepared.touched);
    let lengths = Lengths { grace: options.grace, floor: options.policy.floor, lease: options.hints.lease };
    let mut search = Search { options, lengths, driver, hooks, results };
    match search.run() {
        Err(error) if error.kind() != io::ErrorKind::Interrupted => Err(error),
        _ => Ok(Ok(search.results)),
    }
}

impl Search<'_, '_> {
    fn run(&mut self) -> io::Result<()> {
        let mut trials = plan::trials(&self.results.job, self.lengths);
        if let Some(name) = &self.options.replay {
            return self.replay(&current_name(name, [&self.results.job.source.record].into_iter()), trials);
        }
        // A pause shows all that an order at its place would.
        let kinds = &self.options.kinds;
        trials.retain(|it| {
            it.fault.kind().map_or(!kinds.contains(&FaultType::Pause), |kind| kinds.contains(&kind))
        });
        if !kinds.is_empty() && trials.iter().all(|it| it.fault.kind().is_none()) {
            self.results.doubts.insert(Doubt::NoFault);
        }
        trials.retain(|it| (self.hooks.is_own)(&it.to_string()));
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
        let is_deployment = |trial: &mut Trial| has_kills && trial.fault.kind() == Some(FaultType::Terminate);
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
        let lengths = self.lengths;
        let (job, options, mut follow_ups) = (Arc::clone(&self.results.job), self.options, Vec::new());
        let runs: Vec<_> = trials.iter().map(|trial| (Some(trial.clone()), Pace::Quick)).collect();
        self.try_all(&runs, &mut |results, _, run| {
            let Some(judged) = run.map(|run| results.add(run)) else { return };
            let mut more = plan::follow_ups(&job, lengths, &judged.run, &judged.verdict);
            more.retain(|trial| trial.fault.kind().is_some_and(|kind| options.kinds.contains(&kind)));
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
            let run = run.map_err(|error| results.doubts.insert(Doubt::BrokeDown(error.to_string()))).ok();
            let trial = runs[position].0.as_ref();
            let is_missed = run.as_ref().is_some_and(|run| trial.is_some() && run.fault.is_none());
            // After a deployment, either copy may be the one that gets to the spot.
            results.missed += usize::from(is_missed && trial.is_some_and(|it| it.redeployed.is_none()));
            results.done += 1;
            take(results, position, run.filter(|_| !is_missed));
            on_progress(&*results);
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
