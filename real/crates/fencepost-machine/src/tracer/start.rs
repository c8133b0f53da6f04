//! Starts programs, follows their new threads and processes, and handles their end.

use super::filter::FilterOptions;
use super::launch::Launch;
use super::network::{Network, Reach};
use super::program::Program;
use super::registers::Registers;
use super::sys::{self, Change};
use super::thread::{State, Thread};
use super::{ProgramCommand, ProgramId, StartedProgram, Tracer, memory};
use crate::host::{Host, output_pipe};
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpgid};
use std::io;

/// Entries of the auxiliary vector that the kernel gives to a program (`linux/auxvec.h`).
pub(super) const VDSO: u64 = 33;
const RANDOM: u64 = 25;
/// The type of auxiliary vector entry that programs skip (`AT_IGNORE`).
const IGNORE: u64 = 1;
/// The smallest size of a page.
const PAGE: u64 = 4096;

/// Addresses on the stack of a process that has just executed a program.
#[cfg_attr(not(target_arch = "x86_64"), expect(dead_code, reason = "only x86-64 gets a vDSO of the tracer"))]
pub(super) struct AuxiliaryVector {
    /// The stack pointer.
    pub stack: u64,
    /// The entry of the hidden vDSO; `None` if the kernel has none.
    pub vdso: Option<u64>,
    /// The address after the last entry.
    pub end: u64,
}

impl Tracer {
    /// Starts a server, or a program that can reach only some ports.
    pub(super) fn spawn_closed(
        &mut self,
        command: &ProgramCommand,
        reach: Reach,
    ) -> io::Result<StartedProgram> {
        // Reserve machine number 0 for Redis, so that programs get the same clocks and random numbers with
        // real Redis and with the model.
        let machine = self.next_machine.unwrap_or(usize::from(!reach.is_server()));
        let started = self.spawn(command, machine, reach)?;
        self.next_machine = Some(machine + 1);
        Ok(started)
    }

    /// Starts a program. It does nothing until [`Host::settle`] is called.
    ///
    /// Fails if the program cannot be executed, or if this machine does not allow tracing.
    pub(super) fn spawn(
        &mut self,
        command: &ProgramCommand,
        machine: usize,
        reach: Reach,
    ) -> io::Result<StartedProgram> {
        let ((output, write_output), (errors, write_errors)) = (output_pipe()?, output_pipe()?);
        let options = if reach.is_server() { FilterOptions::Server } else { FilterOptions::Program };
        let files = self.server_files.as_ref().filter(|_| reach.is_server()).unwrap_or(&self.files).clone();
        let data_folder =
            command.folder.as_ref().filter(|_| reach.is_server()).map(std::fs::canonicalize).transpose()?;
        let (pipes, network) = ((write_output, write_errors), Network::new(reach)?);
        let root = sys::start(&Launch::new(command, pipes, options, &files)?)?;
        let mut program = Program::new(root, machine, network, files);
        program.data_folder = data_folder;
        program.clocks.step(self.wall_step);
        Ok(StartedProgram { program: ProgramId(self.add_program(program)), output, errors })
    }

    /// Returns the index of the program.
    pub(super) fn add_program(&mut self, program: Program) -> usize {
        let (number, root) = (self.programs.len(), program.root);
        self.programs.push(program);
        self.live.insert(number);
        self.add_thread(root, number, root);
        number
    }

    /// Kills a program, waits until its threads are gone, and drops everything but its exit and troubles.
    pub(super) fn remove_program(&mut self, id: ProgramId) -> nix::Result<()> {
        if !self.live.contains(&id.0) {
            return Ok(());
        }
        self.kill(id);
        while self.threads_of(id).next().is_some() {
            match sys::next_change(true) {
                Ok(Some((thread, change))) => {
                    if let Some(thread) = self.threads.get(&thread) {
                        self.programs[thread.program].is_woken = true;
                    }
                    self.handle_change(thread, change)?;
                    if change == Change::Cloned {
                        self.kill(id);
                    }
                }
                // A thread that died before its clone event was handled has no exit left to report.
                Ok(None) | Err(Errno::ECHILD) => {
                    self.threads.retain(|_, it| it.program != id.0 || it.exists())
                }
                Err(error) => return Err(error),
            }
        }
        let old = std::mem::take(&mut self.programs[id.0]);
        // Kill children whose parent died before it could report the fork.
        for child in self.unassigned_threads.iter().map(|child| Pid::from_raw(*child)) {
            if getpgid(Some(child)) == Ok(Pid::from_raw(old.root)) {
                let _ = kill(child, Signal::SIGKILL);
            }
        }
        self.timers.remove(|process| old.contains(process));
        self.socket_files.forget(id.0);
        self.live.remove(&id.0);
        (self.programs[id.0].ended, self.programs[id.0].troubles) = (old.ended, old.troubles);
        Ok(())
    }

    fn add_thread(&mut self, id: pid_t, program: usize, process: pid_t) {
        let number = self.programs[program].threads;
        self.programs[program].threads += 1;
        self.threads.insert(id, Thread::new(id, program, process, number));
    }

    /// Records the thread or process that a thread has started, and returns it.
    pub(super) fn add_child(&mut self, id: pid_t) -> nix::Result<pid_t> {
        let child = sys::related_thread(id)?;
        let (program, process) = (self.threads[&id].program, self.threads[&id].process);
        let own_process = if is_thread_of(child, process) { process } else { child };
        self.add_thread(child, program, own_process);
        if own_process != process {
            self.programs[program].add_child(process, child);
            self.inherit_stub(process, child);
        }
        Ok(child)
    }

    /// Handles the start of another thread or process.
    pub(super) fn handle_clone(&mut self, id: pid_t) -> nix::Result<bool> {
        let child = self.add_child(id)?;
        if let Some(place) = self.unassigned_threads.iter().position(|thread| *thread == child) {
            self.unassigned_threads.remove(place);
            sys::resume(child, 0)?;
        }
        sys::resume(id, 0).map(|()| true)
    }

    /// Handles a process that now executes another program. All its other threads are gone.
    pub(super) fn handle_exec(&mut self, id: pid_t) -> nix::Result<bool> {
        let former = sys::related_thread(id)?;
        let (program, process) = (self.threads[&id].program, self.threads[&id].process);
        self.threads.retain(|other, thread| *other == id || thread.process != process);
        if former != id {
            self.add_thread(id, program, process);
        }
        self.threads.get_mut(&id).expect("a stopped thread is known to the tracer").state = State::Running;
        self.timers.handle_exec(process);
        self.programs[program].ending.networked.remove(&process);
        let registers = Registers::read(id)?;
        let random = self.programs[program].random_bytes(16);
        self.install_stub(id, &edit_auxiliary_vector(id, &registers, &random)?)?;
        sys::resume(id, 0).map(|()| true)
    }
}

impl Drop for Tracer {
    /// Kills everything that still runs, and waits until it is gone.
    fn drop(&mut self) {
        for program in std::mem::take(&mut self.live) {
            self.kill(ProgramId(program));
            self.socket_files.forget(program);
        }
        for thread in &self.unassigned_threads {
            let _ = kill(Pid::from_raw(*thread), Signal::SIGKILL);
        }
        while self.reaps_all
            && let Ok(change) = sys::next_change(true)
        {
            if let Some((id, change)) = change
                && !matches!(change, Change::Ended(_))
            {
                // Kill this process too: it may have been forked just as the others were killed.
                let _ = kill(Pid::from_raw(id), Signal::SIGKILL);
            }
        }
    }
}

fn is_thread_of(id: pid_t, process: pid_t) -> bool {
    std::path::Path::new(&format!("/proc/{process}/task/{id}")).exists()
}

/// Hides the kernel's vDSO from a new process, and makes its `AT_RANDOM` bytes deterministic.
///
/// From the stack pointer upwards, the stack holds `argc`, the null-terminated `argv` and `envp`, and the
/// type-value pairs of the auxiliary vector.
fn edit_auxiliary_vector(id: pid_t, registers: &Registers, random: &[u8]) -> nix::Result<AuxiliaryVector> {
    let arguments = memory::word(id, registers.stack_pointer())?;
    let mut place = registers.stack_pointer() + 8 * (arguments + 2);
    // Read the pointers up to the end of each page at once, because the next page may not be mapped.
    place = loop {
        let mut pointers = vec![0; (PAGE - place % PAGE) as usize];
        memory::read_into(id, place, &mut pointers)?;
        match pointers.chunks(8).position(|pointer| pointer == [0; 8]) {
            Some(index) => break place + 8 * (index as u64 + 1),
            None => place += pointers.len() as u64,
        }
    };
    let mut vdso = None;
    loop {
        match memory::word(id, place)? {
            0 => return Ok(AuxiliaryVector { stack: registers.stack_pointer(), vdso, end: place + 16 }),
            VDSO => memory::write(id, *vdso.insert(place), &IGNORE.to_ne_bytes())?,
            RANDOM => memory::write(id, memory::word(id, place + 8)?, random)?,
            _ => {}
        }
        place += 16;
    }
}
