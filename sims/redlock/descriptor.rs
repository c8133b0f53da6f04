//! The data sheet of Redlock: its features, settings, servers and claims.

use super::claims::claims;
use super::tolerance::tolerances;
use super::{RedlockDefect, RedlockSettings};
use fencepost_model::{Bounds, Descriptor, EndReason, Features, MachineSpec, ServiceLevel, Settings, Span};

pub const DESCRIPTOR: Descriptor = Descriptor {
    name: "redlock",
    about: "Redlock: the same key on a majority of independent Redis servers",
    not_modelled: "what the model of one Redis leaves out",
    libraries: |_| &["redsync", "node-redlock"],
    features,
    settings: RedlockSettings::SPECS,
    defects: RedlockDefect::SPECS,
    roles: &[("node", "one of the independent Redis processes that vote")],
    machines,
    quorum: |settings| RedlockSettings::of(settings).quorum() as usize,
    // `Expired` is missing on purpose, as for one Redis: by its wall clock, a node may expire its
    // key before the promised time is over.
    rightful_ends: &[EndReason::Released],
    claims,
    bounds,
    tolerances,
};

fn features(settings: &Settings) -> Features {
    let service_level = service_level(settings);
    let settings = RedlockSettings::of(settings);
    let loss_notice = settings.renew.is_some() && settings.loss_notice;
    Features { deadline: true, extend: true, service_level, loss_notice, ..Features::default() }
}

fn machines(settings: &Settings) -> Vec<MachineSpec> {
    let nodes = 1..=RedlockSettings::of(settings).nodes;
    nodes.map(|number| MachineSpec { name: format!("node-{number}"), role: "node" }).collect()
}

/// Number of attempts in a row that contenders may spoil for each other.
const TRIES: u64 = 10;

/// Returns `None` if all contenders retry after the same pause: then they may split the votes for
/// ever.
fn bounds(settings: &Settings) -> Option<Bounds> {
    let settings = RedlockSettings::of(settings);
    // An attempt and its clean-up.
    let exchange = settings.node_timeout.saturating_mul(2);
    let asking = exchange.saturating_mul(settings.sequential_requests());
    settings.has_random_retries().then(|| Bounds {
        hand_over: (settings.retry_max + asking).saturating_mul(TRIES)
            + settings.silence().unwrap_or_default(),
        // The lease on a slow clock, the expiry cycle, and messages that are still under way.
        dead_holder: settings.ttl + settings.ttl.millionths(10_000) + Span::from_secs(1) + exchange,
        // A clean-up that tried just before its node came back.
        orphan: settings.pace().slowest + exchange.saturating_mul(2),
    })
}

fn service_level(settings: &Settings) -> Option<ServiceLevel> {
    let settings = RedlockSettings::of(settings);
    let recovery = settings.longest_acquire() + settings.silence().unwrap_or_default();
    Some(ServiceLevel { renewal: settings.renew, ..ServiceLevel::of_lease(settings.validity(), recovery) })
}
