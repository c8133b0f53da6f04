//! Lets all copies work at once, and injects faults at numbered places such as `w1:13`.
//!
//! A copy's places are its system calls that send, and the answers that arrive for it, counted from 1.

use super::connection::Connection;
use super::{Gate, Hold, Message, Role, Testbed};
use crate::fault::{FaultMoment, InjectedFault, PlacedFault};
use crate::record::{Happening, NumberedPlace};
use crate::schedule::Moment;
use crate::store::ServerKind;
use fencepost_model::{Instant, Span};
use fencepost_wire::redis::RedisSession;
use fencepost_wire::store::StoreSession;
use fencepost_wire::{Session, Statement};
use std::collections::BTreeSet;
use std::io;

/// The time by which a replica is behind when its primary dies.
const REPLICATION_LAG: Span = Span::from_millis(100);
/// TCP's first retransmission time-out, on Linux with a fast network.
const FIRST_RETRANSMISSION: Span = Span::from_millis(200);

/// Something that happens at a fixed time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Start(usize),
    EndOf(PlacedFault),
}

impl Testbed {
    /// Starts the copies `stagger` apart, and injects each fault at its place. Returns once all have finished, or
    /// `limit` after the last start, plus the lengths of the faults.
    pub fn run_numbered(&mut self, faults: &[PlacedFault], stagger: Span, limit: Span) -> io::Result<()> {
        let (copies, mut left) = (0..self.copies.len(), faults.to_vec());
        let start = |copy: usize| Instant::START + stagger.saturating_mul(copy as u64);
        let mut due: BTreeSet<_> = copies.clone().map(|copy| (start(copy), Due::Start(copy))).collect();
        let (mut end, mut stopped) = (start(copies.end - 1) + limit, BTreeSet::new());
        left.sort();
        (self.counts_places, self.is_spent) = (true, self.is_spent || !faults.is_empty());
        while self.now() < end && !self.is_overfull() {
            for copy in copies.clone().filter(|copy| !stopped.contains(copy)) {
                let next = left.iter().find(|it| it.place.copy == copy);
                self.set_gate(copy, next.map(|it| Gate::Numbered(it.place.number)));
            }
            let arrived =
                |it: &Testbed| copies.clone().find(|copy| it.is_held(*copy) && !stopped.contains(copy));
            let is_over = |it: &Testbed| {
                copies.clone().all(|copy| it.attempt_of(copy).is_some() && !it.is_working(copy))
            };
            let next = due.first().map_or(end, |(at, _)| end.min(*at));
            self.run_until(next.since(self.now()), |it| arrived(it).is_some() || is_over(it))?;
            if let Some(index) =
                arrived(self).and_then(|copy| left.iter().position(|it| it.place.copy == copy))
            {
                let planned = left.remove(index);
                self.begin_fault(planned)?;
                let lag = (planned.fault == InjectedFault::Failover).then_some(REPLICATION_LAG);
                due.extend(planned.fault.length().or(lag).map(|it| (self.now() + it, Due::EndOf(planned))));
                end += planned.fault.length().or(lag).unwrap_or(Span::ZERO);
                stopped.extend(planned.fault.is_delay().then_some(planned.place.copy));
            } else if is_over(self) {
                break;
            } else if let Some((_, event)) = due.first().copied().filter(|(at, _)| *at <= self.now()) {
                due.pop_first();
                match event {
                    Due::Start(copy) => self.begin(copy)?,
                    Due::EndOf(planned) => {
                        self.end_fault(planned)?;
                        stopped.retain(|copy| *copy != planned.place.copy || !planned.fault.is_delay());
                    }
                }
            }
        }
        copies.for_each(|copy| self.set_gate(copy, None));
        self.record.is_reached &= left.is_empty();
        // A service may commit after its answer.
        self.wait(Span::from_millis(if self.subject.is_service() { 1000 } else { 1 }))?;
        self.counts_places = false;
        self.refuse(false)
    }

    /// Injects a fault where its copy is held, and lets the copy go on unless the fault delays it.
    fn begin_fault(
        &mut self,
        PlacedFault { place: FaultMoment { copy, .. }, fault }: PlacedFault,
    ) -> io::Result<()> {
        let (program, hold) = (self.programs[&Role::Copy(copy)].id, self.copies[copy].hold);
        match (fault, hold) {
            (InjectedFault::Cut, Some(Hold::Thread)) => {
                let port = self.host.held(program).map(|(port, _)| port);
                self.disconnect(|it| it.role == Role::Copy(copy) && Some(it.port) == port);
            }
            (InjectedFault::Cut, Some(Hold::Reply(id))) => self.hang_up(id),
            (InjectedFault::Error, _) => self.copies[copy].fails_next = true,
            (InjectedFault::SetClock(nanos), _) => {
                self.set_clock(copy, self.copies[copy].clock_error + nanos)
            }
            (InjectedFault::Silence(_), _) => self.silence(copy),
            (InjectedFault::Restart { .. } | InjectedFault::Refuse(_), _) => {
                // The answer still arrives, so that the fault hits the work that follows.
                if let Some(Hold::Reply(id)) = self.copies[copy].hold.take_if(|it| *it != Hold::Thread) {
                    let key =
                        self.messages.iter().find(|(_, it)| it.0 == id && matches!(it.1, Message::Reply(_)));
                    let reply = key.map(|(key, _)| *key).and_then(|key| self.messages.remove(&key));
                    reply.map(|(id, reply)| self.deliver(id, reply)).transpose()?;
                }
                match fault {
                    InjectedFault::Restart { keeps_data } => self.restart_lock_server(keeps_data)?,
                    _ => {
                        self.disconnect(Connection::is_to_server);
                        self.refuse(true)?;
                    }
                }
            }
            _ => {
                self.inject(copy, fault)?;
                return if fault.is_delay() { Ok(()) } else { self.release_at_once(copy) };
            }
        }
        self.note(copy, Happening::Fault(fault));
        self.release_at_once(copy)
    }

    fn end_fault(
        &mut self,
        PlacedFault { place: FaultMoment { copy, .. }, fault }: PlacedFault,
    ) -> io::Result<()> {
        match fault {
            InjectedFault::Refuse(_) => self.refuse(false),
            InjectedFault::Failover => self.kill_primary(),
            InjectedFault::Silence(_) => {
                self.retransmit(copy);
                self.copies[copy].silent_until = Instant::START;
                self.note(copy, Happening::Resumed);
                Ok(())
            }
            _ => {
                self.note(copy, Happening::Resumed);
                self.release_at_once(copy)
            }
        }
    }

    fn release_at_once(&mut self, copy: usize) -> io::Result<()> {
        self.release(copy, fencepost_wire::Handling::Normal)?;
        self.copies[copy].paused_until = Instant::START;
        Ok(())
    }

    /// Delays what a silent network has lost until TCP sends it again, after pauses that double.
    fn retransmit(&mut self, copy: usize) {
        let now = self.host.now();
        for ((arrival, _), (id, _)) in &self.messages {
            let connection = self.connections.get_mut(id).filter(|it| it.role == Role::Copy(copy));
            let Some(connection) = connection.filter(|it| it.retransmit_at < now) else { continue };
            let (mut at, mut pause) = (*arrival, FIRST_RETRANSMISSION);
            while at < now {
                (at, pause) = (at + pause, pause.saturating_mul(2));
            }
            connection.retransmit_at = at;
        }
    }

    /// Tells the host at which send the copy has to stop.
    pub(super) fn arm(&mut self, copy: usize) {
        let (state, Some(program)) = (&self.copies[copy], self.programs.get(&Role::Copy(copy))) else {
            return;
        };
        self.host.places(program.id).hold_from = match state.gate {
            Some(Gate::Numbered(number)) if state.attempt.is_some() => Some(state.earlier_places + number),
            _ => None,
        };
    }

    /// Holds a copy whose thread the host has stopped before the send that its gate names.
    pub(super) fn hold_at_send(&mut self, copy: usize) {
        let (Some(Gate::Numbered(_)), None) = (&self.copies[copy].gate, self.copies[copy].hold) else {
            return;
        };
        let Some((port, bytes)) = self.host.held(self.programs[&Role::Copy(copy)].id) else { return };
        // The session of the connection must not see these bytes before they are sent.
        let requests = match self.named_server(port) {
            Some(ServerKind::Redis) => RedisSession::new().receive(bytes),
            _ => StoreSession::default().receive(bytes),
        };
        let statement = requests.into_iter().find_map(|request| request.statement);
        self.hold_numbered(copy, Hold::Thread, Moment::Before, statement);
    }

    /// Holds a copy if this message is the answer that its gate names. Returns whether it does.
    pub(super) fn hold_at_reply(&mut self, key: (Instant, usize)) -> bool {
        let (id, Message::Reply(reply)) = &self.messages[&key] else { return false };
        let (id, is_place) = (*id, !reply.bytes.is_empty());
        let Some(copy) = self.copy_at(id).filter(|_| is_place) else { return false };
        let number = self.places_reached(copy) + 1;
        if !matches!(self.copies[copy].gate, Some(Gate::Numbered(wanted)) if wanted <= number) {
            return false;
        }
        let mut steps = self.record.events.iter().filter_map(|event| event.step());
        let statement = steps.rfind(|step| step.connection == id).map(|step| step.statement.clone());
        self.hold_numbered(copy, Hold::Reply(id), Moment::After, statement);
        true
    }

    fn hold_numbered(&mut self, copy: usize, hold: Hold, moment: Moment, statement: Option<Statement>) {
        let unnamed =
            || Statement { name: "a message".into(), text: "a message".into(), ..Statement::default() };
        self.set_gate(copy, None);
        self.copies[copy].hold = Some(hold);
        self.note(copy, Happening::Held { moment, statement: statement.unwrap_or_else(unnamed) });
    }

    /// Counts an answer that arrives on this connection, and lists it or a send in the record.
    pub(super) fn count_place(&mut self, connection: usize, is_send: bool) {
        let Some(copy) = self.copy_at(connection).filter(|_| self.counts_places) else { return };
        let program = self.programs[&Role::Copy(copy)].id;
        self.host.places(program).reached += u64::from(!is_send);
        // The host has already counted a send before which it has stopped.
        let number = self.places_reached(copy) - u64::from(is_send && self.host.held(program).is_some());
        let place = FaultMoment { copy, number };
        self.record.places.push(NumberedPlace { place, at: self.now(), connection, is_send });
    }

    fn places_reached(&mut self, copy: usize) -> u64 {
        self.host.places(self.programs[&Role::Copy(copy)].id).reached - self.copies[copy].earlier_places
    }

    /// The copy that has this connection open; `None` if there is none.
    fn copy_at(&self, connection: usize) -> Option<usize> {
        match self.connections.get(&connection).filter(|it| it.socket.is_open())?.role {
            Role::Copy(copy) => Some(copy),
            _ => None,
        }
    }
}
