//! Measures how a tenure's owner, its process and its machine broke assumptions.

use super::{ExcessCause, Scope};
use crate::Tenure;
use fencepost_model::property_name::EXCLUSIVE_GRANT;
use fencepost_model::{AfterOutage, Assumption, Instant, Span, TenureId};

pub(super) fn pause_past_deadline(scope: &Scope<'_>, tenure: TenureId) -> Option<(Span, ExcessCause)> {
    let owner = scope.state.tenure(tenure)?.owner();
    let process = scope.state.process_of(owner)?;
    Some((scope.state.longest_pause_past_deadline(tenure), ExcessCause::Process(process)))
}

/// Counts the operations sent after the deadline. Adds one if the workload ignores deadlines and the owner
/// kept running past its deadline, still thinking that it held the lock.
pub(super) fn deadline_overruns(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let outlived = !scope.state.rules().obeys_deadline && ran_past_deadline(scope, id).is_some()
        || scope.arrives_expired(tenure);
    Some((u64::from(tenure.sent_late) + u64::from(outlived), ExcessCause::Owner(tenure.owner())))
}

/// Counts the commits that the owner sent after releasing the lock. The next owner may read the data before
/// such a commit is visible.
pub(super) fn committed_late(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    Some((u64::from(tenure.committed_late), ExcessCause::Owner(tenure.owner())))
}

/// Returns 1 if the owner stopped holding the lock without recording a job that the external provider did,
/// such as a payment. A job done in the current event is ignored: there was no time to record it.
pub(super) fn left_unrecorded(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let is_left = tenure.unrecorded_job.is_some_and(|event| event < scope.state.event());
    Some((u64::from(is_left && tenure.belief.ended.is_some()), ExcessCause::Owner(tenure.owner())))
}

/// The time for which the owner ran past its deadline while still thinking that it held the lock; `None` if
/// it did not.
fn ran_past_deadline(scope: &Scope<'_>, id: TenureId) -> Option<Span> {
    let tenure = scope.state.tenure(id)?;
    let (reached, end) = (tenure.belief.deadline_passed_at?, end_of_belief(scope, id)?);
    let process = scope.state.process(scope.state.process_of(tenure.owner())?)?;
    let ran = end.since(reached).saturating_sub(process.stops.total(reached, end));
    (ran > Span::ZERO).then_some(ran)
}

/// The earliest time from which the lease may have been running. A database computes the expiry when a
/// statement arrives, but grants the lock only at the commit, which a slow disk can hold up. A client that computes it
/// does so before it sends the statement.
pub(super) fn lease_start(scope: &Scope<'_>, tenure: &Tenure) -> Option<Instant> {
    let granted = tenure.promised.or(tenure.belief.since)?;
    let is_timed_by_client = scope.claim_names(EXCLUSIVE_GRANT, Assumption::ClientClocksAgree);
    let attempt = scope.state.attempt(tenure.attempt);
    let asked = attempt.and_then(|it| if is_timed_by_client { Some(it.invoked) } else { it.asked });
    Some(asked.map_or(granted, |asked| asked.min(granted)))
}

/// The time for which the owner's machine was suspended since the start of the lease.
pub(super) fn suspended(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let machine = scope.state.machine_of(scope.state.process_of(tenure.owner())?)?;
    let suspensions = &scope.state.machine(machine)?.suspensions;
    let from = lease_start(scope, tenure)?;
    Some((suspensions.total(from, scope.to), ExcessCause::Machine(machine)))
}

/// The time for which the owner's machine was suspended between the start of the lease and the deadline.
/// Later suspensions are left out, because [`pause_past_deadline`] already counts them.
pub(super) fn suspended_before_deadline(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let belief = &tenure.belief;
    let stops_count_from =
        if belief.has_deadline { belief.deadline_passed_at } else { tenure.promised.or(belief.since) };
    let until = stops_count_from.unwrap_or(scope.to);
    let machine = scope.state.machine_of(scope.state.process_of(tenure.owner())?)?;
    let from = lease_start(scope, tenure)?;
    let suspensions = &scope.state.machine(machine)?.suspensions;
    Some((suspensions.total(from.min(until), until), ExcessCause::Machine(machine)))
}

/// The longest time that the holder went without an answer from the store. Answers count when they are sent;
/// their travel time falls under bounded delay.
pub(super) fn longest_silence(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let attempt = scope.state.attempt(tenure.attempt)?;
    // A fault may have swallowed the last answer. The owner then knows only of its last renewal.
    let is_in_doubt = scope.state.health().was_disturbed_at(attempt.heard);
    let known = tenure.belief.extended.or(tenure.promised).filter(|_| is_in_doubt);
    let heard = known.map_or(attempt.heard, |known| known.min(attempt.heard));
    let still_waiting = end_of_belief(scope, id)?.since(heard);
    let has_stopped = still_waiting >= attempt.longest_silence
        && has_stopped_renewing(scope, tenure, attempt.heard, end_of_belief(scope, id)?);
    let cause = if has_stopped { ExcessCause::StoppedRenewal } else { ExcessCause::Owner };
    Some((attempt.longest_silence.max(still_waiting), cause(tenure.owner())))
}

/// Whether a silence from `heard` to `end` has outlasted its fault, in a lock whose renewal ends at its first error.
fn has_stopped_renewing(scope: &Scope<'_>, tenure: &Tenure, heard: Instant, end: Instant) -> bool {
    let (health, moment) = (scope.state.health(), Span(1));
    scope.state.rules().features.service_level.is_some_and(|level| {
        level.after_outage == AfterOutage::MayExpire
            && level.max_hold.is_none_or(|limit| heard + level.lease < scope.from + limit)
            && tenure.lapsed.is_some_and(|lapsed| heard < lapsed)
            && health.clock_changed < Some(heard)
            && health.disturbances_after(scope.from) > 0
            && health.longest_calm(end, moment, level.recovery) == moment
    })
}

/// The time for which the owner thought it held the lock. Messages still in flight after that fall under
/// bounded delay.
pub(super) fn hold_time(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    // A grant that had lapsed before the owner heard of it left less than no time for work.
    let since = tenure.belief.since?;
    let lasted = end_of_belief(scope, id)?.since(tenure.lapsed.map_or(since, |lapsed| lapsed.min(since)));
    Some((lasted, ExcessCause::Owner(tenure.owner())))
}

/// When the owner stopped thinking that it held the lock, or the time of the violation if it still does.
/// `None` if it never thought so.
fn end_of_belief(scope: &Scope<'_>, id: TenureId) -> Option<Instant> {
    let belief = scope.state.tenure(id)?.belief;
    belief.since?;
    Some(belief.ended.unwrap_or(scope.to))
}
