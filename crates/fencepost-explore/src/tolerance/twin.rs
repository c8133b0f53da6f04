//! Runs that a fenced lock shares with its plain twin. As long as the fence refuses nothing, the two do exactly the same.

use super::candidate::Candidate;
use super::trial::Trial;
use fencepost_model::{Commit, Gate, Verdict};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sweep::Harm;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The trials of a fenced lock in which nothing was refused, and nothing broke but progress.
#[derive(Default)]
pub(crate) struct TwinRuns(BTreeMap<Key, Trial>);

/// A candidate, and the way in which it was run.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    candidate: (u64, u64),
    is_watched: bool,
    seeks_outage: bool,
}

/// Whether these variants of a scenario differ only in their fence or version check.
///
/// The claims of a lock depend on its fence, and so do the faults that stay within them. A transaction waits at a fence.
pub(crate) fn are_twins(scenario: &Scenario, fenced: &Variant, plain: &Variant) -> bool {
    if !matches!((fenced.gate, plain.gate), (Gate::Token | Gate::IfVersion, Gate::None)) {
        return false;
    }
    let [one, other] = [fenced, plain].map(|variant| scenario.plan(&variant.name, 0));
    let is_comparable = !scenario.within_claims && !plain.kind.is_real() && plain.commit == Commit::default();
    is_comparable
        && (&one.variant.lock, &one.variant.settings) == (&other.variant.lock, &other.variant.settings)
        && (&fenced.defects, &one.workload) == (&plain.defects, &other.workload)
}

impl TwinRuns {
    pub(super) fn keep(
        &mut self,
        candidate: &Candidate,
        is_watched: bool,
        seeks_outage: bool,
        trial: &Trial,
    ) {
        let is_uneventful = trial.runs.iter().all(|(_, run)| {
            let may_depend_on_gate = run.judgement.properties.iter().any(|report| match report.verdict {
                Verdict::Violated(_) => Harm::of_property(report.property) != Harm::Progress,
                Verdict::Unclear(_) => true,
                Verdict::Holds | Verdict::NotOffered => false,
            });
            let has_refusal = run.judgement.seen.iter().any(|event| event == "write-refused");
            !has_refusal && !may_depend_on_gate
        });
        // The random values of the scenario's own runs depend on more than the key says.
        if is_uneventful && !candidate.world.is_seed {
            self.0.insert(Key { candidate: candidate.key(), is_watched, seeks_outage }, trial.clone());
        }
    }

    /// The trial that this candidate of the plain lock would have; `None` if it has to be run.
    pub(super) fn take(
        &mut self,
        candidate: &Candidate,
        is_watched: bool,
        seeks_outage: bool,
    ) -> Option<Trial> {
        let mut trial = self.0.remove(&Key { candidate: candidate.key(), is_watched, seeks_outage })?;
        for (plan, _) in &mut trial.runs {
            let plan = Arc::make_mut(plan);
            plan.variant = candidate.world.plan.variant.clone();
            plan.case = candidate.world.plan.case.clone();
        }
        Some(trial)
    }
}
