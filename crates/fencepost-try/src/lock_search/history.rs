//! Converts the log of a run into the events that the checkers use for simulated runs.
//!
//! The store grants a lock when its key appears. The promise ends with the lease, or when the key is deleted.
//! A copy of the program believes that it holds the lock from the moment when it sees the answer, or prints a
//! line that says so, until it sends the command that releases it. Reads and writes of all other keys are
//! effects, and so are lines that the user has named.

mod effects;

use crate::fault::InjectedFault;
use crate::lock_search::locks::Locks;
use crate::lock_search::log::{CommandIndex, LogEntry, Observation};
use crate::output_lines::LineMeaning;
use crate::store::value::is_changed;
use crate::store::value::{LoggedKeyChange, StoreKey};
use crate::words::copy_name;
use fencepost_check::Timeline;
use fencepost_model::{
    BeliefEnd, ClientEvent, EndReason, Event, EventKind, Instant, LockId, MachineId, Mode, OpTag, OwnerId,
    ProcessId, ProcessRole, Roster, Slot, TenureEvent, TenureId, WorldEvent,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const STORE: ProcessId = ProcessId(0);

#[derive(Clone, Debug, Default)]
pub struct History {
    /// The store, the program copies and their locks.
    pub roster: Arc<Roster>,
    pub events: Vec<Event>,
    pub timeline: Timeline,
    /// The commands that a lock's most recent holder sent to that lock's key, each paired with the key.
    pub by_holder: BTreeSet<(CommandIndex, StoreKey)>,
    /// Writes to Redis keys other than locks, keyed by event number.
    pub writes: BTreeMap<u64, ObservedWrite>,
    /// SQL statements that changed rows, keyed by event number.
    pub statements: BTreeMap<u64, String>,
    /// Printed lines that report finished work without naming a job, keyed by event number.
    pub lines: BTreeMap<u64, String>,
}

/// A write to a Redis key, which may be based on a stale read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedWrite {
    pub key: StoreKey,
    /// Whether the write came from a script or a `WATCH` transaction, which may have checked the old value
    /// first.
    pub is_checked: bool,
}

struct Tenure {
    id: TenureId,
    copy: usize,
    lock: LockId,
    /// The command that acquired the lock.
    acquired_by: CommandIndex,
    expires: Option<Instant>,
    is_promised: bool,
    /// Whether the program copy has seen that it got the lock, and has not given it back.
    is_held: bool,
    held_from: Instant,
    /// Whether a `BeliefStarted` event was emitted for this tenure, and the belief has not ended.
    is_believed: bool,
}

#[derive(Clone, Copy)]
struct SentCommand {
    at: Instant,
    /// The index of the tenure under which the command was sent. That tenure may end before the command is
    /// executed.
    tenure: Option<usize>,
}

/// The versions of a Redis key that holds data rather than a lock.
struct DataKey {
    version: u64,
    /// The time of each change, with the version before it.
    changes: Vec<(Instant, u64)>,
    /// The version that each copy of the program last read or wrote since it got its lock.
    known: BTreeMap<usize, u64>,
}

struct Converter<'a> {
    locks: &'a Locks,
    tenures: Vec<Tenure>,
    data: BTreeMap<StoreKey, DataKey>,
    sent: BTreeMap<CommandIndex, SentCommand>,
    history: History,
    ended: BTreeSet<usize>,
}

impl History {
    pub fn of(log: &[LogEntry], locks: &Locks, copies: usize) -> History {
        let mut converter = Converter {
            locks,
            tenures: Vec::new(),
            data: BTreeMap::new(),
            sent: BTreeMap::new(),
            history: History::default(),
            ended: BTreeSet::new(),
        };
        for entry in log {
            converter.end_expired_grants(entry.at);
            converter.convert(entry);
        }
        let roster = Arc::new(roster(locks, copies));
        History { timeline: Timeline::of(&roster, &converter.history.events), roster, ..converter.history }
    }
}

fn roster(locks: &Locks, copies: usize) -> Roster {
    let (store, copies) = (locks.store.name().to_lowercase(), Vec::from_iter((0..copies).map(copy_name)));
    let mut processes = vec![(store.as_str(), ProcessRole::Server)];
    processes.extend(copies.iter().map(|name| (name.as_str(), ProcessRole::Client)));
    let keys: Vec<String> = locks.leases.keys().map(StoreKey::text).collect();
    Roster::of_processes(&processes, &Vec::from_iter(keys.iter().map(String::as_str)))
}

fn process_of(copy: usize) -> ProcessId {
    ProcessId(copy as u32 + 1)
}

impl Converter<'_> {
    fn emit(&mut self, at: Instant, kind: EventKind) {
        self.history.events.push(Event { n: self.history.events.len() as u64, at, kind });
    }

    fn tag(copy: usize, attempt: CommandIndex, command: CommandIndex) -> OpTag {
        let number = |command: CommandIndex| command as u32 + 1;
        OpTag { owner: OwnerId(copy as u32), incarnation: 0, attempt: number(attempt), op: number(command) }
    }

    /// Adds an event for each lease that has expired by now.
    fn end_expired_grants(&mut self, now: Instant) {
        let is_over =
            |tenure: &Tenure| tenure.is_promised && tenure.expires.is_some_and(|expires| expires <= now);
        while let Some(index) = (0..self.tenures.len())
            .filter(|index| is_over(&self.tenures[*index]))
            .min_by_key(|index| self.tenures[*index].expires)
        {
            let tenure = &mut self.tenures[index];
            tenure.is_promised = false;
            let (id, at) = (tenure.id, tenure.expires.expect("an expired lease has an expiry time"));
            let at = at.max(self.history.events.last().map_or(Instant::START, |event| event.at));
            self.emit(at, EventKind::Tenure(TenureEvent::PromiseEnded { tenure: id, node: STORE }));
        }
    }

    fn convert(&mut self, entry: &LogEntry) {
        let at = entry.at;
        match &entry.what {
            Observation::Sent { copy, command, words, .. } => {
                self.sent.insert(*command, SentCommand { at, tenure: self.held_by(*copy) });
                if self.locks.is_release(words) {
                    self.stop_believing(*copy, at, BeliefEnd::Released);
                }
            }
            Observation::Executed { copy, command, keys, .. } => {
                for change in keys {
                    match self.locks.id(&change.key) {
                        Some(lock) => self.lock_key_used(*copy, *command, lock, change, at),
                        None => self.data_key_used(*copy, *command, change, at),
                    }
                }
            }
            Observation::Vanished { key, .. } => self.key_vanished(key, at),
            Observation::Queried { command, statement, changed: 1.., .. } => {
                self.rows_changed(*command, statement, at);
            }
            Observation::Answered { copy, command: Some(command), .. } if !self.locks.is_by_lines() => {
                self.reply_received(*copy, *command, at);
            }
            Observation::Printed { copy, line, meaning } => match meaning {
                LineMeaning::Inside => self.section_entered(*copy, at),
                LineMeaning::Outside => self.section_left(*copy, at),
                LineMeaning::Effect { job } => {
                    // Report late work only if the printed line names no job. Named jobs are checked for
                    // duplicates instead.
                    let line = job.is_none().then_some(line.as_str());
                    self.work_reported(*copy, line, at);
                }
                LineMeaning::Nothing => {}
            },
            Observation::Ended { copy, .. } if self.ended.insert(*copy) => {
                self.stop_believing(*copy, at, BeliefEnd::TaskEnded);
            }
            Observation::FaultInjected { copy, fault, .. } => self.fault_injected(*copy, *fault, at),
            Observation::FaultEnded { copy, fault: InjectedFault::Pause(_) } => {
                self.emit(at, EventKind::World(WorldEvent::Resumed { process: process_of(*copy) }));
            }
            Observation::Queried { .. }
            | Observation::Answered { .. }
            | Observation::Ended { .. }
            | Observation::FaultEnded { .. } => {}
        }
    }

    fn fault_injected(&mut self, copy: usize, fault: InjectedFault, at: Instant) {
        let process = process_of(copy);
        let world = match fault {
            InjectedFault::Pause(_) => WorldEvent::Paused { process },
            InjectedFault::Kill => {
                self.ended.insert(copy);
                self.stop_believing(copy, at, BeliefEnd::Died);
                WorldEvent::Killed { process }
            }
            InjectedFault::SetClock(by) => WorldEvent::Stepped { machine: MachineId(process.0), by },
            InjectedFault::SetStoreClock(by) => WorldEvent::Stepped { machine: MachineId(STORE.0), by },
            InjectedFault::Restart { .. } => WorldEvent::Killed { process: STORE },
            InjectedFault::SlowWork(_)
            | InjectedFault::Terminate
            | InjectedFault::Cut
            | InjectedFault::Failover
            | InjectedFault::Error
            | InjectedFault::Silence(_)
            | InjectedFault::Refuse(_) => return,
        };
        self.emit(at, EventKind::World(world));
    }

    /// Ends the grant early if the store has lost the lock's key.
    fn key_vanished(&mut self, key: &StoreKey, at: Instant) {
        if let Some(lock) = self.locks.id(key) {
            self.end_promise(lock, at);
        }
    }

    fn end_promise(&mut self, lock: LockId, at: Instant) {
        if let Some(tenure) = self.current_grant(lock) {
            tenure.expires = Some(at);
            self.end_expired_grants(at);
        }
    }

    /// The tenure whose grant of this lock is still in force.
    fn current_grant(&mut self, lock: LockId) -> Option<&mut Tenure> {
        self.tenures.iter_mut().rev().find(|tenure| tenure.lock == lock && tenure.is_promised)
    }

    fn lock_key_used(
        &mut self,
        copy: usize,
        command: CommandIndex,
        lock: LockId,
        change: &LoggedKeyChange,
        at: Instant,
    ) {
        if self.tenures.iter().rfind(|tenure| tenure.lock == lock).is_some_and(|tenure| tenure.copy == copy) {
            self.history.by_holder.insert((command, change.key.clone()));
        }
        let node = STORE;
        let holder = self.current_grant(lock).map(|tenure| (tenure.id, tenure.copy));
        let gone = |tenure, reason| EventKind::Tenure(TenureEvent::Gone { tenure, node, reason });
        let Some(after) = &change.after else {
            if let (Some((id, holder)), Some(_)) = (holder, &change.before) {
                self.current_grant(lock).expect("the lock has a holder").is_promised = false;
                let reason = if holder == copy { EndReason::Released } else { EndReason::RemovedByOther };
                // The owner stops believing that it holds the lock now at the latest. A release inside a
                // transaction is recognised only when it executes.
                self.stop_believing(copy, at, BeliefEnd::Released);
                self.emit(at, gone(id, reason));
            }
            return;
        };
        if change.before.as_ref().is_some_and(|before| !is_changed(before, after)) {
            return;
        }
        let promised = after.expires.map(|expires| expires.since(at));
        if let Some(held) =
            self.current_grant(lock).filter(|held| held.copy == copy && change.before.is_some())
        {
            held.expires = after.expires;
            let extended = TenureEvent::Extended { tenure: held.id, node, promised };
            return self.emit(at, EventKind::Tenure(extended));
        }
        // Start a new grant. If the previous holder's key was lost or overwritten before its lease ended, the
        // two grants overlap.
        self.grant(copy, command, lock, after.expires, at);
    }

    fn grant(
        &mut self,
        copy: usize,
        command: CommandIndex,
        lock: LockId,
        expires: Option<Instant>,
        at: Instant,
    ) {
        let (id, node) = (TenureId(self.tenures.len() as u32 + 1), STORE);
        let promised = expires.map(|expires| expires.since(at));
        self.tenures.push(Tenure {
            id,
            copy,
            lock,
            acquired_by: command,
            expires,
            is_promised: true,
            is_held: false,
            held_from: at,
            is_believed: false,
        });
        let (tag, slot, mode) = (Self::tag(copy, command, command), Slot(0), Mode::Exclusive);
        let granted = TenureEvent::Granted { tenure: id, node, tag, lock, slot, mode, promised, token: None };
        self.emit(at, EventKind::Tenure(granted));
    }

    /// The newest tenure that a copy of the program holds, as far as it knows.
    fn held_by(&self, copy: usize) -> Option<usize> {
        self.tenures.iter().rposition(|tenure| tenure.copy == copy && tenure.is_held)
    }

    /// Handles a reply reaching a program. If the command acquired a lock, the program now holds it. Its
    /// belief starts here too, unless the user's `--inside` pattern names a printed line that marks the
    /// start.
    fn reply_received(&mut self, copy: usize, command: CommandIndex, at: Instant) {
        for tenure in self.tenures.iter_mut().filter(|tenure| tenure.acquired_by == command) {
            (tenure.is_held, tenure.held_from) = (true, at);
        }
        if !self.locks.has_inside_lines {
            self.start_believing(copy, at);
        }
    }

    /// Handles a line that says that the program entered the critical section. If grants are not observable,
    /// the line also counts as a grant.
    fn section_entered(&mut self, copy: usize, at: Instant) {
        if self.locks.is_by_lines() && self.held_by(copy).is_none_or(|held| !self.tenures[held].is_believed) {
            self.stop_believing(copy, at, BeliefEnd::Released);
            self.end_promise(LockId(0), at);
            // This grant is inferred from a printed line, not from a command, so make up a unique command id
            // for it.
            let attempt = self.tenures.len();
            self.grant(copy, attempt, LockId(0), None, at);
            self.reply_received(copy, attempt, at);
        }
        self.start_believing(copy, at);
    }

    /// Handles a line that says that the program left the critical section. Later writes still belong to that
    /// tenure.
    fn section_left(&mut self, copy: usize, at: Instant) {
        let Some(held) = self.held_by(copy).map(|index| &mut self.tenures[index]) else { return };
        if std::mem::take(&mut held.is_believed) {
            let ended = ClientEvent::BeliefEnded { tenure: held.id, why: BeliefEnd::Released };
            self.emit(at, EventKind::Client(ended));
        }
    }

    /// Emits `BeliefStarted` for every lock that this instance of the program holds.
    fn start_believing(&mut self, copy: usize, at: Instant) {
        while let Some(held) =
            self.tenures.iter_mut().find(|it| it.copy == copy && it.is_held && !it.is_believed)
        {
            held.is_believed = true;
            let (tenure, lock, command) = (held.id, held.lock, held.acquired_by);
            let (tag, slot, mode) = (Self::tag(copy, command, command), Slot(0), Mode::Exclusive);
            let started =
                ClientEvent::BeliefStarted { tenure, tag, lock, slot, mode, deadline: None, token: None };
            self.emit(at, EventKind::Client(started));
        }
    }

    fn stop_believing(&mut self, copy: usize, at: Instant, why: BeliefEnd) {
        while let Some(held) = self.tenures.iter_mut().find(|it| it.copy == copy && it.is_held) {
            held.is_held = false;
            for key_state in self.data.values_mut() {
                key_state.known.remove(&copy);
            }
            if let Some(tenure) = std::mem::take(&mut held.is_believed).then_some(held.id) {
                self.emit(at, EventKind::Client(ClientEvent::BeliefEnded { tenure, why }));
            }
        }
    }
}
