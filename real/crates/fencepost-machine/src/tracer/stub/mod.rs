//! Answers the most frequent calls inside the process, where they need no stop. This works on x86-64.
//!
//! The stub is a small library that overwrites the kernel's vDSO in each new process. It reads the clocks from a block
//! on the first stack, which the tracer keeps up to date. It also makes the `stat` calls for unchanged files.
//!
//! Every 64th clock reading still stops, to detect loops. So does `stat` of a changed file, or without a shared
//! glibc.

#[cfg(target_arch = "x86_64")]
mod library;
#[cfg(target_arch = "x86_64")]
mod redirect;

use super::Tracer;
use super::clocks::Clock;
use super::readings::Batch;
use super::registers::Registers;
use super::start::AuxiliaryVector;
use super::thread::{Activity, State};
use crate::host::UncontrolledAction;
use libc::pid_t;
use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

/// The stub makes one system call for this many clock readings, so that the tracer notices busy-wait loops.
pub(super) const READINGS_PER_CALL: u32 = 64;
/// The sixth argument of the stub's own `stat` calls, which the filter lets pass.
pub(super) const OWN_CALL: i32 = 0x6665_6e63;
/// The size of the library. Every vDSO has at least one page.
const LIBRARY_BYTES: usize = 2048;

/// The stub of one process.
#[derive(Debug)]
pub(super) struct Stub {
    /// The memory that the process had when it got the stub. Unlike its id, this never leads to the next program that
    /// it executes.
    memory: File,
    /// The addresses of the library and of the block.
    library: u64,
    block: u64,
    /// The values that the block holds; `None` if it is new.
    shown: Option<Shown>,
    /// The threads that may be busy-waiting. While there is one, each reading is a system call.
    suspects: BTreeSet<pid_t>,
}

/// The first three words of the block. In the two that follow, the stub counts readings and their stack depths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Shown {
    monotonic: i64,
    wall: i64,
    readings_per_call: u32,
}

impl Stub {
    fn open(process: pid_t, library: u64, block: u64) -> io::Result<Stub> {
        let memory = File::options().read(true).write(true).open(format!("/proc/{process}/mem"))?;
        Ok(Stub { memory, library, block, shown: None, suspects: BTreeSet::new() })
    }

    /// Updates the block. The count starts again, so that it does not depend on what threads did at earlier instants.
    fn show(&mut self, shown: Shown) -> io::Result<()> {
        if self.shown.replace(shown) == Some(shown) {
            return Ok(());
        }
        let words = [shown.monotonic, shown.wall, shown.readings_per_call.into(), 0, 0];
        // This writes nothing if the process has ended or executes another program.
        self.memory.write_at(words.map(i64::to_ne_bytes).as_flattened(), self.block).map(drop)
    }
}

impl Tracer {
    /// Installs the stub in a process that has just executed a program. If the kernel does not allow that, the vDSO
    /// stays hidden, and each reading is a system call.
    #[cfg(target_arch = "x86_64")]
    pub(super) fn install_stub(&mut self, id: pid_t, vector: &AuxiliaryVector) -> nix::Result<()> {
        let stubs = &mut self.programs[self.threads[&id].program].stubs;
        stubs.remove(&id);
        stubs.extend(library::install(id, vector, self.file_times.real_start)?.map(|stub| (id, stub)));
        self.show_clocks(id);
        Ok(())
    }

    /// The vDSO of aarch64 also holds the code that returns from signal handlers, so it is only hidden.
    #[cfg(not(target_arch = "x86_64"))]
    #[expect(clippy::unnecessary_wraps, clippy::unused_self, reason = "the same interface as on x86-64")]
    pub(super) fn install_stub(&mut self, _: pid_t, _: &AuxiliaryVector) -> nix::Result<()> {
        Ok(())
    }

    /// Records the copy of the stub that a new process has inherited.
    pub(super) fn inherit_stub(&mut self, parent: pid_t, child: pid_t) {
        let program = &mut self.programs[self.threads[&child].program];
        let Some(stub) = program.stubs.get(&parent) else { return };
        match Stub::open(child, stub.library, stub.block) {
            Ok(stub) => _ = program.stubs.insert(child, stub),
            // The child has already been killed.
            Err(_) if self.threads[&child].activity() == Activity::Ended => {}
            Err(_) => _ = program.troubles.insert(UncontrolledAction::Call("clock_gettime")),
        }
        self.show_clocks(child);
    }

    /// Updates the block of a thread's process. Call this before the thread runs.
    pub(super) fn show_clocks(&mut self, id: pid_t) {
        let Some(thread) = self.threads.get(&id) else { return };
        let program = &mut self.programs[thread.program];
        let Some(stub) = program.stubs.get_mut(&thread.process) else { return };
        if thread.readings.is_suspect() {
            stub.suspects.insert(id);
        } else {
            stub.suspects.remove(&id);
        }
        stub.suspects.retain(|suspect| self.threads.contains_key(suspect));
        let [monotonic, wall] = [Clock::Monotonic, Clock::Wall].map(|it| program.clocks.read(it, self.now));
        let readings_per_call = if stub.suspects.is_empty() { READINGS_PER_CALL } else { 1 };
        if stub.show(Shown { monotonic, wall, readings_per_call }).is_err() {
            program.troubles.insert(UncontrolledAction::Call("clock_gettime"));
        }
    }

    /// Updates the blocks after a clock has moved. A thread in a traced wait stops before it runs, so its block can wait.
    pub(super) fn show_all_clocks(&mut self) {
        let awake = self.threads.iter().filter(|(_, thread)| !matches!(thread.state, State::Waiting(_)));
        for id in awake.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.show_clocks(id);
        }
    }

    /// The readings for which a call that reads a clock stands.
    pub(super) fn batch_of(&self, id: pid_t, call: &Registers) -> Batch {
        let offset = self.stub_of(id).and_then(|stub| call.instruction_pointer().checked_sub(stub.library));
        if offset.is_some_and(|offset| offset < LIBRARY_BYTES as u64) {
            Batch { count: (call.arguments[2] as u32).clamp(1, READINGS_PER_CALL), depths: call.arguments[3] }
        } else {
            Batch::single(call.stack_pointer())
        }
    }

    fn stub_of(&self, id: pid_t) -> Option<&Stub> {
        let thread = &self.threads[&id];
        self.programs[thread.program].stubs.get(&thread.process)
    }
}
