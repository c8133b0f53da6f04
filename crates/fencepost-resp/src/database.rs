//! The keys of a server: values of any type, each with an optional expiry.

use super::reply::{Bytes, Failure};
use super::value::{Value, ValueType};
use fencepost_model::{Cause, DrawKey, DrawPurpose, Origin};
use std::collections::BTreeMap;

/// One of the numbered databases of a server.
#[derive(Clone, Debug, Default)]
pub struct RedisDatabase {
    entries: BTreeMap<Bytes, DatabaseEntry>,
    /// The wall clock when the current command began, in milliseconds since the epoch.
    pub now: i64,
    /// The changed keys in order of change, possibly with duplicates.
    changed: Vec<Bytes>,
    /// The number of `changed` keys that have been reported to clients that use `CLIENT TRACKING`.
    reported: usize,
    /// The count of random numbers drawn so far.
    draws: u32,
}

/// A value and its expiry.
#[derive(Clone, Debug, PartialEq)]
pub struct DatabaseEntry {
    pub value: Value,
    /// The last millisecond in which the key exists; `None` if it does not expire.
    pub expires_at: Option<i64>,
}

impl RedisDatabase {
    /// The entry of a key, unless it has expired. Like Redis, this removes an expired key on access.
    pub fn entry(&mut self, key: &[u8]) -> Option<&DatabaseEntry> {
        if is_expired(self.entries.get(key)?.expires_at, self.now) {
            self.remove(key);
            return None;
        }
        self.entries.get(key)
    }

    pub fn exists(&mut self, key: &[u8]) -> bool {
        self.entry(key).is_some()
    }

    /// The value of a key, which has to be of this type. `None` if there is no such key.
    pub fn read<T: ValueType>(&mut self, key: &[u8]) -> Result<Option<&T>, Failure> {
        let Some(entry) = self.entry(key) else { return Ok(None) };
        T::of(&entry.value).map(Some).ok_or(Failure::WRONG_TYPE)
    }

    /// Applies `change` to a key's value, which must be of type `T`. A missing key starts with an empty
    /// value. `change` returns a result and whether it modified the value. An emptied collection is removed.
    pub fn edit<T: ValueType, R>(
        &mut self,
        key: &[u8],
        change: impl FnOnce(&mut T) -> (R, bool),
    ) -> Result<R, Failure> {
        if !self.exists(key) {
            let mut value = T::default();
            let (result, changed) = change(&mut value);
            if changed {
                self.store(key, value);
            }
            return Ok(result);
        }
        let entry = self.entries.get_mut(key).expect("the key was just found");
        let value = T::of_mut(&mut entry.value).ok_or(Failure::WRONG_TYPE)?;
        let (result, changed) = change(value);
        if value.is_empty_collection() {
            self.remove(key);
        } else if changed {
            self.changed.push(key.to_vec());
        }
        Ok(result)
    }

    /// A database with these entries, none of which counts as changed.
    pub fn of(entries: BTreeMap<Bytes, DatabaseEntry>) -> RedisDatabase {
        RedisDatabase { entries, ..RedisDatabase::default() }
    }

    pub fn into_entries(self) -> BTreeMap<Bytes, DatabaseEntry> {
        self.entries
    }

    /// Sets the entry of a key, and replaces the old one.
    pub fn put(&mut self, key: &[u8], entry: DatabaseEntry) {
        self.entries.insert(key.to_vec(), entry);
        self.changed.push(key.to_vec());
    }

    /// Sets a key to a value that does not expire, or removes it if the value is an empty collection.
    pub fn store<T: ValueType>(&mut self, key: &[u8], value: T) {
        if value.is_empty_collection() {
            self.remove(key);
        } else {
            self.put(key, DatabaseEntry { value: value.into(), expires_at: None });
        }
    }

    /// Removes a key, and returns what was there, expired or not.
    pub fn remove(&mut self, key: &[u8]) -> Option<DatabaseEntry> {
        let removed = self.entries.remove(key);
        if removed.is_some() {
            self.changed.push(key.to_vec());
        }
        removed
    }

    /// Changes the expiry of a key, if the key exists.
    pub fn set_expiry(&mut self, key: &[u8], expires_at: Option<i64>) {
        if let Some(entry) = self.entries.get_mut(key) {
            entry.expires_at = expires_at;
            self.changed.push(key.to_vec());
        }
    }

    /// Removes all keys. Clients that use `CLIENT TRACKING` get one invalidation message, not one per key.
    pub fn clear(&mut self) {
        self.changed.extend(std::mem::take(&mut self.entries).into_keys());
        self.reported = self.changed.len();
    }

    /// All keys, expired or not.
    pub fn keys(&self) -> impl Iterator<Item = &Bytes> {
        self.entries.keys()
    }

    /// Marks these keys as changed, without notifying clients that use `CLIENT TRACKING`.
    pub fn touch(&mut self, keys: &[Bytes]) {
        self.changed.extend_from_slice(keys);
        self.reported = self.changed.len();
    }

    /// All entries that have not expired, in the order of their keys.
    pub fn entries(&self) -> impl Iterator<Item = (&Bytes, &DatabaseEntry)> {
        let now = self.now;
        self.entries.iter().filter(move |(_, entry)| !is_expired(entry.expires_at, now))
    }

    /// The keys that changed since the last call.
    pub fn take_changed(&mut self) -> Vec<Bytes> {
        self.reported = 0;
        std::mem::take(&mut self.changed)
    }

    /// The changed keys that have not yet been reported to clients that use `CLIENT TRACKING`.
    pub fn take_unreported(&mut self) -> &[Bytes] {
        let reported = std::mem::replace(&mut self.reported, self.changed.len());
        &self.changed[reported..]
    }

    pub fn remove_expired(&mut self) {
        let is_over = |(_, entry): &(&Bytes, &DatabaseEntry)| is_expired(entry.expires_at, self.now);
        let expired: Vec<Bytes> = self.entries.iter().filter(is_over).map(|(key, _)| key.clone()).collect();
        for key in expired {
            self.remove(&key);
        }
    }

    /// The earliest expiry of any key, in milliseconds since the epoch.
    pub fn next_expiry(&self) -> Option<i64> {
        self.entries.values().filter_map(|entry| entry.expires_at).min()
    }

    /// A number below `bound`, which must not be zero. The same commands draw the same numbers in every run.
    pub fn random_below(&mut self, bound: usize) -> usize {
        self.draws = self.draws.wrapping_add(1);
        let cause = Cause { purpose: DrawPurpose::Random, origin: Origin::Plan(0), n: self.draws };
        DrawKey(0, 0).below(cause, bound as u64) as usize
    }
}

/// Whether a key with this expiry is gone. It still exists in its last millisecond.
#[inline]
pub fn is_expired(expires_at: Option<i64>, now: i64) -> bool {
    expires_at.is_some_and(|expires_at| now > expires_at)
}
