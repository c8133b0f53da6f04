//! Decides whether somebody else's lease is over, without the clocks of the holder or the nodes.
//!
//! A contender starts timing a version once a majority has reported it, or has promised not to accept it any
//! more. Each renewal writes a new version. So if the contender still sees the same version a whole lease
//! later, on its own monotonic clock, that lease has expired. Source: the DynamoDB lock client waits for an
//! unchanged record version in the same way,
//! <https://aws.amazon.com/blogs/database/building-distributed-locks-with-the-dynamodb-lock-client/>.

use super::{QuorumDefect, QuorumSettings};
use crate::stores::register::Version;
use fencepost_model::Mono;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The number of recent versions to remember for each register.
const HISTORY_LIMIT: usize = 8;

/// The register versions that a contender has seen while others held the lock, used to time their leases.
#[derive(Default)]
pub(super) struct ObservedVersions {
    by_key: BTreeMap<Arc<str>, Vec<ObservedVersion>>,
}

#[derive(Clone, Copy)]
struct ObservedVersion {
    version: Version,
    /// When this client started timing the version's lease; `None` until a majority has confirmed the
    /// version.
    since: Option<Mono>,
    /// The number of times the version was seen on only a minority of nodes.
    minority_reads: u32,
}

/// Whether another holder's lease has expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LeaseJudgement {
    /// The lease may still be valid.
    Wait,
    /// The lease has expired.
    Over,
    /// The version was repeatedly seen on only a minority of nodes. A prepare phase is needed before its
    /// lease can be timed.
    Unsettled,
}

impl ObservedVersions {
    /// Records that a majority has confirmed a version, and returns whether its lease has expired.
    pub fn seen_on_majority(
        &mut self,
        key: &Arc<str>,
        version: Version,
        now: Mono,
        settings: &QuorumSettings,
    ) -> LeaseJudgement {
        let entry = self.entry(key, version, settings);
        let since = *entry.since.get_or_insert(now);
        if now >= since + settings.lease_expiry_wait() { LeaseJudgement::Over } else { LeaseJudgement::Wait }
    }

    /// Records that only a minority of nodes reported a version, and returns whether its lease has expired.
    pub fn seen_on_minority(
        &mut self,
        key: &Arc<str>,
        version: Version,
        now: Mono,
        settings: &QuorumSettings,
    ) -> LeaseJudgement {
        let entry = self.entry(key, version, settings);
        if entry.since.is_some() {
            return self.seen_on_majority(key, version, now, settings);
        }
        entry.minority_reads += 1;
        if entry.minority_reads > 1 { LeaseJudgement::Unsettled } else { LeaseJudgement::Wait }
    }

    fn entry(&mut self, key: &Arc<str>, version: Version, settings: &QuorumSettings) -> &mut ObservedVersion {
        let observed = self.by_key.entry(key.clone()).or_default();
        let same = |entry: &ObservedVersion| {
            entry.version == version
                || settings.has(QuorumDefect::RenewalNotNoticed) && entry.version.content == version.content
        };
        let index = observed.iter().position(same).unwrap_or_else(|| {
            if observed.len() == HISTORY_LIMIT {
                observed.remove(0);
            }
            observed.push(ObservedVersion { version, since: None, minority_reads: 0 });
            observed.len() - 1
        });
        &mut observed[index]
    }
}

#[cfg(test)]
mod tests {
    use super::super::QuorumDefect;
    use super::*;
    use fencepost_model::{Settings, Span, StoreValue};

    fn settings() -> QuorumSettings {
        let mut settings = Settings::default();
        settings.set("ttl", fencepost_model::SettingValue::Span(Span::from_secs(2)));
        QuorumSettings::of(&settings)
    }

    fn version(number: u64) -> Version {
        Version { number, content: Some(StoreValue::Opaque(7)) }
    }

    fn at(millis: u64) -> Mono {
        Mono(0) + Span::from_millis(millis)
    }

    #[test]
    fn a_lease_expires_when_its_version_stays_unchanged_for_a_full_ttl() {
        let (mut observed, key) = (ObservedVersions::default(), Arc::from("orders"));
        let mut see =
            |number, millis| observed.seen_on_majority(&key, version(number), at(millis), &settings());
        assert_eq!(see(1, 10_000), LeaseJudgement::Wait);
        assert_eq!(see(1, 12_003), LeaseJudgement::Wait, "the allowance counts twice");
        assert_eq!(see(1, 12_004), LeaseJudgement::Over);
        assert_eq!(see(2, 12_005), LeaseJudgement::Wait, "a renewal begins a lease of its own");
    }

    #[test]
    fn a_version_on_too_few_nodes_counts_for_nothing() {
        let (mut observed, key) = (ObservedVersions::default(), Arc::from("orders"));
        let lease = settings();
        assert_eq!(observed.seen_on_minority(&key, version(1), at(0), &lease), LeaseJudgement::Wait);
        assert_eq!(observed.seen_on_minority(&key, version(1), at(5_000), &lease), LeaseJudgement::Unsettled);
        assert_eq!(observed.seen_on_majority(&key, version(1), at(5_001), &lease), LeaseJudgement::Wait);
        assert_eq!(observed.seen_on_minority(&key, version(1), at(8_000), &lease), LeaseJudgement::Over);
    }

    /// With the defect `renewal-not-noticed`, a contender considers a renewed lease expired.
    #[test]
    fn a_contender_that_looks_at_the_holder_does_not_notice_renewals() {
        let (mut observed, key) = (ObservedVersions::default(), Arc::from("orders"));
        let lease = settings().with(QuorumDefect::switches(&["renewal-not-noticed".to_owned()]));
        assert_eq!(observed.seen_on_majority(&key, version(1), at(0), &lease), LeaseJudgement::Wait);
        assert_eq!(observed.seen_on_majority(&key, version(2), at(3_000), &lease), LeaseJudgement::Over);
    }
}
