//! The keys of a server as a pure state machine. It is given the reading of the wall clock, and
//! reports what happens to each key.
//!
//! Expiry is as in Redis: an absolute wall-clock time in whole milliseconds. The clock is rounded
//! down at the start of a command, and a key is gone only when the clock reads *more* than the
//! expiry. Expired keys are removed when they are touched, and by a cycle that samples them.

use super::log::Rows;
use super::{Answer, Command, Eviction, KeyLimit, Script};
use fencepost_model::{EndReason, RowChange, Span, StoreValue};
use fencepost_resp::{Value, is_expired};
use std::ops::Bound;
use std::sync::Arc;

/// The expiry cycle samples this many keys at once, and goes on if at least `REPEAT_THRESHOLD` of them had
/// expired (`ACTIVE_EXPIRE_CYCLE_KEYS_PER_LOOP` and its 25 % in Redis).
const SAMPLE: usize = 20;
const REPEAT_THRESHOLD: usize = 5;

#[derive(Clone, Debug, Default)]
pub struct Keyspace {
    rows: Rows,
    /// Number of keys that have an expiry.
    expiring: usize,
    /// The last key that the scan for expired keys has visited; `None` if the next scan starts at the first
    /// key.
    cursor: Option<Arc<str>>,
    /// The lower limit for counters, raised at a failover to keep fencing tokens increasing.
    counter_floor: i64,
    changes: Vec<(Arc<str>, RowChange)>,
}

/// The value of a key, and its expiry.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyState {
    pub value: StoreValue,
    /// The full Redis value, for a text or a collection that does not fit into `value`.
    pub(super) content: Option<Arc<Value>>,
    /// The hold count of a re-entrant lock. Redis stores it in a hash with one field.
    pub holds: u32,
    /// The last millisecond in which the key exists, on the wall clock; `None` if it does not
    /// expire.
    pub expires_at: Option<i64>,
}

impl KeyState {
    pub(super) fn is_expired(&self, now: i64) -> bool {
        is_expired(self.expires_at, now)
    }

    /// Builds the event that reports this key after a server has loaded it from disk or received it from its
    /// primary. `changed` means that the server already had the key.
    pub(super) fn found(&self, now: i64, changed: bool) -> RowChange {
        let value = self.value;
        let lives = self.expires_at.map(|at| Span::from_millis(at.saturating_sub(now).max(0) as u64));
        if changed { RowChange::Changed { value, lives } } else { RowChange::Created { value, lives } }
    }
}

impl Keyspace {
    /// Executes a command. `now` is the reading of the wall clock, in milliseconds since the epoch.
    #[inline(always)]
    pub fn execute(&mut self, command: &Command, now: i64) -> Answer {
        match command {
            Command::SetIfAbsent { key, value, lives } => match self.get(key, now) {
                Some(_) => self.untouched(key, Answer::Nil),
                None => self.set(key, *value, *lives, now),
            },
            Command::Set { key, value, lives } => {
                self.get(key, now);
                self.set(key, *value, *lives, now)
            }
            Command::Expire { key, lives } => match self.get(key, now) {
                Some(_) => self.expire(key, *lives, now),
                None => self.untouched(key, Answer::Integer(0)),
            },
            Command::Get { key } => self.get(key, now).map_or(Answer::Nil, Answer::Value),
            Command::Delete { key } => match self.get(key, now) {
                Some(_) => self.delete(key),
                None => self.untouched(key, Answer::Integer(0)),
            },
            Command::Eval(script) => self.eval(script, now),
            Command::Redis(_) => unreachable!("the server runs this, because it knows the subscribers"),
        }
    }

    #[inline(never)]
    fn eval(&mut self, script: &Script, now: i64) -> Answer {
        match script {
            Script::SetIfAbsentAndCount { key, value, lives, counter } => match self.get(key, now) {
                Some(_) => self.untouched(key, Answer::Nil),
                None => self.count_and_set(Some(counter), key, *value, *lives, now),
            },
            Script::SetIfAbsentOrEqual { key, value, lives, counter } => match self.get(key, now) {
                Some(found) if found == *value => {
                    let count = counter.as_ref().and_then(|counter| self.get(counter, now));
                    let answer = match count {
                        Some(StoreValue::Integer(count)) => Answer::Integer(count),
                        _ => Answer::Ok,
                    };
                    self.untouched(key, answer)
                }
                Some(_) => self.untouched(key, Answer::Nil),
                None => self.count_and_set(counter.as_ref(), key, *value, *lives, now),
            },
            Script::SetOrReturnTtl { key, value, lives, counter } => {
                let again = Script::SetIfAbsentOrEqual {
                    key: key.clone(),
                    value: *value,
                    lives: *lives,
                    counter: counter.clone(),
                };
                match self.eval(&again, now) {
                    Answer::Nil => Answer::TimeToLive(self.remaining_ttl(key, now)),
                    taken => taken,
                }
            }
            Script::SetIfRoom { key, value, lives, room } => match self.get(key, now) {
                None if self.has_room(room, now) => self.set(key, *value, *lives, now),
                found => self.untouched(key, if found == Some(*value) { Answer::Ok } else { Answer::Nil }),
            },
            // Publishing is not done here: `DeleteIfEqualAndPublish` only deletes the key, and the server,
            // which knows the subscribers, sends the release message.
            Script::DeleteIfEqual { key, value } | Script::DeleteIfEqualAndPublish { key, value, .. } => {
                match self.get(key, now) {
                    Some(found) if found == *value => self.delete(key),
                    _ => self.untouched(key, Answer::Integer(0)),
                }
            }
            Script::ExpireIfEqual { key, value, lives } => match self.get(key, now) {
                Some(found) if found == *value => self.expire(key, *lives, now),
                _ => self.untouched(key, Answer::Integer(0)),
            },
            Script::ExpireIfEqualOrSet { key, value, lives } => match self.get(key, now) {
                Some(found) if found == *value => self.expire(key, *lives, now),
                Some(_) => self.untouched(key, Answer::Integer(0)),
                None => {
                    self.set(key, *value, Some(*lives), now);
                    Answer::Integer(1)
                }
            },
            Script::IncrementHolds { key, value, lives } => match self.get(key, now) {
                Some(found) if found == *value => self.count_holds(key, 1, *lives, now),
                _ => self.untouched(key, Answer::Nil),
            },
            Script::DecrementHolds { key, value, holds, lives, .. } => match self.get(key, now) {
                Some(found) if found == *value => {
                    let kept = self.rows.get(key).is_some_and(|row| row.holds > *holds);
                    if kept {
                        return self.count_holds(key, -i64::from(*holds), *lives, now);
                    }
                    self.delete(key);
                    Answer::Integer(0)
                }
                _ => self.untouched(key, Answer::Nil),
            },
            Script::ReplaceIfEqual { key, old, value, counter } => match self.get(key, now) {
                Some(found) if found == *old => {
                    match self.count_and_set(counter.as_ref(), key, *value, None, now) {
                        Answer::Ok => Answer::Integer(1),
                        counted => counted,
                    }
                }
                _ => self.untouched(key, Answer::Nil),
            },
        }
    }

    /// Whether the `KeyLimit` allows one more key. As a side effect, sets the key that marks the caller as
    /// waiting if the answer is no, and deletes that key otherwise.
    fn has_room(&mut self, room: &KeyLimit, now: i64) -> bool {
        let mut keys = Vec::new();
        for prefix in &room.prefixes {
            let from = self.rows.range::<str, _>((Bound::Included(&**prefix), Bound::Unbounded));
            keys.extend(from.map(|(key, _)| key.clone()).take_while(|key| key.starts_with(prefix)));
        }
        keys.sort();
        let has_room = keys.iter().filter(|key| self.get(key, now).is_some()).count() < room.limit
            || room.pass.as_ref().is_some_and(|pass| self.get(pass, now).is_some());
        match &room.mark {
            Some((mark, _)) if has_room => self.remove(mark, EndReason::Deleted),
            Some((mark, lives)) => drop(self.set(mark, StoreValue::Opaque(1), Some(*lives), now)),
            None => {}
        }
        has_room
    }

    /// Runs Redis' active expiry cycle once, which removes expired keys that nobody accesses.
    pub fn expire_some(&mut self, now: i64) {
        if self.rows.len() < SAMPLE && self.next_expiry().is_none_or(|at| !is_expired(Some(at), now)) {
            self.cursor = None;
            return;
        }
        loop {
            let from = self.cursor.take().map_or(Bound::Unbounded, Bound::Excluded);
            let sampled: Vec<_> = self
                .rows
                .range::<str, _>((from.as_ref().map(|key| &**key), Bound::Unbounded))
                .filter(|(_, row)| row.expires_at.is_some())
                .take(SAMPLE)
                .map(|(key, row)| (key.clone(), row.is_expired(now)))
                .collect();
            let expired: Vec<_> =
                sampled.iter().filter(|(_, expired)| *expired).map(|(key, _)| key.clone()).collect();
            expired.iter().for_each(|key| self.remove(key, EndReason::Expired));
            if sampled.len() == SAMPLE {
                self.cursor = sampled.last().map(|(key, _)| key.clone());
            }
            if expired.len() < REPEAT_THRESHOLD || self.cursor.is_none() {
                return;
            }
        }
    }

    /// Removes one of the keys that the policy allows, chosen by the random bits `random`.
    pub fn evict(&mut self, policy: Eviction, random: u64) {
        let mut candidates = self.rows.iter().filter(|(_, row)| policy.can_evict(row.expires_at.is_some()));
        let rank = (u128::from(random) * candidates.clone().count() as u128) >> 64;
        if let Some(key) = candidates.nth(rank as usize).map(|(key, _)| key.clone()) {
            self.remove(&key, EndReason::Evicted);
        }
    }

    /// Whether any key has an expiry.
    pub fn has_expiring_keys(&self) -> bool {
        self.expiring > 0
    }

    /// The earliest time at which a key expires. `None` if no key expires, or if there are more than `SAMPLE`
    /// keys to search.
    pub fn next_expiry(&self) -> Option<i64> {
        let few = self.rows.len() <= SAMPLE;
        self.rows.values().filter(|_| few).filter_map(|row| row.expires_at).min()
    }

    /// The state of a key, even if it has expired.
    pub fn row(&self, key: &str) -> Option<&KeyState> {
        self.rows.get(key)
    }

    /// All keys with their states, including expired ones.
    pub(super) fn rows(&self) -> &Rows {
        &self.rows
    }

    /// Replaces the keys in memory with those that survive a crash. Reports every lost key; `why` gives the
    /// reason.
    pub(super) fn replace_after_crash(&mut self, rows: Rows, why: impl Fn(&Arc<str>) -> EndReason) {
        for (key, row) in &self.rows {
            if rows.get(key).is_none_or(|kept| kept.value != row.value) {
                self.changes.push((key.clone(), RowChange::Removed { reason: why(key) }));
            }
        }
        self.expiring = rows.values().filter(|row| row.expires_at.is_some()).count();
        self.cursor = None;
        self.rows = rows;
    }

    /// Applies a key's state received from the primary; `None` removes the key.
    pub(super) fn copy(&mut self, key: &Arc<str>, row: Option<KeyState>, now: i64) {
        let Some(row) = row else { return self.remove(key, EndReason::Deleted) };
        self.expiring += usize::from(row.expires_at.is_some());
        let before = self.rows.insert(key.clone(), row.clone());
        self.expiring -= usize::from(before.as_ref().is_some_and(|row| row.expires_at.is_some()));
        self.changes.push((key.clone(), row.found(now, before.is_some())));
    }

    /// Replaces all keys with those of the primary.
    pub(super) fn copy_all(&mut self, rows: &Rows, now: i64) {
        let surplus: Vec<_> = self.rows.keys().filter(|key| !rows.contains_key(*key)).cloned().collect();
        surplus.iter().for_each(|key| self.copy(key, None, now));
        for (key, row) in rows {
            if self.rows.get(key) != Some(row) {
                self.copy(key, Some(row.clone()), now);
            }
        }
    }

    /// Makes all counters continue above the values of earlier failover epochs. Each epoch has 2^32 values.
    pub(super) fn count_from(&mut self, epoch: u64) {
        self.counter_floor = self.counter_floor.max((epoch as i64) << 32);
    }

    /// Returns the changes since the last call, in order.
    pub fn take_changes(&mut self) -> std::vec::Drain<'_, (Arc<str>, RowChange)> {
        self.changes.drain(..)
    }

    /// Calls `report` for each change since the last call, in order, and clears them. This is cheaper than
    /// [`Keyspace::take_changes`].
    #[inline(always)]
    pub(super) fn for_each_change(&mut self, mut report: impl FnMut(&Arc<str>, RowChange)) {
        self.changes.iter().for_each(|(key, change)| report(key, *change));
        self.changes.clear();
    }

    /// The value of a key. Removes the key if it has expired.
    fn get(&mut self, key: &Arc<str>, now: i64) -> Option<StoreValue> {
        let row = self.rows.get(key)?;
        let value = row.value;
        if row.is_expired(now) {
            self.remove(key, EndReason::Expired);
            return None;
        }
        Some(value)
    }

    /// The remaining time to live of a key; `None` if it does not expire.
    fn remaining_ttl(&self, key: &Arc<str>, now: i64) -> Option<Span> {
        let expires_at = self.rows.get(key)?.expires_at?;
        Some(Span::from_millis(expires_at.saturating_sub(now).max(0) as u64))
    }

    fn set(&mut self, key: &Arc<str>, value: StoreValue, lives: Option<Span>, now: i64) -> Answer {
        let expires_at = lives.map(|span| now + span.as_millis() as i64);
        self.expiring += usize::from(expires_at.is_some());
        let before = self.rows.insert(key.clone(), KeyState { value, content: None, holds: 1, expires_at });
        self.expiring -= usize::from(before.as_ref().is_some_and(|row| row.expires_at.is_some()));
        let change = match before {
            None => RowChange::Created { value, lives },
            Some(_) => RowChange::Changed { value, lives },
        };
        self.changes.push((key.clone(), change));
        Answer::Ok
    }

    /// Increments the counter and then sets the key, so that the fencing token is reported before the grant.
    fn count_and_set(
        &mut self,
        counter: Option<&Arc<str>>,
        key: &Arc<str>,
        value: StoreValue,
        lives: Option<Span>,
        now: i64,
    ) -> Answer {
        let count = counter.map(|counter| self.count_up(counter, now));
        let set = self.set(key, value, lives, now);
        count.map_or(set, Answer::Integer)
    }

    fn expire(&mut self, key: &Arc<str>, lives: Span, now: i64) -> Answer {
        if let Some(row) = self.rows.get_mut(key) {
            self.expiring += usize::from(row.expires_at.is_none());
            row.expires_at = Some(now + lives.as_millis() as i64);
            self.changes.push((key.clone(), RowChange::Changed { value: row.value, lives: Some(lives) }));
        }
        Answer::Integer(1)
    }

    /// Changes the hold count of an existing key, and renews its time to live (`HINCRBY` and
    /// `PEXPIRE`).
    fn count_holds(&mut self, key: &Arc<str>, by: i64, lives: Option<Span>, now: i64) -> Answer {
        let Some(row) = self.rows.get_mut(key) else { return Answer::Nil };
        row.holds = u32::try_from(i64::from(row.holds) + by).unwrap_or(u32::MAX);
        let (holds, value) = (row.holds, row.value);
        match lives {
            Some(lives) => {
                self.expire(key, lives, now);
            }
            None => self.changes.push((key.clone(), RowChange::Changed { value, lives })),
        }
        Answer::Integer(i64::from(holds))
    }

    /// `INCR`: an absent counter starts at 0.
    fn count_up(&mut self, counter: &Arc<str>, now: i64) -> i64 {
        let before = match self.get(counter, now) {
            Some(StoreValue::Integer(count)) => count.max(self.counter_floor),
            _ => self.counter_floor,
        };
        self.set(counter, StoreValue::Integer(before + 1), None, now);
        before + 1
    }

    fn delete(&mut self, key: &Arc<str>) -> Answer {
        self.remove(key, EndReason::Deleted);
        Answer::Integer(1)
    }

    pub(super) fn remove(&mut self, key: &Arc<str>, reason: EndReason) {
        if let Some(row) = self.rows.remove(key) {
            self.expiring -= usize::from(row.expires_at.is_some());
            self.changes.push((key.clone(), RowChange::Removed { reason }));
        }
    }

    #[inline(always)]
    pub(super) fn untouched(&mut self, key: &Arc<str>, answer: Answer) -> Answer {
        self.changes.push((key.clone(), RowChange::Attempted));
        answer
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> Arc<str> {
        Arc::from("orders")
    }

    fn set(value: u64, millis: u64) -> Command {
        Command::SetIfAbsent {
            key: key(),
            value: StoreValue::Opaque(value),
            lives: Some(Span::from_millis(millis)),
        }
    }

    fn delete_if(value: u64) -> Command {
        Command::Eval(Script::DeleteIfEqual { key: key(), value: StoreValue::Opaque(value) })
    }

    #[test]
    fn a_key_lives_through_the_millisecond_at_which_it_expires() {
        let mut keys = Keyspace::default();
        assert_eq!(keys.execute(&set(1, 100), 1_000), Answer::Ok);
        assert_eq!(keys.execute(&set(2, 100), 1_100), Answer::Nil, "expired only when the clock reads more");
        assert_eq!(keys.execute(&set(2, 100), 1_101), Answer::Ok);
    }

    #[test]
    fn a_clock_that_jumps_ahead_expires_a_key_early_and_one_that_jumps_back_keeps_it() {
        let mut keys = Keyspace::default();
        keys.execute(&set(1, 100), 1_000);
        assert_eq!(keys.clone().execute(&set(2, 100), 9_000), Answer::Ok);
        keys.execute(&Command::Get { key: key() }, 0);
        assert_eq!(keys.execute(&set(2, 100), 1_050), Answer::Nil);
    }

    #[test]
    fn only_the_value_that_was_set_can_delete_and_extend() {
        let mut keys = Keyspace::default();
        keys.execute(&set(1, 100), 0);
        let extend = |value, millis| {
            let (value, lives) = (StoreValue::Opaque(value), Span::from_millis(millis));
            Command::Eval(Script::ExpireIfEqual { key: key(), value, lives })
        };
        assert_eq!(keys.execute(&delete_if(2), 1), Answer::Integer(0));
        assert_eq!(keys.execute(&extend(2, 900), 1), Answer::Integer(0));
        assert_eq!(keys.execute(&extend(1, 900), 1), Answer::Integer(1));
        assert_eq!(keys.execute(&set(2, 100), 500), Answer::Nil, "the extension counts");
        assert_eq!(keys.execute(&delete_if(1), 500), Answer::Integer(1));
        assert_eq!(keys.execute(&extend(1, 900), 500), Answer::Integer(0), "extending never re-creates");
        assert!(keys.rows().is_empty());
    }

    #[test]
    fn a_counter_is_counted_up_only_with_the_key() {
        let mut keys = Keyspace::default();
        let take = |value| {
            let (key, counter, value) = (key(), Arc::from("fence:orders"), StoreValue::Opaque(value));
            Command::Eval(Script::SetIfAbsentAndCount { key, value, lives: None, counter })
        };
        assert_eq!(keys.execute(&take(1), 0), Answer::Integer(1));
        assert_eq!(keys.execute(&take(2), 0), Answer::Nil);
        assert_eq!(keys.execute(&delete_if(1), 0), Answer::Integer(1));
        assert_eq!(keys.execute(&take(3), 0), Answer::Integer(2));
    }

    #[test]
    fn the_expiry_cycle_removes_and_reports_untouched_keys() {
        let mut keys = Keyspace::default();
        for n in 0..50 {
            let (key, value) = (Arc::from(format!("k{n:02}")), StoreValue::Opaque(n));
            keys.execute(&Command::SetIfAbsent { key, value, lives: Some(Span::from_millis(n)) }, 0);
        }
        keys.take_changes();
        keys.expire_some(1_000);
        assert!(!keys.has_expiring_keys(), "many expired keys keep the cycle going");
        let removed = RowChange::Removed { reason: EndReason::Expired };
        assert_eq!(keys.take_changes().filter(|(_, change)| *change == removed).count(), 50);
    }

    #[test]
    fn a_command_that_is_sent_again_finds_what_it_set_before() {
        let mut keys = Keyspace::default();
        let (counter, value): (Arc<str>, _) = (Arc::from("fence:orders"), StoreValue::Opaque(1));
        let lives = Some(Span::from_millis(100));
        let first = Script::SetIfAbsentAndCount { key: key(), value, lives, counter: counter.clone() };
        let again = |value| {
            let counter = Some(counter.clone());
            Command::Eval(Script::SetIfAbsentOrEqual {
                key: key(),
                value: StoreValue::Opaque(value),
                lives,
                counter,
            })
        };
        assert_eq!(keys.execute(&Command::Eval(first), 0), Answer::Integer(1));
        assert_eq!(keys.execute(&again(1), 50), Answer::Integer(1), "the same token");
        assert_eq!(keys.execute(&again(2), 50), Answer::Nil);
        assert_eq!(keys.execute(&again(2), 101), Answer::Integer(2), "the second copy prolonged nothing");
    }

    #[test]
    fn a_key_that_was_taken_twice_is_given_back_twice() {
        let mut keys = Keyspace::default();
        keys.execute(&set(1, 100), 0);
        let once_more = |value| {
            let (value, lives) = (StoreValue::Opaque(value), Some(Span::from_millis(100)));
            Command::Eval(Script::IncrementHolds { key: key(), value, lives })
        };
        let give_back = |holds| {
            let (value, lives) = (StoreValue::Opaque(1), Some(Span::from_millis(100)));
            Command::Eval(Script::DecrementHolds { key: key(), value, holds, lives, channel: None })
        };
        assert_eq!(keys.execute(&once_more(2), 10), Answer::Nil);
        assert_eq!(keys.execute(&once_more(1), 50), Answer::Integer(2));
        assert_eq!(keys.execute(&give_back(1), 120), Answer::Integer(1), "taking it prolonged it");
        assert_eq!(keys.execute(&give_back(1), 200), Answer::Integer(0), "and so did giving it back");
        assert_eq!(keys.execute(&give_back(1), 200), Answer::Nil);
        keys.execute(&set(1, 100), 300);
        keys.execute(&once_more(1), 300);
        assert_eq!(keys.execute(&give_back(u32::MAX), 300), Answer::Integer(0), "all at once");
    }

    #[test]
    fn a_plain_set_writes_over_whatever_is_there() {
        let mut keys = Keyspace::default();
        keys.execute(&set(1, 100), 0);
        keys.take_changes();
        let lives = Some(Span::from_millis(50));
        keys.execute(&Command::Set { key: key(), value: StoreValue::Opaque(2), lives }, 10);
        let changed = RowChange::Changed { value: StoreValue::Opaque(2), lives };
        assert_eq!(keys.take_changes().collect::<Vec<_>>(), [(key(), changed)]);
        assert_eq!(
            keys.row("orders"),
            Some(&KeyState { value: StoreValue::Opaque(2), content: None, holds: 1, expires_at: Some(60) })
        );
    }

    #[test]
    fn only_keys_with_an_expiry_are_evicted() {
        let mut keys = Keyspace::default();
        keys.execute(&Command::SetIfAbsent { key: "a".into(), value: StoreValue::Opaque(1), lives: None }, 0);
        keys.evict(Eviction::VolatileRandom, 0);
        keys.execute(&set(1, 100), 0);
        keys.evict(Eviction::VolatileRandom, u64::MAX);
        let evicted = RowChange::Removed { reason: EndReason::Evicted };
        assert_eq!(keys.take_changes().next_back(), Some((key(), evicted)));
        assert!(!keys.has_expiring_keys());
        assert_eq!(keys.rows().len(), 1);
    }

    #[test]
    fn a_crash_loses_keys_that_are_not_on_disk() {
        let mut keys = Keyspace::default();
        keys.execute(&set(1, 100), 0);
        let disk = keys.rows().clone();
        keys.execute(&delete_if(1), 10);
        keys.execute(&set(2, 100), 20);
        keys.take_changes();
        keys.replace_after_crash(disk, |_| EndReason::LostInRestart);
        let lost = RowChange::Removed { reason: EndReason::LostInRestart };
        assert_eq!(keys.take_changes().collect::<Vec<_>>(), [(key(), lost)]);
        assert!(keys.has_expiring_keys());
        // The TTL keeps running while the server is down, so a restored key is reported with only the time
        // that is left.
        let (value, lives) = (StoreValue::Opaque(1), Some(Span::from_millis(40)));
        let row = keys.row("orders").expect("the deletion was not on the disk");
        assert_eq!(row.found(60, false), RowChange::Created { value, lives });
    }
}
