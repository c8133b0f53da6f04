//! Draws the worlds in which a holder's work hangs beyond the lock's limit on renewal. Other worlds last only a few leases.

use super::dice::Dice;
use super::frame::ordinary_latency;
use super::{triggers, workload};
use crate::subject::Subject;
use fencepost_model::{Distribution, Fault, PacketFault, Span, TriggerEvent, WorkloadPlan};
use fencepost_scenario::Vocabulary;
use fencepost_scenario::drawn::{Conditions, TargetSpec, Timing};

/// One in this many worlds of a lock with such a limit has a long hang.
const SHARE: u64 = 25;
/// The renewals of a longer limit do not fit into one run.
const MOST_LEASES: u64 = 1_000;

/// `None` unless the lock limits its renewal, and the world with this number is such a world.
pub(super) fn conditions(subject: &Subject, vocabulary: &Vocabulary, number: u64) -> Option<Conditions> {
    let (lease, limit) = (subject.lease()?, subject.features.service_level?.max_hold?);
    if subject.is_real() || !number.is_multiple_of(SHARE) || limit > lease.saturating_mul(MOST_LEASES) {
        return None;
    }
    let dice = Dice::new(number);
    // A failed renewal may make the lock count its limit anew.
    let length = limit.saturating_mul(2) + lease.saturating_mul(4);
    let hang =
        Fault::Hang { who: TargetSpec::Holder, hold: Distribution::constant(length), background: false };
    let mut faults = vec![(triggers::on(TriggerEvent::Acquired, Span::ZERO), hang)];
    if dice.one_in(2) {
        let kind = dice.pick(&["extend", "extend-reply"]).to_owned();
        let nth = dice.between(1, (limit.0 / lease.0).max(1) * 3) as u32;
        faults.push((Timing::Implied, Fault::Message { kind, nth, client: None, effect: PacketFault::Lose }));
    }
    let workload = WorkloadPlan { per_owner: Some(1), ..workload::plain(subject, vocabulary) };
    let latency = dice.up_to(ordinary_latency(subject));
    Some(Conditions { length, clients: 1, owners: 1, latency, sync: None, workload, faults })
}
