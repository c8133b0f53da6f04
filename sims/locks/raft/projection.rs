//! Derives tenures from the changes that the servers make to their lock tables.

use super::table::{place_row, token_row};
use crate::stores::log::FirstReports;
use crate::stores::{ReportedRow, granted, locks_of, removed};
use fencepost_model::{EndReason, LockId, Mode, OpTag, Roster, RowChange, StoreEvent, StoreValue, Token};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// Treats each held lock in the lock table as a tenure of the acquire that it was granted to.
pub(super) struct RaftProjection {
    locks: Vec<TrackedLock>,
    reports: FirstReports,
}

struct TrackedLock {
    lock: LockId,
    row: Arc<str>,
    token_row: Arc<str>,
    place_row: Arc<str>,
    token: Option<Token>,
    /// The tenures that currently hold this lock, oldest first. There is more than one only if the servers
    /// disagree about the holder.
    present: Vec<OpTag>,
}

impl RaftProjection {
    pub fn new(roster: &Roster) -> RaftProjection {
        let watched = locks_of(roster).map(|(lock, name)| TrackedLock {
            lock,
            row: name.clone(),
            token_row: token_row(name),
            place_row: place_row(name),
            token: None,
            present: Vec::new(),
        });
        RaftProjection { locks: watched.collect(), reports: FirstReports::new(roster) }
    }
}

impl Projection for RaftProjection {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let Some(row) = self.reports.row(event) else { return };
        for watched in &mut self.locks {
            if *watched.place_row == *row.key {
                changes.extend(watched.waits(row));
            } else if *watched.row == *row.key {
                watched.changed(row, changes);
            } else if let RowChange::Changed { value: StoreValue::Integer(token), .. } = row.change
                && *watched.token_row == *row.key
            {
                watched.token = Some(Token(token as u64));
            }
        }
    }
}

impl TrackedLock {
    fn changed(&mut self, row: ReportedRow<'_>, changes: &mut Vec<TenureChange>) {
        let node = row.node;
        match (row.change, row.by) {
            (RowChange::Created { lives, .. }, Some(by)) => {
                self.present.push(by);
                changes.push(granted(node, by, self.lock, Mode::Exclusive, lives, self.token));
            }
            (RowChange::Changed { lives, .. }, Some(by)) if self.present.contains(&by) => {
                changes.push(TenureChange::Extended { node, created_by: by, promised: lives });
            }
            (RowChange::Removed { reason }, by) => {
                let released = reason == EndReason::Deleted;
                let theirs = |it: &OpTag| !released || Some(*it) == by;
                let place = self.present.iter().position(theirs).or(self.present.len().checked_sub(1));
                let Some(created_by) = place.map(|place| self.present.remove(place)) else { return };
                changes.push(removed(node, created_by, reason, by));
            }
            _ => {}
        }
    }

    fn waits(&self, row: ReportedRow<'_>) -> Option<TenureChange> {
        let (node, created_by, lock) = (row.node, row.by?, self.lock);
        match row.change {
            RowChange::Created { .. } => Some(TenureChange::Waits { node, created_by, lock }),
            RowChange::Removed { .. } => Some(TenureChange::WaitsNoMore { node, created_by, lock }),
            _ => None,
        }
    }
}
