//! Settings of a replicated log.

use fencepost_model::Span;

words! {
    /// How a leader makes sure that a read returns the newest state. See Ongaro's dissertation,
    /// sections 6.4 and 6.4.1.
    pub enum ReadMode {
        /// the leader asks a majority each time whether it still leads
        Index = "index",
        /// the leader relies on the promise of a majority not to elect another one for a while
        Lease = "lease",
    }
}

/// Settings of a log, the same for every member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSettings {
    /// Time between two heartbeats of a leader.
    pub heartbeat: Span,
    /// Time without a message from the leader after which a follower may stand for election. Each
    /// follower draws a value between this and twice this.
    pub election_timeout: Span,
    pub reads: ReadMode,
    /// Extra time that a new leader adds to the leases and sessions that it inherits.
    pub takeover_grace: Span,
    /// The longest time for which a leader holds a watch open before it tells the client to ask again.
    pub watch_timeout: Span,
    /// Largest difference between the rates of the members' clocks that a lease allows for, in
    /// parts per million.
    pub drift_allowance: u64,
    /// Number of entries after which a member takes a snapshot and drops the entries before it.
    pub snapshot_every: u64,
    pub defects: LogDefects,
}

/// Defects that can be planted in the members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogDefects {
    /// Term and vote are written but not synced before the other members are told.
    pub vote_not_durable: bool,
    /// A member that starts again takes its log as durable, without a sync.
    pub starts_without_sync: bool,
    /// A leader answers reads from memory, without checking that it still leads.
    pub reads_from_memory: bool,
    /// A command that was sent again is applied again.
    pub forgets_sessions: bool,
    /// A deposed leader keeps its timers running, and proposes expiries to the new leader.
    pub deposed_keeps_timers: bool,
    /// A leader renews deadlines while it waits for its disk, although another leader may have been
    /// elected.
    pub renews_while_stuck: bool,
}

/// Defects in the Raft protocol. Unlike [`LogDefects`], they are not part of the public API.
#[derive(Clone, Copy, Default)]
pub(crate) struct ProtocolDefects {
    /// A heartbeat commits a follower's entries, even those that are not known to match the leader's.
    pub commits_unmatched: bool,
    /// A vote from an earlier term counts for the current one.
    pub counts_stale_votes: bool,
    /// A new leader answers reads before it has applied an entry of its own term.
    pub reads_early: bool,
    /// A leader removes a member, and goes on to the next change, before the removal is committed.
    pub removes_at_once: bool,
    /// A server that restarts counts the members with which the cluster began.
    pub forgets_members: bool,
    /// A new member counts only itself until it has learnt of the others.
    pub joiner_counts_itself: bool,
}

impl LogSettings {
    /// The duration of one Raft tick: half the heartbeat interval.
    pub fn tick(&self) -> Span {
        Span((self.heartbeat.0 / 2).max(1))
    }

    pub fn election_ticks(&self) -> usize {
        ((self.election_timeout.0 / self.tick().0) as usize).max(4)
    }

    /// The length of a leader lease: the election time-out, minus one tick and the allowance for clock drift.
    /// One tick is subtracted because a follower's first tick may come right after it hears from the leader.
    pub fn lease(&self) -> Span {
        let promised = self.tick().saturating_mul(self.election_ticks() as u64 - 1);
        promised.saturating_sub(promised.millionths(self.drift_allowance))
    }
}
