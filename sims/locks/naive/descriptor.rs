//! The data sheet of the naive majority lock: its features, settings, servers and claims.

use super::NaiveSettings;
use super::claims::claims;
use fencepost_model::{Descriptor, Design, EndReason, Features, LeaseClock, MachineSpec, Settings};

pub const DESCRIPTOR: Descriptor = Descriptor {
    name: "naive-quorum",
    about: "a key on a majority of independent servers, with neither a lease nor a consensus protocol",
    not_modelled: "what `redis` leaves out",
    design,
    features: |_| Features { status: true, ..Features::default() },
    settings: NaiveSettings::SPECS,
    roles: &[("node", "one of the servers")],
    machines: |settings| MachineSpec::numbered("node", "node", NaiveSettings::of(settings).nodes as u64),
    quorum: |settings| NaiveSettings::of(settings).majority(),
    rightful_ends: &[EndReason::Released],
    claims,
    // Progress has no time limit: votes can stay split forever, and a dead holder's keys never expire.
    bounds: |_| None,
    ..Descriptor::EMPTY
};

fn design(settings: &Settings) -> Option<Design> {
    Some(Design { kept: NaiveSettings::of(settings).persistence.storage(), lease: LeaseClock::None })
}
