//! Simplified deployments of a lock, whose runs need far fewer messages.

use crate::missing::lease_of;
use fencepost_model::{Descriptor, SettingSpec, SettingValue, Settings, Span};
use fencepost_scenario::{Advice, Variant};

/// For leases longer than this, servers send heartbeats less often. Otherwise heartbeats would dominate a run
/// of several hours.
const LONG_LEASE: Span = Span::from_secs(60);

/// For leases longer than this, the search leaves out the replicas. They exchange messages every second,
/// which makes millions in a run of days.
pub(crate) const LONGEST_REPLICATED: Span = Span::from_secs(3_600);

/// The heartbeat and failover timings that are slowed down to save messages if the lease is long. Each
/// setting is raised to the lease divided by the number next to it.
const HEARTBEATS: [(&str, u64); 5] =
    [("heartbeat", 400), ("election-timeout", 80), ("detect", 40), ("promote", 40), ("redirect", 80)];

/// Reduces the lock's replicated log to a single member; `None` if the lock uses no such log.
pub(crate) fn on_one_member(advice: &Advice) -> Option<Advice> {
    let mut alone = advice.clone();
    let settings = &mut alone.variant.settings;
    settings.get("members")?;
    settings.set("members", SettingValue::Number(1));
    Some(alone)
}

/// Removes the replicas, and makes the remaining servers sync every write to disk. A lock that needs replicas
/// becomes the lock `single`.
pub(crate) fn without_replicas(variant: &Variant, single: Descriptor) -> Variant {
    let may_lack = |spec: &SettingSpec| spec.name == "replicas" && spec.kind.check(&0.into()).is_ok();
    let descriptor =
        if variant.descriptor.settings.iter().any(may_lack) { variant.descriptor } else { single };
    let mut settings = Settings::defaults(descriptor.settings);
    for spec in descriptor.settings.iter().filter(|spec| !may_lack(spec)) {
        if let Some(value) = variant.settings.get(spec.name) {
            settings.set(spec.name, value.clone());
        }
    }
    settings.set("persistence", "aof-always".into());
    Variant { descriptor, settings, ..variant.clone() }
}

/// Slows down the servers' heartbeats if the lease is long, to save messages. Redis Sentinel's heartbeat
/// cannot be changed, so a managed failover is simulated instead.
pub(crate) fn with_rare_heartbeats(mut advice: Advice) -> Advice {
    let Some(lease) = lease_of(&advice.variant).filter(|lease| *lease > LONG_LEASE) else { return advice };
    let settings = &mut advice.variant.settings;
    if settings.get("promotion").is_some() {
        settings.set("promotion", "managed".into());
    }
    for (name, parts) in HEARTBEATS {
        let rare = Span(lease.0 / parts).min(Span::from_secs(3600));
        if matches!(settings.get(name), Some(SettingValue::Span(now)) if *now < rare) {
            settings.set(name, SettingValue::Span(rare));
        }
    }
    advice
}
