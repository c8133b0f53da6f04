//! Asks the search for the smallest amount of a hazard that does harm.

use super::MeasuredTolerance;
use fencepost_explore::fault_search::{Broken, Edge, FailingRun, FaultSearch, between, broken_in};
use fencepost_explore::search::SearchTarget;
use std::sync::Arc;

/// The property that broke, and the run that shows it.
pub(super) type Harm = (&'static str, FailingRun);

/// The search for one kind of fault, in the fault-free run of `target`.
pub(crate) struct HazardSearch<'a> {
    pub target: SearchTarget<'a>,
    pub faults: FaultSearch<'a>,
}

impl HazardSearch<'_> {
    /// Finds the smallest of these ascending amounts that does harm, and bisects between it and the previous one.
    /// Larger amounts are ignored, even harmless ones.
    pub fn tolerance(
        &mut self,
        amounts: &[u64],
        resolution: u64,
        harm: &[&'static str],
    ) -> Result<(MeasuredTolerance, Option<Harm>), String> {
        if !self.faults.can_strike(amounts.last().copied().unwrap_or(1))? {
            return Ok((MeasuredTolerance::NotTried, None));
        }
        let calm = Arc::new(self.target.fault_free_plan(0));
        if let Some(found) = first_of(broken_in(&self.target, &calm, &self.target.run(&calm, false)?), harm) {
            return Ok((MeasuredTolerance::Nothing, Some(found)));
        }
        let (wanted, mut safe) = (&|property: &str| harm.contains(&property), 0);
        for amount in amounts {
            if let Some(hit) = self.faults.at(*amount, wanted)? {
                let edge = Edge { safe, breaks: *amount, hit };
                let Edge { safe, breaks, hit } =
                    self.faults.narrow(edge, wanted, |low, high| between(low, high, resolution))?;
                return Ok((MeasuredTolerance::UpTo { safe, breaks }, first_of(hit.broken, harm)));
            }
            safe = *amount;
        }
        Ok((MeasuredTolerance::Everything { tried: safe }, None))
    }

    /// Whether all these amounts are harmless at every injection point. `None` if there is nowhere to inject
    /// the hazard.
    pub fn is_harmless(&mut self, amounts: &[u64], harm: &[&'static str]) -> Result<Option<bool>, String> {
        for amount in amounts {
            if self.faults.at(*amount, &|property| harm.contains(&property))?.is_some() {
                return Ok(Some(false));
            }
        }
        Ok((self.faults.placements() > 0).then_some(true))
    }

    /// Tries every placement with each of these amounts. Returns the properties that broke in each failing run.
    pub fn failures(&mut self, amounts: &[u64]) -> Result<Vec<Vec<&'static str>>, String> {
        let mut all = Vec::new();
        for amount in amounts {
            all.extend(self.faults.all_at(*amount)?.into_iter().map(|hit| hit.broken.into_keys().collect()));
        }
        Ok(all)
    }
}

fn first_of(mut broken: Broken, harm: &[&'static str]) -> Option<Harm> {
    harm.iter().find_map(|property| Some((*property, broken.remove(property)?)))
}
