//! Runs each program as a machine that does something only during a call of [`Cluster::step`].
//!
//! One thread runs at a time, in an order that depends only on the inputs. A thread that would block stays stopped
//! before its call, so the kernel's scheduler decides nothing.
//!
//! `step` takes the machine's clocks and one input, runs it until all its threads wait, and returns its outputs.
//! The bytes of TCP, and datagrams for other machines, go to the caller. Keep-alive and the user time-out go by the
//! round trips that the caller sets. A sync blocks its thread until the caller ends it.

mod boot;
mod calls;
mod constants;
mod disk;
mod file_calls;
mod forks;
mod handshake;
mod interfaces;
mod keep_alive;
mod kernel;
mod mounts;
// Single steps would keep the atomic instructions of aarch64 from ever succeeding.
#[cfg(target_arch = "x86_64")]
mod preemption;
mod process_files;
mod schedule;
mod spin;
mod start;
mod tcp;
mod tcp_timers;
mod waits;
mod wires;

use super::Tracer;
use super::program::Program;
use super::sys::{self, Change};
use crate::cluster::{ClockReading, MachineId, MachineInput, MachineOutput, RoundTrips, StreamId};
use crate::files::MOUNT_POINT;
use crate::host::{Host, ProgramId, UncontrolledAction};
use disk::Disk;
use fencepost_disk::PowerCut;
use fencepost_model::{Instant, StopFlag};
use handshake::Handshake;
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use schedule::{Halt, Schedule};
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use tcp::Sockets;
use wires::Wires;

const FOLDER_PREFIX: &str = "fencepost-cluster-";
/// The machines have the addresses after this one.
const NETWORK: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 0);
const MAX_MACHINES: usize = 250;
/// The folder for the disks, below the mount point.
const DISKS: &str = "fencepost";

/// Machines that run real programs. They reach only each other, and only through the caller.
///
/// Only the thread that created a cluster may use it. That thread stays on one processor, gets SIGUSR2 as a timer,
/// and must not wait for children of its own meanwhile. Nothing has to be done at the start of the process.
/// Dropping the cluster kills all programs and removes their folders.
#[derive(Debug)]
pub struct Cluster {
    tracer: Tracer,
    seed: u64,
    machines: Vec<Machine>,
    streams: u64,
    folder: PathBuf,
    strays: Strays,
    keeps_user_and_tmp: bool,
}

/// The changes of threads that came while another machine ran, as when the kernel kills a process.
type Strays = Vec<(pid_t, Change)>;

#[derive(Debug)]
struct Machine {
    name: String,
    starts: u64,
    disk: Disk,
    round_trips: RoundTrips,
    /// `None` while no program runs.
    life: Option<Life>,
}

/// The state of a machine from a start until its program ends.
#[derive(Debug)]
struct Life {
    program: usize,
    /// The first process of the machine's PID namespace. All others die with it.
    init: pid_t,
    now: Instant,
    next_deadline: Option<Instant>,
    schedule: Schedule,
    sockets: Sockets,
    wires: Wires,
    reported: BTreeSet<UncontrolledAction>,
}

/// A machine during a step, with the parts of the cluster that it needs.
struct Step<'a> {
    tracer: &'a mut Tracer,
    life: &'a mut Life,
    disk: &'a mut Disk,
    round_trips: &'a RoundTrips,
    machine: MachineId,
    machines: usize,
    streams: &'a mut u64,
    strays: &'a mut Strays,
}

fn address_of(machine: MachineId) -> Ipv4Addr {
    Ipv4Addr::from_bits(NETWORK.to_bits() + 1 + machine.0 as u32)
}

/// The inverse of [`address_of`]. The machine may not exist.
fn machine_at(address: Ipv4Addr) -> MachineId {
    MachineId(address.to_bits().wrapping_sub(NETWORK.to_bits() + 1) as usize)
}

impl Cluster {
    /// The seed decides all random bytes. Once `stop` is raised, steps fail with [`io::ErrorKind::Interrupted`].
    pub fn new(seed: u64, stop: StopFlag) -> io::Result<Cluster> {
        // The tracer has descriptors for each thread and each connection, and the usual limit is 1,024.
        let (_, most) = getrlimit(Resource::RLIMIT_NOFILE)?;
        setrlimit(Resource::RLIMIT_NOFILE, most, most)?;
        let mut tracer = Tracer::new()?;
        (tracer.stop, tracer.reaps_all) = (stop, false);
        tracer.tick.stay_slow()?;
        let folder = nix::unistd::mkdtemp(&std::env::temp_dir().join(format!("{FOLDER_PREFIX}XXXXXX")))?;
        Ok(Cluster {
            tracer,
            seed,
            machines: Vec::new(),
            streams: 0,
            folder,
            strays: Vec::new(),
            keeps_user_and_tmp: false,
        })
    }

    /// From now on, root stays root in a new program, and `/tmp` is the real one, read-only.
    pub fn keep_user_and_tmp(&mut self) {
        self.keeps_user_and_tmp = true;
    }

    /// Adds a machine with an empty folder. `name` is its host name, and resolves to its address on all machines.
    pub fn add_machine(&mut self, name: &str) -> io::Result<MachineId> {
        let is_host_name = name.len() < 64
            && name.starts_with(|it: char| it.is_ascii_alphanumeric())
            && name.chars().all(|it| it.is_ascii_alphanumeric() || "-._".contains(it));
        let problem = match () {
            () if !is_host_name => Some("it is no host name"),
            () if self.machines.iter().any(|it| it.name.eq_ignore_ascii_case(name)) => Some("it exists"),
            () => (self.machines.len() == MAX_MACHINES).then_some("there are too many"),
        };
        if let Some(problem) = problem {
            let message = format!("cannot add the machine `{name}`: {problem}");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        }
        let id = MachineId(self.machines.len());
        let disk = Disk::new(&self.folder, name, &PathBuf::from_iter([MOUNT_POINT, DISKS, name]))?;
        self.machines.push(Machine {
            name: name.to_owned(),
            starts: 0,
            disk,
            round_trips: RoundTrips::default(),
            life: None,
        });
        for network in self.tracer.programs.iter_mut().filter_map(|it| it.network.as_mut()) {
            network.names.add(name, address_of(id));
        }
        Ok(id)
    }

    pub fn address(&self, machine: MachineId) -> Ipv4Addr {
        address_of(machine)
    }

    /// The machine's disk, as its programs see it. It is the same in each run.
    pub fn folder(&self, machine: MachineId) -> PathBuf {
        [MOUNT_POINT, DISKS, &self.machines[machine.0].name].iter().collect()
    }

    /// The path under which the caller finds the files of [`Cluster::folder`].
    pub fn real_folder(&self, machine: MachineId) -> PathBuf {
        self.machines[machine.0].disk.folder.clone()
    }

    /// Tells the timers of TCP in the machine's next steps about latency, partitions and delays.
    pub fn set_round_trips(&mut self, machine: MachineId, round_trips: RoundTrips) {
        self.machines[machine.0].round_trips = round_trips;
    }

    /// Sets the machine's clocks, applies the input, and runs only this machine until all its threads wait.
    /// A machine without a program refuses connections and ignores other inputs.
    pub fn step(
        &mut self,
        machine: MachineId,
        now: ClockReading,
        input: MachineInput,
    ) -> io::Result<Vec<MachineOutput>> {
        let machines = self.machines.len();
        let Machine { life: Some(life), disk, round_trips, .. } = &mut self.machines[machine.0] else {
            let MachineInput::Connect { stream, .. } = input else { return Ok(Vec::new()) };
            return Ok(vec![MachineOutput::Closed { stream, reset: true }]);
        };
        life.now = life.now.max(Instant(now.mono));
        self.tracer.now = life.now;
        let jump = self.tracer.programs[life.program].clocks.set_wall(now.wall, life.now);
        life.schedule.parked.iter_mut().for_each(|parked| parked.follow_wall_clock(jump));
        let mut step = Step {
            tracer: &mut self.tracer,
            life,
            disk,
            round_trips,
            machine,
            machines,
            streams: &mut self.streams,
            strays: &mut self.strays,
        };
        let halt = step.apply(input).and_then(|()| step.run());
        let last = match halt {
            Ok(Halt::Idle) => None,
            Ok(Halt::Ended(exit)) => Some(MachineOutput::Ended(exit)),
            Ok(Halt::Busy) | Err(schedule::TOO_BUSY) => Some(MachineOutput::Busy),
            Err(error) => return self.kill(machine).and(Err(error.into())),
        };
        let mut outputs = step.take_outputs(last.is_some())?;
        if let Some(last) = last {
            outputs.push(last);
            self.kill(machine)?;
        }
        Ok(outputs)
    }

    /// An id for the end of a connection that [`MachineInput::Connect`] creates.
    pub fn new_stream(&mut self) -> StreamId {
        self.streams += 1;
        StreamId(self.streams)
    }

    /// When the machine next needs [`MachineInput::Time`], on its monotonic clock; `None` if it has no time-out.
    pub fn next_deadline(&self, machine: MachineId) -> Option<u64> {
        Some(self.machines[machine.0].life.as_ref()?.next_deadline?.0)
    }

    /// Kills all processes of the machine. Its streams vanish without any output, and its files stay.
    pub fn kill(&mut self, machine: MachineId) -> io::Result<()> {
        let Some(life) = self.machines[machine.0].life.take() else { return Ok(()) };
        self.end_processes(life.init)?;
        self.tracer.threads.retain(|_, thread| thread.program != life.program);
        self.strays.retain(|(id, _)| self.tracer.threads.contains_key(id));
        self.tracer.forget(ProgramId(life.program))
    }

    fn end_processes(&mut self, init: pid_t) -> nix::Result<()> {
        kill(Pid::from_raw(init), Signal::SIGKILL)?;
        // The end of `init` is reported after that of all others.
        loop {
            match sys::next_change(true) {
                Ok(Some((id, Change::Ended(_)))) if id == init => return Ok(()),
                Err(Errno::ECHILD) => return Ok(()),
                change => self.strays.extend(change?),
            }
        }
    }

    /// Makes the names and lengths of the machine's files durable at once, as plans before format 3 expect.
    pub fn keep_names_and_lengths(&mut self, machine: MachineId) {
        self.machines[machine.0].disk.is_mild = true;
    }

    /// Makes the names of the machine's files durable at once, as the mount option `dirsync` does.
    pub fn keep_names(&mut self, machine: MachineId) {
        self.machines[machine.0].disk.has_dirsync = true;
    }

    /// Makes some writes and syncs fail, as the seed decides. `None` ends that.
    pub fn set_disk_errors(&mut self, machine: MachineId, seed: Option<u64>) {
        self.machines[machine.0].disk.errors = seed;
    }

    /// Kills the machine, and undoes a part of its unsynced changes. Returns the story's words for the losses.
    pub fn lose_unsynced(&mut self, machine: MachineId, cut: &mut PowerCut<'_>) -> io::Result<Vec<String>> {
        self.kill(machine)?;
        self.machines[machine.0].disk.lose_power(cut)
    }

    /// Kills the machine, and damages a file in its folder that is not `spared`. Returns the story's words; `None` if
    /// there is no such file.
    pub fn corrupt(
        &mut self,
        machine: MachineId,
        spared: &[&str],
        draw: &mut dyn FnMut() -> u64,
    ) -> io::Result<Option<String>> {
        self.kill(machine)?;
        self.machines[machine.0].disk.corrupt(spared, draw)
    }

    /// Counts all changes so far as synced. Linux writes its cache back by itself, about every 30 s.
    pub fn write_back(&mut self, machine: MachineId) {
        self.machines[machine.0].disk.write_back();
    }

    /// Whether the machine has mapped a file for writing. The tracer cannot see such writes, so
    /// [`Cluster::lose_unsynced`] keeps all of that file.
    pub fn has_mapped_files(&self, machine: MachineId) -> bool {
        self.machines[machine.0].disk.has_mapped_files()
    }

    /// Kills the machine, and empties its folder.
    pub fn wipe(&mut self, machine: MachineId) -> io::Result<()> {
        self.kill(machine)?;
        self.machines[machine.0].disk.wipe()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for machine in 0..self.machines.len() {
            // Nothing can be done about a failure.
            let _ = self.kill(MachineId(machine));
        }
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

impl Step<'_> {
    fn apply(&mut self, input: MachineInput) -> nix::Result<()> {
        if input != MachineInput::Time {
            self.end_pauses();
        }
        match input {
            MachineInput::Data { stream, .. } => self.end_handshake(stream, Handshake::Accepted),
            MachineInput::Close { stream, .. } => {
                self.end_handshake(stream, Handshake::Failed(Errno::ECONNREFUSED))
            }
            _ => {}
        }
        match input {
            // Only time has passed since all threads waited, so no descriptor has to be checked first.
            MachineInput::Time => {
                self.wake_by_deadline();
                Ok(())
            }
            MachineInput::Line(line) => {
                self.life.wires.send_line(line);
                Ok(())
            }
            MachineInput::Connect { stream, from, port } => self.connect_from(stream, from, port),
            MachineInput::Data { stream, .. } if self.life.wires.is_congested() => {
                self.program().troubles.insert(UncontrolledAction::Call("TCP flow control"));
                self.apply(MachineInput::Close { stream, reset: true })?;
                self.life.wires.emit(MachineOutput::Closed { stream, reset: true })
            }
            MachineInput::Data { stream, bytes } => {
                self.life.wires.hear(stream, self.life.now);
                self.life.wires.send(stream, bytes);
                Ok(())
            }
            MachineInput::Close { stream, reset: false } => {
                self.life.wires.finish(stream);
                Ok(())
            }
            MachineInput::Close { stream, reset: true } => {
                self.life.wires.reset(stream, &self.tracer.programs[self.life.program].processes);
                Ok(())
            }
            MachineInput::Datagram { from, from_port, port, bytes } => {
                let (from, to) = ((address_of(from), from_port), (address_of(self.machine), port));
                let Program { network, processes, .. } = self.program();
                let network = network.as_mut().expect("a running program has a network");
                network.deliver(from.into(), to.into(), &bytes, processes)
            }
            MachineInput::Synced => self.finish_sync(),
        }
    }

    fn program(&mut self) -> &mut Program {
        &mut self.tracer.programs[self.life.program]
    }

    fn take_outputs(&mut self, is_last: bool) -> nix::Result<Vec<MachineOutput>> {
        if is_last {
            self.life.wires.drain_at_end()?;
        }
        let mut troubles = std::mem::take(&mut self.program().troubles);
        // Datagrams to hosts outside the cluster are dropped.
        let contacts = std::mem::take(&mut self.program().footprint).contacts;
        troubles.extend(contacts.iter().filter_map(|contact| {
            let (host, port) = contact.strip_suffix(" (UDP)")?.rsplit_once(':')?;
            Some(UncontrolledAction::Refused(host.to_owned(), port.parse().ok()?))
        }));
        let (mut outputs, has_lost) = self.life.wires.take_outputs();
        troubles.extend(has_lost.then_some(UncontrolledAction::LostOutput));
        troubles.retain(|trouble| self.life.reported.insert(trouble.clone()));
        outputs.extend(troubles.into_iter().map(MachineOutput::Uncontrolled));
        Ok(outputs)
    }
}
