//! The world in which a real leader crashes, is replaced, and comes back while some clients are idle.
//!
//! The network is healthy, so this failover loses no write, and the usual promises apply. A client that reconnects
//! to the old leader breaks them.

use super::dice::percent;
use super::frame::{Frame, range};
use fencepost_model::{EventKind, Instant, ProcessRole, Span, StoreEvent, WorldEvent};
use fencepost_sim::RunResult;

/// The time after a failover within which all healthy servers are assumed to know the new leader.
pub(super) const NEWS_SPREADS: Span = Span::from_secs(5);

/// Returns the table `[[fault]]`.
pub(super) fn fault(Frame { lease, downtime, .. }: &Frame<'_>) -> String {
    let at = range(percent(*lease, 50), percent(*lease, 200));
    format!("[[fault]]\nat = {at}\nkill = {{ who = \"leader\", restart-after = \"{downtime}\" }}\n")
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
