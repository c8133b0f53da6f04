//! Wraps a node of the `raft` crate, and makes its election time-outs deterministic.
//!
//! The `raft` crate draws a new election time-out at every reset, from a generator that the kernel seeds. So
//! before each tick, this wrapper overwrites the time-out with a value computed from the run's seed and
//! the term.

use super::LogSettings;
use super::backlog::Backlogs;
use super::storage::LogStorage;
use fencepost_model::Digest;
use raft::eraftpb::{ConfChange, ConfChangeType, Message};
use raft::{Config, RawNode, Ready, SnapshotStatus, StateRole};

pub(super) struct Consensus {
    node: RawNode<LogStorage>,
    seed: u64,
    election_ticks: usize,
    /// Whether the node is known to have no output. Most ticks cause none, and asking the node is slow.
    is_idle: bool,
    backlogs: Backlogs,
}

impl Consensus {
    /// Creates the Raft node of member `id` from its log. `seed` seeds its election time-outs.
    pub fn new(id: u64, storage: LogStorage, settings: &LogSettings, seed: u64) -> Consensus {
        let election_ticks = settings.election_ticks();
        let config = Config {
            id,
            election_tick: election_ticks,
            heartbeat_tick: 2,
            applied: storage.stored_snapshot().index,
            max_size_per_msg: 64 * 1024,
            check_quorum: true,
            pre_vote: true,
            ..Config::default()
        };
        let quiet = slog::Logger::root(slog::Discard, slog::o!());
        let node = RawNode::new(&config, storage, &quiet).expect("the Raft configuration and log are valid");
        Consensus { node, seed, election_ticks, is_idle: false, backlogs: Backlogs::default() }
    }

    /// Sets the election time-out to between one and two times the configured one. The value depends only on
    /// the seed and the term.
    fn set_election_timeout(&mut self) {
        let mut digest = Digest::default();
        digest.fold(self.seed);
        digest.fold(self.node.raft.term);
        let rank = (u128::from(digest.value()) * self.election_ticks as u128) >> 64;
        self.node.raft.set_randomized_election_timeout(self.election_ticks + rank as usize);
    }

    /// The node, for a call that may cause output.
    fn wake(&mut self) -> &mut RawNode<LogStorage> {
        self.is_idle = false;
        &mut self.node
    }

    pub fn tick(&mut self) {
        self.set_election_timeout();
        self.is_idle &= !self.node.tick();
    }

    /// Handles a message from another member. Errors are ignored: such a message is out of date.
    pub fn step(&mut self, mut message: Message) {
        // Raft ignores the entries of an append that begins before its commit index.
        if message.index >= self.node.raft.raft_log.committed {
            self.backlogs.unpack(&mut message);
        }
        let queued = self.node.raft.msgs.len();
        let _ = self.wake().step(message);
        self.node.raft.msgs[queued..].iter_mut().for_each(|message| self.backlogs.pack(message));
    }

    /// Appends an entry to the log. Returns its index and term, or `None` if this member may not
    /// append.
    pub fn propose(&mut self, data: Vec<u8>) -> Option<(u64, u64)> {
        if !self.leads() {
            return None;
        }
        self.wake().propose(vec![], data).ok()?;
        Some((self.node.raft.raft_log.last_index(), self.node.raft.term))
    }

    /// Proposes a log entry that no client waits for, such as a lease expiry. A follower forwards it to the
    /// leader.
    pub fn propose_own(&mut self, data: Vec<u8>) {
        let _ = self.wake().propose(vec![], data);
    }

    /// Starts Raft's read index protocol, which asks a majority whether this member still leads. The
    /// confirmation arrives in a later `Ready`, tagged with `context`.
    pub fn confirm(&mut self, context: Vec<u8>) {
        self.wake().read_index(context);
    }

    /// Raft's pending messages, writes and committed entries; `None` if there are none.
    pub fn ready(&mut self) -> Option<Ready> {
        self.is_idle = self.is_idle || !self.node.has_ready();
        (!self.is_idle).then(|| self.node.ready())
    }

    /// Tells Raft that `ready` has been processed and, where required, synced to disk.
    pub fn advance(&mut self, ready: Ready) -> raft::LightReady {
        self.wake().advance_append(ready)
    }

    /// Tells the Raft node that the state machine has applied all entries committed so far.
    pub fn applied(&mut self) {
        self.wake().advance_apply();
    }

    /// Makes Raft count these voters. A member that is not among them stops leading or campaigning.
    pub fn set_voters(&mut self, voters: &[u64]) {
        let mut known = self.node.raft.prs().conf().to_conf_state().voters;
        known.sort_unstable();
        let added = voters.iter().filter(|id| !known.contains(id)).map(|id| (ConfChangeType::AddNode, *id));
        let removed =
            known.iter().filter(|id| !voters.contains(id)).map(|id| (ConfChangeType::RemoveNode, *id));
        for (change_type, node_id) in added.chain(removed) {
            let change = ConfChange { change_type, node_id, ..ConfChange::default() };
            self.wake().apply_conf_change(&change).expect("one voter changes, and another stays");
        }
        let raft = &mut self.node.raft;
        if !voters.contains(&raft.id) {
            raft.become_follower(raft.term, raft::INVALID_ID);
            raft.msgs.clear();
        }
    }

    /// Begins to pass the leadership to the follower with the longest log, unless that is under way. Returns whether it
    /// has begun now.
    pub fn hand_over(&mut self) -> bool {
        let raft = &self.node.raft;
        let followers = raft.prs().iter().filter(|(id, _)| **id != raft.id);
        let best = followers.map(|(id, progress)| (progress.matched, progress.recent_active, *id)).max();
        let Some((.., best)) = best.filter(|_| raft.lead_transferee.is_none()) else { return false };
        self.wake().transfer_leader(best);
        true
    }

    /// Forgets which entries a follower has, so that it gets all of them again.
    pub fn refill(&mut self, follower: u64) {
        let progress = self.wake().raft.mut_prs().get_mut(follower);
        if let Some(progress) = progress.filter(|it| it.matched > 0) {
            progress.matched = 0;
            progress.become_probe();
        }
    }

    pub fn snapshot_lost(&mut self, to: u64) {
        self.wake().report_snapshot(to, SnapshotStatus::Failure);
    }

    /// The members that have been sent a snapshot and have not answered yet.
    pub fn awaiting_snapshot(&self) -> Vec<u64> {
        let voters = self.node.store().voters().iter().copied();
        let waits = |id: &u64| {
            let progress = self.node.raft.prs().get(*id);
            progress.is_some_and(|progress| progress.state == raft::ProgressState::Snapshot)
        };
        if self.leads() { voters.filter(waits).collect() } else { Vec::new() }
    }

    /// Whether this member leads, as far as it knows.
    pub fn leads(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    /// Whether this is a follower whose leader has sent something within so many ticks.
    pub fn has_heard_from_leader(&self, ticks: usize) -> bool {
        self.leader() != 0 && self.node.raft.election_elapsed <= ticks
    }

    /// Whether this member is the leader and may serve clients. It must first have applied an entry of its
    /// own term, because only then does it know all committed entries.
    pub fn serves(&self) -> bool {
        self.leads() && self.node.raft.apply_to_current_term()
    }

    pub fn last_index(&self) -> u64 {
        self.node.raft.raft_log.last_index()
    }

    pub fn term(&self) -> u64 {
        self.node.raft.term
    }

    /// Id of the leader, as far as this member knows; 0 if it knows none.
    pub fn leader(&self) -> u64 {
        self.node.raft.leader_id
    }

    pub fn storage(&mut self) -> &mut LogStorage {
        self.node.mut_store()
    }
}
