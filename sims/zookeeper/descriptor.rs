//! The data sheet of the mutex on ZooKeeper: its features, settings, servers and claims.

use super::claims::claims;
use super::settings::StopAt;
use super::tolerance::tolerances;
use super::{ZooKeeperDefect, ZooKeeperSettings};
use crate::session::progress_bounds;
use fencepost_model::{Bounds, Descriptor, EndReason, Features, MachineSpec, ServiceLevel, Settings};

pub const DESCRIPTOR: Descriptor = Descriptor {
    name: "zookeeper",
    about: "Curator's mutex on ZooKeeper: an ephemeral sequential node for each contender, served in their order",
    not_modelled: "followers that serve clients, containers and other kinds of nodes",
    libraries: |_| &["`InterProcessMutex` of Apache Curator"],
    features,
    settings: ZooKeeperSettings::SPECS,
    defects: ZooKeeperDefect::SPECS,
    roles: &[("store", "a ZooKeeper server"), ("leader", "the server that leads when the fault fires")],
    machines: |settings| MachineSpec::numbered("zookeeper", "store", ZooKeeperSettings::of(settings).members),
    quorum: |_| 1,
    rightful_ends: &[EndReason::Released, EndReason::SessionEnded],
    claims,
    bounds,
    tolerances,
};

fn features(settings: &Settings) -> Features {
    Features {
        tokens: true,
        extend: true,
        service_level: service_level(settings),
        status: true,
        loss_notice: ZooKeeperSettings::of(settings).stop_at != StopAt::Never,
        fair: true,
        reentrant: ZooKeeperSettings::of(settings).reentrant,
        keep_alive: true,
        datagrams: true,
        ..Features::default()
    }
}

fn bounds(settings: &Settings) -> Option<Bounds> {
    let settings = ZooKeeperSettings::of(settings);
    let (log, rules) = (settings.log(), settings.session_rules());
    Some(progress_bounds(&log, &rules, settings.members, settings.command_timeout))
}

fn service_level(settings: &Settings) -> Option<ServiceLevel> {
    let (recovery, settings) = (bounds(settings)?.hand_over, ZooKeeperSettings::of(settings));
    Some(
        ServiceLevel::of_lease(settings.read_timeout(), recovery)
            .renewed_every(settings.session_rules().renewal),
    )
}
