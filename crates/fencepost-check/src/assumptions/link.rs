//! Measures how the network delayed and duplicated the messages of a tenure.

use super::{ExcessCause, Scope};
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT};
use fencepost_model::{Assumption, Evidence, OwnerId, Site, Span, TenureId};

/// The longest delay of the tenure's messages, with the time that a pause may have taken from the time-out of a write.
pub(super) fn longest_delay(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let (delay, cause) = longest_time_on_the_way(scope, id)?;
    Some((delay + pause_under_timer(scope, id).unwrap_or_default(), cause))
}

/// The longest stop of the owner while it held the lock. `None` unless timers start early, and an operation has
/// outlasted the belief.
fn pause_under_timer(scope: &Scope<'_>, id: TenureId) -> Option<Span> {
    let state = scope.state;
    let tenure =
        state.tenure(id).filter(|it| state.rules().has_early_timer && it.delay_past_belief > Span::ZERO)?;
    let process = state.process(state.process_of(tenure.owner())?)?;
    Some(process.stops.longest(tenure.belief.since?, tenure.belief.ended?))
}

/// The longest travel of the tenure's messages. Where a lock keeps its owners apart whatever the delays, only an
/// operation that arrives after its owner has stopped can do harm, so no other message counts. Its replies can
/// be false only if a late acquire has stored the lock again behind the caller's guard.
fn longest_time_on_the_way(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let needs_timely_messages = |property| scope.claim_names(property, Assumption::BoundedDelay);
    let tolerates_delays = ![EXCLUSIVE_GRANT, EXCLUSIVE_BELIEF].into_iter().any(needs_timely_messages);
    if tolerates_delays && let Evidence::FalseReply { tag, .. } = scope.evidence {
        let is_callers = tenure.attempt == tag.of_attempt() && tenure.belief.since.is_some();
        if !is_callers || scope.state.tenures_of(*tag).last() == Some(id) {
            return None;
        }
    }
    if tolerates_delays && scope.met.is_some() {
        let delay = by_owners_clock(scope, tenure.owner(), tenure.delay_past_belief);
        return Some((delay, ExcessCause::Message(tenure.owner(), None)));
    }
    let Some(attempt) = scope.state.attempt(tenure.attempt) else {
        return tenure
            .slowest_vote
            .map(|(delay, node)| (delay, ExcessCause::Message(tenure.owner(), Some(node))));
    };
    let delay = attempt.longest_delay + scope.state.stop_before_unseen_grant(tenure);
    Some((delay, ExcessCause::Message(tenure.owner(), attempt.slowest_target)))
}

/// A time as long as the owner's clock makes it, if that runs fast. The owner gives up a write by its own clock.
fn by_owners_clock(scope: &Scope<'_>, owner: OwnerId, time: Span) -> Span {
    let state = scope.state;
    let Some(machine) = state.process_of(owner).and_then(|it| state.machine(state.machine_of(it)?)) else {
        return time;
    };
    let instants = std::iter::once(scope.from).chain(machine.rate_changes(scope.from, scope.to));
    let fastest = instants.map(|at| machine.rate_at(at)).max().unwrap_or(0);
    time + time.millionths(u64::try_from(fastest).unwrap_or(0))
}

/// Counts the tenure's duplicated operations. A late write or a lost update at the resource shows at once, so the
/// operation that shows it must be one of them.
pub(super) fn duplicates(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let shows_at_once = matches!(
        scope.evidence,
        Evidence::Inversion { site: Site::Resource, .. } | Evidence::LostUpdate { site: Site::Resource, .. }
    );
    let counts = !shows_at_once || tenure.last_duplicate == Some(scope.state.event());
    counts.then(|| (u64::from(tenure.duplicates), ExcessCause::Message(tenure.owner(), None)))
}
