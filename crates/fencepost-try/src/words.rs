//! Short texts that all reports share: names of copies and faults, and times.

use crate::fault::{FaultType, InjectedFault};
use crate::store::ServerKind;
use fencepost_model::{Span, UseCase};
pub use fencepost_report::program::words::{copy_name, shorten, time};

pub(crate) const LOST_UPDATE: &str = ": an update was lost";

/// Describes what happens to the program copy or the server that a fault affects.
pub fn fault_line(fault: InjectedFault, store: ServerKind) -> String {
    match fault {
        InjectedFault::Pause(length) => format!("is paused for {}", time(length)),
        InjectedFault::SlowWork(length) => format!("works {} longer than usual", time(length)),
        InjectedFault::Cut => "loses its connection".to_owned(),
        InjectedFault::Kill => "is killed".to_owned(),
        InjectedFault::Terminate => "gets SIGTERM".to_owned(),
        InjectedFault::SetClock(by) | InjectedFault::SetStoreClock(by) => {
            format!("has its clock set {}", describe_clock_step(by))
        }
        InjectedFault::Error => "answers with an error".to_owned(),
        InjectedFault::Refuse(length) => format!("refuses connections for {}", time(length)),
        InjectedFault::Silence(length) => {
            format!("cannot reach {} for {}, and gets no error", store.name(), time(length))
        }
        InjectedFault::Restart { keeps_data: true } => "restarts with its data".to_owned(),
        InjectedFault::Restart { keeps_data: false } => "restarts without its data".to_owned(),
        InjectedFault::Failover => "loses touch with its replica".to_owned(),
    }
}

fn describe_clock_step(by: i64) -> String {
    let direction = if by < 0 { "back" } else { "forward" };
    format!("{direction} by {}", time(Span(by.unsigned_abs())))
}

/// Rounds a measured lease to the value that the program has probably set. The store counts whole
/// milliseconds, and in real time a few of them pass before it is asked.
pub fn round_lease(lease: Span) -> Span {
    let millis = (lease.0 + 500_000) / 1_000_000;
    let named = (millis + 50) / 100 * 100;
    Span::from_millis(if named > 0 && named.abs_diff(millis) <= 10 { named } else { millis })
}

/// Adds to a finding what the violation of this property means in a use case, if there is one.
pub(crate) fn in_words_of(use_case: Option<UseCase>, property: &str, text: String) -> String {
    match use_case.and_then(|use_case| use_case.loss(property)) {
        Some(loss) => format!("{}: {}", text.trim_end_matches(LOST_UPDATE), loss.sentence),
        None => text,
    }
}

/// A fault of a kind that has a duration, such as `a pause of 31 s`.
pub(crate) fn timed_fault(kind: FaultType, length: Span) -> String {
    let length = time(length);
    match kind {
        FaultType::SlowWork => format!("work that takes {length} longer"),
        FaultType::Refuse => format!("an outage of {length}"),
        FaultType::Silence => format!("a silent connection for {length}"),
        _ => format!("a pause of {length}"),
    }
}

pub(crate) fn fault_noun(fault: InjectedFault, store: ServerKind) -> String {
    match (fault, fault.length()) {
        (InjectedFault::Cut, _) => "a lost connection".to_owned(),
        (InjectedFault::Kill, _) => "a killed copy".to_owned(),
        (InjectedFault::Terminate, _) => "a SIGTERM".to_owned(),
        (InjectedFault::Failover, _) => "a failover".to_owned(),
        (_, Some(length)) => timed_fault(fault.kind(), length),
        _ if fault.affects_server() => format!("a server that {}", fault_line(fault, store)),
        _ => format!("a copy that {}", fault_line(fault, store)),
    }
}

pub(crate) fn kind_noun(kind: FaultType, count: usize) -> String {
    let word = match kind {
        FaultType::Pause => "pause",
        FaultType::Cut => "lost connection",
        FaultType::SlowWork => "slow step",
        FaultType::Restart => "server restart",
        FaultType::Failover => "failover",
        FaultType::Kill => "killed copy",
        FaultType::Terminate => "SIGTERM",
        FaultType::Error => "error reply",
        FaultType::Refuse => "outage",
        FaultType::Silence => "silent connection",
        FaultType::Clock => "clock step",
    };
    match (kind, count) {
        (_, 1) => word.to_owned(),
        (FaultType::Kill, _) => "killed copies".to_owned(),
        (FaultType::Error, _) => "error replies".to_owned(),
        _ => format!("{word}s"),
    }
}
