//! Tries each fault of a worker with quick leaps, and then repeats the runs behind each result with time running normally.

use super::Search;
use super::jobs::{JobRuns, spots};
use super::patterns::current_name;
use crate::fault::FaultType;
use crate::history::job::Job;
use crate::schedule::{Pace, Schedule, Trial};
use fencepost_findings::facts::Doubt;
use fencepost_findings::obstacles::Failure;
use std::collections::BTreeSet;
use std::io;

impl Search<'_, '_> {
    pub(super) fn try_job(&mut self, job: &Job) -> io::Result<()> {
        let (mut trials, kinds) = (spots::trials(job, self.options.lengths()), &self.options.kinds);
        if let Some(name) = &self.options.replay {
            return self.replay_trial(job, &current_name(name, [&job.source].into_iter()), &trials);
        }
        // A pause shows all that an order at its place would.
        trials.retain(|it| {
            it.fault.kind().map_or(!kinds.contains(&FaultType::Pause), |kind| kinds.contains(&kind))
        });
        if !kinds.is_empty() && trials.iter().all(|it| it.fault.kind().is_none()) {
            self.findings.doubts.insert(Doubt::NoFault);
        }
        trials.retain(|it| (self.hooks.is_own)(&it.to_string()));
        let mut next = Vec::from_iter(trials.into_iter().map(|it| spots::schedule(job, it, Pace::Quick)));
        self.findings.planned = next.len();
        (self.hooks.on_progress)(&self.findings);
        self.confirm()?;
        // Damage that needs no fault would show in every run, and hide everything else.
        if self.job_runs().is_broken_without_fault() {
            self.findings.planned -= next.len();
            return Ok(());
        }
        // One deployment shows whether the others would be more than kills.
        let is_deployment =
            |it: &mut Schedule| kinds.contains(&FaultType::Kill) && it.kind() == Some(FaultType::Terminate);
        let mut deployments: Vec<Schedule> = next.extract_if(.., is_deployment).collect();
        next.splice(..0, deployments.drain(..deployments.len().min(1)));
        self.try_all(&next)?;
        if self.job_runs().ends_at_once() {
            self.findings.planned -= deployments.len();
        } else {
            self.follow_ups.splice(..0, deployments);
        }
        while !self.follow_ups.is_empty() {
            next = std::mem::take(&mut self.follow_ups);
            self.try_all(&next)?;
        }
        self.confirm()
    }

    fn job_runs(&mut self) -> &mut JobRuns {
        self.findings.jobs.as_mut().expect("the program is a worker")
    }

    /// Shortens the harmful pauses, and repeats the leading run of each topic until all of them are exact.
    fn confirm(&mut self) -> io::Result<()> {
        let mut probed = BTreeSet::new();
        loop {
            let (mut schedules, before) =
                (self.job_runs().refinements(&mut probed), self.findings.tried.len());
            self.findings.planned += schedules.len();
            self.try_all(&schedules)?;
            if schedules.is_empty() || (self.hooks.is_over)() && !self.findings.is_complete() {
                return Ok(());
            }
            schedules.retain(|it| !self.findings.tried[before..].contains(it));
            schedules.iter().for_each(|failed| self.job_runs().give_up(failed));
        }
    }

    fn replay_trial(&mut self, job: &Job, name: &str, planned: &[Trial]) -> io::Result<()> {
        (self.hooks.on_progress)(&self.findings);
        if name == Schedule::Together.to_string() {
            self.findings.replayed = self.findings.references.together().cloned();
            return self.confirm();
        }
        match spots::named(job, planned, name) {
            Some(trial) => self.replay_schedule(spots::schedule(job, trial, Pace::Thorough)),
            None => Err(Failure::NoSuchRun {
                name: name.to_owned(),
                known: planned.iter().map(Trial::to_string).collect(),
            }
            .into()),
        }
    }
}
