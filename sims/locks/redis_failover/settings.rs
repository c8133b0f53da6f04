//! The settings of the lock on a Redis with replicas: those of the lock on one Redis, and some of
//! its own.

use crate::data_sheet::declare::{PAUSE, TIMEOUT, number};
use crate::data_sheet::unused::Unused;
use crate::redis::RedisSettings;
use crate::stores::kv::RequiredCopies;
#[cfg(feature = "simulator")]
use crate::stores::kv::failover::{FailoverTimes, SentinelSettings};
use fencepost_model::{Plan, SettingSpec, Settings, Span};

words! {
    /// The process that promotes a replica when the primary is silent.
    pub enum PromotedBy {
        /// three Sentinel processes
        Sentinel = "sentinel",
        /// a hosted service, which takes `detect`, `promote` and `redirect`
        Managed = "managed",
    }
}

settings! {
    /// The settings for replication and failover, which this lock adds to those of the single-Redis lock.
    pub struct ReplicaSettings {
        /// number of replicas
        replicas: usize = 2, number(1, 2);
        /// who promotes a replica if the primary does not answer
        promotion: PromotedBy = PromotedBy::Sentinel;
        /// number of replicas that must have the key before an acquire or an extension succeeds (`WAIT`)
        wait: usize = 0, number(0, 2);
        /// how long to wait for these replicas; after that, the lock is released and counts as refused
        wait_timeout: Span = Span::from_millis(100), TIMEOUT;
        /// whether the lock waits even if no replica is connected to the primary
        wait_if_alone: bool = true;
        /// size of the replication backlog in bytes
        backlog: usize = 4_096, number(0, 1_048_576);
        /// whether fencing tokens stay larger than all older ones after a failover
        fence_epoch: bool = false;
        /// Sentinel: number of the three processes that must agree that the primary is down
        sentinel_quorum: usize = 2, number(1, 3);
        /// Sentinel: time without an answer after which the primary counts as down
        down_after: Span = Span::from_secs(1), TIMEOUT;
        /// Sentinel: time-out of a failover; the next one may begin after twice this time
        failover_timeout: Span = Span::from_secs(5), TIMEOUT;
        /// hosted: time without an answer after which the primary counts as dead
        detect: Span = Span::from_secs(1), TIMEOUT;
        /// hosted: time from detecting the failure until a replica is promoted
        promote: Span = Span::from_secs(1), TIMEOUT;
        /// hosted: time from the promotion until clients reach the new primary
        redirect: Span = Span::from_millis(500), PAUSE;
    }
}

/// All settings of the lock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailoverSettings {
    pub redis: RedisSettings,
    pub replicas: ReplicaSettings,
}

impl FailoverSettings {
    /// The settings for scenario files: those of the single-Redis lock, followed by those for replication and
    /// failover.
    pub const SPECS: &'static [SettingSpec] = joined_specs!(RedisSettings, ReplicaSettings);

    pub fn of(settings: &Settings) -> FailoverSettings {
        FailoverSettings { redis: RedisSettings::of(settings), replicas: ReplicaSettings::of(settings) }
    }

    pub(super) fn of_plan(plan: &Plan) -> FailoverSettings {
        plan.variant.settings.parse_cached(FailoverSettings::of)
    }
}

impl ReplicaSettings {
    #[cfg(feature = "simulator")]
    pub fn sentinel(&self) -> SentinelSettings {
        let ReplicaSettings { down_after, failover_timeout, sentinel_quorum, .. } = *self;
        SentinelSettings { down_after, failover_timeout, quorum: sentinel_quorum }
    }

    #[cfg(feature = "simulator")]
    pub fn failover_times(&self) -> FailoverTimes {
        FailoverTimes { detect: self.detect, promote: self.promote, redirect: self.redirect }
    }

    /// The replica acknowledgements (`WAIT`) that an acquire or an extension needs; `None` if `wait` is 0.
    pub fn required_copies(&self) -> Option<RequiredCopies> {
        (self.wait > 0).then_some(RequiredCopies { replicas: self.wait, timeout: self.wait_timeout })
    }

    /// Adds the settings for the other way of promotion.
    pub(crate) fn add_unused(&self, unused: Unused) -> Unused {
        let is_managed = self.promotion == PromotedBy::Managed;
        unused
            .idle(
                is_managed,
                &["sentinel-quorum", "down-after", "failover-timeout"],
                "a hosted service promotes",
            )
            .idle(!is_managed, &["detect", "promote", "redirect"], "Sentinel promotes, and has `down-after`")
    }

    /// Adds every setting for replication, if there are no replicas.
    pub(crate) fn add_all_unused(unused: Unused, applies: bool) -> Unused {
        let names = ReplicaSettings::SPECS.iter().map(|spec| spec.name).filter(|name| *name != "replicas");
        unused.idle(applies, &Vec::from_iter(names), "there are no `replicas`")
    }

    /// The number of servers: the primary and its replicas.
    pub fn servers(&self) -> usize {
        1 + self.replicas
    }
}

/// The settings that the lock ignores or replaces.
pub(crate) fn unused(settings: &Settings) -> Unused {
    let FailoverSettings { redis, replicas } = FailoverSettings::of(settings);
    replicas
        .add_unused(crate::redis::unused(settings))
        .idle(replicas.wait == 0, &["wait-timeout", "wait-if-alone"], "the lock waits for no replica")
        .idle(settings.get("fencing").is_some() && !redis.fencing, &["fence-epoch"], "there is no `fencing`")
}
