//! Optimistic concurrency: no lock, and a resource that refuses updates of an old version.

use crate::shared::owner_claims::{always, owner_claims};
use crate::shared::system_parts::{SystemParts, Systems};
use crate::trivial::none;
use fencepost_model::property_name::{PROGRESS, WELL_BEHAVED};
use fencepost_model::{Bounds, Claim, ClaimContext, Descriptor, Features, Span};

pub(crate) const SYSTEMS: Systems = &[shipped];

/// The time limit for progress. Its value is arbitrary, because without a lock nobody waits.
const AT_ONCE: Span = Span::from_secs(1);

pub const DESCRIPTOR: Descriptor = Descriptor {
    name: "optimistic",
    about: "no lock: everybody works at once, and the resource refuses an update if the version has changed",
    not_modelled: "back-off after a conflict, and updates of several rows",
    features: |_| Features { optimistic: true, ..Features::default() },
    claims,
    bounds: |_| Some(Bounds { hand_over: AT_ONCE, dead_holder: AT_ONCE, orphan: AT_ONCE }),
    ..Descriptor::EMPTY
};

/// The built-in optimistic concurrency system. It reuses the no-op lock `none`, with different claims.
pub fn shipped() -> SystemParts {
    SystemParts { descriptor: DESCRIPTOR, ..none() }
}

fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    [owner_claims(&[], context), vec![always(PROGRESS), always(WELL_BEHAVED)]].concat()
}
