//! Writes, parses and runs smaller scenarios, and keeps those that still show the violation.

use super::scenario_draft::ScenarioDraft;
use super::twin::Twin;
use super::{ViolationSignature, broken_in, properties_of};
use crate::guarded_run::run_guarded;
use crate::{Catalogue, StopFlag};
use fencepost_model::{CaseId, Plan};
use fencepost_scenario::{Vocabulary, parse};
use fencepost_sim::{RunResult, Runtime};

/// The maximum number of attempts, because a user is waiting for the result.
const MAX_ATTEMPTS: u64 = 20_000;

/// Runs smaller versions of a failing scenario, and counts how many of them still fail in the same way.
pub(super) struct Attempts<'a> {
    catalogue: &'a Catalogue,
    vocabulary: Vocabulary,
    case: &'a CaseId,
    signature: ViolationSignature,
    runtime: Runtime,
    stop: &'a StopFlag,
    /// Control runs that each remove a suspected cause, with the properties that they violate in the smallest
    /// scenario so far.
    twins: Vec<(Twin, Vec<&'static str>)>,
    pub tried: u64,
    pub succeeded: u64,
}

impl<'a> Attempts<'a> {
    pub fn new(
        catalogue: &'a Catalogue,
        case: &'a CaseId,
        signature: ViolationSignature,
        runtime: Runtime,
        stop: &'a StopFlag,
    ) -> Attempts<'a> {
        let vocabulary = catalogue.vocabulary();
        Attempts {
            catalogue,
            vocabulary,
            case,
            signature,
            runtime,
            stop,
            twins: Vec::new(),
            tried: 0,
            succeeded: 0,
        }
    }

    /// Whether the user has stopped the shrinking, or the limit on attempts is reached.
    pub fn must_stop(&self) -> bool {
        self.stop.is_raised() || self.tried >= MAX_ATTEMPTS
    }

    pub fn signature(&self) -> &ViolationSignature {
        &self.signature
    }

    /// Builds the plan for a candidate scenario. Returns `None` if shrinking has made the scenario invalid,
    /// for example because a fault names a removed client.
    pub fn plan_of(&self, draft: &ScenarioDraft) -> Option<Plan> {
        let scenario = parse(&self.case.scenario, "shrunk.toml", &draft.text(&[]), &self.vocabulary).ok()?;
        Some(scenario.plan(&self.case.variant, 0))
    }

    /// Runs a draft scenario. Returns the result only if it still shows the violation.
    pub fn run(&self, draft: &ScenarioDraft) -> Option<RunResult> {
        let plan = self.plan_of(draft)?;
        let result = run_guarded(self.catalogue, &plan, self.runtime, false).ok()?;
        self.signature.violation(&result).is_some().then_some(result)
    }

    /// Registers control runs (twins): copies of the scenario with one suspected cause removed. They must
    /// violate nothing new as the scenario shrinks. Twins that are invalid for `draft` are skipped.
    pub fn add_twins(&mut self, twins: Vec<Twin>, draft: &ScenarioDraft) {
        for twin in twins {
            if let Some(broken) = self.broken_by(&twin, draft) {
                self.twins.push((twin, broken));
            }
        }
    }

    /// Describes each change that prevents the violation in the smallest scenario, such as "without faults".
    pub fn preventing_changes(&self) -> Vec<String> {
        self.twins
            .iter()
            .filter(|(_, broken)| !broken.contains(&self.signature.property))
            .map(|(twin, _)| twin.description())
            .collect()
    }

    fn broken_by(&self, twin: &Twin, draft: &ScenarioDraft) -> Option<Vec<&'static str>> {
        let result =
            run_guarded(self.catalogue, &self.plan_of(&twin.of(draft))?, self.runtime, false).ok()?;
        Some(properties_of(&broken_in(&result)))
    }

    /// Checks that a smaller scenario still fails for the same cause. Its control runs, which each remove one
    /// suspected cause, must not violate any property that they did not violate before.
    fn twins_survive(&mut self, draft: &ScenarioDraft) -> bool {
        let mut all = Vec::new();
        for (twin, before) in &self.twins {
            match self.broken_by(twin, draft) {
                Some(now) if now.iter().all(|property| before.contains(property)) => all.push(now),
                _ => return false,
            }
        }
        self.twins.iter_mut().zip(all).for_each(|((_, before), now)| *before = now);
        true
    }

    /// Runs a draft scenario and counts the attempt. Returns the result only if the violation remains and no
    /// control run (twin) violates anything new. Runs nothing once shrinking is stopped or out of attempts.
    pub fn attempt(&mut self, draft: &ScenarioDraft) -> Option<RunResult> {
        if self.must_stop() {
            return None;
        }
        self.tried += 1;
        let result = self.run(draft).filter(|_| self.twins_survive(draft))?;
        self.succeeded += 1;
        Some(result)
    }

    /// Runs the final draft once more, with recording. Fails if fencepost itself panics.
    pub fn record_final_run(&self, draft: &ScenarioDraft) -> Result<(Plan, RunResult), String> {
        let plan = self.plan_of(draft).ok_or("the smallest draft is not a valid scenario")?;
        let result = run_guarded(self.catalogue, &plan, self.runtime, true)?;
        Ok((plan, result))
    }
}
