//! The write-ahead log: makes commits durable, ships them to the standby, and decides who is the primary.

use super::{RowWrites, SqlSessionId, StandbyMode};
use fencepost_lock::ResourceRequest;
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::{ReplyTo, ServerContext};

/// The write-ahead log file. Each commit appends one byte, so its length shows how many commits survived a
/// crash.
const FILE: &str = "wal";

/// The number of missed heartbeats after which the standby takes over.
pub(super) const HEARTBEATS: u64 = 4;

#[derive(Clone)]
pub(super) struct LoggedCommit {
    pub writes: RowWrites,
    /// The database session that committed the transaction; `None` if an operator did.
    pub session: Option<SqlSessionId>,
    /// An access to the protected data. It takes effect when the commit is durable.
    pub access: Option<LoggedAccess>,
    /// The client request that caused the commit. Used only to attribute store events.
    pub cause: ReplyTo,
}

#[derive(Clone, Copy)]
pub(super) struct LoggedAccess {
    pub request: ResourceRequest,
    /// The client that waits for the answer; `None` if the commit comes from a backup.
    pub client: Option<usize>,
}

#[derive(Clone)]
pub(super) enum LogMessage {
    /// Ships commits from the primary to the standby, with the log position of the first. An empty list
    /// serves as a heartbeat.
    Commits(usize, Vec<LoggedCommit>),
    /// The standby has this many commits on its disk.
    Has(usize),
    TookOver,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Role {
    Primary,
    Standby,
    /// A former primary. It serves nobody until an administrator rebuilds it.
    Replaced,
}

pub(super) struct WriteAheadLog {
    pub role: Role,
    /// The replication mode. A promoted standby uses `StandbyMode::None`, because it has no standby of its
    /// own.
    mode: StandbyMode,
    peer: Option<ProcessId>,
    pub commits: Vec<LoggedCommit>,
    /// The number of commits synced to the local disk.
    synced: usize,
    /// The number of commits that the standby has acknowledged.
    acknowledged: usize,
    /// The number of commits that were made visible.
    applied: usize,
    /// The number of commits that were found on disk at start-up.
    recovered: usize,
    /// Whether this primary has restarted and must hear from its standby before it serves clients, in case
    /// the standby has taken over.
    is_unconfirmed: bool,
    missed_heartbeats: u64,
    /// Changes when the log starts over. Servers on different timelines ignore each other.
    timeline: u64,
    /// The time from which an operator wants this standby to take over.
    pub promoted_at: Option<Mono>,
}

impl WriteAheadLog {
    pub fn new(role: Role, mode: StandbyMode, peer: Option<ProcessId>) -> WriteAheadLog {
        let (commits, synced, acknowledged, applied, recovered) = Default::default();
        WriteAheadLog {
            role,
            mode,
            peer,
            commits,
            synced,
            acknowledged,
            applied,
            recovered,
            is_unconfirmed: false,
            missed_heartbeats: 0,
            timeline: 0,
            promoted_at: None,
        }
    }

    pub fn visible(&self) -> &[LoggedCommit] {
        &self.commits[..self.applied]
    }

    /// Replaces the log of a server that is down.
    pub fn start_over(&mut self, world: &mut ServerContext<'_>, commits: Vec<LoggedCommit>, timeline: u64) {
        world.disk().install(FILE, vec![1; commits.len()]);
        *self = WriteAheadLog { commits, timeline, ..WriteAheadLog::new(self.role, self.mode, self.peer) };
    }

    /// A primary sends its whole log to a standby that starts over. A standby cannot follow a primary that does, so
    /// it takes over.
    pub fn peer_starts_over(&mut self, timeline: u64) {
        if self.role == Role::Primary {
            (self.timeline, self.acknowledged) = (timeline, 0);
        }
    }

    pub fn accepts_clients(&self) -> bool {
        self.role == Role::Primary && !self.is_unconfirmed && self.applied >= self.recovered
    }

    pub fn needs_heartbeats(&self) -> bool {
        self.mode != StandbyMode::None && self.role != Role::Replaced
    }

    /// Recovers the log after a crash. Keeps all commits that reached the disk, even those that were never
    /// acknowledged to a client.
    pub fn recover(&mut self, world: &mut ServerContext<'_>) {
        self.commits.truncate(world.disk().read(FILE).len());
        self.recovered = self.commits.len();
        self.is_unconfirmed = self.role == Role::Primary && self.mode != StandbyMode::None;
        world.sync(self.recovered as u32);
    }

    pub fn append(&mut self, world: &mut ServerContext<'_>, commit: LoggedCommit) {
        self.commits.push(commit);
        world.disk().append(FILE, &[1]);
        world.sync(self.commits.len() as u32);
    }

    pub fn synced(&mut self, world: &mut ServerContext<'_>, count: usize) {
        self.synced = self.synced.max(count);
        self.send_to_peer(world);
    }

    /// Takes the next commit that is durable but not yet visible to clients. With synchronous replication, a
    /// commit is durable only once the standby has acknowledged it.
    pub fn next_durable(&mut self) -> Option<&LoggedCommit> {
        let durable = match (self.role, self.mode) {
            (Role::Replaced, _) => 0,
            (Role::Primary, StandbyMode::Sync) => self.acknowledged,
            _ => self.synced,
        };
        let commit = self.commits[..durable].get(self.applied)?;
        self.applied += 1;
        Some(commit)
    }

    fn send_to_peer(&self, world: &mut ServerContext<'_>) {
        let Some(peer) = self.peer.filter(|_| self.needs_heartbeats()) else { return };
        if self.role == Role::Standby {
            return world.send(peer, "replicate-ack", (self.timeline, LogMessage::Has(self.synced)));
        }
        let missing = self.commits[self.acknowledged..self.synced].to_vec();
        world.send(peer, "replicate", (self.timeline, LogMessage::Commits(self.acknowledged, missing)));
    }

    /// Sends a heartbeat on the primary, or counts a missed one on the standby. Returns whether the standby
    /// takes over now.
    pub fn heartbeat(&mut self, world: &mut ServerContext<'_>) -> bool {
        self.send_to_peer(world);
        self.missed_heartbeats += u64::from(self.role == Role::Standby);
        let is_promoted = self.promoted_at.is_some_and(|at| at <= world.mono());
        let takes_over =
            (is_promoted || self.missed_heartbeats > HEARTBEATS) && self.applied == self.commits.len();
        if takes_over {
            (self.role, self.mode) = (Role::Primary, StandbyMode::None);
        }
        takes_over
    }

    /// Handles a replication message from the peer server. Returns whether this server must step down as
    /// primary.
    pub fn receive(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ProcessId,
        (timeline, message): (u64, LogMessage),
    ) -> bool {
        match message {
            _ if timeline != self.timeline => {}
            LogMessage::Commits(first, commits) if self.role == Role::Standby => {
                self.missed_heartbeats = 0;
                for commit in commits.into_iter().skip(self.commits.len() - first) {
                    self.append(world, commit);
                }
            }
            LogMessage::Commits(..) => {
                world.send(from, "replicate-ack", (self.timeline, LogMessage::TookOver))
            }
            LogMessage::Has(count) => {
                (self.acknowledged, self.is_unconfirmed) = (self.acknowledged.max(count), false);
            }
            LogMessage::TookOver => {
                return std::mem::replace(&mut self.role, Role::Replaced) == Role::Primary;
            }
        }
        false
    }
}
