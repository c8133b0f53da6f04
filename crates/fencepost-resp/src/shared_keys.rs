//! Lets a server with connections work on keys that its caller stores, persists and expires.

use super::database::DatabaseEntry;
use super::reply::Bytes;
use super::server::{RespServer, ServerOutput};
use fencepost_model::Wall;
use std::collections::BTreeMap;

impl RespServer {
    /// Makes these the keys of the first database. Clients that watch or track a changed key notice that.
    pub fn load_keys(&mut self, entries: &BTreeMap<Bytes, DatabaseEntry>, now: Wall) -> ServerOutput {
        let known = self.stored_keys();
        let database = &mut self.dataset.databases[0];
        for key in known.keys().filter(|key| !entries.contains_key(*key)) {
            database.remove(key);
        }
        for (key, entry) in entries.iter().filter(|(key, entry)| known.get(*key) != Some(entry)) {
            database.put(key, entry.clone());
        }
        self.apply_effects(None);
        self.advance(now)
    }

    /// The keys of the first database, including expired ones that nobody has touched yet.
    pub fn stored_keys(&self) -> BTreeMap<Bytes, DatabaseEntry> {
        self.dataset.databases[0].clone().into_entries()
    }

    pub fn has_keys_in_other_databases(&self) -> bool {
        self.dataset.databases[1..].iter().any(|database| database.keys().next().is_some())
    }
}
