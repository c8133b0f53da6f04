//! The data sheet of the lock on a replicated log: its features, settings, servers and claims.

use super::claims::claims;
use super::settings::Waiting;
use super::{RaftDefect, RaftSettings};
use fencepost_model::{Bounds, Descriptor, EndReason, Features, MachineSpec, ServiceLevel, Settings, Span};

pub const DESCRIPTOR: Descriptor = Descriptor {
    name: "raft",
    about: "a lock on a replicated log (Raft), as in etcd, Consul or Hazelcast: a majority agrees on each change",
    not_modelled: "changes of membership, transfer of leadership, reads from followers",
    libraries: |settings| match RaftSettings::of(settings).lease_entries() {
        Some(_) => &[],
        None => &["`FencedLock` of Hazelcast's CP subsystem"],
    },
    features,
    settings: RaftSettings::SPECS,
    defects: RaftDefect::SPECS,
    roles: &[("store", "one of the servers"), ("leader", "the leader at the time of the fault")],
    machines: |settings| MachineSpec::numbered("raft", "store", RaftSettings::of(settings).members),
    quorum: |_| 1,
    // `Expired` is omitted on purpose: a grant lasts for its promised time, even if the leader expires it
    // earlier. A lease counted in log entries has no end that the owner could foresee.
    rightful_ends: &[EndReason::Released],
    claims,
    bounds,
    tolerances: |_| Vec::new(),
};

fn features(settings: &Settings) -> Features {
    let service_level = service_level(settings);
    let settings = RaftSettings::of(settings);
    Features {
        tokens: true,
        deadline: settings.lease_entries().is_none(),
        extend: true,
        service_level,
        loss_notice: settings.renew.is_some() && settings.loss_notice,
        status: true,
        fair: settings.waiting == Waiting::Queue,
        reentrant: settings.reentrant,
        datagrams: true,
        ..Features::default()
    }
}

fn bounds(settings: &Settings) -> Option<Bounds> {
    let settings = RaftSettings::of(settings);
    // Worst case: a split vote forces a second election, and both take the longest time-out.
    let election = settings.election_timeout.saturating_mul(4);
    // Worst case for finding the leader: one failed request to every member.
    let found = (settings.command_timeout + settings.retry_max).saturating_mul(settings.members);
    let second = Span::from_secs(1);
    // Progress has no time limit if leases are counted in log entries: nobody knows how soon entries come.
    settings.lease_entries().is_none().then(|| Bounds {
        hand_over: election + found + second,
        // A new leader restarts the lease's timer.
        dead_holder: election + settings.server_lease() + settings.ttl.millionths(10_000) + second,
        // Allows for one retry of the clean-up.
        orphan: election + found.saturating_mul(2) + second,
    })
}

fn service_level(settings: &Settings) -> Option<ServiceLevel> {
    let (recovery, settings) = (bounds(settings)?.hand_over, RaftSettings::of(settings));
    Some(ServiceLevel { renewal: settings.renew, ..ServiceLevel::of_lease(settings.validity(), recovery) })
}
