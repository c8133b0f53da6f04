//! Implements [`Host`] for the tracer, so that a run uses virtual time.

use super::clocks::WALL_AT_START;
use super::network::Reach;
use super::thread::State;
use super::{Tracer, key_search, sys, traffic};
use crate::files::Files;
use crate::host::{
    Footprint, Host, IncomingConnection, PlaceCounter, ProgramCommand, ProgramExit, ProgramId, Socket,
    StartedProgram, Traffic, UncontrolledAction, Woken,
};
use fencepost_model::{Instant, Span, StopFlag};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::io;
use std::net::{SocketAddr, TcpStream};

/// A busy-wait loop that takes longer than this probably never ends.
const LONG_LOOP: Span = Span::from_secs(10);

impl Host for Tracer {
    fn now(&self) -> Instant {
        self.now
    }

    fn wall_at_start(&self) -> i64 {
        WALL_AT_START + self.wall_step
    }

    fn advance(&mut self, to: Instant) {
        self.now = self.now.max(to);
        self.show_all_clocks();
    }

    fn settle(&mut self, drain_pipes: &mut dyn FnMut()) -> io::Result<bool> {
        let is_blocked = self.run_until_blocked(drain_pipes)?;
        self.check_refused_files().map(|()| is_blocked)
    }

    fn restrict_to(&mut self, woken: Woken) {
        self.woken = woken;
    }

    fn has_run(&mut self, program: ProgramId) -> bool {
        std::mem::take(&mut self.programs[program.0].has_run)
    }

    fn await_answer(&mut self, _: &mut dyn FnMut() -> bool) -> io::Result<()> {
        self.woken = Woken::Servers;
        self.run_until_blocked(&mut || {})?;
        Ok(())
    }

    /// Always false: in virtual time the server has already run until it blocked, so waiting cannot bring an
    /// answer.
    fn keep_waiting(&mut self, _: Instant) -> io::Result<bool> {
        Ok(false)
    }

    fn start(&mut self, command: &ProgramCommand, ports: &[u16]) -> io::Result<StartedProgram> {
        self.spawn_closed(command, Reach::Ports(ports.to_vec()))
    }

    fn start_server(
        &mut self,
        command: &ProgramCommand,
        port: u16,
        peers: &[(u16, u16)],
    ) -> io::Result<StartedProgram> {
        self.spawn_closed(command, Reach::Server { port, peers: peers.iter().copied().collect() })
    }

    fn set_files(&mut self, files: Files) {
        self.server_files.get_or_insert_with(|| files.clone());
        self.files = files;
    }

    fn start_open(&mut self, command: &ProgramCommand, machine: usize) -> io::Result<StartedProgram> {
        self.spawn(command, machine, Reach::Anywhere)
    }

    fn listeners(&self, program: ProgramId) -> Vec<(u16, SocketAddr)> {
        let program = &self.programs[program.0];
        program.network.as_ref().map(|network| network.listeners(&program.processes)).unwrap_or_default()
    }

    fn accept(&mut self, program: ProgramId) -> Vec<IncomingConnection> {
        let network = self.programs[program.0].network.as_mut();
        network.map(|network| std::mem::take(&mut network.incoming)).unwrap_or_default()
    }

    fn traffic(&self, socket: Socket) -> Option<Traffic> {
        traffic::of(socket)
    }

    fn is_full(&self, socket: Socket, sender: &TcpStream) -> bool {
        traffic::is_full(socket, sender) == Some(true)
    }

    fn find_key(&self, socket: Socket, fits: &dyn Fn(&[u8; 32]) -> bool) -> Option<[u8; 32]> {
        key_search::find(socket.process, fits)
    }

    fn next_deadline(&self, program: ProgramId) -> Option<Instant> {
        let waits = self.threads_of(program).filter_map(|thread| thread.deadline());
        waits.chain(self.timers.next(&self.programs[program.0])).min()
    }

    fn expire(&mut self, program: ProgramId) -> io::Result<()> {
        let Some(next) = self.next_deadline(program) else { return Ok(()) };
        if self.timers.expire(&self.programs[program.0], next, self.now)? {
            return Ok(());
        }
        let threads = self.threads.iter_mut().filter(|(_, thread)| thread.program == program.0);
        let due = threads.filter(|(_, thread)| thread.deadline() == Some(next));
        let Some((id, thread)) = due.min_by_key(|(_, thread)| thread.number) else { return Ok(()) };
        let id = *id;
        if matches!(thread.state, State::Spinning { .. }) {
            return Ok(self.complete_clock_reading(id)?);
        }
        thread.expire();
        Ok(sys::interrupt(id)?)
    }

    fn only_reads_clock(&self, program: ProgramId) -> bool {
        let mut threads = self.threads_of(program);
        threads
            .any(|it| matches!(it.state, State::Spinning { since, .. } if self.now.since(since) > LONG_LOOP))
    }

    fn exit_of(&self, program: ProgramId) -> Option<ProgramExit> {
        self.programs[program.0].ended
    }

    fn kill(&mut self, program: ProgramId) {
        for thread in self.threads_of(program) {
            // Ignore errors: the process may already have exited.
            let _ = kill(Pid::from_raw(thread.process), Signal::SIGKILL);
        }
    }

    fn terminate(&mut self, program: ProgramId) {
        let program = &mut self.programs[program.0];
        if program.ended.is_none() && program.contains(program.main_process()) {
            program.is_woken = true;
            // Ignore errors: the process may already have exited.
            let _ = kill(Pid::from_raw(program.main_process()), Signal::SIGTERM);
        }
    }

    fn is_in_event_loop(&self, program: ProgramId) -> bool {
        let process = self.programs[program.0].main_process();
        self.threads.get(&process).is_some_and(|thread| thread.is_in_event_loop())
    }

    fn forget(&mut self, program: ProgramId) -> io::Result<()> {
        Ok(self.remove_program(program)?)
    }

    fn places(&mut self, program: ProgramId) -> &mut PlaceCounter {
        &mut self.programs[program.0].places
    }

    /// Always true: the tracer stops a program before it sends, so whatever has arrived can be forwarded.
    fn may_forward(&mut self, _: ProgramId, _: &[Vec<u8>]) -> bool {
        true
    }

    fn held(&self, program: ProgramId) -> Option<(u16, &[u8])> {
        self.threads_of(program).find_map(|thread| match &thread.state {
            State::Held(port, bytes) => Some((*port, bytes.as_slice())),
            _ => None,
        })
    }

    /// Does nothing: in virtual time, the run pauses a program by withholding its messages and time-outs.
    fn pause(&mut self, _: ProgramId) {}

    fn release(&mut self, program: ProgramId) -> io::Result<()> {
        self.programs[program.0].places.hold_from = None;
        for (id, thread) in &mut self.threads {
            if thread.program == program.0 && matches!(thread.state, State::Held(..)) {
                thread.state = State::Running;
                sys::resume(*id, 0)?;
            }
        }
        Ok(())
    }

    fn refuse(&mut self, program: ProgramId, refuse: bool) -> io::Result<()> {
        self.programs[program.0].refuses = refuse;
        Ok(())
    }

    fn step_clock(&mut self, program: ProgramId, nanos: i64) {
        self.programs[program.0].clocks.step(nanos);
        self.show_all_clocks();
    }

    fn step_all_clocks(&mut self, nanos: i64) {
        self.wall_step += nanos;
        self.live.iter().for_each(|program| self.programs[*program].clocks.step(nanos));
        self.show_all_clocks();
    }

    fn stop_on(&mut self, stop: StopFlag) {
        self.stop = stop;
    }

    fn stop_flag(&self) -> StopFlag {
        self.stop.clone()
    }

    fn take_troubles(&mut self, program: ProgramId) -> Vec<UncontrolledAction> {
        std::mem::take(&mut self.programs[program.0].troubles).into_iter().collect()
    }

    fn take_footprint(&mut self, program: ProgramId) -> Footprint {
        self.programs[program.0].file_uses.renew();
        std::mem::take(&mut self.programs[program.0].footprint)
    }

    fn troubles(&self, program: ProgramId) -> Vec<UncontrolledAction> {
        self.programs[program.0].troubles.iter().cloned().collect()
    }
}
