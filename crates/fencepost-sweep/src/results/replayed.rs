//! One run with its recorded history.

use crate::{Exit, Refused, Row, RowStatus, RunCounts, Seeds, Story};
use fencepost_model::Plan;
use fencepost_scenario::Scenario;
use fencepost_sim::RunResult;

/// A case that was run twice: once to record its history, and once to check that it repeats.
#[derive(Clone)]
pub struct Replayed {
    /// The name of the run as the user typed it, such as `scenario/variant@seed`.
    pub called: String,
    pub plan: Plan,
    /// The scenario that the plan was drawn from; `None` if the plan came from a file.
    pub scenario: Option<Scenario>,
    /// The result of the first run, with its history.
    pub result: RunResult,
    /// The hash of the events of the second run, which checks determinism on another thread; `None` if
    /// fencepost itself panicked in it.
    pub second: Option<u64>,
    /// How the run compares with the scenario's expectations. Without a scenario, every violation is
    /// unexpected.
    pub status: RowStatus,
    /// The part of each planned fault in the violations; empty if that was not examined.
    #[doc(hidden)]
    pub fault_roles: Vec<FaultRole>,
}

/// The part that a fault has in the violations of a run.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultRole {
    /// The worst violation needs it, or that could not be ruled out.
    Cause,
    /// Without it, the worst violation remains, but the run goes differently.
    Incidental,
    /// Without it, the violations are the same.
    Idle,
}

impl Replayed {
    /// Whether the case is deterministic: both runs gave the same digest (hash of their events).
    pub fn repeated(&self) -> bool {
        self.second == Some(self.result.digest)
    }

    /// The case id, such as `scenario/variant@17`. A run of the grid's search has a word in place of the seed.
    pub fn name(&self) -> String {
        let case = &self.plan.case;
        match Story::of_case(&self.called) {
            Some(story) => format!("{}/{}@{}", case.scenario, case.variant, story.word()),
            None => case.to_string(),
        }
    }

    pub fn exit(&self) -> Exit {
        let repeated = if self.repeated() { Exit::AsExpected } else { Exit::NotRepeated };
        self.status.exit().worst(repeated)
    }
}

#[derive(Debug)]
pub enum ReplayError {
    /// An error that the user can fix.
    Refused(Refused),
    /// A panic in fencepost itself, with its message.
    Internal(String),
}

impl From<Refused> for ReplayError {
    fn from(refused: Refused) -> ReplayError {
        ReplayError::Refused(refused)
    }
}

pub fn status_of(plan: &Plan, scenario: Option<&Scenario>, result: &RunResult) -> RowStatus {
    let Some(scenario) = scenario else {
        let broke = result.judgement.properties.iter().any(|report| report.verdict.is_violated());
        return if broke { RowStatus::Unexpected } else { RowStatus::Ok };
    };
    let variant = scenario.variant(&plan.case.variant).expect("the plan was drawn from this scenario");
    let mut tally = RunCounts::default();
    tally.add(plan, result, 0, false);
    let row = Row::judge(scenario, variant, &scenario.id, Seeds::only(plan.case.seed), tally);
    let status = row.status_of_replay(variant);
    // An expected violation need not occur in this one seed, so report `Ok` rather than `Deferred`.
    if scenario.seeds > 1 && status == RowStatus::Deferred { RowStatus::Ok } else { status }
}
