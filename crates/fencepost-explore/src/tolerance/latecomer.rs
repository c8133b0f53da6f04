//! A rival that first asks at the worst moment. Unlike one that has waited, it is not between two polls then, and no
//! fault holds up an earlier request of its own.

use super::faults::duration;
use super::starts::{Turn, hits_client};
use fencepost_model::{Access, Instant, Plan, Span};
use fencepost_sim::RunResult;

const JUST: Span = Span::from_micros(1);

#[derive(Clone, Copy, Hash)]
pub(super) struct Latecomer {
    /// The time of the holder's last write in the recorded run.
    last_write: Span,
    /// The time from its arrival until it has got the free lock, and has read.
    needs: Span,
}

impl Latecomer {
    /// In `run`, the last client has arrived after the first tenure. `None` if it did not get the lock.
    pub fn of(run: &RunResult, arrived: Span) -> Option<Latecomer> {
        let [holder, rival, ..] = Turn::all_in(run)[..] else { return None };
        let accesses = |turn: Turn| {
            let accepted = run.history.iter().filter_map(|event| Some((event.at, event.accepted()?)));
            accepted
                .filter(move |(_, (_, tenure, ..))| *tenure == turn.tenure)
                .map(|(at, (.., access))| (at, access))
        };
        let last_write = accesses(holder).rfind(|(_, access)| !matches!(access, Access::Read { .. }));
        let last_write = last_write.map_or(holder.released, |(at, _)| at);
        let has_read = accesses(rival).next().map_or(rival.granted, |(at, _)| at);
        let needs = has_read.since(Instant::START + arrived) + JUST;
        Some(Latecomer { last_write: last_write.since(Instant::START), needs })
    }

    /// It comes just in time to read before the holder writes. `began` is when the plan's last fault begins.
    pub fn arrival(self, plan: &Plan, began: Option<Instant>) -> Span {
        let in_time_for = |write: Span| write.saturating_sub(self.needs).max(JUST);
        let Some((fault, began)) = plan.faults.last().zip(began) else { return in_time_for(self.last_write) };
        let ends = began.since(Instant::START) + duration(&fault.what) + JUST;
        match fault.what.target().is_none_or(|target| hits_client(target, plan)) {
            true => in_time_for(self.last_write.max(ends + plan.network.latency.min())),
            // It stays clear of a fault of the servers.
            false => in_time_for(self.last_write).max(ends),
        }
    }
}
