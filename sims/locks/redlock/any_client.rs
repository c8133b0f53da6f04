//! The data sheet of a client on one or several independent Redis servers, of which only the lease is known.

use super::claims::claims_with;
use super::{DESCRIPTOR, RedlockSettings};
use fencepost_model::{Bounds, Claim, ClaimContext, Descriptor, Features, SettingSpec, Settings, Span};
use fencepost_sim::FixedServers;
use std::sync::LazyLock;

/// The time that such a client has for a free lock once all faults are over. It is that of a service.
const HAND_OVER: Span = Span::from_secs(60);

/// The settings of the servers, the lease, and the holder's renewal, which comes last.
static SETTINGS: LazyLock<[SettingSpec; 4]> = LazyLock::new(|| {
    let spec =
        |name| *RedlockSettings::SPECS.iter().find(|it| it.name == name).expect("a setting of Redlock");
    let renew =
        SettingSpec { about: "time between a holder's calls of `extend`; `0s` for none", ..spec("renew") };
    [spec("ttl"), spec("persistence"), spec("eviction"), renew]
});

/// # Panics
///
/// Panics unless there are 1 to 9 servers.
#[doc(hidden)]
#[track_caller]
pub fn descriptor_of_any_client(servers: usize, extends: bool) -> Descriptor {
    let FixedServers { machines, majority } = FixedServers::of(servers);
    Descriptor {
        name: "redis-client",
        about: "your own client on tokio, with simulated Redis servers",
        features: if extends { features::<true> } else { features::<false> },
        design: DESCRIPTOR.design,
        settings: &SETTINGS[..SETTINGS.len() - usize::from(!extends)],
        roles: &[("store", "one of the independent Redis servers")],
        machines,
        quorum: majority,
        rightful_ends: DESCRIPTOR.rightful_ends,
        claims,
        bounds,
        ..Descriptor::TOKIO_CLIENT
    }
}

fn features<const EXTENDS: bool>(_: &Settings) -> Features {
    Features { extend: EXTENDS, deadline: true, loss_notice: true, ..Features::default() }
}

/// The claims of Redlock, for a client that need not allow for any drift.
fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    claims_with(&RedlockSettings { drift_allowance: 0, ..RedlockSettings::of(context.settings) }, context)
}

fn bounds(settings: &Settings) -> Option<Bounds> {
    let settings = settings.parse_cached(RedlockSettings::of);
    let until_free = settings.ttl + HAND_OVER;
    let hand_over = until_free + settings.silence().unwrap_or_default();
    Some(Bounds { hand_over, dead_holder: until_free, orphan: until_free })
}
