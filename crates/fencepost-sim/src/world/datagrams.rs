//! Sends and delivers datagrams.

use super::{ScheduledStep, WorldState};
use crate::exchange::ReplyTo;
use crate::network::{Datagram, DatagramRole, ServerInput};
use fencepost_model::{DrawPurpose, Origin, PacketFault, PointKind, ProcessId, Span, TraceEvent};

impl WorldState {
    /// Sends a datagram. Faults may lose it or send it twice.
    pub fn send_datagram(&mut self, mut datagram: Datagram) {
        datagram.sent = self.now;
        let Datagram { source, target, label, .. } = datagram;
        self.trace(|| TraceEvent::Sent { source, target, label });
        self.list_sending(source, target, label, true);
        if self.faults.wait_for_events() && matches!(datagram.role, DatagramRole::Request(..)) {
            self.request_left(target, label, datagram.cause);
        }
        let incarnation = self.machines[source].incarnation;
        let origin = datagram.origin(&self.draws.origins, incarnation, false);
        let draw = |purpose| self.draws.draw(purpose, origin, datagram.cause.n);
        let mut outcome = self.network.disturbances.outcome_of_datagram(source, target, draw);
        match self.choose_message(source, target, label) {
            Some(PacketFault::Delay(by)) => outcome.delay += by,
            Some(PacketFault::Lose) => outcome.is_lost = true,
            Some(PacketFault::Duplicate) => outcome.is_duplicated = true,
            None => {}
        }
        if outcome.is_lost {
            self.trace(|| TraceEvent::HeldUp { source, target, label, by: "lost" });
            return;
        }
        if outcome.is_duplicated {
            let origin = datagram.origin(&self.draws.origins, incarnation, true);
            self.schedule_datagram(datagram.duplicate(), origin, outcome.delay);
        }
        self.schedule_datagram(datagram, origin, outcome.delay);
    }

    fn schedule_datagram(&mut self, datagram: Datagram, origin: Origin, delay: Span) {
        let rank = self.draws.draw(DrawPurpose::Latency, origin, datagram.cause.n);
        let of_link = self.latencies.between(datagram.source, datagram.target, self.now);
        let arrival = self.now + of_link.unwrap_or_else(|| self.plan.network.latency.quantile(rank)) + delay;
        self.network.bytes += u64::from(datagram.body.bytes);
        let slot = self.network.datagrams.insert(datagram) as u32;
        self.list_arrival(arrival);
        self.queue.push(arrival, ScheduledStep::Datagram(slot));
    }

    pub fn take_datagram(&mut self, slot: u32) -> Datagram {
        let datagram = self.network.datagrams.remove(slot as usize);
        self.network.bytes -= u64::from(datagram.body.bytes);
        datagram
    }

    /// Handles the arrival of a datagram at its machine. It is lost if there is a partition or if
    /// its process is dead. Returns whether the process has to handle it now.
    pub fn datagram_arrives(&mut self, slot: u32) -> bool {
        let Datagram { source, target, label, cause, .. } = self.network.datagrams[slot as usize];
        if self.watches_points(PointKind::Deliver) {
            self.point(PointKind::Deliver, target, cause.tag.map(|tag| tag.owner), Some(label));
        }
        let process = &mut self.machines[target];
        if !process.alive || self.network.disturbances.blocks(source, target) {
            self.take_datagram(slot);
            self.trace(|| TraceEvent::HeldUp { source, target, label, by: "lost" });
            return false;
        }
        if process.stopped > 0 {
            process.waiting.datagrams.push(slot);
            return false;
        }
        true
    }

    /// Delivers a datagram to its process. Returns the input for a server to handle, if any.
    pub fn receive_datagram(&mut self, slot: u32) -> Option<(ProcessId, ServerInput)> {
        let Datagram { source, target, role, label, body, sent, .. } = self.take_datagram(slot);
        self.observer.log.fold(self.now.0 ^ u64::from(target.0) << 32);
        self.network.delivered += 1;
        self.trace(|| TraceEvent::Delivered { source, target, label, sent });
        match role {
            DatagramRole::Request(exchange) => {
                Some((target, ServerInput::Request(ReplyTo(exchange), body.content)))
            }
            DatagramRole::Answer(exchange) => {
                self.clients.answer(&exchange, body.content);
                None
            }
            DatagramRole::BetweenServers => Some((target, ServerInput::Datagram(source, body.content))),
        }
    }
}
