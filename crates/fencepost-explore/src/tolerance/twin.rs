//! Runs that a fenced lock shares with its plain twin. As long as the fence refuses nothing, the two do exactly the same.

use super::candidate::{Candidate, CandidateId};
use super::trial::{Runs, Sight, Trial};
use fencepost_model::{Commit, Gate, Verdict};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sweep::Harm;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The trials of a fenced lock in which nothing was refused, and nothing broke but progress.
#[derive(Default)]
pub(crate) struct TwinRuns {
    trials: BTreeMap<Key, Trial>,
    /// The runs from which tenures were taken, with their outlines.
    recordings: BTreeMap<Key, Runs>,
    /// The events and places in those outlines.
    recorded_entries: usize,
}

/// Outlines take much memory, so no further one is kept beyond this many events and places.
const MOST_RECORDED_ENTRIES: usize = 60_000;
/// The same for trials. Later ones belong to long attacks, which go another way for the twin.
const MOST_TRIALS: usize = 2_000;

/// A candidate, and the way in which it was run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub candidate: CandidateId,
    pub is_watched: bool,
    pub seeks_outage: bool,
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
    pub(super) fn keep(&mut self, key: Key, candidate: &Candidate, trial: &Trial) {
        if self.trials.len() < MOST_TRIALS && can_share(candidate, &trial.runs) {
            self.trials.insert(key, trial.clone());
        }
    }

    /// The trial that this candidate of the plain lock would have; `None` if it has to be run.
    pub(super) fn take(&mut self, key: Key, candidate: &Candidate) -> Option<Trial> {
        let trial = self.trials.remove(&key)?;
        Some(Trial { runs: renamed(trial.runs, candidate), ..trial })
    }

    pub(super) fn keep_recording(&mut self, key: Key, candidate: &Candidate, runs: &Runs) {
        if self.recorded_entries < MOST_RECORDED_ENTRIES && can_share(candidate, runs) {
            self.recorded_entries +=
                runs.iter().map(|(_, run)| run.history.len() + run.places.len()).sum::<usize>();
            self.recordings.insert(key, runs.clone());
        }
    }

    pub(super) fn take_recording(&mut self, key: Key, candidate: &Candidate) -> Option<Runs> {
        Some(renamed(self.recordings.remove(&key)?, candidate))
    }
}

fn can_share(candidate: &Candidate, runs: &Runs) -> bool {
    let is_uneventful = runs.iter().all(|(_, run)| {
        let may_depend_on_gate = run.judgement.properties.iter().any(|report| match report.verdict {
            Verdict::Violated(_) => Harm::of_property(report.property) != Harm::Progress,
            Verdict::Unclear(_) => true,
            Verdict::Holds | Verdict::NotOffered => false,
        });
        let has_refusal = Sight::WriteRefused.is_in(run);
        !has_refusal && !may_depend_on_gate
    });
    // The random values of the scenario's own runs depend on more than the key says.
    is_uneventful && !candidate.world.is_seed
}

/// The runs as those of the candidate's variant.
fn renamed(mut runs: Runs, candidate: &Candidate) -> Runs {
    for (plan, _) in &mut runs {
        let plan = Arc::make_mut(plan);
        plan.variant = candidate.world.plan.variant.clone();
        plan.case = candidate.world.plan.case.clone();
    }
    runs
}
