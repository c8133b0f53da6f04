//! Measures what keeps a correct lock from serving: time-outs that do not fit, and faults that change or are partial.

use super::{ExcessCause, Measure, Scope};
use fencepost_model::{Evidence, LeaseFlaw, OutageCause, Quantity, Span};

pub(super) fn request_time(scope: &Scope<'_>) -> Measure {
    let needs = &scope.state.rules().needs;
    let time = match scope.evidence {
        Evidence::Lease { flaw: LeaseFlaw::NotRenewed, .. } => {
            needs.request_time.max(needs.slowest_round_trip)
        }
        _ => needs.request_time,
    };
    let too_short = needs.shortest_timeout.filter(|(_, timeout)| *timeout < time);
    Measure { amount: Quantity::Span(time), by: setting(too_short) }
}

pub(super) fn longest_wait(scope: &Scope<'_>) -> Measure {
    let (wait, timeout) = match cause(scope) {
        OutageCause::WaitedForSilentServers(wait) => (wait, scope.state.rules().needs.request_timeout),
        OutageCause::WithinOwnLimit(limit) => (limit, None),
        _ => (Span::ZERO, None),
    };
    Measure { amount: Quantity::Span(wait), by: setting(timeout) }
}

pub(super) fn changes(scope: &Scope<'_>) -> Measure {
    Measure {
        amount: Quantity::Times((cause(scope) == OutageCause::ChangingFaults).into()),
        by: ExcessCause::Nobody,
    }
}

pub(super) fn half_failures(scope: &Scope<'_>) -> Measure {
    match cause(scope) {
        OutageCause::HalfFailed(process) => {
            Measure { amount: Quantity::Times(1), by: ExcessCause::Process(process) }
        }
        _ => Measure { amount: Quantity::Times(0), by: ExcessCause::Nobody },
    }
}

fn cause(scope: &Scope<'_>) -> OutageCause {
    if let Evidence::Outage { cause, .. } = scope.evidence { *cause } else { OutageCause::Unexplained }
}

fn setting(timeout: Option<(&'static str, Span)>) -> ExcessCause {
    timeout.map_or(ExcessCause::Nobody, |(name, _)| ExcessCause::Setting(name))
}
