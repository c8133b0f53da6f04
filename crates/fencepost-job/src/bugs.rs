//! Looks for the bugs of a user's own lock, as `verify` does. A margin says little about a lock that has one.

use crate::margins::what_if::WhatIf;
use crate::rows::JobRow;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::{Plan, Span};
use fencepost_scenario::{Adjustment, Variant, Vocabulary};
use fencepost_sweep::RowStatus;
use fencepost_sweep::selection::named_locks;
use fencepost_sweep::{Harm, OutputFolder, Refused, ReplayError, StopFlag};
use fencepost_verify::{Effort, SearchLimits, Subject, Tally, Verifier};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::num::NonZero;

/// The effort and the lease of the test in a lock's template.
const LEAST_EFFORT: f64 = 0.1;
const TEMPLATE_LEASE: Span = Span::from_secs(2);
/// A lock whose runs take many steps gets up to the default effort for this many.
const LEAST_RUNS: u64 = 2_000;
/// A longer lease is cut down to this. Faults are drawn in proportion to the lease, so it would only mean fewer runs.
pub(crate) const LONGEST_LEASE: Span = Span::from_secs(15);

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

impl BugSearch {
    pub fn status(&self) -> RowStatus {
        match self.bug {
            Some(_) => RowStatus::Unexpected,
            None if self.is_unclear => RowStatus::Unclear,
            None => RowStatus::Ok,
        }
    }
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
        let lock = row.lock.descriptor.name.to_owned();
        if let Some(plan) = fatal_plans.iter().find(|plan| plan.variant.lock == lock) {
            let found = FoundBug { property: WELL_BEHAVED, plan: plan.clone(), scenario: None };
            let bug = Some(found.save(&lock, folder)?);
            return Ok(BugSearch { lock, runs: 1, bug, is_unclear: false, is_halted: true });
        }
        let search_with = |lease| {
            let shortened = with_short_lease(&row.lock, lease, &what_if.catalogue.vocabulary());
            search(what_if, shortened.as_ref().unwrap_or(&row.lock), threads)
        };
        let (mut tally, mut found) = search_with(TEMPLATE_LEASE)?;
        // A lock may need a longer lease to work at all. Only harm to safety is a bug with any lease.
        let is_unsafe = found.as_ref().is_some_and(|it| Harm::of_property(it.property) <= Harm::Exclusion);
        if !is_unsafe && is_in_doubt(&tally) && row.lock.lease() > Some(TEMPLATE_LEASE) {
            (tally, found) = search_with(LONGEST_LEASE)?;
        }
        let bug = found.map(|it| it.save(&lock, folder)).transpose()?;
        let is_unclear = is_in_doubt(&tally) || what_if.stop.is_raised();
        Ok(BugSearch {
            lock,
            runs: tally.coverage.runs,
            bug,
            is_unclear,
            is_halted: tally.has_failing_code(),
        })
    }
}

fn search(
    WhatIf { catalogue, runtime, stop }: WhatIf<'_>,
    lock: &Variant,
    threads: usize,
) -> Result<(Tally, Option<FoundBug>), ReplayError> {
    let scenario = named_locks::alone(catalogue, lock)?;
    let subject = Subject::of(catalogue, &scenario, &scenario.variants[0]);
    let verifier = Verifier::new(catalogue, &subject, runtime);
    let limits = |effort| SearchLimits { effort, partition: None, jobs: NonZero::new(threads) };
    let least = verifier.batches(limits(Effort::times(LEAST_EFFORT).ok())).expect("an effort has an end");
    let is_enough = |tally: &Tally, batches| {
        let is_thorough = batches >= least && tally.coverage.runs >= LEAST_RUNS;
        is_thorough || tally.first.is_some() || stop.is_raised()
    };
    let tally = verifier.search(limits(Some(Effort::DEFAULT)), &is_enough).map_err(ReplayError::Internal)?;
    let found = FoundBug::worst(&verifier, &tally, stop).map_err(ReplayError::Internal)?;
    Ok((tally, found))
}

/// Whether the runs are no pass. A broken promise counts even if it does not show again.
fn is_in_doubt(tally: &Tally) -> bool {
    tally.unjudged.is_some() || tally.has_diverged || tally.first.is_some()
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

/// `None` unless the lock has a lease beyond `longest`, and takes that one.
pub(crate) fn with_short_lease(lock: &Variant, longest: Span, vocabulary: &Vocabulary) -> Option<Variant> {
    lock.lease().filter(|lease| *lease > longest)?;
    let renewal = Span(longest.0 / 3);
    let renewed = |lock: Variant| {
        let adjusted =
            (lock.renewal() > Some(renewal)).then(|| lock.adjusted(Adjustment::Renewal(renewal), vocabulary));
        adjusted.flatten().unwrap_or(lock)
    };
    renewed(lock.clone()).adjusted(Adjustment::Lease(longest), vocabulary).map(renewed)
}
