//! The logs of all members, rebuilt from their events.

use fencepost_model::{Digest, Event, EventKind, LogChange, NodeId, StoreEvent};
use std::collections::BTreeMap;

/// The change of a member's log that an event reports; `None` for all other events.
pub(super) fn change_of(event: &Event) -> Option<(NodeId, LogChange)> {
    match event.kind {
        EventKind::Store(StoreEvent::Log { node, change }) => Some((node, change)),
        _ => None,
    }
}

/// A digest of a log entry and all entries before it, used to compare logs. `None` if the log starts with a
/// snapshot whose entries the checker has not seen.
pub(super) type Chain = Option<u64>;

/// A member's log. Entries up to `start` are covered by its snapshot.
#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    /// Index of the last entry that a snapshot has replaced.
    start: u64,
    /// The digest of all entries that the snapshot has replaced; `None` if the checker has not seen them.
    before: Option<u64>,
    /// The term of the entry at `start`.
    start_term: u64,
    /// The term and the digest of each later entry.
    links: Vec<(u64, Chain)>,
}

impl Log {
    /// The digest of the log up to the entry at `index`; `None` if that entry is missing or a snapshot has
    /// replaced it.
    pub fn at(&self, index: u64) -> Option<Chain> {
        let place = index.checked_sub(self.start + 1)?;
        self.links.get(place as usize).map(|(_, chain)| *chain)
    }

    /// The term and the index of the last entry, by which a voter compares logs.
    pub fn last(&self) -> (u64, u64) {
        (self.links.last().map_or(self.start_term, |(term, _)| *term), self.start + self.links.len() as u64)
    }

    /// Whether a snapshot covers the entry at an index.
    pub fn covers(&self, index: u64) -> bool {
        index <= self.start
    }

    fn append(&mut self, index: u64, term: u64, digest: u64) -> Chain {
        let place = index.checked_sub(self.start + 1)? as usize;
        self.links.truncate(place);
        let before = match self.links.last() {
            Some((_, chain)) => *chain,
            None if self.start == 0 => Some(0),
            None => self.before,
        };
        let chain = before.map(|before| chained(before, term, digest));
        self.links.push((term, chain));
        chain
    }
}

fn chained(before: u64, term: u64, digest: u64) -> u64 {
    let mut chain = Digest::default();
    [before, term, digest].into_iter().for_each(|word| chain.fold(word));
    chain.value()
}

#[derive(Clone, Debug, Default)]
pub(super) struct Logs {
    logs: BTreeMap<NodeId, Log>,
    /// Maps an entry's index and term to the digest of the log up to that entry, in the first member that had
    /// it.
    known: BTreeMap<(u64, u64), u64>,
}

impl Logs {
    /// Applies a change to a member's log. Returns whether this adds an entry whose history differs from the one
    /// first seen with the same index and term.
    pub fn apply(&mut self, node: NodeId, change: LogChange) -> bool {
        let log = self.logs.entry(node).or_default();
        match change {
            LogChange::Appended { index, term, digest } => {
                let chain = log.append(index, term, digest);
                return chain.is_some_and(|chain| *self.known.entry((index, term)).or_insert(chain) != chain);
            }
            LogChange::Found { index, term } | LogChange::Installed { index, term } => {
                let before = self.known.get(&(index, term)).copied();
                *log = Log { start: index, start_term: term, before, links: Vec::new() };
            }
            LogChange::Stored { last } => log.links.truncate(last.saturating_sub(log.start) as usize),
            _ => {}
        }
        false
    }

    pub fn all(&self) -> impl Iterator<Item = (&NodeId, &Log)> {
        self.logs.iter()
    }

    pub fn of(&self, node: NodeId) -> Option<&Log> {
        self.logs.get(&node)
    }
}
