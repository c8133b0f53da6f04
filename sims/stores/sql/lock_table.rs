//! The server's own locks on rows and names: who holds them, and who waits.

use super::{LockScope, SqlSessionId};
use std::collections::VecDeque;
use std::sync::Arc;

#[derive(Clone, PartialEq)]
pub(super) enum Lockable {
    Named(u64),
    Row(Arc<str>),
}

/// One of the times that a session has taken a lock.
pub(super) struct Hold {
    pub scope: LockScope,
    /// The name in events; `None` for the lock that a write takes by itself.
    pub name: Option<Arc<str>>,
}

struct Entry {
    lockable: Lockable,
    holder: SqlSessionId,
    /// Empty while the holder's statement has not decided whether it needs the lock.
    holds: Vec<Hold>,
    waiters: VecDeque<SqlSessionId>,
}

/// Exclusive locks, which waiters get in the order of their arrival.
#[derive(Default)]
pub(super) struct LockTable {
    entries: Vec<Entry>,
}

impl LockTable {
    /// The session that keeps `session` from taking the lock.
    pub fn blocker(&self, lockable: &Lockable, session: SqlSessionId) -> Option<SqlSessionId> {
        let entry = self.entries.iter().find(|entry| entry.lockable == *lockable)?;
        Some(entry.holder).filter(|holder| *holder != session)
    }

    pub fn waits_behind(&self, lockable: &Lockable, later: SqlSessionId, earlier: SqlSessionId) -> bool {
        let entry = self.entries.iter().find(|entry| entry.lockable == *lockable);
        entry.is_some_and(|it| {
            it.waiters.iter().skip_while(|waiter| **waiter != earlier).any(|waiter| *waiter == later)
        })
    }

    fn entry(&mut self, lockable: &Lockable) -> Option<&mut Entry> {
        self.entries.iter_mut().find(|entry| entry.lockable == *lockable)
    }

    /// Takes a lock that has no blocker.
    pub fn take(&mut self, lockable: Lockable, holder: SqlSessionId, hold: Hold) {
        match self.entry(&lockable) {
            Some(entry) => entry.holds.push(hold),
            None => {
                self.entries.push(Entry { lockable, holder, holds: vec![hold], waiters: VecDeque::new() })
            }
        }
    }

    pub fn enqueue(&mut self, lockable: &Lockable, session: SqlSessionId) {
        self.entry(lockable).expect("the lock has a blocker").waiters.push_back(session);
    }

    pub fn dequeue(&mut self, lockable: &Lockable, session: SqlSessionId) {
        if let Some(Entry { waiters, .. }) = self.entry(lockable)
            && let Some(place) = waiters.iter().position(|waiter| *waiter == session)
        {
            waiters.remove(place);
        }
    }

    /// Removes one of the session's holds with this scope, of the given lock or of any.
    pub fn release(
        &mut self,
        session: SqlSessionId,
        scope: LockScope,
        of: Option<&Lockable>,
    ) -> Option<Hold> {
        let held = self.entries.iter_mut().filter(|entry| entry.holder == session);
        held.filter(|entry| of.is_none_or(|lockable| entry.lockable == *lockable)).find_map(|entry| {
            let place = entry.holds.iter().position(|hold| hold.scope == scope)?;
            Some(entry.holds.swap_remove(place))
        })
    }

    /// Gives a lock without holds to its first waiter, and returns that session.
    pub fn hand_over(&mut self) -> Option<SqlSessionId> {
        self.entries.retain(|entry| !entry.holds.is_empty() || !entry.waiters.is_empty());
        let entry = self.entries.iter_mut().find(|entry| entry.holds.is_empty())?;
        entry.holder = entry.waiters.pop_front()?;
        Some(entry.holder)
    }

    pub fn count(&self) -> usize {
        self.entries.len()
    }
}
