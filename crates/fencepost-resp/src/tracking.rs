//! Client-side caching (`CLIENT TRACKING`). A client gets an invalidation message when a key changes that it
//! has read, or that has a prefix it tracks. Some locks wait for these messages.

use super::reply::Bytes;
use super::server::ClientId;
use std::collections::{BTreeMap, BTreeSet};

/// The settings of a client that has sent `CLIENT TRACKING ON`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tracker {
    pub mode: TrackingMode,
    /// The connection that gets the messages in the client's place.
    pub redirect: Option<ClientId>,
    /// Whether the client gets no messages about its own changes.
    pub skips_own: bool,
    /// Whether `CLIENT CACHING` has opted the next command in or out of tracking.
    pub has_caching_override: bool,
}

/// The keys for which a client gets invalidation messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TrackingMode {
    /// Keys that the client has read. After an invalidation, it must read the key again to keep tracking it.
    Read,
    /// Keys that the client has read after `CLIENT CACHING YES`.
    OptIn,
    /// Keys that the client has read, except after `CLIENT CACHING NO`.
    OptOut,
    /// All keys that begin with one of these prefixes.
    Prefixes(Vec<Bytes>),
}

#[derive(Clone, Debug, Default)]
pub struct Tracking {
    pub trackers: BTreeMap<ClientId, Tracker>,
    /// The clients that have read each key since its last change. As in Redis, keys with the same
    /// name in different databases are not told apart.
    readers: BTreeMap<Bytes, BTreeSet<ClientId>>,
    /// Pending invalidations for clients that have read a changed key.
    messages: Vec<Invalidation>,
    /// Changed keys not yet reported to clients that track by prefix, each with the client that changed it
    /// first.
    changed: BTreeMap<Bytes, Option<ClientId>>,
}

/// A client and the changed keys to report to it; `None` means all keys.
pub type Invalidation = (ClientId, Option<Vec<Bytes>>);

impl Tracking {
    pub fn stop(&mut self, connection: ClientId) {
        self.trackers.remove(&connection);
        self.messages.retain(|(receiver, _)| *receiver != connection);
        self.readers.retain(|_, readers| {
            readers.remove(&connection);
            !readers.is_empty()
        });
    }

    /// Resets `CLIENT CACHING`, which applies to one command only.
    pub fn end_caching_override(&mut self, connection: ClientId) {
        if let Some(tracker) = self.trackers.get_mut(&connection) {
            tracker.has_caching_override = false;
        }
    }

    /// Records that a client has read these keys, if its tracking mode requires invalidation messages for
    /// them.
    pub fn read<'k>(&mut self, connection: ClientId, keys: impl Iterator<Item = &'k Bytes>) {
        let Some(tracker) = self.trackers.get(&connection) else { return };
        let remembers = match tracker.mode {
            TrackingMode::Read => true,
            TrackingMode::OptIn => tracker.has_caching_override,
            TrackingMode::OptOut => !tracker.has_caching_override,
            TrackingMode::Prefixes(_) => false,
        };
        for key in keys.filter(|_| remembers) {
            self.readers.entry(key.clone()).or_default().insert(connection);
        }
    }

    /// Records that `author` has changed these keys.
    pub fn change(&mut self, author: Option<ClientId>, keys: &[Bytes]) {
        for key in keys {
            for reader in self.readers.remove(key).into_iter().flatten() {
                if !self.trackers[&reader].ignores_change(reader, author) {
                    self.messages.push((reader, Some(vec![key.clone()])));
                }
            }
            self.changed.entry(key.clone()).or_insert(author);
        }
    }

    /// Records that all keys of a database were removed at once.
    pub fn clear(&mut self) {
        self.readers.clear();
        self.messages.extend(self.trackers.keys().map(|connection| (*connection, None)));
    }

    /// Returns the messages to clients that have read a key. They are sent after each command.
    pub fn take_messages(&mut self) -> Vec<Invalidation> {
        std::mem::take(&mut self.messages)
    }

    /// Returns the messages to clients that track by prefix. They are sent when the server has
    /// nothing else to do.
    pub fn take_broadcasts(&mut self) -> Vec<Invalidation> {
        let changed = std::mem::take(&mut self.changed);
        let mut messages = Vec::new();
        for (connection, tracker) in &self.trackers {
            let TrackingMode::Prefixes(prefixes) = &tracker.mode else { continue };
            let fits = |(key, author): &(&Bytes, &Option<ClientId>)| {
                prefixes.iter().any(|prefix| key.starts_with(prefix))
                    && !tracker.ignores_change(*connection, **author)
            };
            let own: Vec<Bytes> = changed.iter().filter(fits).map(|(key, _)| key.clone()).collect();
            if !own.is_empty() {
                messages.push((*connection, Some(own)));
            }
        }
        messages
    }
}

impl Tracker {
    fn ignores_change(&self, connection: ClientId, author: Option<ClientId>) -> bool {
        self.skips_own && author == Some(connection)
    }
}
