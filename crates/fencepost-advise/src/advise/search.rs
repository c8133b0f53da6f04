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
        let wanted = &|property: &str| harm.contains(&property);
        let Some((safe, breaks, hit)) = first_harmful(amounts, |amount| self.faults.at(amount, wanted))?
        else {
            return Ok((MeasuredTolerance::Everything { tried: amounts.last().copied().unwrap_or(0) }, None));
        };
        let Edge { safe, breaks, hit } =
            self.faults
                .narrow(Edge { safe, breaks, hit }, wanted, |low, high| between(low, high, resolution))?;
        Ok((MeasuredTolerance::UpTo { safe, breaks }, first_of(hit.broken, harm)))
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

/// Returns the amount before the first harmful one (or zero), the harmful one, and its harm.
fn first_harmful<H>(
    amounts: &[u64],
    mut harm_at: impl FnMut(u64) -> Result<Option<H>, String>,
) -> Result<Option<(u64, u64, H)>, String> {
    for (safe, amount) in [0].iter().chain(amounts).zip(amounts) {
        if let Some(harm) = harm_at(*amount)? {
            return Ok(Some((*safe, *amount, harm)));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::first_harmful;

    #[test]
    fn the_lowest_of_several_thresholds_is_reported() {
        let harm_at = |amount| Ok(((13..20).contains(&amount) || amount >= 40).then_some(()));
        assert_eq!(first_harmful(&[5, 15, 30, 60], harm_at), Ok(Some((5, 15, ()))));
        assert_eq!(first_harmful(&[15, 30, 60], harm_at), Ok(Some((0, 15, ()))));
        assert_eq!(first_harmful(&[5, 30], harm_at), Ok(None));
    }
}
