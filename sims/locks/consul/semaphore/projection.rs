//! Derives tenures for the semaphore. A session holds a permit while it is listed as a holder and keeps its
//! contender key locked.

use super::HOLDERS;
use crate::stores::log::FirstReports;
use crate::stores::{gone, granted, removed};
use fencepost_model::{EndReason, LockEntry, LockId, Mode, OpTag, Roster, RowChange, StoreEvent};
use fencepost_sim::{Projection, TenureChange, WallClocks};

pub(super) struct ListedSessions {
    locks: Vec<LockEntry>,
    reports: FirstReports,
    /// The live contenders for the semaphore: each session that has locked its own key, with the acquire call
    /// that won it a permit, if any.
    contenders: Vec<(String, Option<OpTag>)>,
}

impl ListedSessions {
    pub fn new(roster: &Roster) -> ListedSessions {
        ListedSessions {
            locks: roster.locks.clone(),
            reports: FirstReports::new(roster),
            contenders: Vec::new(),
        }
    }

    fn follow(&mut self, event: &StoreEvent, changes: &mut Vec<TenureChange>) -> Option<()> {
        let row = self.reports.row(event)?;
        let mut parts = row.key.split('/');
        let (node, name, key, session) = (row.node, parts.next()?, parts.next()?, parts.next()?);
        let lock = LockId(self.locks.iter().position(|lock| *lock.name == *name)? as u16);
        let place = self.contenders.iter().position(|(known, _)| known == session);
        match row.change {
            RowChange::Created { .. } if key == HOLDERS => {
                let created_by = row.by?;
                changes.push(granted(node, created_by, lock, Mode::Permit, None, None));
                match place {
                    Some(place) => self.contenders[place].1 = row.by,
                    // Consul lets a session be added to the list of holders after it has ended. Such a grant
                    // ends immediately.
                    None => changes.push(gone(node, created_by, EndReason::SessionEnded)),
                }
            }
            RowChange::Created { .. } => self.contenders.push((session.to_owned(), None)),
            RowChange::Changed { lives: promised, .. } => changes.push(TenureChange::Extended {
                node,
                created_by: self.contenders[place?].1?,
                promised,
            }),
            RowChange::Removed { reason } => {
                let created_by = self.contenders.remove(place?).1?;
                changes.push(removed(node, created_by, reason, row.by));
            }
            RowChange::Attempted => {}
        }
        Some(())
    }
}

impl Projection for ListedSessions {
    fn project(&mut self, event: &StoreEvent, _: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        self.follow(event, changes);
    }
}
