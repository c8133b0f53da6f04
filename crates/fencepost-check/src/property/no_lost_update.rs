//! `no-lost-update`: no two accepted writes start from the same version. Otherwise the first one's
//! update is lost.
//!
//! A write that is applied twice counts as two updates. A transaction counts as one update when it is
//! committed, and not at all if it is rolled back.
//!
//! For a provider, the property says that no job is done twice. A job is identified by the version
//! that the accompanying update starts from.

use super::{EventSource, Property};
use crate::{Findings, LockState};
use fencepost_model::{Event, Evidence, LockId, OpTag, Roster, Site, TenureId, property_name};
use std::collections::BTreeMap;

/// Checks that no two accepted writes start from the same version.
#[derive(Clone, Debug, Default)]
pub struct NoLostUpdate {
    writes: BTreeMap<(LockId, Site), Vec<Write>>,
}

#[derive(Clone, Copy, Debug)]
struct Write {
    parent: u64,
    tag: OpTag,
    tenure: TenureId,
}

impl Property for NoLostUpdate {
    fn name(&self) -> &'static str {
        property_name::NO_LOST_UPDATE
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Resource
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((tag, tenure, lock, access)) = event.accepted() else { return };
        let (site, Some(parent)) = (access.site(), access.completed_from()) else { return };
        let write = Write { parent, tag, tenure };
        if let Some(first) = self.earlier_write((lock, site), write) {
            let evidence = Evidence::LostUpdate {
                site,
                lock,
                parent,
                first: first.tag,
                first_tenure: first.tenure,
                second: tag,
                second_tenure: tenure,
            };
            findings.violated(state, evidence, &[first.tenure, tenure]);
        }
    }
}

impl NoLostUpdate {
    /// Returns an earlier write that started from the same version as `write`, which means a lost update. If
    /// there is none, records `write`. Versions rise, so it usually goes to the end of the sorted list.
    fn earlier_write(&mut self, place: (LockId, Site), write: Write) -> Option<Write> {
        let writes = self.writes.entry(place).or_default();
        if writes.last().is_none_or(|last| last.parent < write.parent) {
            writes.push(write);
            return None;
        }
        match writes.binary_search_by_key(&write.parent, |write| write.parent) {
            Ok(index) => Some(writes[index]),
            Err(index) => {
                writes.insert(index, write);
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::{Evidence, Site, property_name::NO_LOST_UPDATE};

    fn two_tenures() -> HistoryBuilder {
        HistoryBuilder::new().at("1s").believes("a1").believes("b1")
    }

    #[test]
    fn two_writes_from_one_version_lose_an_update() {
        let judged = two_tenures().writes("a1", 4).writes("b1", 4).judged();
        let violation = judged.violation(NO_LOST_UPDATE);
        let Evidence::LostUpdate { parent, first_tenure, second_tenure, .. } = violation.evidence else {
            panic!("{violation:?}");
        };
        assert_eq!(parent, 4);
        assert_eq!((judged.name(first_tenure), judged.name(second_tenure)), ("a1", "b1"));
    }

    #[test]
    fn a_chain_of_versions_loses_nothing() {
        two_tenures().writes("a1", 0).writes("b1", 1).writes("a1", 2).judged().holds(NO_LOST_UPDATE);
    }

    #[test]
    fn a_loss_is_found_behind_later_versions() {
        let judged = two_tenures().writes("a1", 7).writes("a1", 3).writes("a1", 9).writes("b1", 3).judged();
        assert_eq!(judged.violations(NO_LOST_UPDATE).len(), 1);
    }

    #[test]
    fn a_write_applied_twice_is_two_updates_and_a_refused_one_is_none() {
        let twice = two_tenures().writes("a1", 0).duplicated().judged();
        assert_eq!(twice.violations(NO_LOST_UPDATE).len(), 1);
        two_tenures().writes("a1", 0).write_is_refused("b1", 0).judged().holds(NO_LOST_UPDATE);
    }

    #[test]
    fn a_job_that_is_done_twice_is_one_too_many() {
        let once = two_tenures().charges("a1", 4).writes("a1", 4).charges("b1", 5).writes("b1", 5);
        once.judged().holds(NO_LOST_UPDATE);
        let refused = two_tenures().charges("a1", 4).charge_is_refused("b1", 4);
        refused.judged().holds(NO_LOST_UPDATE);
        let twice = two_tenures().charges("a1", 4).charges("b1", 4).judged();
        assert_eq!(twice.violation(NO_LOST_UPDATE).evidence.site(), Site::Provider);
        let lost = two_tenures().writes("a1", 4).charges("b1", 4).writes("b1", 4).judged();
        assert_eq!(lost.violation(NO_LOST_UPDATE).evidence.site(), Site::Resource);
    }

    #[test]
    fn each_site_has_a_violation_of_its_own() {
        let both = two_tenures().charges("a1", 4).writes("a1", 4).charges("b1", 4).writes("b1", 4);
        let claimed = both.claim(NO_LOST_UPDATE, &[&[]]).judged();
        let sites: Vec<Site> =
            claimed.violations(NO_LOST_UPDATE).iter().map(|violation| violation.evidence.site()).collect();
        assert_eq!(sites, [Site::Provider, Site::Resource]);
    }

    #[test]
    fn in_a_transaction_an_update_is_what_is_committed() {
        let both = || two_tenures().stages("a1", 4).stages("b1", 4);
        both().commits("a1", 4).judged().holds(NO_LOST_UPDATE);
        let lost = both().commits("a1", 4).at("2s").commits("b1", 4).judged();
        assert_eq!(lost.violation(NO_LOST_UPDATE).at, crate::history_builder::instant("2s"));
    }
}
