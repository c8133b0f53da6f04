//! Lets the leader end the deadlines that have passed.
//!
//! It does so at each tick. An idle period postpones ticks until just before the holder's next step, which is soon
//! enough for a single deadline. If the end of one deadline starts another, the leader needs a timer as well.

use super::machine::StateMachine;
use super::message::Proposal;
use super::server::{EXPIRY, LogServer};
use super::to_bytes;
use fencepost_sim::ServerContext;

impl<M: StateMachine> LogServer<M> {
    pub(super) fn propose_expiries(&mut self, world: &mut ServerContext<'_>) {
        let (now, serves) = (world.mono(), self.raft_node().serves());
        if serves && self.leading.deadlines.counted == Some(self.applied) {
            self.health_checks.answer_for_paused(world, &mut self.leading.deadlines, now);
        }
        if serves || self.settings.defects.deposed_keeps_timers {
            for deadline in self.leading.deadlines.take_expired(now, self.settings.election_timeout) {
                let proposal = Proposal::Own(self.machine.command_at_deadline(deadline));
                self.raft_node().propose_own(to_bytes(&proposal));
            }
        }
    }

    /// Sets a timer for one tick after the next deadline, so that it finds work only if that tick is postponed.
    pub(super) fn set_expiry_timer(&mut self, world: &mut ServerContext<'_>) {
        if !M::HAS_CHAINED_DEADLINES || !world.skips_idle() {
            return;
        }
        let Some(end) = self.leading.deadlines.next_end() else { return };
        let due = end.max(world.mono()) + self.settings.tick();
        if self.expiry_timer.is_none_or(|set| due < set) {
            self.expiry_timer = Some(due);
            world.timer(due, EXPIRY);
        }
    }
}
