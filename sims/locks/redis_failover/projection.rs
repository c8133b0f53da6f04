//! Derives tenures from what happened to the keys on a primary and its replicas.
//!
//! The most recently promoted server, called the *primary* here, is authoritative. Its changes are
//! interpreted as on a single Redis. A replaced primary may keep granting locks; such a grant counts once it
//! is answered, but its key is treated as rolled back from the start. No tenure ends when the primary dies,
//! because only a restart or a promotion shows what was lost.

use super::FailoverSettings;
use super::simulation::processes;
use crate::redis::Keys;
use crate::stores::{gone, granted, locks_of, removed};
use fencepost_model::{
    EndReason, Instant, LockId, Mode, NodeId, OpTag, Plan, Roster, RowChange, Span, StoreEvent, StoreValue,
    Token,
};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Number of past values that are remembered for each lock, with the acquires that wrote them. A
/// failover may bring some of them back.
const HISTORY_LIMIT: usize = 64;

pub(crate) struct FailoverProjection {
    /// Whether clients retry an unanswered acquire.
    resends: bool,
    locks: Vec<TrackedLock>,
    primary: NodeId,
}

#[derive(Default)]
struct TrackedLock {
    lock: LockId,
    mode: Mode,
    key: Arc<str>,
    /// Whether clients retry an unanswered acquire. A retry may find the key that the first request set.
    resends: bool,
    counter: Arc<str>,
    /// The state of the lock's key on each server.
    keys: BTreeMap<NodeId, KeyState>,
    /// For each server, the last acquire that incremented the fencing token counter, and the token that it
    /// got.
    counted: BTreeMap<NodeId, (OpTag, Token)>,
    creators: VecDeque<Creator>,
    /// The current value of each server's counter.
    counters: BTreeMap<NodeId, Token>,
    /// A grant that a replaced primary has made but not yet confirmed to the client. It is reported only once
    /// that server replies. The tuple is (server, request, grant).
    awaited: Option<(NodeId, Message, TenureChange)>,
    /// Whether a failover has brought back a key that the old primary no longer had. The promoted server's
    /// next event for that key is reported as a new grant.
    is_restored: bool,
    /// The old primary, if a failover lost its last lease extension before the client was told of it. That
    /// server's grant must then end as soon as the key is removed.
    shortened: Option<NodeId>,
}

/// Identifies a client's request by its operation and the time at which it was sent.
type Message = (OpTag, Instant);

/// The context of a change to a key: which primary (current or replaced) made it, and for which request.
#[derive(Clone, Copy)]
struct Write {
    node: NodeId,
    /// Whether the server is still the primary; `false` if another one has been promoted since.
    is_current: bool,
    /// The client's request; `None` if the server made the change by itself.
    by: Option<Message>,
}

/// The state of a lock's key on one server.
#[derive(Clone, Copy)]
struct KeyState {
    value: StoreValue,
    /// Number of times that the key's expiry was set.
    expiry_updates: u32,
    /// The extension request that the server has applied but not yet answered, if any.
    unanswered: Option<Message>,
    /// The reason why the key was lost, if the server's process died with the key in memory.
    lost: Option<EndReason>,
}

/// An acquire that set a key.
struct Creator {
    value: StoreValue,
    /// The acquire that created the tenure.
    attempt: OpTag,
    /// The acquire request that set the key, or its latest retry. The reply to it confirms the grant.
    message: Message,
    /// Whether the server has confirmed the grant to the client, by answering its acquire.
    promised: bool,
    granted: TenureChange,
}

impl FailoverProjection {
    /// Creates a projection that watches no key yet.
    pub fn new(plan: &Plan) -> FailoverProjection {
        let resends = FailoverSettings::of_plan(plan).redis.command_retries > 0;
        FailoverProjection { resends, locks: Vec::new(), primary: processes(plan)[0] }
    }

    /// Like [`FailoverProjection::new`], for clients that never retry an acquire with the same value.
    pub fn of_primary(primary: NodeId) -> FailoverProjection {
        FailoverProjection { resends: false, locks: Vec::new(), primary }
    }

    /// The value that the acquire `created_by` has set on this server or, if that key is gone, the last one
    /// that it set anywhere.
    pub fn value_of(&self, node: NodeId, created_by: OpTag) -> Option<StoreValue> {
        self.locks.iter().find_map(|watched| {
            let own = || watched.creators.iter().rev().filter(|creator| creator.attempt == created_by);
            let stored = watched.keys.get(&node).map(|held| held.value);
            own().find(|creator| Some(creator.value) == stored).or(own().next()).map(|creator| creator.value)
        })
    }

    /// Watches the key of each mutex.
    pub fn watching(mut self, roster: &Roster, keys: Keys) -> FailoverProjection {
        for (lock, name) in locks_of(roster) {
            self.watch(lock, Mode::Exclusive, (keys.lock)(name).into(), keys.counter_of(name));
        }
        self
    }

    /// Treats a key as a grant of `lock` in this mode. `counter` is the key that counts its tokens.
    pub fn watch(&mut self, lock: LockId, mode: Mode, key: Arc<str>, counter: Arc<str>) {
        let resends = self.resends;
        self.locks.push(TrackedLock { lock, mode, key, resends, counter, ..TrackedLock::default() });
    }
}

impl Projection for FailoverProjection {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        match event {
            StoreEvent::Row { node, key, change, tag, primary, sent } => {
                let write = Write { node: *node, is_current: *node == self.primary, by: tag.zip(*sent) };
                for watched in &mut self.locks {
                    if *watched.counter == **key {
                        watched.counter_changed(*node, *change, *tag);
                    } else if *watched.key == **key && *primary {
                        watched.applied(write, *change, changes);
                    } else if *watched.key == **key {
                        watched.copied(*node, *change);
                    }
                }
            }
            StoreEvent::Answered { node, tag, sent } => {
                self.locks.iter_mut().for_each(|watched| watched.answered(*node, (*tag, *sent), changes));
            }
            StoreEvent::Promoted { node } => {
                let before = std::mem::replace(&mut self.primary, *node);
                self.locks.iter_mut().for_each(|watched| watched.promoted(before, *node, changes));
            }
            StoreEvent::NodeUp { node, .. } => {
                let is_primary = *node == self.primary;
                self.locks.iter_mut().for_each(|watched| watched.came_up(*node, is_primary, changes));
            }
            StoreEvent::NodeDown { .. }
            | StoreEvent::Demoted { .. }
            | StoreEvent::Log { .. }
            | StoreEvent::Invariant { .. } => {}
        }
    }
}

impl TrackedLock {
    fn counter_changed(&mut self, node: NodeId, change: RowChange, tag: Option<OpTag>) {
        match change {
            RowChange::Created { value: StoreValue::Integer(count), .. }
            | RowChange::Changed { value: StoreValue::Integer(count), .. } => {
                let token = Token(count as u64);
                self.counters.insert(node, token);
                if let Some(tag) = tag {
                    self.counted.insert(node, (tag.of_attempt(), token));
                }
            }
            RowChange::Removed { .. } => {
                self.counters.remove(&node);
            }
            _ => {}
        }
    }

    /// Records a key change that a replica received from its primary. It affects no tenure unless that
    /// replica is promoted later.
    fn copied(&mut self, node: NodeId, change: RowChange) {
        match change {
            RowChange::Created { value, .. } | RowChange::Changed { value, .. } => {
                self.set(node, value, None)
            }
            RowChange::Removed { .. } => {
                self.keys.remove(&node);
            }
            RowChange::Attempted => {}
        }
    }

    /// Records that a server has written the lock's key with this value, and counts the update of its expiry.
    fn set(&mut self, node: NodeId, value: StoreValue, by: Option<Message>) {
        let before = self.keys.get(&node).filter(|held| held.value == value);
        let expiry_updates = before.map_or(0, |held| held.expiry_updates) + 1;
        self.keys.insert(node, KeyState { value, expiry_updates, unanswered: by, lost: None });
    }

    /// Handles a key change on a server that acts as the primary, even if it has been replaced.
    fn applied(&mut self, write: Write, change: RowChange, changes: &mut Vec<TenureChange>) {
        match change {
            RowChange::Created { value, lives } => self.created(write, value, lives, changes),
            RowChange::Changed { value, lives } => self.changed(write, value, lives, changes),
            RowChange::Removed { reason } => self.removed(write, reason, changes),
            RowChange::Attempted if self.resends => self.retry_found_key(write.node, write.by),
            RowChange::Attempted => {}
        }
    }

    /// Handles a command that left the key unchanged. If it is a retry of the acquire that set the key, then
    /// the reply to this retry is what confirms the grant to the client.
    fn retry_found_key(&mut self, node: NodeId, by: Option<Message>) {
        let (Some(message), Some(held)) = (by, self.keys.get(&node)) else { return };
        let attempt = message.0.of_attempt();
        let theirs = |creator: &&mut Creator| creator.value == held.value && creator.attempt == attempt;
        if let Some(creator) = self.creators.iter_mut().rev().find(theirs).filter(|creator| !creator.promised)
        {
            creator.message = message;
        }
    }

    fn created(
        &mut self,
        write: Write,
        value: StoreValue,
        ttl: Option<Span>,
        changes: &mut Vec<TenureChange>,
    ) {
        let Write { node, is_current, by } = write;
        self.set(node, value, None);
        let Some(message) = by else {
            // A restart restored the key from the log. It belongs to its original acquire, and gets no new
            // token.
            let creator = self.creator_of(value).map(|creator| creator.attempt).filter(|_| is_current);
            changes.extend(creator.map(|attempt| granted(node, attempt, self.lock, self.mode, ttl, None)));
            return;
        };
        let attempt = message.0.of_attempt();
        let token = self.counted.get(&node).filter(|(by, _)| *by == attempt).map(|(_, token)| *token);
        let granted = granted(node, attempt, self.lock, self.mode, ttl, token);
        self.creators.push_back(Creator { value, attempt, message, promised: false, granted });
        if self.creators.len() > HISTORY_LIMIT {
            // A server that was cut off may still have a very old key.
            let is_gone = |creator: &Creator| self.keys.values().all(|key| key.value != creator.value);
            if let Some(oldest) = self.creators.iter().position(is_gone) {
                self.creators.remove(oldest);
            }
        }
        if is_current {
            changes.push(granted);
        } else {
            self.awaited = Some((node, message, granted));
        }
    }

    fn changed(
        &mut self,
        write: Write,
        value: StoreValue,
        ttl: Option<Span>,
        changes: &mut Vec<TenureChange>,
    ) {
        let Write { node, is_current, by } = write;
        let Some(created_by) = self.creator_of(value).map(|creator| creator.attempt) else { return };
        if by.is_some() {
            self.set(node, value, by);
        }
        let extended = |node| TenureChange::Extended { node, created_by, promised: ttl };
        if !is_current {
            changes.extend([extended(node), gone(node, created_by, EndReason::RolledBack)]);
        } else if by.is_none() && std::mem::take(&mut self.is_restored) {
            changes.push(granted(node, created_by, self.lock, self.mode, ttl, None));
        } else {
            // A client has extended the key on the primary, or a newly promoted server has reported the key
            // with its remaining TTL.
            changes.push(extended(node));
            changes.extend(self.shortened.take().map(extended));
        }
    }

    fn removed(&mut self, write: Write, reason: EndReason, changes: &mut Vec<TenureChange>) {
        let Write { node, is_current, by } = write;
        if matches!(reason, EndReason::LostInRestart | EndReason::NeverPromised) {
            if let Some(held) = self.keys.get_mut(&node) {
                held.lost = Some(reason);
            }
            return;
        }
        self.is_restored = false;
        let Some(held) = self.keys.remove(&node) else { return };
        let Some(created_by) = self.creator_of(held.value).map(|creator| creator.attempt) else { return };
        let awaited = self.awaited.take_if(|(server, (operation, _), _)| {
            !is_current && *server == node && operation.of_attempt() == created_by
        });
        if let Some(before) = self.shortened.take() {
            // The key is gone, so end the old primary's grant now. That grant would last longer only because
            // of an extension that the failover lost and that was never confirmed to the client.
            let promised = Some(Span::ZERO);
            changes.push(TenureChange::Extended { node: before, created_by, promised });
        }
        if awaited.is_none() {
            let by = by.map(|(tag, _)| tag.of_attempt());
            changes.push(removed(node, created_by, reason, by));
        }
    }

    /// Handles a server's reply. From now on, the client may rely on the grant or extension that it confirms.
    fn answered(&mut self, node: NodeId, message: Message, changes: &mut Vec<TenureChange>) {
        for creator in self.creators.iter_mut().filter(|creator| creator.message == message) {
            creator.promised = true;
        }
        for held in self.keys.values_mut().filter(|held| held.unanswered == Some(message)) {
            held.unanswered = None;
        }
        let awaited = self.awaited.take_if(|(by, asked, _)| (*by, *asked) == (node, message));
        if let Some((_, (operation, _), granted)) = awaited {
            changes.extend([granted, gone(node, operation.of_attempt(), EndReason::RolledBack)]);
        }
    }

    /// Handles a promotion: the promoted server's state becomes authoritative, and whatever it lacks is lost.
    fn promoted(&mut self, before: NodeId, node: NodeId, changes: &mut Vec<TenureChange>) {
        let (had, has) = (self.keys.get(&before).copied(), self.keys.get(&node).copied());
        self.is_restored = has.is_some();
        self.shortened = None;
        // The promoted server's token counter may lag, so it will issue some fencing tokens again. End the
        // tenures that had those tokens as rolled back.
        let counted = self.counters.get(&node).copied().unwrap_or(Token(0));
        let beyond = |creator: &&Creator| creator.token().is_some_and(|token| token > counted);
        let forgotten = self.creators.iter().filter(beyond);
        changes.extend(forgotten.map(|creator| gone(before, creator.attempt, EndReason::RolledBack)));
        if let Some(has) = has.filter(|has| had.is_none_or(|had| had.value != has.value)) {
            // The old primary had removed or replaced this key, but that change was not replicated.
            let creator = self.creator_of(has.value);
            changes.extend(creator.map(|creator| gone(before, creator.attempt, EndReason::RolledBack)));
        }
        let Some(had) = had else { return };
        let Some(creator) = self.creators.iter().rev().find(|creator| creator.value == had.value) else {
            return;
        };
        let created_by = creator.attempt;
        match has.filter(|has| has.value == had.value) {
            Some(has) => {
                self.is_restored = false;
                if has.expiry_updates < had.expiry_updates && had.unanswered.is_some() {
                    self.shortened = Some(before);
                } else if has.expiry_updates < had.expiry_updates {
                    // The failover has lost an acknowledged extension, so the key will expire earlier than
                    // promised.
                    changes.push(gone(before, created_by, EndReason::RolledBack));
                }
            }
            None if creator.promised => changes.push(gone(node, created_by, EndReason::LostInFailover)),
            None => {
                self.awaited = Some((before, creator.message, creator.granted));
                changes.push(gone(node, created_by, EndReason::NeverPromised));
            }
        }
    }

    /// Handles the restart of a server. If it is still the primary, what it had in memory is lost
    /// for good.
    fn came_up(&mut self, node: NodeId, is_primary: bool, changes: &mut Vec<TenureChange>) {
        let Some(KeyState { value, lost: Some(reason), .. }) = self.keys.get(&node).copied() else { return };
        self.keys.remove(&node);
        if let Some(creator) = self.creator_of(value).filter(|_| is_primary) {
            let reason = if creator.promised { reason } else { EndReason::NeverPromised };
            changes.push(gone(node, creator.attempt, reason));
        }
    }

    fn creator_of(&self, value: StoreValue) -> Option<&Creator> {
        self.creators.iter().rev().find(|creator| creator.value == value)
    }
}

impl Creator {
    fn token(&self) -> Option<Token> {
        match self.granted {
            TenureChange::Granted { token, .. } => token,
            _ => None,
        }
    }
}
