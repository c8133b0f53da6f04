//! Converts the scenario files of older formats where they are read.

use crate::draft::FaultDraft;
use crate::servers::MAIN_ROLES;
use crate::{Expectations, SCENARIO_FORMAT, Scenario, Variant};
use fencepost_model::property_name::{EXCLUSIVE_EFFECT, KEEPS_SERVING};
use fencepost_model::{Gate, Plan, SimulationRules};

impl Scenario {
    /// An older file that repeats one run keeps the rules under which that run was found.
    pub(crate) fn simulation_rules(&self) -> SimulationRules {
        match self.format {
            ..=3 if self.repeats_one_run() => SimulationRules::of_format(2),
            4 if self.repeats_one_run() => SimulationRules::of_format(3),
            5 if self.repeats_one_run() => SimulationRules::of_format(4),
            6..=8 if self.repeats_one_run() => SimulationRules::of_format(6),
            9 if self.repeats_one_run() => SimulationRules::of_format(7),
            _ => SimulationRules::CURRENT,
        }
    }

    /// The format that a file needs in order to repeat this plan under the plan's own rules.
    pub fn format_to_repeat(plan: &Plan) -> u32 {
        match plan.rules.format() {
            ..=2 => 3,
            3 => 4,
            4 => 5,
            5 | 6 => 8,
            7 => 9,
            _ => SCENARIO_FORMAT,
        }
    }
}

/// Adds to `may-break` what the file's author could not foresee. `format` is `None` if the file states none.
pub(crate) fn convert_expectations(expect: &mut Expectations, format: Option<u64>, variants: &[Variant]) {
    let predates_outages = format.is_some_and(|format| format < 3) && !expect.names(KEEPS_SERVING);
    for variant in variants {
        if predates_outages {
            expect.may_break.entry(variant.name.clone()).or_default().push(KEEPS_SERVING);
        }
        allow_harmless_late_writes(expect, variant);
    }
}

/// Moves `exclusive-effect` from `broken` to `may-break` if every gate checks versions. Older files expect a
/// harmless late write to be a violation there.
fn allow_harmless_late_writes(expect: &mut Expectations, variant: &Variant) {
    let checks_versions =
        variant.gate.checks_versions() && variant.provider.is_none_or(Gate::checks_versions);
    let Some(broken) = expect.broken.get_mut(&variant.name).filter(|_| checks_versions) else { return };
    if let Some(index) = broken.iter().position(|property| *property == EXCLUSIVE_EFFECT) {
        let property = broken.remove(index);
        expect.may_break.entry(variant.name.clone()).or_default().push(property);
    }
}

/// Whether a file has separate faults for its locks with the role `store` and those with `node`, as it had to up to
/// format 2. Each lock would be hit twice if both words meant the same there.
pub(crate) fn tells_roles_apart(format: u64, faults: &[FaultDraft], variants: &[Variant]) -> bool {
    let is_used = |role: &&str| {
        let mut targets = faults.iter().flat_map(|it| it.what.target().into_iter().chain(it.what.peer()));
        targets.any(|target| target.word().split('-').next() == Some(role))
            && variants.iter().flat_map(|it| it.descriptor.roles).any(|(known, _)| known == role)
    };
    format < 3 && MAIN_ROLES.iter().all(is_used)
}
