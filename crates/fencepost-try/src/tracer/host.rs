//! Implements [`Host`] for the tracer, so that a run uses virtual time.

use super::{Redirect, Tracer, WALL_AT_START};
use crate::host::{
    Ended, Host, IncomingConnection, MAX_MOMENTS, ProgramCommand, ProgramId, Socket, StartedProgram, Traffic,
    Trouble, Woken, moment,
};
use fencepost_model::Instant;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::time::Duration;

/// The time for which programs may run without blocking. Both CPU time and real time must exceed it.
const PATIENCE: Duration = Duration::from_secs(20);

impl Host for Tracer {
    fn now(&self) -> Instant {
        self.now()
    }

    fn wall_at_start(&self) -> i64 {
        WALL_AT_START
    }

    fn advance(&mut self, to: Instant) {
        self.advance(to);
    }

    fn settle(&mut self, meanwhile: &mut dyn FnMut()) -> io::Result<bool> {
        Ok(self.settle(PATIENCE, meanwhile)?)
    }

    fn narrow(&mut self, woken: Woken) {
        self.woken = woken;
    }

    fn has_run(&mut self, program: ProgramId) -> bool {
        std::mem::take(&mut self.programs[program.0].has_run)
    }

    fn await_answer(&mut self, _: &mut dyn FnMut() -> bool) -> io::Result<()> {
        self.woken = Woken::Servers;
        self.settle(PATIENCE, &mut || {})?;
        Ok(())
    }

    /// Always false: all programs are blocked at this point, so no further answer can come.
    fn may_answer_yet(&mut self, _: Instant) -> io::Result<bool> {
        Ok(false)
    }

    fn start(&mut self, command: &ProgramCommand, ports: &[u16]) -> io::Result<StartedProgram> {
        let (mut listeners, mut redirects) = (Vec::new(), Vec::new());
        for from in ports {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            listener.set_nonblocking(true)?;
            redirects.push(Redirect { from: *from, to: listener.local_addr()?.port() });
            listeners.push((*from, listener));
        }
        let started = self.start(command, redirects)?;
        self.programs[started.program.0].listeners = listeners;
        Ok(started)
    }

    fn start_server(&mut self, command: &ProgramCommand, peers: &[(u16, u16)]) -> io::Result<StartedProgram> {
        self.start(command, peers.iter().map(|&(from, to)| Redirect { from, to }).collect())
    }

    fn accept(&mut self, program: ProgramId) -> Vec<IncomingConnection> {
        let mut accepted = Vec::new();
        for _ in 0..MAX_MOMENTS {
            let it = &self.programs[program.0];
            for (port, listener) in &it.listeners {
                while let Ok((client, from)) = listener.accept() {
                    let socket = self.socket(program, from.port());
                    accepted.push(IncomingConnection { client, socket, port: *port });
                }
            }
            if it.accepted + accepted.len() >= it.connects {
                break;
            }
            moment();
        }
        self.programs[program.0].accepted += accepted.len();
        accepted
    }

    fn traffic(&self, socket: Socket) -> Option<Traffic> {
        self.traffic(socket)
    }

    fn next_deadline(&self, program: ProgramId) -> Option<Instant> {
        self.next_deadline(program)
    }

    fn expire(&mut self, program: ProgramId) -> io::Result<()> {
        Ok(self.expire(program)?)
    }

    fn only_reads_clock(&self, program: ProgramId) -> bool {
        self.only_reads_clock(program)
    }

    fn ended_by(&self, program: ProgramId) -> Option<Ended> {
        self.ended_by(program)
    }

    fn kill(&mut self, program: ProgramId) {
        self.kill(program);
    }

    fn places(&self, program: ProgramId) -> u64 {
        self.places(program)
    }

    fn reaches_place(&mut self, program: ProgramId) -> u64 {
        self.reaches_place(program)
    }

    fn hold_from(&mut self, program: ProgramId, place: Option<u64>) {
        self.hold_from(program, place);
    }

    /// Always true: the tracer stops a program before it sends, so whatever has arrived can be forwarded.
    fn lets_pass(&mut self, _: ProgramId, _: &[Vec<u8>]) -> bool {
        true
    }

    fn held(&self, program: ProgramId) -> Option<(u16, &[u8])> {
        self.held(program)
    }

    /// Nothing to do: a paused program gets no messages, and none of its deadlines expire.
    fn pause(&mut self, _: ProgramId) {}

    fn release(&mut self, program: ProgramId) -> io::Result<()> {
        Ok(self.release(program)?)
    }

    fn refuse(&mut self, program: ProgramId, refuse: bool) -> io::Result<()> {
        self.refuse(program, refuse);
        Ok(())
    }

    fn step_clock(&mut self, program: ProgramId, nanos: i64) {
        self.step_clock(program, nanos);
    }

    fn troubles(&self, program: ProgramId) -> Vec<Trouble> {
        self.troubles(program).cloned().collect()
    }
}
