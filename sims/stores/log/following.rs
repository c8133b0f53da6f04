//! Renewals that a follower answers for its leader, as in ZooKeeper.
//!
//! The follower forwards each renewal, but does not wait for the leader. If it is partitioned, it keeps
//! answering for one election time-out after the leader's last confirmation of that session. Meanwhile the
//! leader may expire a session that the client believes renewed.

use super::message::LogAnswerOf;
use super::{LogServer, StateMachine};
use fencepost_model::{Mono, Plan, ProcessId};
use fencepost_sim::{ReplyTo, ServerContext};
use std::collections::BTreeMap;

/// The messages by which a follower forwards a session renewal, and the leader confirms it.
#[derive(Clone, Copy, Debug)]
pub(super) enum Renewal<D> {
    /// From a follower to the leader: a client has renewed this deadline. `sent` is by the follower's clock.
    Passed { deadline: D, sent: Mono },
    /// The leader has received this renewal, which was sent at `sent` by the follower's clock.
    Confirmed { deadline: D, sent: Mono },
}

/// State that a member keeps only while it is a follower.
pub(super) struct FollowerState<M: StateMachine> {
    /// Whether a confirmation counts for all sessions, even those whose renewal was lost. Plans up to format 2
    /// replay that way.
    shares_confirmations: bool,
    /// The send time of the latest renewal that the leader confirmed, by [`FollowerState::key`].
    confirmed: BTreeMap<Option<M::Deadline>, Mono>,
    /// Clients' session renewals that this follower answers only once the leader confirms a renewal, because
    /// it has no recent confirmation.
    waiting: BTreeMap<Option<M::Deadline>, Vec<Waiting<M>>>,
}

/// A renewal, with the time at which it was forwarded.
type Waiting<M> = (ReplyTo, <M as StateMachine>::Query, Mono);

impl<M: StateMachine> FollowerState<M> {
    pub fn new(plan: &Plan) -> FollowerState<M> {
        FollowerState {
            shares_confirmations: !plan.rules.harsh_io,
            confirmed: BTreeMap::new(),
            waiting: BTreeMap::new(),
        }
    }

    pub fn clear(&mut self) {
        self.confirmed.clear();
        self.waiting.clear();
    }

    /// The session that a confirmation counts for; `None` if it counts for all.
    fn key(&self, deadline: M::Deadline) -> Option<M::Deadline> {
        (!self.shares_confirmations).then_some(deadline)
    }
}

impl<M: StateMachine> LogServer<M> {
    /// Answers a renewal as a follower. Returns `false` if the client has to ask another member.
    pub(super) fn renewed_at_follower(
        &mut self,
        world: &mut ServerContext<'_>,
        from: &ReplyTo,
        query: &M::Query,
    ) -> bool {
        if !self.machine.is_answered_by_followers(query) {
            return false;
        }
        let deadline = self.machine.renewed_by(query);
        let (Some(deadline), Some(leader)) = (deadline, self.leader()) else { return false };
        let now = world.mono();
        world.send(leader, "ping", Renewal::Passed { deadline, sent: now });
        let (key, timeout) = (self.following.key(deadline), self.settings.election_timeout);
        if self.following.confirmed.get(&key).is_some_and(|sent| now < *sent + timeout) {
            world.reply(from, LogAnswerOf::<M>::View(self.machine.query(query)));
        } else {
            self.following.waiting.entry(key).or_default().push((from.clone(), query.clone(), now));
        }
        true
    }

    pub(super) fn handle_renewal(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ProcessId,
        renewal: Renewal<M::Deadline>,
    ) {
        match renewal {
            Renewal::Passed { deadline, sent } if self.raft_node().serves() => {
                self.leading.deadlines.renew(deadline, world.mono());
                world.send(from, "pong", Renewal::Confirmed { deadline, sent });
            }
            Renewal::Passed { .. } => {}
            Renewal::Confirmed { deadline, sent } => {
                let key = self.following.key(deadline);
                let confirmed = self.following.confirmed.entry(key).or_insert(sent);
                *confirmed = sent.max(*confirmed);
                // A late confirmation says nothing about renewals that were forwarded much later.
                let valid_until = sent + self.settings.election_timeout;
                let waiting = self.following.waiting.entry(key).or_default();
                for (from, query, _) in waiting.extract_if(.., |(.., at)| key.is_none() || *at < valid_until)
                {
                    world.reply(&from, LogAnswerOf::<M>::View(self.machine.query(&query)));
                }
            }
        }
    }
}
