//! The state machine: one lease for each lock. It is only in memory, and a restart replays the log.

use crate::bug::Bug;
use crate::report;
use crate::types::{Command, Stored, Types, Verb};
use openraft::storage::RaftStateMachine;
use openraft::{
    BasicNode, Entry, EntryPayload, LogId, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StoredMembership,
};
use std::collections::HashMap;
use std::io::Cursor;
use tokio::sync::watch;
use tokio::time::Instant;

#[derive(Clone, Copy)]
pub struct Lease {
    pub holder: u64,
    token: u64,
    /// The index of the last command that has granted or extended it.
    pub version: u64,
    /// When this node applied that command, which is after the client has sent it.
    pub since: Instant,
}

pub type Leases = HashMap<String, Lease>;
type Members = StoredMembership<u64, BasicNode>;

pub struct Table {
    leases: watch::Sender<Leases>,
    applied: (Option<LogId<u64>>, Members),
    bug: Option<Bug>,
}

impl Table {
    pub fn new(leases: watch::Sender<Leases>, bug: Option<Bug>) -> Table {
        Table { leases, applied: Default::default(), bug }
    }

    /// Returns the token of the lease, unless the command is refused.
    fn execute(
        &self,
        leases: &mut Leases,
        Command { lock, holder, verb }: Command,
        index: u64,
    ) -> Option<u64> {
        let fresh = Lease { holder, token: index, version: index, since: Instant::now() };
        let Some(lease) = leases.get_mut(&lock) else {
            return (verb == Verb::Take).then(|| leases.entry(lock).or_insert(fresh).token);
        };
        let token = (lease.holder == holder).then_some(lease.token)?;
        match verb {
            Verb::Extend if self.bug == Some(Bug::KeepsOldTimer) => lease.version = index,
            // A second `Take` comes from a client that has missed the answer.
            Verb::Take | Verb::Extend => *lease = Lease { token, ..fresh },
            Verb::Expire(version) if version != lease.version => return None,
            Verb::Release | Verb::Expire(_) => drop(leases.remove(&lock)),
        }
        Some(token)
    }
}

impl RaftStateMachine<Types> for Table {
    type SnapshotBuilder = NoSnapshots;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, Members)> {
        Ok(self.applied.clone())
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>>>(&mut self, entries: I) -> Stored<Vec<Option<u64>>> {
        let apply = |Entry { log_id, payload }: Entry<Types>| {
            let mut token = None;
            self.applied.0 = Some(log_id);
            match payload {
                EntryPayload::Blank => {}
                EntryPayload::Membership(members) => self.applied.1 = Members::new(Some(log_id), members),
                EntryPayload::Normal(it) => {
                    self.leases.send_modify(|all| token = self.execute(all, it, log_id.index))
                }
            }
            report::applied(log_id, token);
            token
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(None)
    }

    async fn get_snapshot_builder(&mut self) -> NoSnapshots {
        NoSnapshots
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        unreachable!("snapshots are turned off")
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, BasicNode>,
        _: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        unreachable!("snapshots are turned off")
    }
}

pub struct NoSnapshots;

impl RaftSnapshotBuilder<Types> for NoSnapshots {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        unreachable!("snapshots are turned off")
    }
}
