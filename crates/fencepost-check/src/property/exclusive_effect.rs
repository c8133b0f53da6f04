//! `exclusive-effect`: the resource accepts no write of an older tenure after an operation of a
//! newer one.
//!
//! Operations of the newer tenure count as soon as they are accepted, reads included. Only conflicting
//! tenures are compared. The newer one is the one that was granted later; tokens do not matter.
//!
//! A write in a transaction is an operation when the gate accepts it. The commit only makes
//! accepted writes visible. It is not an operation of its own, so it is never too late.
//!
//! A gate that checks versions orders the writes itself. Behind it, a late write does damage only if another one
//! has started from the same version.
//!
//! Operations at the provider are judged separately.

use super::{EventSource, Property};
use crate::{Findings, LockState, Rules, Tenure};
use fencepost_model::{
    Access, Event, EventKind, Evidence, Instant, LockId, Mode, OpTag, ResourceEvent, Roster, Site, Slot,
    TenureId, UseCase, property_name,
};
use std::collections::BTreeSet;

/// Checks that no write of an older tenure is accepted after an operation of a newer one.
#[derive(Clone, Debug, Default)]
pub struct ExclusiveEffect {
    marks: Vec<((LockId, Slot, Site), Marks)>,
    /// The versions that updates have started from, where the gate checks versions.
    used_versions: BTreeSet<(LockId, Site, u64)>,
}

/// The high-water marks of one lock or permit: the newest tenures with an accepted operation. Readers are
/// tracked separately, because they do not conflict with each other.
#[derive(Clone, Copy, Debug, Default)]
struct Marks {
    shared: Option<Mark>,
    other: Option<Mark>,
}

/// The first accepted operation of a tenure.
#[derive(Clone, Copy, Debug)]
struct Mark {
    rank: u32,
    tenure: TenureId,
    tag: OpTag,
    at: Instant,
}

impl Property for ExclusiveEffect {
    fn name(&self) -> &'static str {
        property_name::EXCLUSIVE_EFFECT
    }

    fn offered(&self, rules: &Rules, roster: &Roster) -> bool {
        // Different ticks, and different calls, may take effect in any order.
        !rules.features.optimistic && !matches!(roster.use_case, Some(UseCase::Tick | UseCase::ClaimFirst))
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Resource
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if let Some((evidence, tenures)) = self.late_write(event, state) {
            findings.violated(state, evidence, &tenures);
        }
    }
}

impl ExclusiveEffect {
    /// Detects a stale write: one that was accepted after an operation of a newer tenure. If the event is
    /// such a write, returns the evidence and both tenures.
    pub(crate) fn late_write(
        &mut self,
        event: &Event,
        state: &LockState,
    ) -> Option<(Evidence, [TenureId; 2])> {
        let EventKind::Resource(ResourceEvent::Decided { tag, tenure: id, access, accepted: true, .. }) =
            event.kind
        else {
            return None;
        };
        // The tenure always has a `rank` (its position in the order of grants), because an operation requires
        // a successful acquire.
        let (tenure, rank) = state.tenure(id).and_then(|tenure| Some((tenure, tenure.rank?)))?;
        let site = access.site();
        let is_harmless =
            state.rules().checks_versions.contains(&site) && self.is_first_of_version(tenure.lock, access);
        if matches!(access, Access::Commit { .. }) {
            return None;
        }
        let marks = self.marks_of(tenure, site);
        let newest =
            marks.conflicting(tenure.mode).filter(|it| it.tenure != id && state.is_newer(it.tenure, id));
        marks.raise(tenure.mode, Mark { rank, tenure: id, tag, at: event.at }, state);
        let newer = newest.filter(|_| access.is_write() && !is_harmless)?;
        let evidence = Evidence::Inversion {
            site,
            lock: tenure.lock,
            late: tag,
            older: id,
            early: newer.tag,
            newer: newer.tenure,
            early_at: newer.at,
        };
        Some((evidence, [id, newer.tenure]))
    }

    /// Whether no earlier update has started from the version that this operation is based on.
    fn is_first_of_version(&mut self, lock: LockId, access: Access) -> bool {
        match (access, access.completed_from()) {
            (Access::Stage { parent, .. }, _) => !self.used_versions.contains(&(lock, access.site(), parent)),
            (_, Some(parent)) => self.used_versions.insert((lock, access.site(), parent)),
            (_, None) => true,
        }
    }

    fn marks_of(&mut self, tenure: &Tenure, site: Site) -> &mut Marks {
        let place = (tenure.lock, tenure.slot, site);
        let index = match self.marks.iter().position(|(marked, _)| *marked == place) {
            Some(index) => index,
            None => {
                self.marks.push((place, Marks::default()));
                self.marks.len() - 1
            }
        };
        &mut self.marks[index].1
    }
}

impl Marks {
    /// The newest recorded operation that conflicts with an operation in this mode.
    fn conflicting(&self, mode: Mode) -> Option<Mark> {
        let shared = self.shared.filter(|_| mode.conflicts(Mode::Shared));
        shared.into_iter().chain(self.other).max_by_key(|mark| mark.rank)
    }

    fn raise(&mut self, mode: Mode, mark: Mark, state: &LockState) {
        let highest = if mode == Mode::Shared { &mut self.shared } else { &mut self.other };
        if highest.is_none_or(|it| it.tenure != mark.tenure && state.is_newer(mark.tenure, it.tenure)) {
            *highest = Some(mark);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, instant};
    use fencepost_model::{Evidence, Mode, Site, property_name::EXCLUSIVE_EFFECT};

    /// `a1` is the older tenure, and `b1` the newer one.
    fn two_tenures() -> HistoryBuilder {
        HistoryBuilder::new().at("1s").believes("a1").at("2s").believes("b1")
    }

    #[test]
    fn a_write_of_an_older_tenure_after_a_newer_one_is_a_violation() {
        let history = two_tenures().at("3s").writes("b1", 0).at("3500ms").writes("b1", 1);
        let judged = history.at("4s").writes("a1", 2).judged();
        let violation = judged.violation(EXCLUSIVE_EFFECT);
        let Evidence::Inversion { older, newer, early_at, .. } = violation.evidence else {
            panic!("{violation:?}");
        };
        assert_eq!((judged.name(older), judged.name(newer)), ("a1", "b1"));
        assert_eq!((early_at, violation.at), (instant("3s"), instant("4s")), "b1's first write counts");
    }

    #[test]
    fn operations_in_the_order_of_tenures_are_fine() {
        let history = two_tenures().at("3s").reads("a1", 0).writes("a1", 0).reads("b1", 1).writes("b1", 1);
        history.judged().holds(EXCLUSIVE_EFFECT);
    }

    /// An older tenure's write after a newer tenure's read is a violation. An older tenure's late read is
    /// not.
    #[test]
    fn a_newer_read_counts_but_a_late_read_is_harmless() {
        let judged = two_tenures().at("3s").reads("b1", 0).writes("a1", 0).judged();
        assert_eq!(judged.violations(EXCLUSIVE_EFFECT).len(), 1);
        two_tenures().at("3s").writes("b1", 0).reads("a1", 1).judged().holds(EXCLUSIVE_EFFECT);
    }

    #[test]
    fn behind_a_version_check_a_late_write_does_damage_only_if_it_overwrites() {
        let checked = |site| two_tenures().rules(|rules| rules.checks_versions = vec![site]).at("3s");
        let resource = || checked(Site::Resource);
        resource().reads("b1", 0).writes("a1", 0).write_is_refused("b1", 0).judged().holds(EXCLUSIVE_EFFECT);
        resource().writes("b1", 0).reads("a1", 1).writes("a1", 1).judged().holds(EXCLUSIVE_EFFECT);
        resource().stages("b1", 0).commits("b1", 0).stages("a1", 1).judged().holds(EXCLUSIVE_EFFECT);
        checked(Site::Provider).charges("b1", 0).charges("a1", 1).judged().holds(EXCLUSIVE_EFFECT);
        for damaged in [
            resource().writes("b1", 0).writes("a1", 0),
            resource().stages("b1", 0).commits("b1", 0).stages("a1", 0),
            resource().charges("b1", 0).charges("a1", 1),
            checked(Site::Provider).writes("b1", 0).writes("a1", 1),
        ] {
            assert_eq!(damaged.judged().violations(EXCLUSIVE_EFFECT).len(), 1);
        }
    }

    #[test]
    fn a_refused_operation_has_no_effect() {
        let late = two_tenures().at("3s").writes("b1", 0).write_is_refused("a1", 1);
        late.judged().holds(EXCLUSIVE_EFFECT);
        let early = two_tenures().at("3s").write_is_refused("b1", 0).writes("a1", 0);
        early.judged().holds(EXCLUSIVE_EFFECT);
    }

    #[test]
    fn the_provider_is_judged_by_itself() {
        two_tenures().at("3s").writes("b1", 0).charges("a1", 0).judged().holds(EXCLUSIVE_EFFECT);
        two_tenures().at("3s").charges("b1", 0).writes("a1", 0).judged().holds(EXCLUSIVE_EFFECT);
        let refused = two_tenures().at("3s").charges("b1", 0).charge_is_refused("a1", 1);
        refused.judged().holds(EXCLUSIVE_EFFECT);
        let late = two_tenures().at("3s").charges("b1", 0).at("4s").charges("a1", 1).judged();
        assert_eq!(late.violation(EXCLUSIVE_EFFECT).evidence.site(), Site::Provider);
    }

    /// The order in which owners hear of their grants does not matter.
    #[test]
    fn grants_decide_which_tenure_is_newer() {
        let history = || {
            HistoryBuilder::new().at("1s").granted("a1").at("2s").granted("b1").believes("b1").believes("a1")
        };
        history().writes("a1", 0).writes("b1", 1).judged().holds(EXCLUSIVE_EFFECT);
        let inverted = history().writes("b1", 0).writes("a1", 1).judged();
        assert_eq!(inverted.violations(EXCLUSIVE_EFFECT).len(), 1);
    }

    #[test]
    fn shared_tenures_do_not_conflict_but_a_writer_between_them_does() {
        let history = || HistoryBuilder::new().mode(Mode::Shared).at("1s").believes("a1").believes("b1");
        history().writes("b1", 0).writes("a1", 1).judged().holds(EXCLUSIVE_EFFECT);
        let history = history().mode(Mode::Exclusive).believes("c1");
        let judged = history.writes("c1", 0).writes("a1", 1).judged();
        assert_eq!(judged.violations(EXCLUSIVE_EFFECT).len(), 1, "the writer c1 conflicts with a1");
    }

    /// The older writer changes data that the newer reader has already based its work on.
    #[test]
    fn an_older_writer_may_not_write_after_a_newer_reader_has_read() {
        let history =
            || HistoryBuilder::new().at("1s").believes("a1").mode(Mode::Shared).at("2s").believes("b1");
        let judged = history().reads("b1", 0).at("3s").writes("a1", 0).judged();
        assert_eq!(judged.violations(EXCLUSIVE_EFFECT).len(), 1);
        history().writes("a1", 0).at("3s").reads("b1", 1).judged().holds(EXCLUSIVE_EFFECT);
    }

    #[test]
    fn permits_are_compared_on_their_slot_only() {
        let history = || HistoryBuilder::new().mode(Mode::Permit).slot(1).at("1s").believes("a1");
        history().slot(2).believes("b1").writes("b1", 0).writes("a1", 1).judged().holds(EXCLUSIVE_EFFECT);
        let same = history().believes("b1").writes("b1", 0).writes("a1", 1).judged();
        assert_eq!(same.violations(EXCLUSIVE_EFFECT).len(), 1);
    }

    /// A transaction's write can be stale, but its commit cannot: it only makes visible what the gate has
    /// already accepted.
    #[test]
    fn a_write_in_a_transaction_can_be_stale_but_its_commit_cannot() {
        let history = || two_tenures().at("3s");
        let early = history().stages("a1", 0).reads("b1", 0).at("4s").commits("a1", 0);
        early.judged().holds(EXCLUSIVE_EFFECT);
        let late = history().reads("b1", 0).at("4s").stages("a1", 0).commits("a1", 0).judged();
        assert_eq!(late.violations(EXCLUSIVE_EFFECT).len(), 1);
        let newer = history().stages("b1", 0).at("4s").stages("a1", 1).judged();
        assert_eq!(newer.violations(EXCLUSIVE_EFFECT).len(), 1, "a newer write counts before its commit");
    }
}
