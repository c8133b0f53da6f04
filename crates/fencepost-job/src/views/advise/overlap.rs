//! Calculates for how long two owners may hold the lock at once.

use super::AdviceResult;
use crate::margins::hazard_result::HazardResult;
use crate::margins::headroom::{Headroom, MeasuredTolerance};
use crate::missing::{is_renewed, is_set_to, lease_of, stops_at_deadline};
use fencepost_explore::margin::Axis;
use fencepost_model::{Commit, Gate, Hazard, Span, property_name};
use fencepost_scenario::Advice;

/// A time in which two owners may both think that they hold the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TwoHolders {
    /// The cause; `None` if the work outlives its lease without any fault.
    pub hazard: Option<Hazard>,
    /// An upper bound for one such fault of the size in the file; `None` if the file lacks a figure for it.
    pub longest: Option<Span>,
    /// Whether the first owner stops when its lease is over. Otherwise it may work until it is done.
    pub stops: bool,
}

impl AdviceResult {
    /// The longest time with two holders, for each cause that breaks the lock in this way.
    pub fn two_holders(&self, advice: &Advice) -> Vec<TwoHolders> {
        // The work also reads and writes, and the acquire's answer comes after the lease has begun.
        let messages = self.calm.round_trip.saturating_mul(3);
        if let Some(work) = self.long_work.as_ref().filter(|work| !work.stops) {
            let longest = Some((work.hold + messages).saturating_sub(work.lease));
            return vec![TwoHolders { hazard: None, longest, stops: false }];
        }
        let (lease, work) = (lease_of(&advice.variant), self.calm.hold.map(|hold| hold + messages));
        let is_fixed = lease.is_some() && !is_renewed(&advice.variant);
        let of_row = |row: &HazardResult| {
            // A primary that was replaced may go on renewing the lease.
            let is_deceived = row.axis == Some(Axis::ReplicationLag) && !is_fixed;
            let limit = lease.filter(|lease| work.is_none_or(|work| *lease < work));
            let limit = limit.filter(|_| stops_with_lease(advice) && !is_deceived);
            let rest = limit.or(work);
            let longest = match (row.hazard, row.headroom) {
                // The tolerance already allows for all the time in which the owner goes on.
                (Hazard::Pause, Headroom::Short(by)) if is_fixed || stops_with_lease(advice) => {
                    Some(Span(by))
                }
                (Hazard::Pause, Headroom::Short(by)) => rest.map(|rest| rest + Span(by)),
                (Hazard::Pause, _) => rest.zip(row.user_amount).map(|(rest, pause)| rest + Span(pause)),
                (Hazard::ClockStep, Headroom::Short(by)) if is_fixed => rest.min(Some(Span(by))),
                _ => rest,
            };
            TwoHolders { hazard: Some(row.hazard), longest, stops: limit.is_some() }
        };
        self.rows.iter().filter(|row| admits_two(advice, row)).map(of_row).collect()
    }
}

/// Whether the owner stops as soon as its lease is over by its own clock, because it checks or a timer tells it.
fn stops_with_lease(advice: &Advice) -> bool {
    let (variant, features) = (&advice.variant, advice.variant.features());
    let late = [("timing", "go-client"), ("failed-renewal", "stop"), ("failed-renewal", "repeat")];
    let is_told_late = late.into_iter().any(|(name, word)| is_set_to(variant, name, word));
    stops_at_deadline(advice) || features.deadline && features.loss_notice && !is_told_late
}
/// Whether the hazard breaks the lock by letting in a second holder. Other harm comes from a lock that stays
/// taken, from a late write or commit, or from a job that is repeated.
fn admits_two(advice: &Advice, row: &HazardResult) -> bool {
    use property_name::{CAPACITY, EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, PROGRESS};
    let variant = &advice.variant;
    let is_broken = matches!(row.headroom, Headroom::Short(_) | Headroom::None | Headroom::NotPromised);
    let is_of_lock = variant.provider.is_none() && variant.commit != Commit::AfterRelease;
    is_broken
        && row.measured != MeasuredTolerance::Never
        && match row.failing_run {
            Some((EXCLUSIVE_GRANT | EXCLUSIVE_BELIEF | CAPACITY, _)) => true,
            Some((PROGRESS, _)) => false,
            // Behind a gate, the search looks only for damage.
            Some(_) => variant.gate != Gate::None && is_of_lock,
            None => is_of_lock,
        }
}
