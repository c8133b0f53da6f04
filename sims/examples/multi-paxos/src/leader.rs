//! Phase 2: the leader proposes values, counts votes and answers clients.

use crate::bug::Bug;
use crate::protocol::{
    Ballot, Entry, LONGEST_WAIT, Log, MAJORITY, Message, Outcome, Request, RequestId, Slot, Value, Verb,
};
use crate::server::Server;
use crate::transport::Link;
use fencepost_io::{report_holder, report_leader};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;
use tokio::time::Instant;

/// A leader resigns after this long without a reply from a follower.
const QUORUM_TIMEOUT: Duration = Duration::from_millis(1500);

/// The state of one ballot. The leader's log has no gaps between its snapshot and `next`.
pub struct Leader {
    ballot: Ballot,
    next: Slot,
    /// The table may be outdated until this slot is applied.
    last_adopted: Slot,
    /// The locks whose release is applied but not reported yet.
    released: BTreeSet<String>,
    /// The servers that have accepted each open slot. The leader syncs its own copy before it asks the
    /// others.
    votes: BTreeMap<Slot, BTreeSet<usize>>,
    /// Requests that are not proposed yet, with their times of arrival.
    queue: Vec<(Request, Link, Instant)>,
    /// The clients of proposed requests.
    clients: BTreeMap<RequestId, Link>,
    heard_follower: Instant,
}

impl Leader {
    /// Proposes the adopted entries again, and fills the gaps between them. The first heartbeat sends them.
    pub fn new(server: &mut Server, adopted: Log) -> Leader {
        let ballot = server.storage.promised;
        tracing::info!(ballot, "elected");
        report_leader(ballot);
        let mut leader = Leader {
            ballot,
            next: server.replica.applied + 1,
            last_adopted: adopted.last_key_value().map_or(0, |(slot, _)| *slot),
            released: BTreeSet::new(),
            votes: BTreeMap::new(),
            queue: Vec::new(),
            clients: BTreeMap::new(),
            heard_follower: Instant::now(),
        };
        for (&slot, entry) in adopted.range(leader.next..) {
            while leader.next < slot {
                leader.append(server, Entry { ballot, value: Value::Noop });
            }
            let ballot = if server.bug == Some(Bug::KeepsOldBallot) { entry.ballot } else { ballot };
            leader.append(server, Entry { ballot, value: entry.value.clone() });
        }
        if server.bug == Some(Bug::AdoptedSlotsUntracked) {
            leader.votes.clear();
        }
        leader
    }

    pub fn is_isolated(&self) -> bool {
        self.heard_follower.elapsed() > QUORUM_TIMEOUT
    }

    pub fn resign(self) {
        tracing::info!(ballot = self.ballot, "resigning");
        for client in self.clients.into_values().chain(self.queue.into_iter().map(|(_, client, _)| client)) {
            let _ = client.send(Message::Redirect { leader: None });
        }
    }

    pub fn enqueue(&mut self, request: Request, client: Link) {
        self.queue.push((request, client, Instant::now()));
    }

    /// Proposes the queued requests that need not wait for a lock or for the adopted slots.
    pub fn admit(&mut self, server: &mut Server) {
        let first = self.next;
        self.queue.retain(|(_, client, _)| !client.is_closed());
        for (request, client, arrived) in std::mem::take(&mut self.queue) {
            let holder = server.replica.holder(&request.lock);
            let ready = match request.verb {
                Verb::Acquire => holder.is_none_or(|it| it == request.holder),
                Verb::Extend { .. } => true,
                Verb::Release => server.replica.applied >= self.last_adopted,
            };
            if ready {
                // Report a release now, because a later leader cannot tell whether it was reported.
                if request.verb == Verb::Release && holder == Some(request.holder) {
                    report_holder(&request.lock, None);
                }
                let id = (server.index, server.next_request);
                server.next_request = server.next_request.wrapping_add(1);
                self.clients.insert(id, client);
                self.append(server, Entry { ballot: self.ballot, value: Value::Request(id, request) });
            } else if request.verb == Verb::Release || arrived.elapsed() < LONGEST_WAIT {
                self.queue.push((request, client, arrived));
            } else {
                // Refusing an acquire is always safe, so it needs no slot.
                let _ = client.send(Message::Done(Outcome::Refused));
            }
        }
        if first < self.next {
            server.broadcast(&self.accept_message(server, first..self.next));
        }
    }

    /// Proposes due expiries, and sends all open slots.
    pub fn heartbeat(&mut self, server: &mut Server) {
        for value in server.replica.due_expiries() {
            self.append(server, Entry { ballot: self.ballot, value });
        }
        server.broadcast(&self.accept_message(server, server.replica.applied + 1..self.next));
    }

    /// Sends a follower the chosen values after `applied`.
    pub fn catch_up(&self, server: &mut Server, follower: usize, applied: Slot) {
        let compacted = server.storage.snapshot.slot;
        if applied < compacted {
            let snapshot = server.storage.snapshot.clone();
            server.send(follower, Message::Install { ballot: self.ballot, snapshot });
        }
        let slots = applied.max(compacted) + 1..server.replica.applied + 1;
        if !slots.is_empty() {
            server.send(follower, self.accept_message(server, slots));
        }
    }

    /// Records a follower's votes, and applies the values that are now chosen.
    pub fn count_votes(&mut self, server: &mut Server, follower: usize, slots: Range<Slot>) {
        self.heard_follower = Instant::now();
        for (_, voters) in self.votes.iter_mut().filter(|(slot, _)| slots.contains(slot)) {
            voters.insert(follower);
        }
        for slot in server.replica.applied + 1..self.next {
            if self.votes.get(&slot).is_none_or(|voters| voters.len() < MAJORITY) {
                break;
            }
            self.votes.remove(&slot);
            let value = &server.storage.log[&slot].value;
            if let (Some(outcome), Value::Request(id, request)) = (server.replica.apply(value), value) {
                self.answer(*id, request, outcome);
            }
            // An adopted release may be old, and the lock may have a new holder.
            while slot >= self.last_adopted
                && let Some(lock) = self.released.pop_first()
            {
                if server.replica.holder(&lock).is_none() {
                    report_holder(&lock, None);
                }
            }
        }
    }

    fn answer(&mut self, id: RequestId, request: &Request, outcome: Outcome) {
        if let Outcome::Released = outcome {
            self.released.insert(request.lock.clone());
        }
        let Some(client) = self.clients.remove(&id) else { return };
        if let Outcome::Granted { .. } = outcome {
            report_holder(&request.lock, Some(request.holder));
        }
        let _ = client.send(Message::Done(outcome));
    }

    fn append(&mut self, server: &mut Server, entry: Entry) {
        server.storage.accept(self.next, entry);
        self.votes.insert(self.next, BTreeSet::from([server.index]));
        self.next += 1;
    }

    fn accept_message(&self, server: &Server, slots: Range<Slot>) -> Message {
        Message::Accept {
            ballot: self.ballot,
            first: slots.start,
            values: slots.map(|slot| server.storage.log[&slot].value.clone()).collect(),
            chosen: server.replica.applied,
        }
    }
}
