//! The state of a tenure while it is judged: its lease, and the tenures that began while it was open.

use super::fencing::BadToken;
use super::flaw::{Flaw, FlawChoice};
use crate::rules::nanos;
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryRules, LeaseTerm, Phase, Stamp,
};
use fencepost_model::Span;

#[derive(Clone, Debug, Default)]
pub(super) struct Owner {
    pub tenure: Option<Box<Tenure>>,
    /// The number of the owner's calls in flight.
    pub open: u32,
    /// Whether one of the owner's calls had an unknown outcome.
    pub unknown: bool,
    /// Whether the owner made further calls after an unknown outcome, or two calls at once. The one-pass
    /// check cannot prove a violation by such an owner.
    pub has_overlapping_calls: bool,
    /// Whether the owner was told that it lost the lock. A release after that is not a violation.
    pub was_told_of_loss: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Tenure {
    pub shared: bool,
    pub count: u32,
    pub acquired: CitedEvent,
    pub renewed: Option<Renewal>,
    pub token: Option<u64>,
    pub releasing: Option<Stamp>,
    pub intruder: Option<Intruder>,
    /// A further owner that acquired the lock during this tenure. Only recorded if clock error could explain
    /// the overlap with the first such owner, `intruder`.
    pub second: Option<Intruder>,
    pub bad_token: Option<BadToken>,
    /// Whether the lease may have run out before the acquire returned.
    pub late: bool,
    /// The owners whose tenures overlap this one, if it is unclear which grant came first.
    pub overlaps_with: Vec<HistoryOwnerId>,
    /// Suspected violations that involve this tenure. They are reported only if later events prove that it
    /// had not already expired when its acquire returned.
    pub possible_violations: Vec<PossibleViolation>,
}

/// The start of a lease: the last successful acquire or extension.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Renewal {
    at: i64,
    /// Whether this is the time of the call. Otherwise it is that of the line after it.
    is_exact: bool,
}

/// A suspected violation that later events may confirm.
#[derive(Clone, Debug)]
pub(super) enum PossibleViolation {
    Grant(CounterExample),
    Token(CounterExample),
}

/// An owner that acquired the lock before the previous holder was known to have given it up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Intruder {
    pub acquired: CitedEvent,
    /// Whether the previous holder's lease had run out when this owner got the lock.
    pub lease_state: LeaseState,
    /// Whether this owner's lease may have run out before its acquire returned.
    pub late: bool,
    /// Whether this owner was certainly granted the lock after the previous holder was. If `false`, its grant
    /// may have come first, and only the reply was delayed.
    pub is_later: bool,
}

/// Whether a lease had run out. Clock error can make this impossible to tell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LeaseState {
    Running,
    Expired,
    Unknown,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum End {
    /// Ended by a successful release, called at this time.
    Released(Stamp),
    /// Ended by a release, called at this time, that is not known to have succeeded.
    Tried(Stamp),
    /// Ended by a successful release that was logged only when it returned.
    ReturnOnly(Stamp),
    /// Ended when the owner was notified that it had lost the lock.
    Lost(Stamp),
    /// Neither a release nor a loss of the lock was logged.
    Silent,
}

pub(super) fn lease_state(rules: &HistoryRules, renewed: Option<Renewal>, now: Stamp) -> LeaseState {
    let LeaseTerm::Of(lease) = rules.lease else { return LeaseState::Running };
    let (Some(renewed), Some(now)) = (renewed, now.at) else { return LeaseState::Unknown };
    let (lease, since) = (nanos(lease), now.saturating_sub(renewed.at));
    let delay = if renewed.is_exact { 0 } else { rules.delay() };
    if since < lease.saturating_sub(rules.error()).saturating_sub(delay) {
        LeaseState::Running
    } else if since >= lease.saturating_add(rules.error()) {
        LeaseState::Expired
    } else {
        LeaseState::Unknown
    }
}

/// The time from which a lease counts: the call of the acquire or extension if it was logged, not its return.
pub(super) fn renewal<F: FlawChoice>(event: &HistoryEvent) -> Option<Renewal> {
    let from = event.invoked.filter(|_| !F::has(Flaw::LeaseFromReply)).unwrap_or(event.stamp);
    Some(Renewal { at: from.at?, is_exact: event.invoked.is_some() })
}

/// Whether `event` came before the release that was logged at `logged`, however late that line is.
pub(super) fn is_before_late_line(event: Stamp, logged: Stamp, rules: &HistoryRules) -> bool {
    rules.log_delay.is_some() && !may_be_reversed(event, logged, rules.delay().saturating_add(rules.error()))
}

/// Whether the clock error could reverse the order of two events.
pub(super) fn may_be_reversed(earlier: Stamp, later: Stamp, error: i64) -> bool {
    if error == 0 {
        return later.n < earlier.n;
    }
    match (earlier.at, later.at) {
        (Some(earlier), Some(later)) => later.saturating_sub(earlier) <= error,
        _ => true,
    }
}

/// Whether the later of two events may really have been the earlier one. Always false without a
/// clock error.
pub(super) fn is_within_clock_error(earlier: Stamp, later: Stamp, error: i64) -> bool {
    error > 0 && may_be_reversed(earlier, later, error.saturating_sub(1).max(1))
}

/// Whether `event` lies between `from` and `until` even if clocks differ by up to `error`. An `until` of
/// `None` means that there is no upper bound.
pub(super) fn is_surely_between(from: Stamp, event: Stamp, until: Option<Stamp>, error: i64) -> bool {
    !may_be_reversed(from, event, error) && until.is_none_or(|until| !may_be_reversed(event, until, error))
}

/// The time between two events; `None` if one is missing or has no time, or their times are reversed.
pub(super) fn span(from: Stamp, until: Option<Stamp>) -> Option<Span> {
    u64::try_from(until?.at?.checked_sub(from.at?)?).ok().map(Span)
}

pub(super) fn cited_end(who: HistoryOwnerId, stamp: Stamp, action: Action, phase: Phase) -> CitedEvent {
    CitedEvent { stamp, who, action, phase, token: None }
}
