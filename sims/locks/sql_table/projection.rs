//! Derives tenures (who held which lock, and when) from the committed rows of the lock table.

use super::settings::{ExpiryClock, Setup};
use crate::stores::sql::VERSION_SUFFIX;
use crate::stores::{granted, locks_of, removed};
use fencepost_model::{
    EndReason, LockId, Mode, NodeId, OpTag, ProcessId, Roster, RowChange, Span, StoreEvent, StoreValue, Token,
};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// Treats each row that has an owner as a lock held by the acquire that wrote it.
pub(super) struct TableProjection {
    setup: Setup,
    /// The process of each owner, indexed by owner id.
    processes: Vec<ProcessId>,
    standby: Option<NodeId>,
    is_promoted: bool,
    /// The fencing token for the next row event. The server reports a row's version just before the row.
    token: Option<Token>,
    locks: Vec<TrackedLock>,
}

/// A committed write of a row.
#[derive(Clone, Copy)]
struct Write {
    node: NodeId,
    by: OpTag,
    /// The expiry; `None` if the write frees the row.
    until: Option<i64>,
    token: Option<Token>,
}

struct TrackedLock {
    lock: LockId,
    name: Arc<str>,
    /// The current holder's last write on the original primary (index 0) and on the standby (index 1).
    held: [Option<Write>; 2],
    /// All acquires that were granted the lock, oldest first. After a failover, this shows which grants the
    /// standby lacks. Empty if there is no standby.
    granted: Vec<OpTag>,
    /// The last write that the standby had when it took over.
    inherited: Option<Write>,
}

/// A function that returns the lease time left for a write to the lock's row; `None` if the lock has no
/// expiry.
type Promised<'a> = dyn Fn(Write) -> Option<Span> + 'a;

impl TableProjection {
    pub fn new(roster: &Roster, setup: Setup) -> TableProjection {
        let locks = locks_of(roster).map(|(lock, name)| TrackedLock {
            lock,
            name: name.clone(),
            held: [None; 2],
            granted: Vec::new(),
            inherited: None,
        });
        let standby = roster.processes.iter().position(|process| &*process.name == "standby");
        TableProjection {
            setup,
            processes: roster.owners.iter().map(|owner| owner.process).collect(),
            standby: standby.map(|index| ProcessId(index as u32)),
            is_promoted: false,
            token: None,
            locks: locks.collect(),
        }
    }
}

impl Projection for TableProjection {
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let Setup { client, lease, .. } = &self.setup;
        let promised = |write: Write| {
            let (clock, allowance) = match client.clock {
                ExpiryClock::Server => (write.node, Span::ZERO),
                ExpiryClock::Client => (
                    self.processes[write.by.owner.index()],
                    client.skew_allowance + client.ttl.millionths(client.drift_allowance),
                ),
            };
            let left = Span((write.until? - wall(clock).0).max(0) as u64).min(client.ttl);
            lease.expiry.then(|| left.saturating_sub(allowance))
        };
        if let StoreEvent::Promoted { node } = event {
            self.is_promoted = true;
            self.locks.iter_mut().for_each(|watched| watched.fail_over(*node, &promised, changes));
        }
        let StoreEvent::Row { node, key, change, tag: Some(tag), .. } = event else { return };
        let value = match change {
            RowChange::Changed { value: StoreValue::Integer(value), .. } => Some(*value),
            _ => None,
        };
        if key.ends_with(VERSION_SUFFIX) {
            self.token = value.map(|version| Token(version as u64));
        }
        let Some(watched) = self.locks.iter_mut().find(|watched| watched.name == *key) else { return };
        let write = Write { node: *node, by: tag.of_attempt(), until: value, token: self.token.take() };
        let at_standby = self.standby == Some(*node);
        if at_standby && !self.is_promoted {
            watched.inherited = Some(write);
        } else if !at_standby
            && watched.inherited.is_some_and(|known| (known.by, known.until) == (write.by, value))
        {
            // The promoted standby has already reported this commit, so do not count it again for the old
            // primary.
            watched.held[0] = value.and(Some(write));
        } else {
            if self.standby.is_some() && value.is_some() && watched.granted.last() != Some(&write.by) {
                watched.granted.push(write.by);
            }
            watched.written(usize::from(at_standby), write, promised(write), changes);
        }
    }
}

impl TrackedLock {
    fn written(
        &mut self,
        server: usize,
        write: Write,
        promised: Option<Span>,
        changes: &mut Vec<TenureChange>,
    ) {
        let Write { node, by, until, token } = write;
        let before =
            std::mem::replace(&mut self.held[server], until.and(Some(write))).map(|before| before.by);
        if before == Some(by) && until.is_some() {
            return changes.push(TenureChange::Extended { node, created_by: by, promised });
        }
        if let Some(created_by) = before {
            // If another owner overwrote the row, end the old tenure as `Expired`. If its lease was not over
            // yet, the checker then reports that the lock was granted twice.
            let reason = if until.is_some() { EndReason::Expired } else { EndReason::Deleted };
            changes.push(removed(node, created_by, reason, Some(by)));
        }
        if until.is_some() {
            changes.push(granted(node, by, self.lock, Mode::Exclusive, promised, token));
        }
    }

    /// Reconciles the lock's grants with the promoted standby's data. The standby may lack writes, or have
    /// one that the primary has not finished committing.
    fn fail_over(&mut self, node: NodeId, promised: &Promised<'_>, changes: &mut Vec<TenureChange>) {
        let known = self.inherited.map_or(0, |write| {
            self.granted.iter().rposition(|tag| *tag == write.by).map_or(usize::MAX, |place| place + 1)
        });
        for &created_by in self.granted.iter().skip(known) {
            changes.push(TenureChange::Gone { node, created_by, reason: EndReason::LostInFailover });
        }
        let Some(write) = self.inherited else { return };
        let own = self.held[0].filter(|held| held.by == write.by);
        if let Some(held) = own.filter(|held| write.until.is_some() && write.until < held.until) {
            // The failover lost a lease extension, but the holder is still owed that time.
            changes.push(TenureChange::Extended {
                node: held.node,
                created_by: held.by,
                promised: promised(held),
            });
        }
        // Report the row on the promoted standby as a grant if it belongs to the current holder or to an
        // acquire not seen before. Skip a row whose tenure has already ended.
        if own.is_some() || known == usize::MAX {
            self.held[1] = self.held[0];
            self.written(1, write, promised(write), changes);
        }
    }
}
