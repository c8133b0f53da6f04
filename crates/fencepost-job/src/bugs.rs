//! Looks for the bugs of a user's own lock, as `verify` does. A margin says little about a lock that has one.

use crate::margins::what_if::WhatIf;
use crate::rows::JobRow;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::{Plan, Span};
use fencepost_scenario::{Adjustment, Variant, Vocabulary};
use fencepost_sweep::selection::named_locks;
use fencepost_sweep::{OutputFolder, Refused, ReplayError, StopFlag};
use fencepost_verify::{Effort, SearchLimits, Subject, Tally, Verifier};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::num::NonZero;

/// The effort of the test in a lock's template.
const LEAST_EFFORT: f64 = 0.1;
const MOST_EFFORT: f64 = 0.5;
/// The runs in a batch of that test. Waiting for a longer lease can take more steps, so that a batch has fewer.
const USUAL_RUNS: u64 = 100;
/// A longer lease is cut down to this. Faults are drawn in proportion to the lease, so it would only mean fewer runs.
const LONGEST_LEASE: Span = Span::from_secs(15);

/// The result of the search for one lock's bugs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BugSearch {
    /// The name of the lock in the catalogue.
    pub lock: String,
    pub runs: u64,
    pub bug: Option<LockBug>,
    /// Whether some runs could not be judged, or the search was stopped.
    pub is_unclear: bool,
    /// Whether the lock's code panics, hangs or ends the process, so that it was not run again.
    pub is_halted: bool,
}

/// A broken promise.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LockBug {
    pub property: String,
    /// The kinds of fault in its run.
    pub faults: BTreeSet<String>,
    /// The path of the file that repeats the run.
    pub file: String,
}

/// A broken promise whose run has not been saved yet.
#[derive(Clone, Debug)]
pub(crate) struct FoundBug {
    property: &'static str,
    plan: Plan,
    /// `None` if no scenario can express the plan.
    scenario: Option<String>,
}

impl BugSearch {
    /// `fatal_plans` have hung or ended an earlier process. A lock that has one is not searched.
    pub(crate) fn of(
        what_if: WhatIf<'_>,
        row: &JobRow,
        fatal_plans: &[Plan],
        threads: usize,
        folder: OutputFolder<'_>,
    ) -> Result<BugSearch, ReplayError> {
        let WhatIf { catalogue, runtime, stop } = what_if;
        let lock = row.lock.descriptor.name.to_owned();
        if let Some(plan) = fatal_plans.iter().find(|plan| plan.variant.lock == lock) {
            let found = FoundBug { property: WELL_BEHAVED, plan: plan.clone(), scenario: None };
            let bug = Some(found.save(&lock, folder)?);
            return Ok(BugSearch { lock, runs: 1, bug, is_unclear: false, is_halted: true });
        }
        let variant =
            with_short_lease(&row.lock, &catalogue.vocabulary()).unwrap_or_else(|| row.lock.clone());
        let scenario = named_locks::alone(catalogue, &variant)?;
        let subject = Subject::of(catalogue, &scenario, &scenario.variants[0]);
        let verifier = Verifier::new(catalogue, &subject, runtime);
        let limits = |effort| SearchLimits {
            effort: Effort::times(effort).ok(),
            partition: None,
            jobs: NonZero::new(threads),
        };
        let least = verifier.batches(limits(LEAST_EFFORT)).expect("an effort has an end");
        let is_enough = |tally: &Tally, batches| {
            let is_thorough = batches >= least && tally.coverage.runs >= least * USUAL_RUNS;
            is_thorough || tally.first.is_some() || stop.is_raised()
        };
        let tally = verifier.search(limits(MOST_EFFORT), &is_enough).map_err(ReplayError::Internal)?;
        let found = FoundBug::worst(&verifier, &tally, stop).map_err(ReplayError::Internal)?;
        let bug = found.map(|it| it.save(&lock, folder)).transpose()?;
        // A broken promise that did not show again is no pass either.
        let is_unclear =
            tally.unjudged.is_some() || tally.has_diverged || tally.first.is_some() || stop.is_raised();
        Ok(BugSearch {
            lock,
            runs: tally.coverage.runs,
            bug,
            is_unclear,
            is_halted: tally.has_failing_code(),
        })
    }
}

impl FoundBug {
    /// `None` unless the runs have broken a promise.
    pub fn worst(
        verifier: &Verifier<'_>,
        tally: &Tally,
        stop: &StopFlag,
    ) -> Result<Option<FoundBug>, String> {
        let broken = verifier.broken_promises(tally, stop)?.into_iter().next();
        Ok(broken.map(|it| FoundBug { property: it.property, plan: it.run.plan, scenario: it.text }))
    }

    pub fn save(self, lock: &str, folder: OutputFolder<'_>) -> Result<LockBug, Refused> {
        let faults = self.plan.faults.iter().map(|fault| fault.what.word().to_owned()).collect();
        let (extension, text) = match self.scenario {
            Some(text) => ("toml", text),
            None => ("json", serde_json::to_string_pretty(&self.plan).expect("a plan has only plain values")),
        };
        let stem = format!("{lock}-{}", self.property).replace(|it: char| !it.is_ascii_alphanumeric(), "-");
        let name = format!("bugs/{stem}.{extension}");
        folder.write(&name, text.as_bytes())?;
        Ok(LockBug {
            property: self.property.to_owned(),
            faults,
            file: folder.path(&name).display().to_string(),
        })
    }
}

pub(crate) fn with_short_lease(lock: &Variant, vocabulary: &Vocabulary) -> Option<Variant> {
    lock.lease().filter(|lease| *lease > LONGEST_LEASE)?;
    let renewal = Span(LONGEST_LEASE.0 / 3);
    let renewed = |lock: Variant| {
        let adjusted =
            (lock.renewal() > Some(renewal)).then(|| lock.adjusted(Adjustment::Renewal(renewal), vocabulary));
        adjusted.flatten().unwrap_or(lock)
    };
    renewed(lock.clone()).adjusted(Adjustment::Lease(LONGEST_LEASE), vocabulary).map(renewed)
}
