//! The results of the runs so far.

use crate::cause::FindingCause;
use crate::coverage::Coverage;
use crate::finding_name::is_covered;
use crate::limit_cause::{ExampleRank, LimitCause};
use fencepost_explore::ViolationSignature;
use fencepost_model::property_name::{COMPLETE, WELL_BEHAVED, is_operation_property};
use fencepost_model::{Assumption, Plan, Roster, Standing, UnclearReason, Verdict, Violation};
use fencepost_sim::RunResult;
use fencepost_sweep::StandingKind;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most runs that are kept for one promise. Panics can have any number of texts.
const MAX_CAUSES: usize = 24;

#[derive(Default)]
pub struct Tally {
    pub coverage: Coverage,
    /// The first run that could not be judged, by the name of its case.
    pub unjudged: Option<(String, UnclearReason)>,
    /// Whether a second run of some plan went differently.
    pub has_diverged: bool,
    /// The property of the first broken promise, and the number of its run.
    pub first: Option<(&'static str, u64)>,
    /// The shortest run that breaks each promise, for each cause.
    pub(crate) examples: BTreeMap<&'static str, BTreeMap<FindingCause, Example>>,
    /// The run that shows each limit best.
    pub(crate) limits: BTreeMap<LimitCause, (ExampleRank, Example)>,
    /// The work done, in steps of the simulator.
    pub(crate) steps: u64,
    /// Whether further runs are pointless, as with a lock that spins.
    pub(crate) is_final: bool,
}

#[derive(Clone)]
pub(crate) struct Example {
    pub world: u64,
    pub plan: Arc<Plan>,
    pub signature: ViolationSignature,
    /// The name of the finding; empty unless the system is real.
    pub name: String,
    /// The result, without a history unless the system is real.
    pub result: RunResult,
}

impl Example {
    /// The same run with a plan that states the broken promise, so that every command blames the lock for it.
    pub fn with_promise(mut self) -> Example {
        let property = self.signature.property;
        Arc::make_mut(&mut self.plan).promised = vec![property.to_owned()];
        self.signature.standing = StandingKind::Inside;
        for report in self.result.judgement.properties.iter_mut().filter(|it| it.property == property) {
            let Verdict::Violated(violations) = &mut report.verdict else { continue };
            for violation in violations.iter_mut().filter(|it| it.standing == Standing::NotClaimed) {
                violation.standing = Standing::Inside;
            }
        }
        self
    }
}

impl Tally {
    pub fn broken_count(&self) -> usize {
        self.examples.len()
    }

    /// Whether the lock's code has panicked, spun or the like. Further runs would say little, and can be slow.
    pub fn has_failing_code(&self) -> bool {
        self.examples.contains_key(WELL_BEHAVED)
    }

    /// Whether a second holder has damaged the stored data. A holder's own write that arrives twice is not about the lock.
    pub fn has_damage(&self) -> bool {
        let own_duplicate = LimitCause::Exceeded(Assumption::NoLossOrDuplicate);
        let limits = self.limits.iter().filter(|(cause, _)| **cause != own_duplicate);
        let mut broken =
            limits.map(|(_, (_, example))| &example.signature.property).chain(self.examples.keys());
        broken.any(|property| is_operation_property(property) || *property == COMPLETE)
    }

    /// The findings about a real system: the name, the property, the violation and its participants.
    pub fn named_findings(&self) -> impl Iterator<Item = (&str, &'static str, &Violation, &Roster)> {
        let named = self.examples.values().flat_map(BTreeMap::values).filter(|it| !it.name.is_empty());
        named.filter_map(|it| {
            Some((&*it.name, it.signature.property, it.signature.violation(&it.result)?, &*it.result.roster))
        })
    }

    pub(crate) fn add_example(&mut self, example: Example) {
        let property = example.signature.property;
        self.first.get_or_insert((property, self.coverage.runs));
        let cause = match example.name.clone() {
            name if name.is_empty() => FindingCause::of(&example.signature, &example.plan, &example.result),
            name => FindingCause { name, ..FindingCause::default() },
        };
        // Each fault costs a real system several slow runs to shrink away.
        // An overlap with the probe takes no time, and so convinces nobody.
        let size = |it: &Example| {
            (
                (!it.name.is_empty()).then_some((it.signature.needs_probe, it.plan.faults.len())),
                it.result.steps,
            )
        };
        let known = self.examples.entry(property).or_default();
        if known.get(&cause).map_or(known.len() < MAX_CAUSES, |known| size(&example) < size(known)) {
            known.insert(cause, example);
        }
        let names = Vec::from_iter(known.keys().map(|it| it.name.clone()));
        known.retain(|it, _| names.iter().all(|other| *other == it.name || !is_covered(&it.name, other)));
    }

    pub(crate) fn add_limit(
        &mut self,
        cause: LimitCause,
        rank: ExampleRank,
        example: impl FnOnce() -> Example,
    ) {
        if self.limits.get(&cause).is_none_or(|(known, _)| rank < *known) {
            let mut example = example();
            example.result.history = Vec::new();
            self.limits.insert(cause, (rank, example));
        }
    }

    pub(crate) fn merge(&mut self, later: Tally) {
        self.first = self.first.or(later.first.map(|(property, run)| (property, self.coverage.runs + run)));
        self.coverage.merge(later.coverage);
        self.unjudged = self.unjudged.take().or(later.unjudged);
        self.has_diverged |= later.has_diverged;
        later
            .examples
            .into_values()
            .flat_map(BTreeMap::into_values)
            .for_each(|example| self.add_example(example));
        later.limits.into_iter().for_each(|(cause, (rank, example))| self.add_limit(cause, rank, || example));
        self.steps += later.steps;
        self.is_final |= later.is_final;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unjudged_run_does_not_hide_one_that_diverges() {
        let unjudged = Some(("world-1".to_owned(), UnclearReason::NobodyAsked));
        let mut tally = Tally { unjudged, ..Tally::default() };
        tally.merge(Tally { has_diverged: true, ..Tally::default() });
        tally.merge(Tally::default());
        assert!(tally.has_diverged && tally.unjudged.is_some());
    }
}
