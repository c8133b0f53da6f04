//! Faults that wait for an event.

use super::Faults;
use crate::exchange::MessageCause;
use crate::observer::Triggered;
use crate::world::{ScheduledStep, WorldState};
use fencepost_model::{Fault, Placement, Plan, ProcessId, ProcessRole, Roster, Span, TriggerEvent};

impl WorldState {
    /// Schedules the faults that wait for this event of a server. An immediate `delay` begins at once, so that it holds
    /// up the messages that the server is about to send.
    pub fn trigger_at_server(&mut self, event: TriggerEvent, server: ProcessId) {
        for (fault, after) in self.faults.count_event((event, None), &self.plan, &self.roster) {
            self.faults.states[fault as usize].origin = Some(server);
            match self.plan.faults[fault as usize].what {
                Fault::Delay { .. } if after == Span::ZERO => self.fire(fault),
                _ => self.queue.push(self.now + after, ScheduledStep::Fire(fault)),
            }
        }
    }

    /// Triggers the faults that wait for an acquire or a write to be sent. Called when a request has
    /// left its machine, which is later than the call if a connection had to be opened first.
    pub fn request_left(&mut self, target: ProcessId, label: &str, cause: MessageCause) {
        let Some(tag) = cause.tag.filter(|_| cause.n == 1) else { return };
        if tag.is_acquire() {
            self.trigger_faults((TriggerEvent::AcquireSent, Some(tag.owner)));
        } else if label == "write" && self.machines[target].role == ProcessRole::Resource {
            self.trigger_faults((TriggerEvent::WriteSent, Some(tag.owner)));
        }
    }
}

impl Faults {
    #[inline]
    pub fn wait_for_events(&self) -> bool {
        !self.triggered.is_empty()
    }

    /// Counts an event towards each fault that waits for it. Returns the faults that are now triggered, each
    /// with its delay before firing.
    pub fn count_event(
        &mut self,
        (event, owner): Triggered,
        plan: &Plan,
        roster: &Roster,
    ) -> Vec<(u32, Span)> {
        let mut due = Vec::new();
        self.triggered.retain_mut(|(fault, left)| {
            let Placement::On(trigger) = &plan.faults[*fault as usize].place else { return false };
            let is_match = trigger.owner.as_ref().is_none_or(|name| {
                owner.is_some_and(|owner| {
                    roster.owner(owner) == name || roster.process(roster.process_of(owner)) == name
                })
            });
            if trigger.event == event && is_match {
                *left -= 1;
                if *left == 0 {
                    due.push((*fault, trigger.after));
                }
            }
            *left > 0
        });
        due
    }
}
