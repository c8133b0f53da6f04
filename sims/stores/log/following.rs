//! Renewals that a follower answers for its leader, as in ZooKeeper.
//!
//! The follower forwards each renewal, but does not wait for the leader. If it is partitioned, it keeps
//! answering for one election time-out after the leader's last confirmation. Meanwhile the leader may expire
//! a session that the client believes renewed.

use super::message::LogAnswerOf;
use super::{LogServer, StateMachine};
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::{ReplyTo, ServerContext};

/// The messages by which a follower forwards a session renewal, and the leader confirms it.
#[derive(Clone, Copy, Debug)]
pub(super) enum Renewal<D> {
    /// From a follower to the leader: a client has renewed this deadline. `sent` is by the follower's clock.
    Passed { deadline: D, sent: Mono },
    /// The leader has received this renewal, which was sent at `sent` by the follower's clock.
    Confirmed { sent: Mono },
}

/// State that a member keeps only while it is a follower.
pub(super) struct FollowerState<Q> {
    /// The send time of the latest renewal that the leader confirmed; `None` if there is none.
    confirmed: Option<Mono>,
    /// Clients' session renewals that this follower answers only once the leader confirms a renewal, because
    /// it has no recent confirmation.
    waiting: Vec<(ReplyTo, Q)>,
}

impl<Q> FollowerState<Q> {
    pub fn new() -> FollowerState<Q> {
        FollowerState { confirmed: None, waiting: Vec::new() }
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
        let timeout = self.settings.election_timeout;
        if self.following.confirmed.is_some_and(|sent| now < sent + timeout) {
            world.reply(from, LogAnswerOf::<M>::View(self.machine.query(query)));
        } else {
            self.following.waiting.push((from.clone(), query.clone()));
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
                world.send(from, "pong", Renewal::<M::Deadline>::Confirmed { sent });
            }
            Renewal::Passed { .. } => {}
            Renewal::Confirmed { sent } => {
                self.following.confirmed = self.following.confirmed.max(Some(sent));
                for (from, query) in std::mem::take(&mut self.following.waiting) {
                    world.reply(&from, LogAnswerOf::<M>::View(self.machine.query(&query)));
                }
            }
        }
    }
}
