//! Decides what a shrunk scenario expects, so that it fails before the fix and passes after it.
//!
//! A fix seldom removes every violation: behind a fencing token, two owners still think that they hold the lock. So
//! the file requires the properties that shrinking kept, and tolerates what a fixed lock may still break.

use super::ViolationSignature;
use super::twin::Twin;
use super::verdicts::Verdicts;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_scenario::{Scenario, Variant};
use fencepost_sweep::StandingKind;

/// The `[expect]` of a regression test.
pub(super) struct Regression {
    /// The properties that break now, and have to hold after the fix.
    pub required: Vec<&'static str>,
    /// The properties that may still break after the fix.
    pub tolerated: Vec<&'static str>,
}

/// The smallest run, and where it came from.
pub(super) struct SmallestRun<'a> {
    pub scenario: &'a Scenario,
    pub variant: &'a Variant,
    /// The violations that shrinking kept. The first is the one to fix.
    pub kept: &'a [ViolationSignature],
    pub verdicts: &'a Verdicts,
    pub twins: &'a [(Twin, Verdicts)],
}

impl SmallestRun<'_> {
    /// Chooses the expectations. `properties` lists all properties, in the order in which they are written.
    pub fn regression(&self, properties: &[&'static str]) -> Regression {
        let is_planted = self.scenario.expect.excuses_planted(self.variant, self.kept[0].property);
        let of_planted_bug = self.for_planted_bug().filter(|_| is_planted);
        let (required, candidates) = of_planted_bug.unwrap_or_else(|| self.for_any_fix());
        let is_tolerated = |property: &&str| {
            candidates.contains(property)
                && !required.contains(property)
                && self.variant.offers(property)
                && *property != WELL_BEHAVED
        };
        let tolerated: Vec<_> = properties.iter().copied().filter(is_tolerated).collect();
        let kept = self.kept.iter().map(|signature| signature.property);
        Regression { required: kept.filter(|property| !tolerated.contains(property)).collect(), tolerated }
    }

    /// The required and the tolerable properties if the fix is to remove a planted bug. `None` if there is none, or
    /// if the run breaks the same properties without it.
    fn for_planted_bug(&self) -> Option<(Vec<&'static str>, Vec<&'static str>)> {
        let (_, fixed) = self.twins.iter().find(|(twin, _)| matches!(twin, Twin::WithoutBugs))?;
        let mut required = self.verdicts.broken.clone();
        required.retain(|property| !fixed.broken.contains(property));
        (!required.is_empty()).then(|| (required, fixed.broken.clone()))
    }

    /// The required and the tolerable properties if the fix is not known: it may be a gate, a setting or new code.
    fn for_any_fix(&self) -> (Vec<&'static str>, Vec<&'static str>) {
        let (expect, name, first) = (&self.scenario.expect, &self.variant.name, &self.kept[0]);
        // A violation inside the claims fails every file, so it needs no entry in `[expect]`.
        let fails_anyway =
            first.standing == StandingKind::Inside && !expect.excuses_planted(self.variant, first.property);
        let is_fixed = |twin: &&Verdicts| match fails_anyway {
            true => !twin.inside.contains(&first.property),
            false => !twin.broken.contains(&first.property),
        };
        let fixed = self.twins.iter().map(|(_, verdicts)| verdicts).filter(is_fixed);
        let after_fix: Vec<&str> = fixed.flat_map(|twin| twin.outside.iter().copied()).collect();
        let allowed = [&expect.broken, &expect.may_break].into_iter().filter_map(|lists| lists.get(name));
        let allowed: Vec<&str> = allowed.flatten().copied().chain(expect.unasked_of(self.variant)).collect();
        // If the scenario rejects the first violation, a fix need not remove those that the scenario allows.
        let is_required = |property: &&str| {
            !fails_anyway
                && !after_fix.contains(property)
                && (allowed.contains(&first.property) || !allowed.contains(property))
        };
        let required = self.kept.iter().map(|signature| signature.property).filter(is_required).collect();
        (required, [&allowed[..], &after_fix, &self.verdicts.outside].concat())
    }
}
