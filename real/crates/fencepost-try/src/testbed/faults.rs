//! Holds and resumes copies, and injects faults.

use super::connection::Connection;
use super::network::LATENCY;
use super::{Gate, Hold, Role, Testbed};
use crate::fault::InjectedFault;
use crate::record::{Answer, Happening};
use crate::store::ServerKind;
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Instant, Span};
use fencepost_wire::Handling;
use fencepost_wire::protocol::REDIS;
use std::io;

/// The time by which a paused copy wakes up after its held statement has gone on. It is enough for the
/// answer to arrive, so the copy was paused just before it sent the statement, not while it waited.
const WAKING: Span = Span::from_millis(1);
/// The longest time that slow work waits for the copy's next statement.
const NEXT_SEND: Span = Span::from_secs(600);

impl Testbed {
    /// Sets the condition on which the copy is held next; `None` to let it run.
    pub fn set_gate(&mut self, copy: usize, gate: Option<Gate>) {
        self.copies[copy].gate = gate;
        if self.counts_places {
            self.arm(copy);
        }
    }

    pub fn is_held(&self, copy: usize) -> bool {
        self.copies[copy].hold.is_some()
    }

    /// Whether the copy is held at a statement that has not taken effect yet.
    fn is_statement_held(&self, copy: usize) -> bool {
        let hold = self.copies[copy].hold;
        let Some(Hold::Connection(id)) = hold else { return hold == Some(Hold::Thread) };
        self.connections
            .get(&id)
            .is_some_and(|it| it.holds_answer_to.is_none() || it.holds_commit_of.is_some())
    }

    /// Stops the timers of a held copy until [`Testbed::resume`], so that none of its time-outs ends.
    pub fn freeze(&mut self, copy: usize) {
        let held = if let Some(Hold::Connection(id)) = self.copies[copy].hold {
            self.connections.get(&id)
        } else {
            None
        };
        (self.copies[copy].paused_until, self.copies[copy].paused) = (Instant::NEVER, held.map(|it| it.role));
        self.programs.get(&Role::Copy(copy)).into_iter().for_each(|program| self.host.pause(program.id));
    }

    /// Lets a held or paused copy go on.
    pub fn resume(&mut self, copy: usize) -> io::Result<()> {
        let state = &mut self.copies[copy];
        let was_silent = std::mem::take(&mut state.silent_until) == Instant::NEVER;
        if state.hold.is_some() || was_silent {
            self.note(copy, Happening::Resumed);
        }
        self.release(copy, Handling::Normal)
    }

    pub(super) fn release(&mut self, copy: usize, handling: Handling) -> io::Result<()> {
        let (now, state) = (self.now(), &mut self.copies[copy]);
        state.active_at = now;
        state.paused_until = state.paused_until.min(self.host.now() + WAKING);
        let hold = state.hold.take();
        let is_stopped = hold == Some(Hold::Thread) || self.subject.setup.is_real_time;
        if let Some(program) = self.programs.get(&Role::Copy(copy)).filter(|_| is_stopped) {
            self.host.release(program.id)?;
        }
        match hold {
            Some(Hold::Connection(id)) => {
                // A second thread may have been held after the first, whose statement then still waits.
                let waits = |(other, it): &(&usize, &Connection)| {
                    **other != id && it.role == Role::Copy(copy) && !it.waiting.is_empty()
                };
                let earlier: Vec<usize> =
                    self.connections.iter().filter(waits).map(|(other, _)| *other).collect();
                earlier.into_iter().try_for_each(|other| self.forward_waiting(other))?;
                self.resume_connection(id, handling)
            }
            _ => Ok(()),
        }
    }

    /// Ends the attempt early. A service stays up, but all further writes of this attempt fail.
    pub fn cut_off(&mut self, copy: usize) -> io::Result<()> {
        self.copies[copy].is_cut_off = true;
        if self.subject.is_service() { Ok(()) } else { self.kill(copy) }
    }

    pub fn kill(&mut self, copy: usize) -> io::Result<()> {
        let is_service = self.subject.is_service();
        self.set_answer(
            copy,
            if is_service { Answer::Dropped } else { Answer::Exit(ProgramExit::Signal(9)) },
        );
        self.copies[copy].hold = None;
        self.is_spent |= self.subject.prelude.is_some();
        self.remove(self.process(copy))
    }

    /// Injects a fault at the place where the copy is held. The copy may still be held afterwards. A pause,
    /// slow work and silence last until [`Testbed::resume`].
    pub fn inject(&mut self, copy: usize, fault: InjectedFault) -> io::Result<()> {
        let program = self.programs[&self.process(copy)].id;
        if matches!(fault, InjectedFault::SlowWork(_)) && !self.is_statement_held(copy) {
            // Stop the thread itself before its next send, so that no time-out of a socket is running.
            self.host.places(program).hold_from = Some(0);
            self.release(copy, Handling::Normal)?;
            self.run_until(NEXT_SEND, |it| it.host.held(program).is_some() || !it.is_working(copy))?;
            self.host.places(program).hold_from = None;
            self.copies[copy].hold = self.host.held(program).map(|_| Hold::Thread);
            self.record.is_reached &= self.is_held(copy);
        }
        self.note(copy, Happening::Fault(fault));
        match fault {
            InjectedFault::SlowWork(_) => {}
            InjectedFault::Pause(_) => self.freeze(copy),
            InjectedFault::Kill => self.kill(copy)?,
            InjectedFault::Terminate => self.terminate(copy)?,
            InjectedFault::Error => self.release(copy, Handling::Fail)?,
            InjectedFault::Cut => {
                if let Some(Hold::Connection(id)) = self.copies[copy].hold {
                    self.hang_up(id);
                }
            }
            InjectedFault::Silence(_) => {
                self.release(copy, Handling::Normal)?;
                self.wait(LATENCY)?;
                self.silence(copy);
            }
            InjectedFault::Refuse(_) => {
                self.disconnect(|connection| connection.is_to_server());
                self.refuse(true)?;
            }
            // To its clients, a database that keeps its data has only closed their connections.
            InjectedFault::Restart { keeps_data: true } if !self.subject.setup.has_opaque_server() => {
                self.disconnect(|it| it.is_to_server());
            }
            InjectedFault::Restart { keeps_data } => self.restart_lock_server(keeps_data)?,
            InjectedFault::SetClock(nanos) => {
                (0..self.copies.len())
                    .filter(|other| *other != copy)
                    .for_each(|other| self.set_clock(other, nanos));
            }
            InjectedFault::SetStoreClock(nanos) => self.set_server_clock(nanos),
            InjectedFault::Failover => {
                if let Some(server) = self.first_redis() {
                    self.is_spent = true;
                    self.servers[server].process.cut_replication(&mut *self.host)?;
                }
            }
        }
        Ok(())
    }

    /// Breaks the connections of a held copy to its servers, apart from the one on which it is held.
    pub fn cut_idle(&mut self, copy: usize) {
        self.note(copy, Happening::Fault(InjectedFault::Cut));
        let is_idle = |(id, it): &(&usize, &Connection)| {
            it.role == Role::Copy(copy)
                && it.is_to_server()
                && self.copies[copy].hold != Some(Hold::Connection(**id))
        };
        let idle: Vec<usize> = self.connections.iter().filter(is_idle).map(|(id, _)| *id).collect();
        idle.into_iter().for_each(|id| self.hang_up(id));
    }

    /// Sends SIGTERM. A program that ends at once has not sent the statement at which it is held. An event loop that
    /// handles the signal has sent it, unless it had to wait for something since its last line.
    fn terminate(&mut self, copy: usize) -> io::Result<()> {
        let program = self.programs[&Role::Copy(copy)].id;
        let just_printed = self.copies[copy].printed_at.is_some_and(|at| self.now().since(at) <= LATENCY);
        let is_sent = just_printed && self.host.is_in_event_loop(program);
        self.host.terminate(program);
        if !self.run_until(WAKING, |it| it.host.exit_of(program).is_some())? {
            return Ok(());
        }
        if is_sent && matches!(self.host.exit_of(program), Some(ProgramExit::Code(_))) {
            self.resume(copy)?;
            return self.clean_up(copy);
        }
        self.kill(copy)
    }

    /// Ends what is left of a copy that has ended by itself. The requests that it has sent still arrive.
    pub fn clean_up(&mut self, copy: usize) -> io::Result<()> {
        let is_under_way = |it: &Testbed| {
            let mut connections = it.messages.values().filter_map(|(id, _)| it.connections.get(id));
            connections.any(|connection| connection.role == Role::Copy(copy))
        };
        self.run_until(LATENCY, |it| !is_under_way(it))?;
        self.kill(copy)
    }

    /// Kills the primary of Redis, so that its replica takes over.
    pub fn fail_over(&mut self) -> io::Result<()> {
        self.disconnect(|connection| connection.speaks(&REDIS) && connection.waiting.is_empty());
        self.kill_primary()
    }

    pub(super) fn kill_primary(&mut self) -> io::Result<()> {
        let Some(server) = self.first_redis() else { return Ok(()) };
        self.servers[server].process.fail_over(&mut *self.host)?;
        self.servers[server].reconnect();
        Ok(())
    }

    /// Stops the copy's traffic with the lock's servers.
    pub(super) fn silence(&mut self, copy: usize) {
        (self.copies[copy].silent_until, self.silenced) = (Instant::NEVER, self.lock_servers());
    }

    /// Refuses all new connections, or accepts them again.
    pub fn refuse(&mut self, refuse: bool) -> io::Result<()> {
        self.is_refusing = refuse;
        self.programs.values().try_for_each(|program| self.host.refuse(program.id, refuse))
    }

    fn first_redis(&self) -> Option<usize> {
        self.servers.iter().position(|server| server.kind == ServerKind::Redis)
    }

    pub(super) fn set_clock(&mut self, copy: usize, error: i64) {
        let step = error - std::mem::replace(&mut self.copies[copy].clock_error, error);
        if let Some(program) = self.programs.get(&Role::Copy(copy)) {
            self.host.step_clock(program.id, step);
        }
    }

    /// Undoes the faults that would otherwise last into the next run.
    pub(super) fn end_faults(&mut self, copy: usize) -> io::Result<()> {
        self.set_clock(copy, 0);
        self.set_server_clock(0);
        self.copies[copy].gate = None;
        self.release(copy, Handling::Normal)
    }
}
