//! Finds out which faults a violation needs, and which assumptions a lock needs.
//!
//! For a violation, each fault is removed in turn, or reduced as far as the violation remains. For
//! a lock, every assumption is exceeded, and the violations are compared with its claims. A
//! violation inside the claims means that a claim is too strong. If no violation blames an
//! assumption, nothing has shown that it is needed.

mod matrix;

pub use matrix::{AssumptionResult, Matrix, matrix};

use crate::replay::case_of;
use crate::search::SearchTarget;
use crate::shrink::what_to_keep;
use crate::{Catalogue, ReplayError, ScenarioIndex, ViolationSignature};
use fencepost_model::{FaultParameter, Plan, PlannedFault, Span};
use fencepost_sim::{FaultOutcome, RunResult, Runtime};
use std::sync::Arc;

/// The smallest sufficient size of a fault is found to within `1 / PART` of its original size.
const PART: u64 = 256;

#[derive(Clone, Debug)]
pub struct Necessary {
    pub signature: ViolationSignature,
    /// Each fault of the plan, in order.
    pub faults: Vec<FaultNeed>,
    /// A sufficient set of faults in which each is needed, found by removing one after the other.
    pub enough: Vec<FaultNeed>,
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
    /// The violation remains without the fault.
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
    let field = SearchTarget::new(catalogue, &scenario, &plan.case.variant, runtime)?;
    let seen = field.run(&Arc::new(plan.clone()), false).map_err(ReplayError::Internal)?;
    let signature = what_to_keep(&seen, property, what)?;
    needed(&field, &plan, &seen, signature).map_err(ReplayError::Internal)
}

fn needed(
    field: &SearchTarget<'_>,
    plan: &Plan,
    seen: &RunResult,
    signature: ViolationSignature,
) -> Result<Necessary, String> {
    let mut trial = Trial { field, plan, signature: &signature, runs: 0 };
    let mut faults = Vec::new();
    for (place, (fault, fate)) in plan.faults.iter().zip(&seen.fates).enumerate() {
        let need = match fate {
            FaultOutcome::Fired { .. } => trial.need(place)?,
            FaultOutcome::NotFired | FaultOutcome::NotOffered => Necessity::Idle,
        };
        faults.push(FaultNeed { fault: fault.clone(), need });
    }
    let least = trial.enough()?;
    trial.plan = &least;
    let mut enough = Vec::new();
    for (place, fault) in least.faults.iter().enumerate() {
        enough.push(FaultNeed { fault: fault.clone(), need: trial.need(place)? });
    }
    let runs = trial.runs;
    Ok(Necessary { signature, faults, enough, runs })
}

/// Reruns a plan with modified faults, to see whether the violation remains.
struct Trial<'a> {
    field: &'a SearchTarget<'a>,
    plan: &'a Plan,
    signature: &'a ViolationSignature,
    runs: u64,
}

impl Trial<'_> {
    fn stays(&mut self, faults: Vec<PlannedFault>) -> Result<bool, String> {
        self.runs += 1;
        let plan = Plan { faults, ..self.plan.clone() };
        let result = self.field.run(&Arc::new(plan), false)?;
        Ok(self.signature.violation(&result).is_some())
    }

    /// Removes faults one at a time as long as the violation remains, and returns the reduced plan.
    fn enough(&mut self) -> Result<Plan, String> {
        let mut least = self.plan.clone();
        for place in (0..least.faults.len()).rev() {
            let mut without = least.faults.clone();
            without.remove(place);
            if self.stays(without.clone())? {
                least.faults = without;
            }
        }
        Ok(least)
    }

    fn need(&mut self, place: usize) -> Result<Necessity, String> {
        let mut without = self.plan.faults.clone();
        let fault = without.remove(place);
        if self.stays(without)? {
            return Ok(Necessity::No);
        }
        let mut what = fault.what.clone();
        let is_ppm = matches!(what.size_mut(), Some(FaultParameter::Ppm(_) | FaultParameter::Rate(_)));
        let describe = |size| if is_ppm { format!("{size} ppm") } else { Span(size).to_string() };
        let Some(size) = what.size_mut().and_then(FaultParameter::amount) else {
            return Ok(Necessity::Yes(None));
        };
        let (mut gone, mut stays) = (0, size);
        while stays - gone > (size / PART).max(1) {
            let middle = gone + (stays - gone) / 2;
            let mut faults = self.plan.faults.clone();
            faults[place].what.size_mut().expect("the fault has a size").set_amount(middle);
            match self.stays(faults)? {
                true => stays = middle,
                false => gone = middle,
            }
        }
        Ok(Necessity::Yes(Some((describe(stays), describe(size)))))
    }
}
