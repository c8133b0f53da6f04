//! Applies maintenance operations to a database.

use super::{LocksKept, LoggedCommit, Role, SqlServer};
use crate::stores::sql::{RowStatement, RowWrites, Statement};
use fencepost_model::Fault;
use fencepost_sim::{Operation, ReplyTo, ServerContext, WriteBlock};

/// Turns a statement away if the database does not take it now. A pause holds up all statements, as that of a pooler
/// does. An update counts as new data, because it writes a new version of its row.
pub(super) fn turns_away(world: &mut ServerContext<'_>, from: &ReplyTo, statement: &Statement) -> bool {
    match statement {
        Statement::Row(_, RowStatement::Insert(_) | RowStatement::Update(..)) => world.turns_away(from, true),
        Statement::Row(_, RowStatement::Delete(_)) => world.turns_away(from, false),
        _ => world.write_block() == Some(WriteBlock::Paused),
    }
}

impl SqlServer {
    pub(super) fn undergo(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        match operation.what {
            Fault::Failover { .. }
                if self.log.role == Role::Standby && !operation.is_target && world.is_in_service() =>
            {
                self.log.promoted_at = Some(world.mono() + operation.time_to_catch_up());
            }
            Fault::Wipe { .. } | Fault::Restore { .. } if operation.is_target => {
                self.start_over(world, operation)
            }
            Fault::Wipe { .. } | Fault::Restore { .. } => self.log.peer_starts_over(operation.number),
            Fault::DeleteLock { .. } | Fault::Flush { .. }
                if operation.is_target && self.log.role == Role::Primary =>
            {
                self.delete_locks(world)
            }
            _ => return false,
        }
        true
    }

    /// Primary and standby get the same copy, which is the newest.
    fn start_over(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) {
        let copies = operation.backups::<Vec<LoggedCommit>>().map(|(_, commits)| commits);
        let newest = copies
            .max_by_key(|commits| commits.len())
            .filter(|_| matches!(operation.what, Fault::Restore { .. }));
        let mut commits = newest.cloned().unwrap_or_default();
        for commit in &mut commits {
            commit.session = None;
            commit.access.iter_mut().for_each(|access| access.client = None);
            commit.writes.raise_versions(operation.token_raise());
        }
        // A standby alone is rebuilt from its primary.
        if self.log.role == Role::Standby && operation.targets.len() == 1 {
            commits.clear();
        }
        self.engine.table = RowWrites::default();
        if self.settings.keeps_data() {
            self.data.clear();
        }
        self.log.start_over(world, commits, operation.number);
    }

    fn delete_locks(&mut self, world: &mut ServerContext<'_>) {
        match (self.keeps, self.log.commits.last()) {
            (LocksKept::InSessions, _) => self.engine.shut_down(),
            (LocksKept::InRows, Some(last)) => {
                let deletion = LoggedCommit {
                    writes: self.engine.table.deletion(),
                    session: None,
                    access: None,
                    cause: last.cause.clone(),
                };
                self.log.append(world, deletion);
            }
            (LocksKept::InRows, None) => {}
        }
        self.process_effects(world);
    }
}
