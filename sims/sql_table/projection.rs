//! Derives tenures from the committed rows.

use super::settings::{ExpiryClock, Setup};
use crate::stores::classify_end;
use crate::stores::sql::VERSION_SUFFIX;
use fencepost_model::{
    Cast, EndReason, LockId, Mode, NodeId, OpTag, ProcessId, RowChange, Slot, Span, StoreEvent, StoreValue,
    Token,
};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// Reads a row with an owner as a tenure of the acquire that wrote it.
pub(super) struct TableProjection {
    setup: Setup,
    /// By owner.
    processes: Vec<ProcessId>,
    standby: Option<NodeId>,
    is_promoted: bool,
    /// The version of the row that is reported next.
    token: Option<Token>,
    locks: Vec<Watched>,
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

struct Watched {
    lock: LockId,
    name: Arc<str>,
    /// The last write of the present owner, at the first primary and at the standby.
    held: [Option<Write>; 2],
    /// The acquires that were granted the lock, if there is a standby.
    granted: Vec<OpTag>,
    /// The last write that the standby had when it took over.
    inherited: Option<Write>,
}

/// Returns the time for which a write promises the lock from now on.
type Promised<'a> = dyn Fn(Write) -> Option<Span> + 'a;

impl TableProjection {
    pub fn new(cast: &Cast, setup: Setup) -> TableProjection {
        let locks = cast.locks.iter().enumerate().map(|(index, lock)| Watched {
            lock: LockId(index as u16),
            name: lock.name.clone(),
            held: [None; 2],
            granted: Vec::new(),
            inherited: None,
        });
        let standby = cast.processes.iter().position(|process| &*process.name == "standby");
        TableProjection {
            setup,
            processes: cast.owners.iter().map(|owner| owner.process).collect(),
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
            // The old primary ends a commit that the standby has already reported.
            watched.held[0] = value.and(Some(write));
        } else {
            if self.standby.is_some() && value.is_some() && watched.granted.last() != Some(&write.by) {
                watched.granted.push(write.by);
            }
            watched.written(usize::from(at_standby), write, promised(write), changes);
        }
    }
}

impl Watched {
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
            // If the row is taken over too soon, its promise still stands.
            let reason = if until.is_some() { EndReason::Expired } else { EndReason::Deleted };
            changes.push(TenureChange::Gone {
                node,
                created_by,
                reason: classify_end(reason, Some(by), created_by),
            });
        }
        if until.is_some() {
            let (lock, slot, mode) = (self.lock, Slot(0), Mode::Exclusive);
            changes.push(TenureChange::Granted { node, created_by: by, lock, slot, mode, promised, token });
        }
    }

    /// The standby may lack writes. It may also be ahead by a write whose commit still waits for its answer.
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
            // The old primary goes on promising an extension that its successor lacks.
            changes.push(TenureChange::Extended {
                node: held.node,
                created_by: held.by,
                promised: promised(held),
            });
        }
        // A row that comes back after its tenure has ended is promised to nobody.
        if own.is_some() || known == usize::MAX {
            self.held[1] = self.held[0];
            self.written(1, write, promised(write), changes);
        }
    }
}
