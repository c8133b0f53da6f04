//! A rival that first asks at the worst moment. Unlike one that has waited, it is not between two polls then, and no
//! fault holds up an earlier request of its own.

use super::faults::duration;
use super::starts::Turn;
use fencepost_check::measure::{Overrun, Overruns};
use fencepost_model::{Access, Fault, Instant, Plan, PointKind, ProcessRole, Span};
use fencepost_sim::{FaultPlace, FaultPlaceKind, RunResult};
use fencepost_sweep::Harm;

const JUST: Span = Span::from_micros(1);

#[derive(Clone, Copy, Hash)]
pub(super) struct Latecomer {
    /// The time at which a server grants the holder's lease in the recorded run.
    lease_begins: Span,
    /// The time from its arrival until its first request reaches a server.
    reaches_server: Span,
    /// The time of the holder's last write in the recorded run.
    last_write: Span,
    /// The time from its arrival until it has got the free lock.
    gets_lock: Span,
    /// The time from its arrival until it has also read.
    reads: Span,
}

impl Latecomer {
    /// In `run`, the last client has arrived after the holder's turn, and `rival` is its own.
    pub fn of(run: &RunResult, holder: Turn, rival: Turn, arrived: Span) -> Latecomer {
        let has_read = accesses(run, rival).next().map_or(rival.granted, |(at, _)| at);
        let needs = |until: Instant| until.since(Instant::START + arrived) + JUST;
        let is_request = |place: &&FaultPlace| match &place.what {
            FaultPlaceKind::Point { kind: PointKind::Deliver, process, owner, .. } => {
                *owner == Some(rival.owner)
                    && run.roster.processes[process.index()].role == ProcessRole::Server
            }
            _ => false,
        };
        let reaches_server =
            run.places.iter().find(is_request).map_or(Span::ZERO, |it| it.at.since(Instant::START + arrived));
        Latecomer {
            lease_begins: holder.first_vote(run),
            reaches_server,
            last_write: last_write(run, holder),
            gets_lock: needs(rival.granted),
            reads: needs(has_read),
        }
    }

    /// The same rival, aimed at the last lease of the holder in a struck run.
    pub fn aimed_at(self, run: &RunResult, holder: Turn) -> Latecomer {
        Latecomer { lease_begins: holder.last_vote(run), last_write: last_write(run, holder), ..self }
    }

    /// It comes just in time to read before the holder writes, if no fault delays that write further than to its own end.
    /// `began` is when the plan's last fault begins.
    pub fn arrival(self, plan: &Plan, began: Option<Instant>) -> Span {
        let delayed = fault_ends(plan, began, true) + plan.network.latency.min();
        in_time(self.last_write.max(delayed).saturating_sub(self.reads), plan, began)
    }

    /// The arrivals that are just in time for the overruns of an earlier run, each with the harm that it may do.
    /// Then it comes at the grant, because the rivals of some locks count the lease from when they first see it.
    pub fn arrivals_for(self, overruns: Overruns, plan: &Plan, began: Option<Instant>) -> Vec<(Harm, Span)> {
        let all =
            [(Harm::Data, overruns.write, self.reads), (Harm::Exclusion, overruns.belief, self.gets_lock)];
        let arrival = |(harm, overrun, needs): (Harm, Option<Overrun>, Span)| {
            Some((harm, in_time(overrun?.at.since(Instant::START + needs), plan, began)))
        };
        let just_in_time = all.into_iter().filter_map(arrival);
        let finds_lease = self.lease_begins.saturating_sub(self.reaches_server) + JUST;
        let at_grant = just_in_time.clone().map(|(harm, _)| (harm, on_own_clock(finds_lease, plan, began)));
        just_in_time.chain(at_grant).collect()
    }
}

/// The operations of a turn that the resource has accepted, with their times.
fn accesses(run: &RunResult, turn: Turn) -> impl DoubleEndedIterator<Item = (Instant, Access)> {
    let accepted = run.history.iter().filter_map(|event| Some((event.at, event.accepted()?)));
    let own = accepted.filter(move |(_, (_, tenure, ..))| *tenure == turn.tenure);
    own.map(|(at, (.., access))| (at, access))
}

/// The time of a holder's last write, or else of its release.
fn last_write(run: &RunResult, holder: Turn) -> Span {
    let write = accesses(run, holder).rfind(|(_, access)| !matches!(access, Access::Read { .. }));
    write.map_or(holder.released, |(at, _)| at).since(Instant::START)
}

/// A latecomer stays clear of a fault of the servers.
fn in_time(arrival: Span, plan: &Plan, began: Option<Instant>) -> Span {
    let arrival = arrival.max(fault_ends(plan, began, false));
    on_own_clock(arrival, plan, began).max(JUST)
}

/// A latecomer times its arrival with its own clock, which drifts the other way if the plan's last fault is opposed.
fn on_own_clock(time: Span, plan: &Plan, began: Option<Instant>) -> Span {
    let fault = plan.faults.last().map(|fault| &fault.what);
    let Some((&Fault::Drift { ppm, opposed: true, .. }, began)) = fault.zip(began) else { return time };
    let drifting = time.saturating_sub(began.since(Instant::START));
    let error = drifting.millionths(ppm.unsigned_abs().into());
    if ppm < 0 { time + error } else { time.saturating_sub(error) }
}

/// The end of the plan's last fault if that hits a client, or else if it hits servers. Otherwise zero.
fn fault_ends(plan: &Plan, began: Option<Instant>, of_client: bool) -> Span {
    let Some((fault, began)) = plan.faults.last().zip(began) else { return Span::ZERO };
    let is_meant = fault.what.target().is_none_or(|target| plan.are_clients(target)) == of_client;
    if is_meant { began.since(Instant::START) + duration(&fault.what) + JUST } else { Span::ZERO }
}
