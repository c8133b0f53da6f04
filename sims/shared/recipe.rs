//! Shared code for semaphores and read-write locks, which reuse the simulated servers of the corresponding
//! mutex.

use crate::data_sheet::declare::number;
use fencepost_model::property_name::{CAPACITY, EXCLUSIVE_BELIEF, FAIR, FENCING, is_operation_property};
use fencepost_model::{Claim, Descriptor, Features, SettingSpec, Settings};

settings! {
    /// The setting that every semaphore has.
    pub struct SemaphoreSettings {
        /// how many owners may hold the semaphore at the same time
        permits: usize = 2, number(1, 1_000);
    }
}

pub(crate) fn permits(settings: &Settings) -> usize {
    SemaphoreSettings::of(settings).permits
}

/// Lists the settings of a semaphore or read-write lock: its `own` settings, then those of the underlying
/// mutex that are not named in `left_out`.
pub(crate) fn settings_with(
    own: &[SettingSpec],
    mutex: &Descriptor,
    left_out: &[&str],
) -> &'static [SettingSpec] {
    let kept = mutex.settings.iter().filter(|spec| !left_out.contains(&spec.name));
    Vec::from_iter(own.iter().chain(kept).copied()).leak()
}

pub(crate) fn semaphore_features(mutex: &Descriptor, settings: &Settings) -> Features {
    let permits = Some(permits(settings));
    Features { permits, tokens: false, status: false, fair: false, ..(mutex.features)(settings) }
}

/// Derives a semaphore's claims from those of the underlying mutex. `exclusive-belief` becomes `capacity`;
/// claims about data, fairness and fencing are dropped.
pub(crate) fn semaphore_claims(mut claims: Vec<Claim>) -> Vec<Claim> {
    claims.retain(|it| !is_operation_property(it.property) && ![FAIR, FENCING].contains(&it.property));
    for claim in claims.iter_mut().filter(|claim| claim.property == EXCLUSIVE_BELIEF) {
        claim.property = CAPACITY;
    }
    claims
}

pub(crate) fn read_write_features(mutex: &Descriptor, settings: &Settings) -> Features {
    Features { shared: true, tokens: false, status: false, ..(mutex.features)(settings) }
}

pub(crate) fn without_fencing(mut claims: Vec<Claim>) -> Vec<Claim> {
    claims.retain(|claim| claim.property != FENCING);
    claims
}
