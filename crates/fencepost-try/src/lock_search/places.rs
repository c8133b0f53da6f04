//! Chooses which faults to inject and where, based on a fault-free run.

use crate::fault::{FaultMoment, FaultType, InjectedFault, OUTAGE, PlacedFault};
use crate::lock_search::locks::Locks;
use crate::lock_search::log::{CommandIndex, LogEntry, Observation};
use crate::output_lines::LineMeaning;
use crate::store::{ServerKind, keys_of};
use fencepost_model::{Instant, Span};
use std::collections::{BTreeMap, BTreeSet};

/// An injection point at which the program is requesting or holding the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CandidatePlace {
    pub place: FaultMoment,
    /// The command at this injection point. If `is_send` is set, it is about to be sent; otherwise its reply
    /// is about to arrive.
    pub command: CommandIndex,
    pub is_send: bool,
    pub role: CommandRole,
    pub at: Instant,
}

/// The effect of a command on the lock and on the data that the lock protects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CommandRole {
    /// Whether the command writes data that the lock protects.
    pub writes_data: bool,
    pub reads_data: bool,
    pub takes_lock: bool,
    /// Whether the command names a lock's key. If the lock is not in Redis, any request to its server counts.
    pub concerns_lock: bool,
    /// Whether the command changes the lock. If the lock is not in Redis, any request to its server might.
    pub changes_lock: bool,
    /// Whether the command is a retry or a heartbeat that a program sends while it waits for the lock. These
    /// are equivalent as injection points.
    is_retry: bool,
}

/// Requests within this time count as a single attempt to acquire a lock.
const ONE_ATTEMPT: Span = Span::from_millis(50);
/// The lease to assume when choosing the length of a pause, if no lock's lease is known.
const ASSUMED_LEASE: Span = Span::from_secs(30);
/// The time by which an injected pause is longer than the longest lease.
const PAUSE_MARGIN: Span = Span::from_secs(1);

/// A pause that is longer than every lease.
pub fn long_pause(locks: &Locks) -> Span {
    let lease = locks.longest_lease().unwrap_or(ASSUMED_LEASE);
    PAUSE_MARGIN
        + match locks.store {
            // A Consul session may last twice its TTL, and its lock then stays blocked for the default
            // lock-delay.
            ServerKind::Consul => lease.saturating_mul(2) + Span::from_secs(20),
            // ZooKeeper expires a session only at the server's next tick, up to 2 s late.
            ServerKind::Zookeeper => lease + Span::from_secs(2),
            _ => lease,
        }
}

type Roles = BTreeMap<CommandIndex, CommandRole>;

/// Classifies the commands of a run.
fn roles(log: &[LogEntry], locks: &Locks) -> Roles {
    let (mut roles, mut tried) = (Roles::new(), BTreeSet::new());
    for entry in log {
        match &entry.what {
            Observation::Sent { command, words, .. }
                if keys_of(words).iter().any(|name| locks.leases.keys().any(|key| key.name == *name)) =>
            {
                roles.entry(*command).or_default().concerns_lock = true;
            }
            Observation::Queried { command, changed: 1.., .. } => {
                roles.entry(*command).or_default().writes_data = true
            }
            Observation::Executed { copy, command, keys, .. } => {
                let role = roles.entry(*command).or_default();
                for change in keys {
                    match (locks.leases.contains_key(&change.key), change.is_written) {
                        (true, true) if change.before.is_none() => role.takes_lock = true,
                        (true, false) if change.after.is_some() && !tried.insert(*copy) => {
                            role.is_retry = true
                        }
                        (true, true) => role.changes_lock = true,
                        (true, false) => role.concerns_lock = true,
                        (false, true) => role.writes_data = true,
                        (false, false) => role.reads_data = true,
                    }
                }
            }
            _ => {}
        }
    }
    if locks.is_by_lines() {
        add_roles_by_lines(&mut roles, log, locks);
    }
    if locks.permits.is_some() {
        // For a semaphore, count exactly the commands in the critical section as writes, because faults
        // matter most there. Otherwise the semaphore's own keys would be mistaken for protected data.
        roles.values_mut().for_each(|role| role.writes_data = false);
        sent_inside(log).into_iter().for_each(|command| roles.entry(command).or_default().writes_data = true);
    }
    roles
}

/// Classifies commands by printed lines: the last request to the lock's server before the critical section is
/// the acquire.
fn add_roles_by_lines(roles: &mut Roles, log: &[LogEntry], locks: &Locks) {
    let mut asked = BTreeMap::<usize, Vec<(Instant, CommandIndex)>>::new();
    for entry in log {
        if let Observation::Sent { copy, command, server: Some(server), .. } = entry.what
            && locks.servers.contains(&server)
        {
            let role = roles.entry(command).or_default();
            (role.concerns_lock, role.changes_lock) = (true, true);
            asked.entry(copy).or_default().push((entry.at, command));
        }
        let requests = entry.entering_copy().and_then(|copy| asked.remove(&copy)).unwrap_or_default();
        let Some(((_, last), earlier)) = requests.split_last() else { continue };
        roles.entry(*last).or_default().takes_lock = true;
        let retries =
            earlier.iter().filter(|(at, _)| at.since(requests[0].0).min(entry.at.since(*at)) > ONE_ATTEMPT);
        retries.for_each(|(_, command)| roles.entry(*command).or_default().is_retry = true);
    }
}

/// The commands that programs sent between printing their `--inside` line and their `--outside` line.
fn sent_inside(log: &[LogEntry]) -> BTreeSet<CommandIndex> {
    let (mut inside, mut sent) = (BTreeSet::new(), BTreeSet::new());
    for entry in log {
        inside.extend(entry.entering_copy());
        match entry.what {
            Observation::Printed { copy, meaning: LineMeaning::Outside, .. } => drop(inside.remove(&copy)),
            Observation::Sent { copy, command, .. } if inside.contains(&copy) => drop(sent.insert(command)),
            _ => {}
        }
    }
    sent
}

/// Finds the points of a run at which a fault can make a difference.
pub fn candidate_places(log: &[LogEntry], locks: &Locks) -> Vec<CandidatePlace> {
    let roles = roles(log, locks);
    let (mut candidates, mut interested) = (Vec::new(), BTreeMap::<usize, bool>::new());
    for entry in log {
        let (copy, place, command, is_send) = match &entry.what {
            Observation::Sent { copy, place, command, .. } => (*copy, *place, *command, true),
            Observation::Answered { copy, place, command: Some(command), .. } => {
                (*copy, *place, *command, false)
            }
            _ => continue,
        };
        let is_interested = interested.entry(copy).or_default();
        let role = roles.get(&command).copied().unwrap_or_default();
        *is_interested |= role.concerns_lock;
        if !*is_interested || role.is_retry {
            continue;
        }
        let (place, at) = (FaultMoment { copy, number: place }, entry.at);
        // Pipelined commands share one injection point. Prefer to label it with a command that writes data or
        // changes the lock.
        if role.writes_data || role.takes_lock || role.changes_lock && !locks.is_by_lines() {
            candidates.pop_if(|last: &mut CandidatePlace| last.place == place);
        }
        if candidates.last().is_none_or(|last| last.place != place) {
            candidates.push(CandidatePlace { place, command, is_send, role, at });
        }
    }
    candidates
}

/// Plans every fault that is worth trying at these places, the most promising ones first.
pub fn plan(candidates: &[CandidatePlace], locks: &Locks, kinds: &[FaultType]) -> Vec<PlacedFault> {
    let long = long_pause(locks);
    let step = long.0 as i64;
    let mut plan = Vec::new();
    for candidate in candidates {
        let is_first = candidates.iter().find(|it| it.place.copy == candidate.place.copy) == Some(candidate);
        let write = candidate.is_send && candidate.role.writes_data;
        let read = !candidate.is_send && candidate.role.reads_data;
        let taken = !candidate.is_send && candidate.role.takes_lock;
        let faults = [
            (InjectedFault::Pause(long), true),
            (InjectedFault::Cut, true),
            (InjectedFault::Kill, true),
            (InjectedFault::SlowWork(long), write),
            // Also restart the store just after a read: the holder still has its work to do, so a waiter has
            // time to take the lost lock.
            (InjectedFault::Restart { keeps_data: false }, write || read),
            (InjectedFault::Restart { keeps_data: true }, write || read),
            (InjectedFault::Failover, candidate.is_send && candidate.role.takes_lock),
            (
                InjectedFault::Error,
                candidate.is_send && !(locks.is_by_lines() && candidate.role.concerns_lock),
            ),
            (InjectedFault::Refuse(OUTAGE), candidate.is_send || read),
            (InjectedFault::Silence(long), candidate.is_send || taken),
            (InjectedFault::SetStoreClock(step), taken && !is_first),
            // Also step the clock of a waiter, because some locks let it decide by its own clock that a lease
            // has expired.
            (InjectedFault::SetClock(step), taken || is_first),
            (InjectedFault::SetClock(-step), taken && !is_first),
        ];
        for (fault, is_useful) in faults {
            if is_useful && kinds.contains(&fault.kind()) {
                plan.push((write, PlacedFault { place: candidate.place, fault }));
            }
        }
    }
    // Try the injection points just before a write first, because a pause does the most harm there.
    plan.sort_by_key(|(write, planned)| (planned.fault.kind(), !write));
    plan.into_iter().map(|(_, planned)| planned).collect()
}
