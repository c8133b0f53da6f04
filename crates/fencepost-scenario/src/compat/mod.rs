//! Keeps files that were written for earlier releases passing.

mod methods;

use crate::draft::FaultDraft;
use crate::servers::MAIN_ROLES;
use crate::{SCENARIO_FORMAT, Scenario, Variant};
use fencepost_model::compat::{FIRST_LOCKS, NEWER_PROPERTIES};
use fencepost_model::property_name::KEEPS_SERVING;
use fencepost_model::{FaultKind, PLAN_FORMAT, Plan};

impl Scenario {
    /// An older file that repeats one run keeps the rules under which that run was found.
    pub(crate) fn plan_format(&self) -> u32 {
        match self.format {
            ..=3 if self.repeats_one_run() => 2,
            4 if self.repeats_one_run() => 3,
            5 if self.repeats_one_run() => 4,
            _ => PLAN_FORMAT,
        }
    }

    /// The format that a file needs in order to repeat this plan under the plan's own rules.
    #[doc(hidden)]
    pub fn format_to_repeat(plan: &Plan) -> u32 {
        match plan.format {
            ..=2 => 3,
            3 => 4,
            4 => 5,
            _ => SCENARIO_FORMAT,
        }
    }

    /// Lets the properties that are newer than the file break without failing it. Does nothing if the file shows
    /// that it is not that old: by its `format`, or by naming such a property, a newer lock or a newer fault.
    ///
    /// `is_shipped` says whether a lock is one of ours. The age of a user's own lock is unknown.
    #[doc(hidden)]
    pub fn excuse_newer_properties(&mut self, is_shipped: &dyn Fn(&str) -> bool) {
        self.expect.predates_outages = self.format < 3 && !self.expect.names(KEEPS_SERVING);
        let mut locks = self.own_variants().iter().map(|variant| variant.descriptor.name);
        let knows_them = self.format > 1
            || !self.expect.predates_outages
            || NEWER_PROPERTIES.iter().any(|property| self.expect.names(property))
            || locks.any(|lock| is_shipped(lock) && !FIRST_LOCKS.contains(&lock))
            || self.fault_kinds().contains(&FaultKind::Hang);
        self.expect.is_old = !knows_them;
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
