//! The server's own locks on rows and names: who holds them, and who waits.

use super::{LockScope, SqlSessionId};
use fencepost_model::Mode;
use std::collections::VecDeque;
use std::sync::Arc;

#[derive(Clone, PartialEq)]
enum Target {
    Named(u64),
    Row(Arc<str>),
}

/// A named lock or a row lock, with the mode in which a session wants it.
#[derive(Clone)]
pub(super) struct Lockable {
    target: Target,
    is_shared: bool,
}

impl Lockable {
    pub fn named(key: u64, mode: Mode) -> Lockable {
        Lockable { target: Target::Named(key), is_shared: mode == Mode::Shared }
    }

    pub fn row(key: &Arc<str>, mode: Mode) -> Lockable {
        Lockable { target: Target::Row(key.clone()), is_shared: mode == Mode::Shared }
    }

    pub fn is_row(&self) -> bool {
        matches!(self.target, Target::Row(_))
    }

    pub fn is_exclusive_named(&self) -> bool {
        !self.is_row() && !self.is_shared
    }
}

/// One acquisition of a lock by a session. A session can hold the same lock several times.
pub(super) struct Hold {
    pub scope: LockScope,
    /// The lock's name in store events; `None` for the implicit row lock of a write.
    pub name: Option<Arc<str>>,
}

/// A session that holds a lock or waits for it, and whether it does so in the shared mode.
type User = (SqlSessionId, bool);

struct Entry {
    target: Target,
    holds: Vec<(User, Hold)>,
    /// The waiter that was just woken. The lock is reserved for it until its statement takes the lock or no
    /// longer needs it.
    woken: Option<SqlSessionId>,
    waiters: VecDeque<User>,
}

fn conflicts(one: User, other: User) -> bool {
    one.0 != other.0 && !(one.1 && other.1)
}

impl Entry {
    fn is_held_by(&self, session: SqlSessionId) -> bool {
        self.holds.iter().any(|(user, _)| user.0 == session)
    }
}

/// The database's row locks and named locks. Waiters are served in arrival order, but a session that already
/// holds the lock skips the queue.
#[derive(Default)]
pub(super) struct LockTable {
    entries: Vec<Entry>,
}

impl LockTable {
    /// The sessions that keep `session` from taking the lock: holders, or else the first waiter.
    pub fn blockers(&self, lockable: &Lockable, session: SqlSessionId) -> Vec<SqlSessionId> {
        let Some(entry) = self.find(lockable) else { return Vec::new() };
        let holders = entry.holds.iter().filter(|(user, _)| conflicts(*user, (session, lockable.is_shared)));
        let mut blockers: Vec<_> = holders.map(|(user, _)| user.0).collect();
        if blockers.is_empty() && entry.woken != Some(session) && !entry.is_held_by(session) {
            blockers.extend(entry.waiters.front().map(|waiter| waiter.0).filter(|waiter| *waiter != session));
        }
        blockers
    }

    /// The first session that keeps `session` from taking the lock; `None` if it can take the lock now.
    pub fn blocker(&self, lockable: &Lockable, session: SqlSessionId) -> Option<SqlSessionId> {
        self.blockers(lockable, session).first().copied()
    }

    pub fn has_exclusive_holder(&self, lockable: &Lockable) -> bool {
        self.find(lockable).is_some_and(|it| it.holds.iter().any(|((_, is_shared), _)| !is_shared))
    }

    pub fn waits_behind(&self, lockable: &Lockable, later: SqlSessionId, earlier: SqlSessionId) -> bool {
        self.find(lockable).is_some_and(|it| {
            it.waiters.iter().skip_while(|waiter| waiter.0 != earlier).any(|waiter| waiter.0 == later)
        })
    }

    fn find(&self, lockable: &Lockable) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.target == lockable.target)
    }

    fn find_mut(&mut self, lockable: &Lockable) -> Option<&mut Entry> {
        self.entries.iter_mut().find(|entry| entry.target == lockable.target)
    }

    /// Grants a lock to `holder`. The caller must have checked that no other session blocks it.
    pub fn take(&mut self, lockable: Lockable, holder: SqlSessionId, hold: Hold) {
        let hold = ((holder, lockable.is_shared), hold);
        match self.find_mut(&lockable) {
            Some(entry) => entry.holds.push(hold),
            None => {
                let (target, waiters) = (lockable.target, VecDeque::new());
                self.entries.push(Entry { target, holds: vec![hold], woken: None, waiters });
            }
        }
    }

    pub fn enqueue(&mut self, lockable: &Lockable, session: SqlSessionId) {
        let entry = self.find_mut(lockable).expect("the lock has a blocker");
        let place = if entry.is_held_by(session) { 0 } else { entry.waiters.len() };
        entry.waiters.insert(place, (session, lockable.is_shared));
    }

    pub fn dequeue(&mut self, lockable: &Lockable, session: SqlSessionId) {
        if let Some(Entry { waiters, .. }) = self.find_mut(lockable)
            && let Some(place) = waiters.iter().position(|waiter| waiter.0 == session)
        {
            waiters.remove(place);
        }
    }

    /// Removes and returns one acquisition that the session holds in `scope`. If `of` is given, only that
    /// lock is considered.
    pub fn release(
        &mut self,
        session: SqlSessionId,
        scope: LockScope,
        of: Option<&Lockable>,
    ) -> Option<Hold> {
        let fits = |((holder, is_shared), hold): &(User, Hold)| {
            *holder == session && hold.scope == scope && of.is_none_or(|of| of.is_shared == *is_shared)
        };
        let mut entries =
            self.entries.iter_mut().filter(|entry| of.is_none_or(|of| entry.target == of.target));
        entries.find_map(|entry| {
            let place = entry.holds.iter().position(fits)?;
            Some(entry.holds.swap_remove(place).1)
        })
    }

    /// Wakes the first waiter for a lock that has no conflicting holder, and returns that session.
    pub fn hand_over(&mut self) -> Option<SqlSessionId> {
        self.entries.retain_mut(|entry| {
            entry.woken = None;
            !entry.holds.is_empty() || !entry.waiters.is_empty()
        });
        let is_due = |entry: &&mut Entry| {
            let next = entry.waiters.front();
            next.is_some_and(|next| entry.holds.iter().all(|(user, _)| !conflicts(*user, *next)))
        };
        let entry = self.entries.iter_mut().find(is_due)?;
        entry.woken = entry.waiters.pop_front().map(|waiter| waiter.0);
        entry.woken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A new reader queues behind a waiting writer, but an existing holder does not, as observed with
    /// PostgreSQL 15.18.
    #[test]
    fn a_new_reader_waits_behind_a_writer_but_a_holder_does_not() {
        let (mut table, read, write) =
            (LockTable::default(), Lockable::named(1, Mode::Shared), Lockable::named(1, Mode::Exclusive));
        let (reader, writer, newcomer, scope) = (0, 1, 2, LockScope::Session);
        table.take(read.clone(), reader, Hold { scope, name: None });
        assert_eq!(table.blocker(&read, newcomer), None);
        table.enqueue(&write, writer);
        assert_eq!(table.blocker(&read, newcomer), Some(writer));
        table.enqueue(&read, newcomer);
        assert_eq!((table.blocker(&write, reader), table.hand_over()), (None, None));
        table.release(reader, scope, Some(&read));
        assert_eq!(table.hand_over(), Some(writer));
    }
}
