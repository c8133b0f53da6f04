//! Finds the figures that an advice file leaves out although the answer depends on them.

use fencepost_model::{Hazard, SettingValue, Span};
use fencepost_scenario::{Advice, Variant};
use serde::{Deserialize, Serialize};

/// A figure that the advice depends on, but that the advice file leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MissingFigure {
    /// The time for which the lock is held: `holds`.
    Holds,
    /// How the store is deployed, such as its replication and persistence. `deployment` lists the missing
    /// keys.
    Deployment,
}

/// The keys about the store's deployment that the advice file lacks, and that are needed to judge a failover.
pub fn deployment(advice: &Advice) -> Vec<&'static str> {
    let variant = &advice.variant;
    let is_implied = |key: &str| advice.implied.as_ref().is_some_and(|(implied, _)| *implied == key);
    let is_stated = |key: &str| {
        advice.line_of(&format!("lock.{key}")).is_some() || advice.overrides(key) || is_implied(key)
    };
    if variant.settings.get("replication").is_some() {
        // Ask about a connection pooler only if the lock is tied to the database session.
        let is_of_session = is_set_to(variant, "scope", "session");
        let keys = ["replication"].into_iter().chain(is_of_session.then_some("pooler"));
        return keys.filter(|key| !is_stated(key)).collect();
    }
    let loses_data = !["aof-always", "silent"].iter().any(|mode| is_set_to(variant, "persistence", *mode));
    if variant.settings.get("mount").is_some() && !is_stated("mount") {
        return vec!["mount"];
    }
    // If the known settings already show that a failover loses locks, ask for no others.
    let is_lost = has_replicas(variant) || is_stated("persistence") && loses_data;
    if is_lost || variant.settings.get("persistence").is_none() {
        return Vec::new();
    }
    let option = |key: &str| {
        let preset = variant.preset.as_ref().map(|chosen| chosen.preset.options);
        preset.is_some_and(|options| options.iter().any(|option| option.spec.name == key))
    };
    let is_one_server = (variant.descriptor.machines)(&variant.settings).len() == 1;
    let mut keys = Vec::new();
    // Several servers are taken to have no replicas, unless the file speaks of a promotion.
    let promotes = advice.line_of("environment.failover.promote").is_some();
    let may_have_replicas = option("replicas") || variant.settings.get("replicas").is_some() && promotes;
    if (is_one_server || promotes) && may_have_replicas && !is_stated("replicas") {
        keys.push("replicas");
    }
    if !is_stated("persistence") {
        keys.push("persistence");
    }
    keys
}

/// Whether the store has a replica that can take over.
pub(crate) fn has_replicas(variant: &Variant) -> bool {
    (variant.descriptor.machines)(&variant.settings).iter().any(|machine| machine.role == "replica")
}

/// The figure that the user must add to the advice file before this hazard can be judged; `None` if nothing
/// is missing. `is_settled` means that the hold time cannot change the result.
pub(crate) fn missing(advice: &Advice, hazard: Hazard, is_settled: bool) -> Option<MissingFigure> {
    match hazard {
        Hazard::Failover => (!deployment(advice).is_empty()).then_some(MissingFigure::Deployment),
        Hazard::Death => None,
        _ => (advice.environment.holds.is_none() && !is_settled && lease_can_end_mid_work(advice))
            .then_some(MissingFigure::Holds),
    }
}

/// Whether the lease can end while the owner works: it is not renewed, and the owner does not stop.
pub(crate) fn lease_can_end_mid_work(advice: &Advice) -> bool {
    let variant = &advice.variant;
    lease_of(variant).is_some() && !is_renewed(variant) && !stops_at_deadline(advice)
}

pub(crate) fn stops_at_deadline(advice: &Advice) -> bool {
    advice.obeys_deadline && advice.variant.features().deadline
}

/// Whether the lease is renewed in the background. A query that comes after the idle time-out renews nothing.
pub(crate) fn is_renewed(variant: &Variant) -> bool {
    let idle_timeout = span_of(variant, "idle-timeout").filter(|timeout| *timeout > Span::ZERO);
    let is_in_time = |every: Span| every > Span::ZERO && idle_timeout.is_none_or(|timeout| every < timeout);
    variant.features().keep_alive || span_of(variant, "renew").is_some_and(is_in_time)
}

/// The time after which the store removes the lock; `None` if it has no expiry.
pub(crate) fn lease_of(variant: &Variant) -> Option<Span> {
    let expires = !is_set_to(variant, "expiry", false);
    let idle_timeout = || span_of(variant, "idle-timeout").filter(|timeout| *timeout > Span::ZERO);
    span_of(variant, "ttl").filter(|_| expires).or_else(idle_timeout)
}

/// The value of a setting that is a time; `None` if the lock has no such setting.
pub(crate) fn span_of(variant: &Variant, name: &str) -> Option<Span> {
    if let SettingValue::Span(span) = variant.settings.get(name)? { Some(*span) } else { None }
}

/// Whether the lock has this setting, with this value.
pub(crate) fn is_set_to(variant: &Variant, name: &str, value: impl Into<SettingValue>) -> bool {
    variant.settings.get(name) == Some(&value.into())
}
