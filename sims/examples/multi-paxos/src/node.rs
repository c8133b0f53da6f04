//! Elections, and the rules of an acceptor and learner.

use crate::bug::Bug;
use crate::leader::Leader;
use crate::protocol::{Ballot, Entry, Log, MAJORITY, Message, SERVERS, Slot, Snapshot, Value, owner};
use crate::server::Server;
use crate::transport::Link;
use std::time::Duration;
use tokio::time::Instant;

const HEARTBEAT: Duration = Duration::from_millis(100);
/// A follower opposes elections for this long after a message from its leader.
const LEADER_TIMEOUT: Duration = Duration::from_millis(400);
const FETCH_RETRY: Duration = Duration::from_millis(200);

const _: () = assert!(MAJORITY == 2, "an election waits for only one peer");

enum Role {
    Follower,
    Probing,
    /// Waits for a promise of the ballot that it has promised itself.
    Candidate,
    Leader(Leader),
}

/// The protocol's state machine. It never waits for the disk or the network.
pub struct Node {
    pub server: Server,
    /// The time of a leader's next heartbeat, or else of the next election.
    pub deadline: Instant,
    role: Role,
    heard_leader: Option<Instant>,
    next_fetch: Instant,
}

fn election_deadline() -> Instant {
    Instant::now() + Duration::from_millis(rand::random_range(500..1000))
}

impl Node {
    pub fn new(server: Server) -> Node {
        let (deadline, next_fetch) = (election_deadline(), Instant::now());
        Node { server, deadline, role: Role::Follower, heard_leader: None, next_fetch }
    }

    pub fn handle(&mut self, message: Message, link: &Link) {
        let promised = self.server.storage.promised;
        match (message, &mut self.role) {
            (Message::Probe, _) => {
                self.server.reply(link, Message::Probed { leaderless: self.leader().is_none(), promised });
            }
            (Message::Probed { leaderless: true, promised: theirs }, Role::Probing) => {
                self.campaign(promised.max(theirs));
            }
            (
                Message::Prepare { ballot, .. }
                | Message::Accept { ballot, .. }
                | Message::Install { ballot, .. },
                _,
            ) if ballot < promised => self.server.reply(link, Message::Rejected { promised }),
            (Message::Prepare { ballot, applied }, _) => self.promise(ballot, applied, link),
            (Message::Promise { ballot, snapshot, log }, Role::Candidate) if ballot == promised => {
                self.lead(snapshot, log);
            }
            (Message::Accept { ballot, first, values, chosen }, _) => {
                self.accept(ballot, first, values, link);
                self.learn(ballot, chosen, link);
            }
            (Message::Accepted { from, ballot, slots }, Role::Leader(leader)) if ballot == promised => {
                leader.count_votes(&mut self.server, from, slots);
            }
            (Message::Rejected { promised: theirs }, _) if theirs > promised => self.follow(theirs),
            (Message::Fetch { from, applied }, Role::Leader(leader)) => {
                leader.catch_up(&mut self.server, from, applied);
            }
            (Message::Install { ballot, snapshot }, _) => {
                self.follow(ballot);
                self.install(snapshot);
            }
            (Message::Request(request), Role::Leader(leader)) => leader.enqueue(request, link.clone()),
            (Message::Request(_), _) => self.server.reply(link, Message::Redirect { leader: self.leader() }),
            _ => {}
        }
    }

    /// Does the work that is due after a batch of messages or at the deadline.
    pub fn advance(&mut self) {
        let due = Instant::now() >= self.deadline;
        match &mut self.role {
            Role::Leader(leader) if leader.is_isolated() => self.follow(self.server.storage.promised),
            Role::Leader(leader) => {
                if due {
                    leader.heartbeat(&mut self.server);
                    self.deadline = Instant::now() + HEARTBEAT;
                }
                leader.admit(&mut self.server);
            }
            _ if due => {
                self.role = Role::Probing;
                self.deadline = election_deadline();
                self.server.broadcast(&Message::Probe);
            }
            _ => {}
        }
    }

    fn leader(&self) -> Option<usize> {
        let alive = matches!(self.role, Role::Leader(_))
            || self.heard_leader.is_some_and(|it| it.elapsed() < LEADER_TIMEOUT);
        alive.then(|| owner(self.server.storage.promised))
    }

    fn follow(&mut self, ballot: Ballot) {
        self.server.storage.promise(ballot);
        self.deadline = election_deadline();
        if let Role::Leader(leader) = std::mem::replace(&mut self.role, Role::Follower) {
            leader.resign();
        }
    }

    fn campaign(&mut self, highest: Ballot) {
        let ballot = (highest + 1).next_multiple_of(SERVERS as u64) + self.server.index as u64;
        self.server.storage.promise(ballot);
        self.role = Role::Candidate;
        // A promise takes two syncs, so allow for slow disks.
        self.deadline = election_deadline() + LEADER_TIMEOUT;
        self.server.broadcast(&Message::Prepare { ballot, applied: self.server.replica.applied });
    }

    fn promise(&mut self, ballot: Ballot, applied: Slot, link: &Link) {
        self.follow(ballot);
        let Server { storage, bug, .. } = &self.server;
        let compacted = applied < storage.snapshot.slot && *bug != Some(Bug::PromiseOmitsSnapshot);
        let snapshot = compacted.then(|| storage.snapshot.clone());
        let log = storage.log_after(applied);
        self.server.reply(link, Message::Promise { ballot, snapshot, log });
    }

    /// Ends phase 1: adopts the entry with the highest ballot in each open slot.
    fn lead(&mut self, snapshot: Option<Snapshot>, theirs: Log) {
        if let Some(snapshot) = snapshot {
            self.install(snapshot);
        }
        let Server { storage, replica, bug, .. } = &self.server;
        let mut adopted = storage.log_after(replica.applied);
        let offset = match theirs.last_key_value() {
            Some((last, _)) if *bug == Some(Bug::MergesFromEnd) => storage.last_slot().saturating_sub(*last),
            _ => 0,
        };
        for (slot, entry) in theirs {
            if adopted.get(&(slot + offset)).is_none_or(|ours| entry.ballot >= ours.ballot) {
                adopted.insert(slot + offset, entry);
            }
        }
        self.role = Role::Leader(Leader::new(&mut self.server, adopted));
        self.deadline = Instant::now();
    }

    fn accept(&mut self, ballot: Ballot, first: Slot, values: Vec<Value>, link: &Link) {
        self.follow(ballot);
        self.heard_leader = Some(Instant::now());
        let server = &mut self.server;
        let mut slots = first..first + values.len() as u64;
        for (slot, value) in slots.clone().zip(values) {
            server.storage.accept(slot, Entry { ballot, value });
        }
        if server.bug == Some(Bug::AcksOwnTail) {
            slots.end = slots.end.max(server.storage.last_slot() + 1);
        }
        server.reply(link, Message::Accepted { from: server.index, ballot, slots });
    }

    /// Applies the chosen slots whose values came from this leader, and asks for the others.
    fn learn(&mut self, ballot: Ballot, chosen: Slot, link: &Link) {
        let server = &mut self.server;
        while server.replica.applied < chosen
            && let Some(entry) = server.storage.log.get(&(server.replica.applied + 1))
            && (entry.ballot == ballot || server.bug == Some(Bug::LearnsStaleEntry))
        {
            server.replica.apply(&entry.value);
        }
        if server.replica.applied < chosen && Instant::now() >= self.next_fetch {
            self.next_fetch = Instant::now() + FETCH_RETRY;
            server.reply(link, Message::Fetch { from: server.index, applied: server.replica.applied });
        }
    }

    fn install(&mut self, snapshot: Snapshot) {
        let Server { storage, replica, bug, .. } = &mut self.server;
        if snapshot.slot <= replica.applied && *bug != Some(Bug::InstallsOldSnapshot) {
            return;
        }
        tracing::info!(slot = snapshot.slot, "installing a snapshot");
        if *bug == Some(Bug::InstallClearsLog) {
            storage.log.clear();
        }
        replica.restore(snapshot);
        storage.compact(replica.snapshot());
    }
}
