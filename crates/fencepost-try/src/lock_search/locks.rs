//! Finds out which keys are locks and how the program releases them, from a run without faults.

use crate::lock_search::log::{LogEntry, Observation};
use crate::setup::Setup;
use crate::store::value::{LoggedKeyChange, StoreKey, is_changed};
use crate::store::{ServerKind, is_script, keys_of};
use crate::words::round_lease;
use fencepost_model::{LockId, Span};
use fencepost_wire::redis::frame;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Locks {
    /// The keys that are locks, with the longest lease of each; `None` if it never expires.
    pub leases: BTreeMap<StoreKey, Option<Span>>,
    /// The commands that were seen to release a lock, each reduced to its name, script and lock key.
    releases: BTreeSet<Vec<Vec<u8>>>,
    /// Whether a copy of the program took a lock more than once.
    pub was_taken_again: bool,
    /// Whether the program prints a line when it is in the critical section.
    pub has_inside_lines: bool,
    /// The kind of server that keeps the locks.
    pub store: ServerKind,
    /// The indices of the servers that store the locks.
    pub servers: Vec<usize>,
    /// The permits of a semaphore; `None` for a mutex.
    pub permits: Option<usize>,
}

/// Observations about a key that may be a lock.
#[derive(Default)]
struct Candidate {
    holder: Option<usize>,
    takers: BTreeSet<usize>,
    servers: BTreeSet<usize>,
    was_taken_again: bool,
    /// Whether another copy of the program failed to change the key while it was held.
    was_refused: bool,
    was_freed: bool,
    lease: Option<Span>,
    releases: BTreeSet<Vec<Vec<u8>>>,
}

impl Locks {
    /// Infers from the log of a run which keys are locks. If `names` is not empty, only these keys are
    /// considered.
    ///
    /// A lock is a key that one copy of the program creates, that another fails to change, and that is
    /// deleted or expires.
    pub fn learn(log: &[LogEntry], names: &[String]) -> Locks {
        let mut candidates: BTreeMap<StoreKey, Candidate> = BTreeMap::new();
        let words = commands(log);
        for entry in log {
            let Observation::Executed { copy, command, server, keys } = &entry.what else { continue };
            for change in keys.iter().filter(|change| names.is_empty() || names.contains(&change.key.text()))
            {
                let candidate = candidates.entry(change.key.clone()).or_default();
                candidate.servers.insert(*server);
                candidate.observe(*copy, words[command], change, entry);
            }
        }
        let named = !names.is_empty();
        candidates.retain(|_, it| !it.takers.is_empty() && (named || it.was_freed && it.was_refused));
        // If any candidate key has an expiry, discard those without one: a queue that is emptied looks like a
        // lock without a lease.
        if !named && candidates.values().any(|it| it.lease.is_some()) {
            candidates.retain(|_, it| it.lease.is_some());
        }
        let has_inside_lines = log.iter().any(|entry| entry.entering_copy().is_some());
        let mut locks = Locks { has_inside_lines, ..Locks::default() };
        for (key, candidate) in candidates {
            locks.leases.insert(key, candidate.lease);
            locks.servers.extend(candidate.servers);
            locks.releases.extend(candidate.releases);
            locks.was_taken_again |= candidate.was_taken_again;
        }
        locks
    }

    /// Falls back to the lines that match `--inside` and `--outside` to tell who holds the lock. This is done
    /// for semaphores, and when no Redis key is a lock. The lock is assumed to be in the first non-Redis
    /// server, if there is one.
    pub fn or_by_lines(mut self, log: &[LogEntry], setup: &Setup, lease: Option<Span>) -> Locks {
        let other = setup.servers.iter().position(|(kind, _)| *kind != ServerKind::Redis);
        let has_both_lines = self.has_inside_lines && setup.lines.has_outside();
        if setup.permits.is_some() {
            self =
                Locks { has_inside_lines: self.has_inside_lines, permits: setup.permits, ..Locks::default() };
        }
        if let Some(server) =
            other.or(setup.permits.map(|_| 0)).filter(|_| has_both_lines && self.leases.is_empty())
        {
            (self.store, self.servers) = (setup.servers[server].0, vec![server]);
            let kind = if self.permits.is_some() { "permit" } else { "lock" };
            let name = format!("a {kind} in {}", self.store.name()).into_bytes();
            self.leases.insert(StoreKey { database: u32::MAX, name }, lease);
            self.was_taken_again =
                log.iter().filter(|entry| entry.entering_copy().is_some()).count() > setup.copies.len();
        }

        self
    }

    /// Whether grants are known only from the lines that the program prints.
    pub fn is_by_lines(&self) -> bool {
        self.store != ServerKind::Redis || self.permits.is_some()
    }

    /// Whether the program uses this command to release a lock.
    pub fn is_release(&self, words: &[Vec<u8>]) -> bool {
        keys_of(words).into_iter().any(|key| self.releases.contains(&signature(words, key)))
    }

    /// The number of the lock with this key; `None` if the key is no lock.
    pub fn id(&self, key: &StoreKey) -> Option<LockId> {
        self.leases.keys().position(|lock| lock == key).map(|index| LockId(index as u16))
    }

    pub fn longest_lease(&self) -> Option<Span> {
        self.leases.values().flatten().max().copied()
    }
}

impl Candidate {
    fn observe(&mut self, copy: usize, words: &[Vec<u8>], change: &LoggedKeyChange, entry: &LogEntry) {
        // The lease may be set by a second command, as in `SETNX` and `EXPIRE`.
        let expires = change.after.as_ref().and_then(|after| after.expires).filter(|_| change.is_written);
        self.lease = self.lease.max(expires.map(|expires| round_lease(expires.since(entry.at))));
        match (&change.before, &change.after) {
            (None, Some(_)) => {
                // If the key was held before and has since vanished, its lease expired.
                self.was_freed |= !self.takers.is_empty();
                self.was_taken_again |= !self.takers.insert(copy);
                self.holder = Some(copy);
            }
            (Some(_), None) => {
                self.was_freed |= !self.takers.is_empty();
                if self.holder == Some(copy) {
                    self.releases.insert(signature(words, &change.key.name));
                }
                self.holder = None;
            }
            (Some(before), Some(after))
                if !is_changed(before, after) && self.holder.is_some_and(|it| it != copy) =>
            {
                self.was_refused = true;
            }
            _ => {}
        }
    }
}

pub fn commands(log: &[LogEntry]) -> BTreeMap<usize, &[Vec<u8>]> {
    let sent = log.iter().filter_map(|entry| match &entry.what {
        Observation::Sent { command, words, .. } => Some((*command, words.as_slice())),
        _ => None,
    });
    sent.collect()
}

/// Reduces a release command to the parts that never vary: its name, its script and the lock key. Other keys
/// are left out, because some libraries use a new one for each release.
fn signature(words: &[Vec<u8>], lock: &[u8]) -> Vec<Vec<u8>> {
    let name = frame::name(words);
    let script = words.get(1).filter(|_| is_script(words)).cloned();
    [name].into_iter().chain(script).chain([lock.to_vec()]).collect()
}
