//! The state of a run, rebuilt from its events: tenures, owners, processes and clocks. It is
//! updated once for each event, so that properties stay small and nothing is computed twice.

mod health;
mod lease_loss;
mod lock;
mod machine;
mod operations;
mod owner;
mod periods;
mod presence;
mod process;
mod promise;
mod reach;
mod tenure;
mod timeline;
mod update;
mod upkeep;

pub use promise::{NodeIncidents, NodePromise, NodeRoles, Promises};
pub use tenure::{Belief, Tenure};
pub use timeline::{BeliefPeriod, PromisePeriod, TenurePeriod, Timeline};

use crate::Rules;
use fencepost_model::{
    Instant, LockId, MachineId, NodeId, OpTag, OwnerId, ProcessId, Roster, Span, TenureId,
};
use health::Health;
pub(crate) use lease_loss::{Loss, LossCause};
use lock::LockTenures;
use machine::MachineClocks;
use owner::{AcquireAttempt, OwnerAttempts};
pub(crate) use presence::Presence;
use process::ProcessState;
pub(crate) use reach::Condition;
use reach::Reach;
use std::sync::Arc;
use upkeep::Upkeep;
pub(crate) use upkeep::UpkeepFailure;

/// The state of a run after the current event.
///
/// Tenures must be numbered consecutively from 0, as the simulator does. An importer of other histories has
/// to do the same.
#[derive(Debug)]
pub struct LockState {
    roster: Arc<Roster>,
    rules: Arc<Rules>,
    now: Instant,
    event: u64,
    changes: Changes,
    tenures: Vec<Option<Tenure>>,
    /// The counter that numbers tenures in the order of their grants. All locks share it, because the numbers
    /// are only compared within a lock and slot.
    ranked: u32,
    locks: Vec<LockTenures>,
    owners: Vec<OwnerAttempts>,
    processes: Vec<ProcessState>,
    machines: Vec<MachineClocks>,
    tail: Option<Instant>,
    health: Health,
    reach: Reach,
    upkeep: Upkeep,
    pub(crate) roles: NodeRoles,
    /// The latest one.
    pub(crate) intervention: Option<operations::Intervention>,
}

/// The changes made by the current event.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Changes {
    pub grant: Option<(TenureId, Boundary)>,
    pub belief: Option<(TenureId, Boundary)>,
    /// Set if the event stored a tenure on its first server, or removed it from its last. The `Instant` is
    /// when the tenure was first stored.
    pub kept: Option<(TenureId, Boundary, Instant)>,
    /// A tenure that has just started or stopped being stored on a quorum of nodes.
    pub present: Option<(TenureId, Boundary)>,
    /// A tenure that has just become the newest of its lock, and the previous newest one.
    pub ranked: Option<(TenureId, Option<TenureId>)>,
    /// The locks whose tenures or waiting owners may have changed.
    pub touched: ChangedLocks,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Boundary {
    Start,
    End,
}

impl Boundary {
    /// `Start` if a condition became true, `End` if it became false.
    pub const fn to(is_true: bool) -> Boundary {
        if is_true { Boundary::Start } else { Boundary::End }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ChangedLocks {
    #[default]
    Nothing,
    One(LockId),
    All,
}

impl LockState {
    pub(crate) fn new(roster: Arc<Roster>, rules: Arc<Rules>) -> LockState {
        LockState {
            now: Instant::START,
            event: 0,
            changes: Changes::default(),
            tenures: Vec::new(),
            ranked: 0,
            locks: vec![LockTenures::default(); roster.locks.len()],
            owners: vec![OwnerAttempts::default(); roster.owners.len()],
            processes: vec![ProcessState::default(); roster.processes.len()],
            machines: roster.machines.iter().map(MachineClocks::of).collect(),
            tail: None,
            intervention: None,
            health: Health::new(&roster),
            reach: Reach::default(),
            upkeep: Upkeep::default(),
            roles: NodeRoles::of(&rules),
            roster,
            rules,
        }
    }

    pub fn roster(&self) -> &Roster {
        &self.roster
    }

    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    pub const fn now(&self) -> Instant {
        self.now
    }

    /// The number of the current event.
    pub const fn event(&self) -> u64 {
        self.event
    }

    /// When the final fault-free period began; `None` before that.
    pub const fn calm_tail_start(&self) -> Option<Instant> {
        self.tail
    }

    pub fn tenure(&self, tenure: TenureId) -> Option<&Tenure> {
        self.tenures.get(tenure.index())?.as_ref()
    }

    pub fn tenures(&self) -> impl Iterator<Item = (TenureId, &Tenure)> {
        let numbered = (0..).map(TenureId).zip(&self.tenures);
        numbered.filter_map(|(id, tenure)| Some((id, tenure.as_ref()?)))
    }

    pub fn granted(&self, lock: LockId) -> &[TenureId] {
        self.locks.get(lock.index()).map_or(&[], |lock| &lock.granted)
    }

    /// The tenures of a lock whose owners think they hold it.
    pub fn believed(&self, lock: LockId) -> &[TenureId] {
        self.locks.get(lock.index()).map_or(&[], |lock| &lock.believed)
    }

    /// The owners that think they hold a lock.
    pub fn holders(&self, lock: LockId) -> impl Iterator<Item = OwnerId> {
        self.believed(lock).iter().filter_map(|tenure| self.tenure(*tenure)).map(Tenure::owner)
    }

    /// The tenures of a lock that are stored on at least one node, even if their lease is over.
    pub fn on_some_node(&self, lock: LockId) -> &[TenureId] {
        self.locks.get(lock.index()).map_or(&[], |lock| &lock.kept)
    }

    /// The records of the tenures in [`on_some_node`](LockState::on_some_node).
    pub(crate) fn stored(&self, lock: LockId) -> impl Iterator<Item = &Tenure> {
        self.on_some_node(lock).iter().filter_map(|id| self.tenure(*id))
    }

    /// The tenures of a lock that are stored on a quorum of nodes, even if their lease is over.
    pub fn on_enough_nodes(&self, lock: LockId) -> &[TenureId] {
        self.locks.get(lock.index()).map_or(&[], |lock| &lock.present)
    }

    pub fn locks(&self) -> impl Iterator<Item = LockId> + use<> {
        (0..self.locks.len()).map(|index| LockId(index as u16))
    }

    /// Whether a live owner wants the lock: an acquire is pending, or the end-of-run availability probe is
    /// still retrying.
    pub fn is_asked(&self, lock: LockId) -> bool {
        self.locks.get(lock.index()).is_some_and(LockTenures::is_asked)
    }

    /// Whether no node keeps state of any tenure of the lock. For a quorum this is stricter than
    /// necessary: state on a minority blocks nobody, but the lock does not count as free. A lock
    /// without a service is free if nobody thinks they hold it.
    pub fn is_free(&self, lock: LockId) -> bool {
        self.locks.get(lock.index()).is_none_or(LockTenures::is_free)
    }

    /// Whether a server has ever granted the lock.
    pub(crate) fn has_store(&self, lock: LockId) -> bool {
        self.locks.get(lock.index()).is_some_and(|lock| lock.has_store)
    }

    /// Number of open acquires of living owners for a lock.
    pub fn open_acquires(&self, lock: LockId) -> u32 {
        self.locks.get(lock.index()).map_or(0, |lock| lock.open_acquires)
    }

    /// When the owner that sent this operation died; `None` if it is still alive.
    pub fn death_of(&self, tag: OpTag) -> Option<Instant> {
        self.process(self.process_of(tag.owner)?)?.death_of(tag.incarnation)
    }

    /// The client operation that caused `node` to grant, extend or drop a lock just now; `None` if the node
    /// acted by itself.
    ///
    /// Tenure events do not name their operation, so it is taken from the row change that the node reported
    /// just before, at the same instant. Only other events derived from that change, and faults triggered by
    /// it, can come in between.
    pub fn operation_behind(&self, node: NodeId) -> Option<OpTag> {
        let (at, tag) = self.process(node)?.last_row?;
        (at == self.now).then_some(tag)
    }

    pub(crate) fn tenures_of(&self, tag: OpTag) -> impl Iterator<Item = TenureId> {
        self.tenures().filter(move |(_, tenure)| tenure.attempt == tag.of_attempt()).map(|(id, _)| id)
    }

    /// The tenure under which this operation runs.
    pub fn tenure_of_guard(&self, tag: OpTag) -> Option<TenureId> {
        self.attempt(tag)?.guards
    }

    /// Since when no acquire or release has been pending for the acquire attempt that `tag` belongs to;
    /// `None` while one is pending. Returns the start of the run if the attempt is no longer tracked.
    pub(crate) fn idle_since(&self, tag: OpTag) -> Option<Instant> {
        self.attempt(tag).map_or(Some(Instant::START), AcquireAttempt::idle_since)
    }

    /// Whether the tenure has to expire, because no client can be expected to remove it. That is so if its
    /// owner is dead or has not called release, a server lost power and may have forgotten the release, a clock step
    /// has kept it beyond its lease, or one of its messages was a whole lease late.
    pub(crate) fn is_left_to_expire(&self, tenure: &Tenure) -> bool {
        let Some(attempt) = self.attempt(tenure.attempt) else { return true };
        let restarted = |promise: &NodePromise| {
            self.process(promise.node).is_some_and(|node| node.lost_power >= Some(attempt.invoked))
        };
        self.death_of(tenure.attempt).is_some()
            || (tenure.belief.since.is_some() && attempt.release_called.is_none())
            || self.health.has_lost_power && tenure.promises.iter().any(restarted)
            || tenure.has_run_out && self.health().clock_changed >= Some(attempt.invoked)
            || self.rules.features.service_level.is_some_and(|level| {
                // No pause is longer than the attempt, so a young attempt needs no search for pauses.
                let age = self.now.since(attempt.invoked);
                attempt.longest_delay + age >= level.lease
                    && attempt.longest_delay + self.stop_before_unseen_grant(tenure) >= level.lease
            })
    }

    /// The owner's longest pause before a grant of which it never heard. The request may have waited that long in
    /// its process, which delays it as the network would.
    pub(crate) fn stop_before_unseen_grant(&self, tenure: &Tenure) -> Span {
        let stop = || {
            let (invoked, granted) = (self.attempt(tenure.attempt)?.invoked, tenure.promised?);
            Some(self.process(self.process_of(tenure.owner())?)?.stops.longest(invoked, granted))
        };
        stop().filter(|_| tenure.belief.since.is_none()).unwrap_or_default()
    }

    /// The owner's longest single pause past its deadline, while it thought it held the lock; zero if it
    /// never thought so. Without a deadline, pauses count from the grant, because a pause before the reply
    /// arrives also delays renewal.
    pub fn longest_pause_past_deadline(&self, tenure: TenureId) -> Span {
        self.longest_pause_past_deadline_until(tenure, self.now)
    }

    pub(crate) fn longest_pause_past_deadline_until(&self, tenure: TenureId, until: Instant) -> Span {
        let stopped = self.tenure(tenure).and_then(|tenure| {
            let belief = &tenure.belief;
            let from = if belief.has_deadline {
                belief.deadline_passed_at?
            } else {
                let since = belief.since?;
                tenure.promised.map_or(since, |promised| promised.min(since))
            };
            let process = self.process(self.process_of(tenure.owner())?)?;
            let to = belief.ended.map_or(until, |ended| ended.min(until));
            Some(
                process.stops.longest(from, to)
                    + self.owners[tenure.owner().index()].background_hangs.total(from, to),
            )
        });
        let before = self.tenure(tenure).map_or(Span::ZERO, |tenure| tenure.belief.stopped_before);
        stopped.unwrap_or(Span::ZERO).max(before)
    }

    pub(crate) const fn health(&self) -> &Health {
        &self.health
    }

    pub(crate) const fn reach(&self) -> &Reach {
        &self.reach
    }

    /// The condition of an owner's client.
    #[inline]
    pub(crate) fn condition_of(&self, owner: OwnerId) -> Condition {
        self.process_of(owner).map_or(Condition::Unhealthy, |client| self.reach.condition(client))
    }

    /// Whether this owner is asking for the lock.
    pub(crate) fn asks(&self, owner: OwnerId, lock: LockId) -> bool {
        self.owners.get(owner.index()).is_some_and(|attempts| attempts.asks_for(lock))
    }

    pub(crate) const fn changes(&self) -> &Changes {
        &self.changes
    }

    pub(crate) fn process_of(&self, owner: OwnerId) -> Option<ProcessId> {
        self.roster.owners.get(owner.index()).map(|entry| entry.process)
    }

    pub(crate) fn machine_of(&self, process: ProcessId) -> Option<MachineId> {
        self.roster.processes.get(process.index()).map(|entry| entry.machine)
    }

    pub(crate) fn process(&self, process: ProcessId) -> Option<&ProcessState> {
        self.processes.get(process.index())
    }

    pub(crate) fn machine(&self, machine: MachineId) -> Option<&MachineClocks> {
        self.machines.get(machine.index())
    }

    pub(crate) fn attempt(&self, tag: OpTag) -> Option<&AcquireAttempt> {
        self.owners.get(tag.owner.index())?.attempt(tag)
    }

    /// Whether the first of two ranked tenures was granted after the second.
    ///
    /// Real servers are not observed, and an owner may learn of its grant late. So if two acquires were open at the
    /// same time, either may have been granted first, and their tokens tell which.
    pub(crate) fn is_newer(&self, first: TenureId, second: TenureId) -> bool {
        let (Some(first), Some(second)) = (self.tenure(first), self.tenure(second)) else { return false };
        let was_asked_before = |one: &Tenure, other: &Tenure| {
            self.attempt(one.attempt).is_some_and(|attempt| Some(attempt.invoked) <= other.belief.since)
        };
        let tokens_decide = self.rules.has_unseen_grants()
            && first.token != second.token
            && was_asked_before(first, second)
            && was_asked_before(second, first);
        if tokens_decide { first.token > second.token } else { first.rank > second.rank }
    }
}
