//! The interface between a run and the host that executes its programs, in virtual or real time.

use crate::files::Files;
use fencepost_model::{Instant, StopFlag};
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fmt;
use std::fs::File;
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramCommand {
    /// A path, or a name that is searched for as in a shell.
    pub program: OsString,
    /// The arguments without the program's own name.
    pub arguments: Vec<OsString>,
    /// Variables that are added to the environment of fencepost.
    pub environment: Vec<(OsString, OsString)>,
    /// The working directory; `None` for that of fencepost.
    pub folder: Option<PathBuf>,
    /// Whether the processor's time-stamp counter stays real, which makes reading it much faster.
    pub has_real_counter: bool,
}

impl ProgramCommand {
    /// Builds a command from the program's name followed by its arguments.
    pub fn new(words: &[impl AsRef<std::ffi::OsStr>]) -> ProgramCommand {
        let arguments = words[1..].iter().map(Into::into).collect();
        ProgramCommand {
            program: (&words[0]).into(),
            arguments,
            environment: Vec::new(),
            folder: None,
            has_real_counter: false,
        }
    }
}

/// Identifies a program by the order in which it was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProgramId(pub(crate) usize);

#[derive(Debug)]
pub struct StartedProgram {
    pub program: ProgramId,
    /// The program's standard output, non-blocking.
    pub output: File,
    /// The program's standard error, non-blocking.
    pub errors: File,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProgramExit {
    Code(i32),
    Signal(i32),
}

impl fmt::Display for ProgramExit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ProgramExit::Code(code) => write!(f, "ended with code {code}"),
            ProgramExit::Signal(signal) => write!(f, "was ended by signal {signal}"),
        }
    }
}

/// A program's end of a connection to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Socket {
    pub(crate) process: i32,
    pub(crate) descriptor: i32,
    /// The inode, which shows whether the descriptor has been reused.
    pub(crate) inode: u64,
}

#[derive(Debug)]
pub struct IncomingConnection {
    /// Fencepost's end of the connection.
    pub client: TcpStream,
    /// The program's own end; `None` if it is not known.
    pub socket: Option<Socket>,
    /// The name that the program resolved, or else the address that it dialled.
    pub host: String,
    /// The port to which the program meant to connect.
    pub port: u16,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    pub sent: u64,
    /// The bytes received, including those that the program has not read yet.
    pub received: u64,
}

/// Counts the injection points that a program has reached.
#[derive(Debug, Default)]
pub struct PlaceCounter {
    pub reached: u64,
    /// The host stops the program before its first send at or after this injection point.
    pub hold_from: Option<u64>,
}

impl PlaceCounter {
    /// Whether the host has to stop the program before it sends.
    pub fn should_hold(&self) -> bool {
        self.hold_from.is_some_and(|from| self.reached >= from)
    }
}

/// The most calls of [`short_sleep`] while waiting for data to pass between two local sockets.
pub const MAX_SHORT_SLEEPS: usize = 1_000;

/// Sleeps for a short real time, so that other processes can run.
pub fn short_sleep() {
    sleep(Duration::from_micros(50));
}

#[expect(clippy::disallowed_methods, reason = "what happens between processes takes real time")]
pub(crate) fn sleep(time: Duration) {
    std::thread::sleep(time);
}

/// Creates a pipe for a program's output. Its reading end never blocks.
pub(crate) fn output_pipe() -> io::Result<(File, OwnedFd)> {
    let (read, write) = io::pipe()?;
    fcntl(&read, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    Ok((OwnedFd::from(read).into(), write.into()))
}

/// Behaviour of a program that fencepost could not control, and that may make the result misleading.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UncontrolledAction {
    /// The program uses a system call that cannot be run in virtual time.
    Call(&'static str),
    /// The program tried to connect to this host and port, which are not part of the run, and was refused.
    Refused(String, u16),
    /// The program tried to connect to an outside server through the Unix socket at this path.
    UnixSocket(String),
    /// Excess output was dropped, so lines that match the user's patterns may have been missed.
    LostOutput,
    /// This process, which is not part of the run, connected to the store's port and was refused.
    UnknownProcess(String),
    /// The program sent a command that the Redis model does not support, although real Redis may.
    UnknownCommand(String),
    /// Several copies of the program keep data or a lock in the file at this path.
    SharedFile(String),
    /// The program has made a server change the file at this path, outside the server's own folder.
    ServerFile(String),
}

/// The things outside its memory that a program has used.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Footprint {
    /// The addresses that it tried to reach, such as `db:5432` or `statsd:8125 (UDP)`.
    pub contacts: BTreeSet<String>,
    /// The files that it changed or locked, apart from caches.
    pub files: BTreeSet<PathBuf>,
    /// The files that may hold data or a lock. It replaced, locked or synced them after its first message to a
    /// server, or had them open to read and write while it sent one.
    pub data_files: BTreeSet<PathBuf>,
}

/// Writes a host and a port as in a URL.
pub fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The programs that the latest event may have woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Woken {
    Any,
    Servers,
    Only(ProgramId),
}

/// Runs programs and controls the time that they see.
pub trait Host {
    /// The time since the start of the run.
    fn now(&self) -> Instant;

    /// The wall clock at the start of the run, in nanoseconds since 1970.
    fn wall_at_start(&self) -> i64;

    /// Moves time forward to this instant. Virtual time jumps, real time has to pass.
    fn advance(&mut self, to: Instant);

    /// Lets the programs run; in virtual time, until all are blocked. Calls `drain_pipes` periodically.
    /// Returns false if a program ran for too long without blocking.
    fn settle(&mut self, drain_pipes: &mut dyn FnMut()) -> io::Result<bool>;

    /// Restricts the next [`Host::settle`] to the programs that may have woken, which makes it much faster.
    fn restrict_to(&mut self, _: Woken) {}

    /// Whether the program may have run since the last call. If not, its output and sockets need no check.
    fn has_run(&mut self, _: ProgramId) -> bool {
        true
    }

    /// Waits until a server has answered, or until it is clear that it will not answer now.
    fn await_answer(&mut self, has_answered: &mut dyn FnMut() -> bool) -> io::Result<()>;

    /// Waits briefly for a server's answer to a request sent at `since`. Returns false if none will come.
    fn keep_waiting(&mut self, since: Instant) -> io::Result<bool>;

    /// Starts a program. Its connections to these ports are returned by [`Host::accept`].
    fn start(&mut self, command: &ProgramCommand, ports: &[u16]) -> io::Result<StartedProgram>;

    /// Starts a server, which really listens on `port`. Its outgoing connections are redirected from the first
    /// port of each given pair to the second.
    fn start_server(
        &mut self,
        command: &ProgramCommand,
        _port: u16,
        _peers: &[(u16, u16)],
    ) -> io::Result<StartedProgram> {
        self.start(command, &[])
    }

    /// Gives these files to the programs that start from now on. All servers get those of the first call,
    /// because they outlive a run. Only the working directory of a server is real, and no part of its footprint.
    fn set_files(&mut self, files: Files);

    /// Starts a program with an open network. [`Host::accept`] returns its connections to all hosts and
    /// ports, and it listens on free loopback ports. Programs with the same `machine` get the same clock
    /// offset and the same random numbers.
    fn start_open(&mut self, _command: &ProgramCommand, _machine: usize) -> io::Result<StartedProgram> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// The TCP listeners of a program with an open network, in the order of its `listen` calls. Each has the
    /// port that the program sees, and its real address.
    fn listeners(&self, _: ProgramId) -> Vec<(u16, SocketAddr)> {
        Vec::new()
    }

    /// Returns the connections that a program has opened since the last call.
    fn accept(&mut self, program: ProgramId) -> Vec<IncomingConnection>;

    /// The traffic of a socket; `None` if it is not known or the program has closed the socket.
    fn traffic(&self, socket: Socket) -> Option<Traffic>;

    /// Whether the kernel holds back bytes of `sender` until the program reads from its socket, which is full.
    fn is_full(&self, _: Socket, _sender: &TcpStream) -> bool {
        false
    }

    /// Searches the memory of the process that has this socket for 32 random bytes that `fits` accepts.
    fn find_key(&self, _: Socket, _fits: &dyn Fn(&[u8; 32]) -> bool) -> Option<[u8; 32]> {
        None
    }

    /// When the program's next timer or time-out is due; `None` if it has none.
    fn next_deadline(&self, program: ProgramId) -> Option<Instant>;

    /// Fires the program's next timer or time-out. Call this once it is due.
    fn expire(&mut self, program: ProgramId) -> io::Result<()>;

    /// Whether a thread of the program has done nothing but read the clock for a long time.
    fn only_reads_clock(&self, _: ProgramId) -> bool {
        false
    }

    /// How the program ended; `None` if it is still running.
    fn exit_of(&self, program: ProgramId) -> Option<ProgramExit>;

    /// Kills a program with all of its processes.
    fn kill(&mut self, program: ProgramId);

    /// Sends SIGTERM to the program's first process.
    fn terminate(&mut self, _: ProgramId) {}

    /// Whether the program's first thread waits in an event loop, which handles a signal only between two callbacks.
    fn is_in_event_loop(&self, _: ProgramId) -> bool {
        false
    }

    /// Kills a program, waits until its processes are gone, and frees its resources. Its id stays valid.
    fn forget(&mut self, _: ProgramId) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn places(&mut self, program: ProgramId) -> &mut PlaceCounter;

    /// Whether a program's commands may be forwarded to the store. If not, ask again later.
    fn may_forward(&mut self, program: ProgramId, commands: &[Vec<u8>]) -> bool;

    /// If the program is stopped just before a send, returns the destination port and the message's first
    /// bytes.
    fn held(&self, program: ProgramId) -> Option<(u16, &[u8])>;

    /// Stops all processes of the program until [`Host::release`].
    fn pause(&mut self, program: ProgramId);

    /// Continues a program that was stopped before a send or paused.
    fn release(&mut self, program: ProgramId) -> io::Result<()>;

    /// Refuses all new connections of the program, or accepts them again if `refuse` is false.
    fn refuse(&mut self, program: ProgramId, refuse: bool) -> io::Result<()>;

    /// Moves the program's wall clock by this many nanoseconds; back if negative.
    fn step_clock(&mut self, program: ProgramId, nanos: i64);

    /// Moves the wall clocks of all programs and servers, including those that start later.
    fn step_all_clocks(&mut self, _nanos: i64) {}

    fn troubles(&self, program: ProgramId) -> Vec<UncontrolledAction>;

    /// Returns the program's [`Host::troubles`] and clears them.
    fn take_troubles(&mut self, _: ProgramId) -> Vec<UncontrolledAction> {
        Vec::new()
    }

    /// Returns the program's footprint since the last call. It is empty if the host cannot see it.
    fn take_footprint(&mut self, _: ProgramId) -> Footprint {
        Footprint::default()
    }

    /// Makes [`Host::settle`] fail with [`io::ErrorKind::Interrupted`] once this flag is raised.
    fn stop_on(&mut self, stop: StopFlag);

    /// The flag of [`Host::stop_on`].
    fn stop_flag(&self) -> StopFlag;
}
