//! Derives tenures (who held which lock, and when) from changes to Redis keys.

use super::Keys;
use crate::stores::{granted, removed};
use fencepost_model::{
    EndReason, LockId, Mode, NodeId, OpTag, Roster, RowChange, Span, StoreEvent, StoreValue, Token,
};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::collections::VecDeque;
use std::sync::Arc;

/// Number of past values that are remembered for each lock, with the acquires that wrote them. A
/// power cut may bring some of them back.
const HISTORY_LIMIT: usize = 64;

/// Treats each existing lock key as a tenure of the acquire that created it.
pub(crate) struct RedisProjection {
    locks: Vec<TrackedLock>,
}

struct TrackedLock {
    lock: LockId,
    key: Arc<str>,
    counter: Arc<str>,
    /// The lease length to assume for a key without a TTL. It applies to locks whose clients enforce the
    /// expiry themselves.
    agreed: Option<Span>,
    /// The last acquire that incremented the fencing token counter, and the token that it got.
    counted: Option<(OpTag, Token)>,
    /// The fencing tokens issued so far, each with its acquire, newest last. They identify the tenures to end
    /// if a power cut rolls the counter back.
    tokens: VecDeque<(OpTag, Token)>,
    /// Whether a restart lost unacknowledged increments of the token counter. Its next value shows which
    /// tokens were lost.
    counter_rolled_back: bool,
    /// The acquire that set the existing key, and the key's value; `None` if there is no key.
    present: Option<(OpTag, StoreValue)>,
    /// Past values of the lock's key, each with the acquire that wrote it, newest last. They identify the
    /// owner of a key that a restart restores from disk.
    creators: VecDeque<(StoreValue, OpTag)>,
}

impl RedisProjection {
    /// Creates the projection of locks that give the store an expiry for their keys.
    pub fn of_keys(roster: &Roster, keys: Keys) -> RedisProjection {
        RedisProjection::with_agreed_lease(roster, keys, None)
    }

    /// Creates the projection for locks whose clients enforce the expiry themselves. `agreed` is the lease
    /// duration for keys without a TTL.
    pub fn with_agreed_lease(roster: &Roster, keys: Keys, agreed: Option<Span>) -> RedisProjection {
        let watched = roster.locks.iter().enumerate().map(|(index, lock)| TrackedLock {
            lock: LockId(index as u16),
            key: (keys.lock)(&lock.name).into(),
            counter: keys.counter_of(&lock.name),
            agreed,
            counted: None,
            tokens: VecDeque::new(),
            counter_rolled_back: false,
            present: None,
            creators: VecDeque::new(),
        });
        RedisProjection { locks: watched.collect() }
    }

    #[inline(never)]
    fn row_changed(
        &mut self,
        node: NodeId,
        key: &str,
        change: &RowChange,
        tag: Option<&OpTag>,
        changes: &mut Vec<TenureChange>,
    ) {
        let by = tag.map(OpTag::of_attempt);
        for watched in &mut self.locks {
            if *watched.key == *key {
                watched.key_changed(node, *change, by, changes);
            } else if *watched.counter == *key {
                watched.counter_changed(node, *change, by, changes);
            }
        }
    }

    /// The value of the lock key that the acquire `created_by` has set, as a number; `None` if that key no
    /// longer exists.
    pub fn value_of(&self, created_by: OpTag) -> Option<u64> {
        let mut present = self.locks.iter().filter_map(|watched| watched.present);
        let (_, value) = present.find(|(by, _)| *by == created_by)?;
        Some(match value {
            StoreValue::Opaque(bits) => bits,
            StoreValue::Integer(number) => number as u64,
        })
    }
}

impl Projection for RedisProjection {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let StoreEvent::Row { node, key, change, tag, .. } = event else { return };
        if *change == RowChange::Attempted {
            return;
        }
        self.row_changed(*node, key, change, tag.as_ref(), changes);
    }
}

impl TrackedLock {
    fn counter_changed(
        &mut self,
        node: NodeId,
        change: RowChange,
        by: Option<OpTag>,
        changes: &mut Vec<TenureChange>,
    ) {
        match change {
            RowChange::Created { value: StoreValue::Integer(count), .. }
            | RowChange::Changed { value: StoreValue::Integer(count), .. } => {
                let found = Token(count as u64);
                if std::mem::take(&mut self.counter_rolled_back) {
                    let last_kept = if by.is_some() { Token(found.0.saturating_sub(1)) } else { found };
                    self.revoke_tokens_after(node, last_kept, changes);
                }
                if let Some(by) = by {
                    self.counted = Some((by, found));
                    remember(&mut self.tokens, (by, found));
                }
            }
            RowChange::Removed { reason: EndReason::NeverPromised } => self.counter_rolled_back = true,
            _ => {}
        }
    }

    /// Ends every tenure whose fencing token is above `last_kept`, even if its key is already gone. A power
    /// cut rolled these tokens back before any client received them, so they were never promised.
    fn revoke_tokens_after(&mut self, node: NodeId, last_kept: Token, changes: &mut Vec<TenureChange>) {
        while let Some((created_by, _)) = self.tokens.back().filter(|(_, token)| *token > last_kept).copied()
        {
            changes.push(TenureChange::Gone { node, created_by, reason: EndReason::NeverPromised });
            self.tokens.pop_back();
        }
    }

    fn key_changed(
        &mut self,
        node: NodeId,
        change: RowChange,
        by: Option<OpTag>,
        changes: &mut Vec<TenureChange>,
    ) {
        match change {
            RowChange::Created { value, lives } => {
                if let Some(by) = by {
                    changes.push(self.granted(node, by, value, lives));
                } else if let Some(creator) = self.creator_of(value) {
                    // A restart restored the key from the log. It belongs to its original acquire, and gets
                    // no new token.
                    self.counted = None;
                    changes.push(self.granted(node, creator, value, lives));
                }
            }
            RowChange::Changed { value, lives } => match (self.present, by) {
                (Some((created_by, before)), Some(by)) if before != value => {
                    changes.push(TenureChange::Gone { node, created_by, reason: EndReason::Overwritten });
                    changes.push(self.granted(node, by, value, lives));
                }
                // Only the expiry changed: either a client extended the lease, or a restart undid an
                // unacknowledged extension.
                (Some((created_by, _)), _) => {
                    changes.push(TenureChange::Extended { node, created_by, promised: lives });
                }
                (None, _) => {}
            },
            RowChange::Removed { reason } => {
                if let Some((created_by, _)) = self.present.take() {
                    changes.push(removed(node, created_by, reason, by));
                }
            }
            RowChange::Attempted => {}
        }
    }

    fn granted(
        &mut self,
        node: NodeId,
        created_by: OpTag,
        value: StoreValue,
        lives: Option<Span>,
    ) -> TenureChange {
        self.present = Some((created_by, value));
        remember(&mut self.creators, (value, created_by));
        let token = self.counted.and_then(|(by, token)| (by == created_by).then_some(token));
        granted(node, created_by, self.lock, Mode::Exclusive, lives.or(self.agreed), token)
    }

    fn creator_of(&self, value: StoreValue) -> Option<OpTag> {
        self.creators.iter().rev().find(|(made, _)| *made == value).map(|(_, creator)| *creator)
    }
}

fn remember<T>(all: &mut VecDeque<T>, newest: T) {
    all.push_back(newest);
    if all.len() > HISTORY_LIMIT {
        all.pop_front();
    }
}
