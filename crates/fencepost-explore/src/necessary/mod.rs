//! Finds out which faults a violation needs, and which assumptions a lock needs.
//!
//! For a violation, the analysis of `replay` names the faults, and each is reduced as far as the violation remains. For
//! a lock, every assumption is exceeded, and the violations are compared with its claims. A
//! violation inside the claims means that a claim is too strong. If no violation blames an
//! assumption, nothing has shown that it is needed.

mod matrix;

pub use matrix::{AssumptionResult, Matrix, matrix};

use crate::ViolationSignature;
use crate::causes::roles_in;
use crate::replay::case_of;
use crate::search::SearchTarget;
use crate::shrink::violation_to_keep;
use fencepost_model::{FaultParameter, Plan, PlannedFault, Span};
use fencepost_sim::{FaultOutcome, RunResult, Runtime};
use fencepost_sweep::{Catalogue, FaultRole, ReplayError, ScenarioIndex};
use std::sync::Arc;

/// The precision of the search for the smallest fault that still causes the violation: the fault's original
/// size divided by this number.
const RESOLUTION_DIVISOR: u64 = 256;

/// The faults of a run that are needed for one of its violations.
#[derive(Clone, Debug)]
pub struct Necessary {
    pub signature: ViolationSignature,
    /// Each fault of the plan in order. The needed ones are enough together.
    pub faults: Vec<FaultNeed>,
    pub runs: u64,
}

#[derive(Clone, Debug)]
pub struct FaultNeed {
    pub fault: PlannedFault,
    pub need: Necessity,
}

/// The degree to which a violation needs a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Necessity {
    /// The fault did not fire.
    Idle,
    /// The needed faults cause the violation without this one.
    No,
    /// The violation needs the fault. If the fault has a size: the smallest one that suffices, and
    /// the original one.
    Yes(Option<(String, String)>),
}

/// Finds the faults needed to reproduce a case's violation of `property`, or its most severe violation if
/// that is `None`.
pub fn necessary(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    what: &str,
    property: Option<&str>,
    runtime: Runtime,
) -> Result<Necessary, ReplayError> {
    let (plan, scenario) = case_of(catalogue, index, what)?;
    let target = SearchTarget::new(catalogue, &scenario, &plan.case.variant, runtime)?;
    let recorded = target.run(&Arc::new(plan.clone()), false).map_err(ReplayError::Internal)?;
    let signature = violation_to_keep(&recorded, property, what)?;
    needed(&target, &plan, &recorded, signature).map_err(ReplayError::Internal)
}

fn needed(
    target: &SearchTarget<'_>,
    plan: &Plan,
    recorded: &RunResult,
    signature: ViolationSignature,
) -> Result<Necessary, String> {
    let rerun = |plan: Plan| target.run(&Arc::new(plan), false).ok();
    let found = roles_in(plan, recorded, Some(signature.property), u64::MAX, &rerun);
    let causes = plan.faults.iter().zip(&found.roles).filter(|(_, role)| **role == FaultRole::Cause);
    let minimal = Plan { faults: causes.map(|(fault, _)| fault.clone()).collect(), ..plan.clone() };
    let mut trial = Trial { target, plan: &minimal, signature: &signature, runs: found.runs };
    let mut faults = Vec::new();
    for (fault, outcome) in plan.faults.iter().zip(&recorded.fault_outcomes) {
        let need = match (minimal.faults.iter().position(|it| it == fault), outcome) {
            (Some(index), _) => Necessity::Yes(trial.smallest_size(index)?),
            (None, FaultOutcome::Fired { .. }) => Necessity::No,
            (None, _) => Necessity::Idle,
        };
        faults.push(FaultNeed { fault: fault.clone(), need });
    }
    let runs = trial.runs;
    Ok(Necessary { signature, faults, runs })
}

/// Reruns a plan with modified faults, to see whether the violation remains.
struct Trial<'a> {
    target: &'a SearchTarget<'a>,
    plan: &'a Plan,
    signature: &'a ViolationSignature,
    runs: u64,
}

impl Trial<'_> {
    fn still_violates(&mut self, faults: Vec<PlannedFault>) -> Result<bool, String> {
        self.runs += 1;
        let plan = Plan { faults, ..self.plan.clone() };
        let result = self.target.run(&Arc::new(plan), false)?;
        Ok(self.signature.violation(&result).is_some())
    }

    /// The smallest size with which this fault still causes the violation, and its own. `None` if it has no size.
    fn smallest_size(&mut self, index: usize) -> Result<Option<(String, String)>, String> {
        let mut what = self.plan.faults[index].what.clone();
        let is_ppm = matches!(what.size_mut(), Some(FaultParameter::Ppm(_) | FaultParameter::Rate(_)));
        let describe = |size| if is_ppm { format!("{size} ppm") } else { Span(size).to_string() };
        let Some(size) = what.size_mut().and_then(FaultParameter::amount) else {
            return Ok(None);
        };
        let (mut too_small, mut sufficient) = (0, size);
        while sufficient - too_small > (size / RESOLUTION_DIVISOR).max(1) {
            let middle = too_small + (sufficient - too_small) / 2;
            let mut faults = self.plan.faults.clone();
            faults[index].what.size_mut().expect("the fault has a size").set_amount(middle);
            match self.still_violates(faults)? {
                true => sufficient = middle,
                false => too_small = middle,
            }
        }
        Ok(Some((describe(sufficient), describe(size))))
    }
}
