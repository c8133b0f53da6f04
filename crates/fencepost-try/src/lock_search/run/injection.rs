//! Injects each planned fault when the program reaches its injection point, and ends it later.

use super::{Message, Run};
use crate::fault::{InjectedFault, PlacedFault};
use crate::lock_search::log::{NextAction, Observation};
use crate::lock_search::program_copy::{CopyConnection, ProgramConnection};
use crate::lock_search::protocol;
use fencepost_model::Span;
use std::io;

/// The answer of a Redis server to a write, after it became a replica.
pub(super) const READ_ONLY_ERROR: &[u8] = b"-READONLY You can't write against a read only replica.\r\n";

/// The time by which a replica is behind when its primary dies.
const REPLICATION_LAG: Span = Span::from_millis(100);

impl Run<'_> {
    /// Tells the host to stop this program copy at the injection point of its next fault.
    pub(super) fn arm_next_fault(&mut self, copy: usize) {
        let places = self.faults.iter().map(|planned| planned.place).filter(|place| place.copy == copy);
        self.host.places(self.copies[copy].program).hold_from = places.map(|place| place.number).min();
    }

    /// Removes and returns this program copy's first fault that is due at or before `place`.
    fn take_fault(
        &mut self,
        copy: usize,
        place: u64,
        fits: fn(InjectedFault) -> bool,
    ) -> Option<PlacedFault> {
        let is_due = |it: &PlacedFault| it.place.copy == copy && it.place.number <= place && fits(it.fault);
        Some(self.faults.remove(self.faults.iter().position(is_due)?))
    }

    /// Injects the fault, if any, that is planned just before the program receives this reply. Returns
    /// whether the reply still arrives.
    pub(super) fn inject_before_answer(&mut self, via: CopyConnection, place: u64) -> io::Result<bool> {
        // Slow work is not injected here: it delays the program's next send instead.
        let fits = |fault| !matches!(fault, InjectedFault::SlowWork(_));
        let Some(planned) = self.take_fault(via.copy, place, fits) else { return Ok(true) };
        self.arm_next_fault(via.copy);
        let command = self.connection(via).unanswered.front().copied();
        // Postpone a store restart or outage until the reply is delivered, so that it hits the work that
        // follows.
        if matches!(planned.fault, InjectedFault::Restart { .. } | InjectedFault::Refuse(_)) {
            self.send(Span::ZERO, Message::StartOf(planned, NextAction::Receive(command)));
            return Ok(true);
        }
        self.inject(planned, &[via], NextAction::Receive(command))?;
        Ok(planned.fault != InjectedFault::Kill && self.connection(via).socket.is_open())
    }

    /// If this program copy is stopped before a send, injects the fault that is planned there. Returns
    /// whether the copy was resumed.
    pub(super) fn inject_if_held(&mut self, copy: usize) -> io::Result<bool> {
        let program = self.copies[copy].program;
        let Some((port, bytes)) = self.host.held(program) else { return Ok(false) };
        if self.copies[copy].held_until > self.host.now() {
            return Ok(false);
        }
        let next_action = NextAction::Send(protocol::words(self.setup.kind_at(port), bytes));
        let place = self.host.places(program).reached;
        let Some(planned) = self.take_fault(copy, place, |_| true) else {
            return Ok(false);
        };
        let mut to_port = self.connections();
        to_port.retain(|via| via.copy == copy && self.connection(*via).port == port);
        self.inject(planned, &to_port, next_action)?;
        if self.copies[copy].held_until > self.host.now() {
            return Ok(false);
        }
        self.release(copy)?;
        Ok(true)
    }

    fn release(&mut self, copy: usize) -> io::Result<()> {
        self.host.release(self.copies[copy].program)?;
        self.arm_next_fault(copy);
        Ok(())
    }

    /// Applies a fault. `connections` are the connections on which the program may be about to send or
    /// receive.
    pub(super) fn inject(
        &mut self,
        planned: PlacedFault,
        connections: &[CopyConnection],
        next_action: NextAction,
    ) -> io::Result<()> {
        let (copy, fault, server) = (planned.place.copy, planned.fault, self.setup.lock_servers[0]);
        let (program, until) =
            (self.copies[copy].program, self.host.now() + fault.length().unwrap_or(Span::ZERO));
        self.record(Observation::FaultInjected { copy, place: planned.place.number, fault, next_action });
        if let Some(length) = fault.length() {
            self.send(length, Message::EndOf(planned));
        }
        match fault {
            InjectedFault::Pause(_) => {
                (self.copies[copy].paused_until, self.copies[copy].held_until) = (until, until);
                self.host.pause(program);
            }
            InjectedFault::SlowWork(_) => {
                self.copies[copy].held_until = until;
                // Slow work delays only one thread, so let the program's other threads keep sending.
                self.host.places(program).hold_from = None;
            }
            InjectedFault::Kill => {
                self.host.kill(program);
                self.copies[copy].connections.iter_mut().for_each(ProgramConnection::discard_unsent);
            }
            InjectedFault::Terminate => self.host.terminate(program),
            InjectedFault::Cut => connections.iter().for_each(|via| self.hang_up(*via)),
            InjectedFault::Silence(_) => self.copies[copy].silent_until = until,
            InjectedFault::Error => self.failing = Some(copy),
            InjectedFault::Refuse(_) => {
                self.disconnect(|_| true);
                self.refuse(true)?;
            }
            InjectedFault::SetClock(nanos) => self.host.step_clock(program, nanos),
            InjectedFault::SetStoreClock(nanos) => {
                self.servers[server].process.step_clock(&mut *self.host, nanos);
                self.record_vanished_keys(server)?;
            }
            InjectedFault::Restart { keeps_data } => {
                self.disconnect(|of| of == Some(server));
                self.servers[server].process.restart(&mut *self.host, keeps_data)?;
                self.record_vanished_keys(server)?;
            }
            InjectedFault::Failover => {
                self.servers[0].process.cut_replication(&mut *self.host)?;
                self.send(REPLICATION_LAG, Message::EndOf(planned));
            }
        }
        Ok(())
    }

    pub(super) fn end_fault(&mut self, PlacedFault { place, fault }: PlacedFault) -> io::Result<()> {
        self.record(Observation::FaultEnded { copy: place.copy, fault });
        match fault {
            InjectedFault::Pause(_) | InjectedFault::SlowWork(_) => self.release(place.copy),
            InjectedFault::Refuse(_) => self.refuse(false),
            InjectedFault::Failover => {
                self.servers[0].process.fail_over(&mut *self.host)?;
                self.record_vanished_keys(0)
            }
            _ => Ok(()),
        }
    }

    fn refuse(&mut self, refuse: bool) -> io::Result<()> {
        self.copies.iter().try_for_each(|copy| self.host.refuse(copy.program, refuse))
    }

    fn record_vanished_keys(&mut self, server: usize) -> io::Result<()> {
        let mut reader = self.servers[server].reader(&mut *self.host);
        let (changes, others) = (reader.reread_known_keys()?, reader.others);
        for change in changes {
            if change.before.is_some() && change.after.is_none() {
                self.record(Observation::Vanished { server, key: change.key });
            }
        }
        self.schedule_replies(server, others);
        Ok(())
    }
}
