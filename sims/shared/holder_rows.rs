//! Derives tenures (who held which lock, and when) for stores that keep one row per lock holder.

use crate::stores::holder_keys::mode_of_row;
use crate::stores::log::FirstReports;
use crate::stores::{ReportedRow, granted, removed};
use fencepost_model::{EndReason, LockId, OpTag, Roster, RowChange, Span, StoreEvent, StoreValue, Token};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// Treats each row in the store as a lock held by the acquire that wrote it. The key, up to any `#`, is the
/// lock's name. An integer value is the fencing token, and `Opaque(0)` means that the lock is free.
pub(crate) struct HolderRows {
    locks: Vec<Arc<str>>,
    holders: Vec<(String, OpTag)>,
    /// Deduplicates the events of replicated servers; `None` if there is only one server.
    reports: Option<FirstReports>,
    /// The lease duration if contenders time it themselves; `None` if the store expires leases.
    observed_lease: Option<Span>,
}

impl HolderRows {
    pub fn on_one_server(roster: &Roster, observed_lease: Option<Span>) -> HolderRows {
        let locks = roster.locks.iter().map(|lock| lock.name.clone()).collect();
        HolderRows { locks, holders: Vec::new(), reports: None, observed_lease }
    }

    pub fn on_a_log(roster: &Roster, observed_lease: Span) -> HolderRows {
        let reports = Some(FirstReports::new(roster));
        HolderRows { reports, ..HolderRows::on_one_server(roster, Some(observed_lease)) }
    }

    fn changed(&mut self, row: &ReportedRow<'_>, lock: LockId, changes: &mut Vec<TenureChange>) {
        let (value, lives) = match row.change {
            RowChange::Attempted => return,
            RowChange::Removed { reason } => return self.end(row, reason, changes),
            RowChange::Created { value, lives } | RowChange::Changed { value, lives } => (value, lives),
        };
        let Some(created_by) = row.by else { return };
        let (node, promised) = (row.node, self.observed_lease.or(lives));
        let token = match value {
            StoreValue::Opaque(0) => return self.end(row, EndReason::Deleted, changes),
            StoreValue::Opaque(_) => None,
            StoreValue::Integer(token) => Some(Token(token as u64)),
        };
        if self.holders.iter().any(|(key, holder)| *holder == created_by && key == row.key) {
            return changes.push(TenureChange::Extended { node, created_by, promised });
        }
        // A new holder has overwritten the row, so end the previous holder's tenure. If clients time the
        // lease themselves, use the reason `Expired`, so that a premature takeover counts as a double grant.
        self.end(row, self.observed_lease.map_or(EndReason::Overwritten, |_| EndReason::Expired), changes);
        self.holders.push((row.key.to_owned(), created_by));
        changes.push(granted(node, created_by, lock, mode_of_row(row.key), promised, token));
    }

    fn end(&mut self, row: &ReportedRow<'_>, reason: EndReason, changes: &mut Vec<TenureChange>) {
        if let Some(place) = self.holders.iter().position(|(key, _)| key == row.key) {
            let (_, created_by) = self.holders.swap_remove(place);
            changes.push(removed(row.node, created_by, reason, row.by));
        }
    }
}

impl Projection for HolderRows {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let row = match &mut self.reports {
            Some(reports) => reports.row(event),
            None => ReportedRow::of(event),
        };
        let Some(row) = row else { return };
        if let Some(lock) = self.locks.iter().position(|name| row.key.split('#').next() == Some(name)) {
            self.changed(&row, LockId(lock as u16), changes);
        }
    }
}
