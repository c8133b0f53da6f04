//! The state machine of the lock: the holder of each lock, and the order of those that wait for it.

use super::commands::{Deadline, HolderQuery, LockView, RaftCommand, RaftOutcome, TurnWatch};
use super::{RaftDefect, RaftSettings};
use crate::stores::log::{AppliedEntry, CommandId, StateMachine, from_snapshot, to_bytes};
use fencepost_model::{EndReason, RowChange, Span, StoreValue};
use serde::{Deserialize, Serialize};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

/// The lock table of one member of the log.
pub struct LockTable {
    settings: Rc<RaftSettings>,
    locks: Locks,
    /// A cached set of all waiters, so that thousands of watches need not each search a queue. It is rebuilt
    /// after every command.
    waiters: OnceCell<BTreeSet<CommandId>>,
}

type Locks = BTreeMap<Arc<str>, Lock>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Lock {
    holder: Option<Holder>,
    /// The waiters, in order of arrival.
    queue: VecDeque<CommandId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Holder {
    tenure: CommandId,
    /// The fencing token: the index of the log entry that granted the lock.
    token: u64,
    /// Index of the entry that granted the lock or extended it last.
    extended: u64,
    holds: u32,
}

/// The key under which a lock's fencing token is reported in store events.
pub(super) fn token_row(lock: &str) -> Arc<str> {
    Arc::from(format!("token:{lock}"))
}

/// The key under which a lock's queue is reported in store events: as created when a waiter joins, and as
/// removed when one leaves.
pub(super) fn place_row(lock: &str) -> Arc<str> {
    Arc::from(format!("place:{lock}"))
}

fn value_of(tenure: CommandId) -> StoreValue {
    StoreValue::Opaque(tenure.session << 24 ^ tenure.sequence)
}

impl LockTable {
    pub fn new(settings: Rc<RaftSettings>) -> LockTable {
        LockTable { settings, locks: Locks::new(), waiters: OnceCell::new() }
    }

    fn acquire(&mut self, lock: Arc<str>, wait: bool, entry: &mut AppliedEntry) -> RaftOutcome {
        let Some(tenure) = entry.name else { return RaftOutcome::NotHeld };
        let state = self.locks.entry(lock.clone()).or_default();
        match &mut state.holder {
            // The acquire already holds the lock, which happens only if a retried command is applied twice.
            Some(holder) if holder.tenure == tenure => {
                holder.holds += u32::from(self.settings.reentrant);
                RaftOutcome::Granted { token: holder.token }
            }
            Some(_) if wait => {
                entry.row(&place_row(&lock), RowChange::Created { value: value_of(tenure), lives: None });
                state.queue.push_back(tenure);
                RaftOutcome::Queued
            }
            Some(_) => {
                entry.row(&lock, RowChange::Attempted);
                RaftOutcome::Held
            }
            None => {
                self.grant(&lock, tenure, entry);
                RaftOutcome::Granted { token: entry.index }
            }
        }
    }

    fn grant(&mut self, lock: &Arc<str>, tenure: CommandId, entry: &mut AppliedEntry) {
        let token = RowChange::Changed { value: StoreValue::Integer(entry.index as i64), lives: None };
        entry.row_of(tenure, &token_row(lock), token);
        let lives = self.settings.promised_ttl();
        entry.row_of(tenure, lock, RowChange::Created { value: value_of(tenure), lives });
        let holder = Holder { tenure, token: entry.index, extended: entry.index, holds: 1 };
        self.locks.entry(lock.clone()).or_default().holder = Some(holder);
    }

    /// Ends the holder's tenure, and grants the lock to the first waiter in its queue.
    fn hand_over(&mut self, lock: &Arc<str>, entry: &mut AppliedEntry) {
        let Some(state) = self.locks.get_mut(lock) else { return };
        state.holder = None;
        // Hand the lock to the first waiter. The defect `newcomer-barges` leaves it free instead, so that a
        // newcomer can take it before the waiter does.
        if !self.settings.has(RaftDefect::NewcomerBarges)
            && let Some(tenure) = state.queue.pop_front()
        {
            self.grant(lock, tenure, entry);
        }
    }

    fn extend(&mut self, lock: &Arc<str>, tenure: CommandId, entry: &mut AppliedEntry) -> RaftOutcome {
        let state = self.locks.entry(lock.clone()).or_default();
        if state.holder.is_none() && state.queue.front() == Some(&tenure) {
            // The first waiter takes the lock itself. This happens only with the defect `newcomer-barges`,
            // where a release merely wakes it.
            state.queue.pop_front();
            self.grant(lock, tenure, entry);
            return RaftOutcome::Granted { token: entry.index };
        }
        let Some(holder) = state.holder.as_mut().filter(|holder| holder.tenure == tenure) else {
            entry.row(lock, RowChange::Attempted);
            return if state.queue.contains(&tenure) { RaftOutcome::Queued } else { RaftOutcome::NotHeld };
        };
        holder.extended = entry.index;
        let lives = self.settings.promised_ttl();
        entry.row(lock, RowChange::Changed { value: value_of(tenure), lives });
        RaftOutcome::Granted { token: holder.token }
    }

    fn change_holds(
        &mut self,
        lock: &Arc<str>,
        tenure: CommandId,
        up: bool,
        entry: &mut AppliedEntry,
    ) -> RaftOutcome {
        entry.row(lock, RowChange::Attempted);
        let holder = self.locks.get_mut(lock).and_then(|state| state.holder.as_mut());
        match holder.filter(|holder| holder.tenure == tenure) {
            Some(holder) => {
                holder.holds = if up { holder.holds + 1 } else { holder.holds.saturating_sub(1).max(1) };
                RaftOutcome::Holds(holder.holds)
            }
            None => RaftOutcome::NotHeld,
        }
    }

    fn release(
        &mut self,
        lock: &Arc<str>,
        tenure: CommandId,
        holds: u32,
        entry: &mut AppliedEntry,
    ) -> RaftOutcome {
        let Some(state) = self.locks.get_mut(lock) else { return RaftOutcome::NotHeld };
        match &mut state.holder {
            Some(holder) if holder.tenure == tenure && holder.holds > holds => {
                holder.holds -= holds;
                RaftOutcome::Released
            }
            Some(holder) if holder.tenure == tenure => {
                entry.row(lock, RowChange::Removed { reason: EndReason::Deleted });
                self.hand_over(lock, entry);
                RaftOutcome::Released
            }
            _ => self.leave_queue(lock, tenure, entry),
        }
    }

    fn leave_queue(&mut self, lock: &Arc<str>, tenure: CommandId, entry: &mut AppliedEntry) -> RaftOutcome {
        let place = self.locks.get_mut(lock).and_then(|state| {
            let place = state.queue.iter().position(|waiter| *waiter == tenure)?;
            state.queue.remove(place)
        });
        if place.is_none() {
            entry.row(lock, RowChange::Attempted);
            return RaftOutcome::NotHeld;
        }
        entry.row_of(tenure, &place_row(lock), RowChange::Removed { reason: EndReason::Deleted });
        RaftOutcome::Released
    }

    fn expire(&mut self, tenure: CommandId, extended: u64, entry: &mut AppliedEntry) -> RaftOutcome {
        let any_extension = self.settings.has(RaftDefect::DeposedLeaderRevokes);
        let is_target =
            |holder: &Holder| holder.tenure == tenure && (holder.extended == extended || any_extension);
        let held = self.locks.iter().find(|(_, state)| state.holder.as_ref().is_some_and(is_target));
        let Some(lock) = held.map(|(lock, _)| lock.clone()) else { return RaftOutcome::NotHeld };
        entry.row(&lock, RowChange::Removed { reason: EndReason::Expired });
        self.hand_over(&lock, entry);
        RaftOutcome::Released
    }

    /// Ends the leases that have run out as of this log entry. Does nothing unless lease lengths are measured
    /// in log entries instead of time.
    fn expire_by_entries(&mut self, entry: &mut AppliedEntry) {
        let Some(entries) = self.settings.lease_entries() else { return };
        let is_over = |holder: &&Holder| holder.extended + entries <= entry.index;
        let over = |(lock, state): (&Arc<str>, &Lock)| {
            state.holder.as_ref().filter(is_over).map(|holder| (lock.clone(), holder.tenure))
        };
        let over: Vec<(Arc<str>, CommandId)> = self.locks.iter().filter_map(over).collect();
        for (lock, tenure) in over {
            entry.row_of(tenure, &lock, RowChange::Removed { reason: EndReason::Expired });
            self.hand_over(&lock, entry);
        }
    }

    fn forget(&mut self, tenure: CommandId, entry: &mut AppliedEntry) -> RaftOutcome {
        let waits = |state: &Lock| state.queue.contains(&tenure);
        let queue = self.locks.iter().find(|(_, state)| waits(state)).map(|(lock, _)| lock.clone());
        queue.map_or(RaftOutcome::NotHeld, |lock| self.leave_queue(&lock, tenure, entry))
    }
}

impl StateMachine for LockTable {
    type Command = RaftCommand;
    type Answer = RaftOutcome;
    type Query = HolderQuery;
    type Watch = TurnWatch;
    type View = LockView;
    type Deadline = Deadline;

    fn apply(&mut self, command: RaftCommand, entry: &mut AppliedEntry) -> RaftOutcome {
        self.waiters.take();
        let outcome = match command {
            RaftCommand::Acquire { lock, wait } => self.acquire(lock, wait, entry),
            RaftCommand::Extend { lock, tenure } => self.extend(&lock, tenure, entry),
            RaftCommand::Enter { lock, tenure } => self.change_holds(&lock, tenure, true, entry),
            RaftCommand::Leave { lock, tenure } => self.change_holds(&lock, tenure, false, entry),
            RaftCommand::Release { lock, tenure, holds } => self.release(&lock, tenure, holds, entry),
            RaftCommand::Expire { tenure, extended } => self.expire(tenure, extended, entry),
            RaftCommand::Forget { tenure } => self.forget(tenure, entry),
        };
        // This comes last, so that no entry grants a lock twice: its index is the token.
        self.expire_by_entries(entry);
        outcome
    }

    fn query(&self, query: &HolderQuery) -> LockView {
        let holder = self.locks.get(&query.lock).and_then(|state| state.holder);
        LockView::Holder(holder.map(|holder| holder.tenure))
    }

    fn watch(&self, watch: &TurnWatch) -> Option<LockView> {
        let waiters =
            self.waiters.get_or_init(|| self.locks.values().flat_map(|it| &it.queue).copied().collect());
        let still_waits = self.locks.get(&watch.lock).is_some_and(|state| {
            let is_first = state.queue.front() == Some(&watch.tenure);
            let woken = state.holder.is_none() && is_first;
            let is_unaware = self.settings.has(RaftDefect::DropsLiveWaiter)
                && state.holder.is_none_or(|holder| holder.tenure != watch.tenure);
            (waiters.contains(&watch.tenure) && !woken) || is_unaware
        });
        (!still_waits).then_some(LockView::WaitsNoMore)
    }

    fn deadline_restarted_by(&self, watch: &TurnWatch) -> Option<Deadline> {
        (!self.settings.has(RaftDefect::DropsLiveWaiter)).then_some(Deadline::Place { tenure: watch.tenure })
    }

    fn deadlines(&self) -> Vec<(Deadline, Span)> {
        let (lease, timeout) = (self.settings.server_lease(), self.settings.waiter_timeout);
        let is_timed = self.settings.lease_entries().is_none();
        let mut deadlines = Vec::new();
        for state in self.locks.values() {
            if let Some(Holder { tenure, extended, .. }) = state.holder.filter(|_| is_timed) {
                deadlines.push((Deadline::Lease { tenure, extended }, lease));
            }
            deadlines.extend(state.queue.iter().map(|&tenure| (Deadline::Place { tenure }, timeout)));
        }
        deadlines
    }

    fn command_at_deadline(&self, deadline: Deadline) -> RaftCommand {
        match deadline {
            Deadline::Lease { tenure, extended } => RaftCommand::Expire { tenure, extended },
            Deadline::Place { tenure } => RaftCommand::Forget { tenure },
        }
    }

    fn adds_data(&self, command: &RaftCommand) -> bool {
        matches!(command, RaftCommand::Acquire { .. })
    }

    fn snapshot(&self) -> Vec<u8> {
        to_bytes(&self.locks)
    }

    fn restore(&mut self, snapshot: &[u8]) {
        self.waiters.take();
        self.locks = from_snapshot(snapshot);
    }
}
