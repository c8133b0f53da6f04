//! Runs the mistake that a job states, and the same job without it.

use crate::margins::what_if::WhatIf;
use crate::rows::JobRow;
use crate::scenarios::mistakes::with_mistake;
use fencepost_model::{Commit, Plan};
use fencepost_scenario::{Mistake, parse};
use fencepost_sim::RunResult;
use fencepost_sweep::{Harm, measure_guarded};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MistakeResult {
    /// The word of a [`Mistake`].
    pub mistake: String,
    /// The number of runs with the mistake, and of those without it. None has a fault.
    pub runs: u64,
    /// The seeds in which the mistake has done harm.
    pub harmed: Vec<u64>,
    pub harmed_without_it: u64,
    /// The scenario with the mistake, which is stored as a file of its own.
    #[serde(skip)]
    pub scenario: String,
}

impl MistakeResult {
    /// The place of its scenario in the folder of a stored run.
    pub const FILE: &str = "mistake.toml";

    pub(crate) fn stated_by(row: &JobRow) -> Option<Mistake> {
        row.job.mistake.or((row.lock.commit == Commit::AfterRelease).then_some(Mistake::CommitAfterRelease))
    }

    /// `None` if the runs could not be made.
    pub fn of(what_if: WhatIf<'_>, row: &JobRow, mistake: Mistake) -> Option<MistakeResult> {
        let vocabulary = what_if.catalogue.vocabulary();
        let harmed = |text: &str| {
            let scenario = parse(mistake.word(), mistake.word(), text, &vocabulary).ok()?;
            let mut harmed = Vec::new();
            for seed in 0..scenario.seeds {
                let plan = scenario.plan(&row.lock.name, seed);
                let run = measure_guarded(what_if.catalogue, &plan, what_if.runtime).ok()?;
                harmed.extend(has_harm(mistake, &plan, &run).then_some(seed));
            }
            Some((harmed, scenario.seeds))
        };
        let scenario = with_mistake(row, mistake, true, &vocabulary);
        let (without_it, _) = harmed(&with_mistake(row, mistake, false, &vocabulary))?;
        let (harmed, runs) = harmed(&scenario)?;
        let harmed_without_it = without_it.len() as u64;
        Some(MistakeResult { mistake: mistake.word().to_owned(), runs, harmed, harmed_without_it, scenario })
    }

    /// Whether the runs show that mending the mistake removes a harm.
    pub fn is_confirmed(&self) -> bool {
        !self.harmed.is_empty() && self.harmed_without_it == 0
    }
}

fn has_harm(mistake: Mistake, plan: &Plan, run: &RunResult) -> bool {
    if mistake == Mistake::NeverReleases {
        let grants = run.measures.iter().flat_map(|it| &it.grants);
        return grants.filter(|grant| grant.at_us < plan.length.as_millis() * 1_000).count() <= 1;
    }
    let mut broken = run.judgement.properties.iter().filter(|it| it.verdict.is_violated());
    broken.any(|it| Harm::of_property(it.property) == Harm::Data)
}
