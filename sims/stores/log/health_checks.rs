//! The deadlines that depend on a client's machine, and not on its program.
//!
//! In a real cluster, another process on that machine answers them. Here the program does, so the leader stands in
//! for that process while the program is paused.

use super::CommandId;
use super::deadlines::Deadlines;
use fencepost_model::{Mono, Plan};
use fencepost_sim::ServerContext;

pub(super) struct HealthChecks<D> {
    survive_pauses: bool,
    /// Each check, with the command that began it.
    all: Vec<(D, CommandId)>,
}

impl<D: Copy + Ord> HealthChecks<D> {
    pub fn new(plan: &Plan) -> HealthChecks<D> {
        HealthChecks { survive_pauses: plan.rules.exact_timers, all: Vec::new() }
    }

    pub fn add(&mut self, check: D, command: CommandId) {
        if self.survive_pauses {
            self.all.push((check, command));
        }
    }

    /// Restarts the timers of paused clients, and forgets the checks that have ended. `timers` have to be up to date.
    pub fn answer_for_paused(&mut self, world: &ServerContext<'_>, timers: &mut Deadlines<D>, now: Mono) {
        if self.all.is_empty() || !world.is_any_client_stopped() {
            return;
        }
        self.all.retain(|(check, command)| {
            let Some(length) = timers.length(*check) else { return false };
            let name = (command.session, command.sequence);
            if world.is_sender_only_paused(name, length) && !timers.is_proposed(*check) {
                timers.restart(*check, now);
            }
            true
        });
    }
}
