//! The world in which a real leader crashes, is replaced, and comes back while some clients are idle.
//!
//! The network is healthy, so this failover loses no write, and the usual promises apply. A client that reconnects
//! to the old leader breaks them.

use super::TimedFault;
use super::dice::{percent, range};
use super::frame::Frame;
use super::targets::role;
use fencepost_model::{EventKind, Fault, Instant, ProcessRole, Span, StoreEvent, WorldEvent};
use fencepost_scenario::drawn::Timing;
use fencepost_sim::RunResult;

/// The time after a failover within which all healthy servers are assumed to know the new leader.
pub(super) const NEWS_SPREADS: Span = Span::from_secs(5);

pub(super) fn fault(&Frame { lease, downtime, .. }: &Frame<'_>) -> TimedFault {
    let at = range(percent(lease, 50), percent(lease, 200));
    (Timing::At(at), Fault::Kill { who: role("leader"), restart_after: Some(range(downtime, downtime)) })
}

/// Whether the old leader stayed down until all servers knew the new one. Before that, a monitor may still send a
/// correct client to the old leader.
pub(super) fn is_orderly(run: &RunResult) -> bool {
    let mut replaced_at = Instant::NEVER;
    run.history.iter().all(|event| match event.kind {
        EventKind::Store(StoreEvent::Promoted { .. }) => {
            replaced_at = event.at;
            true
        }
        EventKind::World(WorldEvent::Started { process, incarnation: 1.. }) => {
            run.roster.processes[process.index()].role != ProcessRole::Server
                || event.at.since(replaced_at) >= NEWS_SPREADS
        }
        _ => true,
    })
}
