//! Runs programs in real time, on machines where they cannot be traced. A pause is `SIGSTOP`.
//!
//! Programs connect to fencepost on the port of their store. The process at the other end of a connection
//! shows which program copy has opened it.

mod process_guard;
mod processes;
mod store_port;

use crate::files::Files;
use crate::host::{
    Host, IncomingConnection, PlaceCounter, ProgramCommand, ProgramExit, ProgramId, Socket, StartedProgram,
    Traffic, UncontrolledAction, output_pipe, short_sleep, sleep,
};
use crate::runtimes;
use fencepost_model::StopFlag;
use fencepost_model::{Instant, Span};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use process_guard::ProcessGuard;
use std::io;
use std::net::TcpStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Stdio};
use std::time::Duration;
use store_port::StorePort;

/// The interval at which the programs and their connections are checked.
const POLL_INTERVAL: Span = Span::from_millis(1);
/// The delay between the first commands of consecutive program instances, so that they usually get the lock
/// in the same order. An instance waits at most [`LATEST_START`] for its predecessor.
const HEAD_START: Span = Span::from_millis(50);
const LATEST_START: Span = Span::from_secs(5);
/// If a command has no answer after this time, it probably waits in the store, such as `BLPOP`.
const BLOCKED_AFTER: Span = Span::from_millis(100);
/// If the store has not answered after this time, it is considered broken.
const BROKEN_AFTER: Span = Span::from_secs(20);

#[derive(Debug)]
pub struct RealTimeHost {
    clock: Clock,
    now: Instant,
    programs: Vec<Program>,
    store_port: Option<StorePort>,
    port: u16,
    files: Files,
    stop: StopFlag,
}

#[derive(Debug)]
struct Program {
    root: Child,
    /// The value of the environment variable [`processes::MARKER_VARIABLE`] that identifies this program's
    /// processes.
    marker: String,
    _guard: ProcessGuard,
    ended: Option<ProgramExit>,
    started: Instant,
    /// The time at which the program's first command was forwarded to the store.
    first_sent: Option<Instant>,
    is_copy: bool,
    /// Connections that [`Host::accept`] has not returned yet.
    opened: Vec<TcpStream>,
    places: PlaceCounter,
    state: State,
    /// Whether the injection point for the program's pending commands has been counted. Prevents counting it
    /// again after they were held back.
    is_counted: bool,
    troubles: Vec<UncontrolledAction>,
}

#[derive(Debug, PartialEq, Eq)]
enum State {
    Running,
    /// The program has sent these bytes, but they have not been forwarded.
    Held(Vec<u8>),
    /// All of the program's processes are stopped with `SIGSTOP`.
    Paused {
        /// Whether the paused program has sent commands that are not yet forwarded to the store.
        holds: bool,
    },
}

#[derive(Debug)]
#[expect(clippy::disallowed_types, reason = "programs that run in real time")]
struct Clock {
    begun: std::time::Instant,
    wall: i64,
}

impl Clock {
    #[expect(clippy::disallowed_types, reason = "programs that run in real time")]
    fn start() -> Clock {
        let wall = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        Clock { begun: std::time::Instant::now(), wall: wall.as_nanos() as i64 }
    }

    fn now(&self) -> Instant {
        Instant(self.begun.elapsed().as_nanos() as u64)
    }
}

impl RealTimeHost {
    /// Creates a host whose run fails with [`io::ErrorKind::Interrupted`] once `stop` is raised. Programs expect
    /// their store on `port`.
    pub fn new(stop: StopFlag, port: u16) -> RealTimeHost {
        RealTimeHost {
            clock: Clock::start(),
            now: Instant::START,
            programs: Vec::new(),
            store_port: None,
            port,
            files: Files::Real,
            stop,
        }
    }

    fn update_time(&mut self) -> io::Result<()> {
        self.now = self.clock.now();
        if self.stop.is_raised() { Err(io::ErrorKind::Interrupted.into()) } else { Ok(()) }
    }

    /// Whether the program has to wait until the copy before it has sent its first command.
    fn waits_for_its_turn(&self, program: ProgramId) -> bool {
        let before = self.programs[..program.0].iter().rev().find(|it| it.is_copy && it.ended.is_none());
        before.is_some_and(|it| match it.first_sent {
            Some(at) => self.now < at + HEAD_START,
            None => self.now < self.programs[program.0].started + LATEST_START,
        })
    }

    /// Gives new connections to the programs that have opened them.
    fn assign_connections(&mut self) {
        let Some(store_port) = &self.store_port else { return };
        for (client, peer) in store_port.accept() {
            let owners = processes::clients(peer, store_port.port);
            let is_owner = |program: &&mut Program| {
                let members = program.processes();
                owners.iter().any(|owner| members.contains(owner))
            };
            match self.programs.iter_mut().find(is_owner) {
                Some(program) => program.opened.push(client),
                None => {
                    let who =
                        owners.first().map_or_else(|| "a process".to_owned(), |id| processes::name(*id));
                    let trouble = UncontrolledAction::UnknownProcess(who);
                    if let Some(program) = self.programs.last_mut()
                        && !program.troubles.contains(&trouble)
                    {
                        program.troubles.push(trouble);
                    }
                }
            }
        }
    }
}

impl Program {
    fn processes(&self) -> Vec<i32> {
        processes::members(self.root.id() as i32, &self.marker)
    }

    fn signal(&self, signal: Signal) {
        for process in self.processes() {
            // Ignore errors: the process may already have exited.
            let _ = kill(Pid::from_raw(process), signal);
        }
    }

    fn reap(&mut self) {
        if self.ended.is_none()
            && let Ok(Some(status)) = self.root.try_wait()
        {
            let by_signal = status.signal().map(ProgramExit::Signal);
            self.ended = by_signal.or(status.code().map(ProgramExit::Code));
        }
    }
}

impl Host for RealTimeHost {
    fn now(&self) -> Instant {
        self.now
    }

    fn wall_at_start(&self) -> i64 {
        self.clock.wall
    }

    fn advance(&mut self, to: Instant) {
        while self.update_time().is_ok() && self.now < to {
            sleep(Duration::from_nanos(to.since(self.now).0).min(Duration::from_millis(10)));
        }
    }

    fn settle(&mut self, drain_pipes: &mut dyn FnMut()) -> io::Result<bool> {
        self.update_time()?;
        // Check for exits first, so that everything a program sent before exiting is still read afterwards.
        self.programs.iter_mut().for_each(Program::reap);
        self.assign_connections();
        drain_pipes();
        Ok(true)
    }

    fn await_answer(&mut self, has_answered: &mut dyn FnMut() -> bool) -> io::Result<()> {
        let since = self.clock.now();
        while !has_answered() && self.clock.now().since(since) < BLOCKED_AFTER {
            short_sleep();
        }
        self.update_time()
    }

    fn keep_waiting(&mut self, since: Instant) -> io::Result<bool> {
        short_sleep();
        self.update_time()?;
        Ok(self.now.since(since) < BROKEN_AFTER)
    }

    /// Starts a program and intercepts only the first of `ports`.
    fn start(&mut self, command: &ProgramCommand, ports: &[u16]) -> io::Result<StartedProgram> {
        if let Some(port) = ports.first().filter(|_| self.store_port.is_none()) {
            self.store_port = Some(StorePort::open(*port)?);
            self.port = *port;
        }
        let marker = processes::marker(self.programs.len());
        let mut starting = std::process::Command::new(&command.program);
        let files = &self.files;
        starting.args(&command.arguments).envs(runtimes::environment(&command.environment, files));
        files.entrance(command.folder.as_deref(), ports.is_empty())?.attach(&mut starting);
        // Give the program its own process group, so that Ctrl-C reaches only fencepost, which then kills the
        // program.
        starting.env(processes::MARKER_VARIABLE, &marker).process_group(0);
        let ((output, write_output), (errors, write_errors)) = (output_pipe()?, output_pipe()?);
        starting.stdin(Stdio::null()).stdout(write_output).stderr(write_errors);
        let mut root = starting.spawn().map_err(|error| {
            // Keep the error kind (missing or not executable), and use the program's name as the message.
            io::Error::new(error.kind(), command.program.to_string_lossy())
        })?;
        let guard = ProcessGuard::of(&mut root, &marker)?;
        self.programs.push(Program {
            root,
            marker,
            _guard: guard,
            ended: None,
            started: self.now,
            first_sent: None,
            is_copy: !ports.is_empty(),
            opened: Vec::new(),
            places: PlaceCounter::default(),
            state: State::Running,
            is_counted: false,
            troubles: Vec::new(),
        });
        Ok(StartedProgram { program: ProgramId(self.programs.len() - 1), output, errors })
    }

    /// Starts a program whose connections to the store are intercepted. Its other connections are not seen.
    fn start_open(&mut self, command: &ProgramCommand, _: usize) -> io::Result<StartedProgram> {
        self.start(command, &[self.port])
    }

    fn set_files(&mut self, files: Files) {
        self.files = files;
    }

    fn accept(&mut self, program: ProgramId) -> Vec<IncomingConnection> {
        let port = self.port;
        let opened = self.programs[program.0].opened.drain(..);
        opened
            .map(|client| IncomingConnection { client, socket: None, host: "127.0.0.1".into(), port })
            .collect()
    }

    /// Always `None`: in real time, bytes in transit are simply read a little later.
    fn traffic(&self, _: Socket) -> Option<Traffic> {
        None
    }

    /// Returns the next polling time, because the program's real deadlines are unknown.
    fn next_deadline(&self, program: ProgramId) -> Option<Instant> {
        self.programs[program.0].ended.is_none().then_some(self.now + POLL_INTERVAL)
    }

    fn expire(&mut self, _: ProgramId) -> io::Result<()> {
        Ok(())
    }

    fn exit_of(&self, program: ProgramId) -> Option<ProgramExit> {
        self.programs[program.0].ended
    }

    fn kill(&mut self, program: ProgramId) {
        self.programs[program.0].signal(Signal::SIGKILL);
    }

    fn terminate(&mut self, program: ProgramId) {
        let program = &mut self.programs[program.0];
        program.reap();
        if program.ended.is_none() {
            // Ignore errors: the process may have exited just now.
            let _ = kill(Pid::from_raw(program.root.id() as i32), Signal::SIGTERM);
        }
    }

    fn forget(&mut self, program: ProgramId) -> io::Result<()> {
        let program = &mut self.programs[program.0];
        program.signal(Signal::SIGKILL);
        program.root.wait()?;
        program.reap();
        Ok(())
    }

    fn places(&mut self, program: ProgramId) -> &mut PlaceCounter {
        &mut self.programs[program.0].places
    }

    fn may_forward(&mut self, program: ProgramId, commands: &[Vec<u8>]) -> bool {
        let Some(first) = commands.first() else { return true };
        if self.programs[program.0].first_sent.is_none() {
            if self.waits_for_its_turn(program) {
                return false;
            }
            self.programs[program.0].first_sent = Some(self.now);
        }
        let program = &mut self.programs[program.0];
        if matches!(program.state, State::Held(_) | State::Paused { holds: true }) {
            return false;
        }
        if !std::mem::take(&mut program.is_counted) {
            program.places.reached += 1;
        }
        let is_held = program.places.should_hold();
        if is_held {
            program.state = State::Held(first.clone());
        }
        !is_held
    }

    fn held(&self, program: ProgramId) -> Option<(u16, &[u8])> {
        match &self.programs[program.0].state {
            State::Held(bytes) => Some((self.port, bytes)),
            _ => None,
        }
    }

    fn pause(&mut self, program: ProgramId) {
        let program = &mut self.programs[program.0];
        program.signal(Signal::SIGSTOP);
        program.state = State::Paused { holds: matches!(program.state, State::Held(_)) };
    }

    fn release(&mut self, program: ProgramId) -> io::Result<()> {
        let program = &mut self.programs[program.0];
        program.places.hold_from = None;
        match std::mem::replace(&mut program.state, State::Running) {
            State::Running => {}
            State::Held(_) => program.is_counted = true,
            State::Paused { holds } => {
                program.is_counted = holds;
                program.signal(Signal::SIGCONT);
            }
        }
        Ok(())
    }

    /// Closes or reopens the store's port. This affects all programs, because they share the port.
    fn refuse(&mut self, _: ProgramId, refuse: bool) -> io::Result<()> {
        match &mut self.store_port {
            Some(store_port) if refuse => store_port.close(),
            Some(store_port) => store_port.reopen()?,
            None => {}
        }
        Ok(())
    }

    /// Does nothing: in real time all programs share the machine's clock, so no search plans this fault.
    fn step_clock(&mut self, _: ProgramId, _: i64) {}

    fn stop_on(&mut self, stop: StopFlag) {
        self.stop = stop;
    }

    fn stop_flag(&self) -> StopFlag {
        self.stop.clone()
    }

    fn troubles(&self, program: ProgramId) -> Vec<UncontrolledAction> {
        self.programs[program.0].troubles.clone()
    }

    fn take_troubles(&mut self, program: ProgramId) -> Vec<UncontrolledAction> {
        std::mem::take(&mut self.programs[program.0].troubles)
    }
}

impl Drop for RealTimeHost {
    /// Kills everything that still runs, and waits until it is gone.
    fn drop(&mut self) {
        for program in &mut self.programs {
            program.signal(Signal::SIGKILL);
            let _ = program.root.wait();
        }
    }
}
