//! Decides when a program has ended.
//!
//! A daemon does its work after its first process has exited. So a program whose first process has succeeded
//! goes on while another of its processes is at work. Other processes that stay behind do not count.

use super::registers::Registers;
use super::socket_timeouts::socket;
use super::thread::{State, Thread};
use super::{Tracer, memory};
use crate::host::{ProgramExit, ProgramId};
use libc::pid_t;
use nix::unistd::{Pid, getsid};
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(super) struct Ending {
    /// The processes that have connected to an internet address or bound one, or are forks of such a process.
    pub networked: BTreeSet<pid_t>,
    /// The process that has taken the place of the first one; `None` if there is none.
    pub successor: Option<pid_t>,
    /// Whether the first process has succeeded.
    has_succeeded: bool,
}

impl Tracer {
    /// Records that a process uses the network, if this call shows it.
    pub(super) fn note_network_use(&mut self, id: pid_t, call: &Registers) {
        if matches!(call.number, libc::SYS_connect | libc::SYS_bind)
            && let Ok(family) = memory::read(id, call.arguments[1]).map(u16::from_ne_bytes)
            && matches!(i32::from(family), libc::AF_INET | libc::AF_INET6)
        {
            let thread = &self.threads[&id];
            self.programs[thread.program].ending.networked.insert(thread.process);
        }
    }

    pub(super) fn handle_exit(&mut self, id: pid_t, status: i32) {
        self.unassigned_threads.retain(|thread| *thread != id);
        let Some(thread) = self.threads.remove(&id) else { return };
        let is_last = self.threads_of(ProgramId(thread.program)).next().is_none();
        let program = &mut self.programs[thread.program];
        if id == thread.process {
            program.remove_process(id);
            self.timers.handle_exit(id, program);
        }
        if id == program.main_process() && program.ended.is_none() {
            match status {
                _ if libc::WIFSIGNALED(status) => {
                    program.ended = Some(ProgramExit::Signal(libc::WTERMSIG(status)))
                }
                0 => program.ending.has_succeeded = true,
                _ => program.ended = Some(ProgramExit::Code(libc::WEXITSTATUS(status))),
            }
        }
        if is_last && program.ending.has_succeeded {
            program.ended.get_or_insert(ProgramExit::Code(0));
        }
    }

    /// Ends the programs that have no process at work. All threads must be blocked.
    pub(super) fn end_finished_programs(&mut self) {
        for number in self.live.iter().copied() {
            if self.programs[number].ended.is_some() || !self.programs[number].ending.has_succeeded {
                continue;
            }
            let workers = self.threads_of(ProgramId(number)).filter(|thread| self.is_at_work(thread));
            let successor = workers.min_by_key(|thread| thread.number).map(|thread| thread.process);
            self.programs[number].ending.successor = successor;
            self.programs[number].ended = successor.is_none().then_some(ProgramExit::Code(0));
        }
    }

    /// Whether the thread waits for the network, or belongs to a daemon or a network client and waits for time.
    fn is_at_work(&self, thread: &Thread) -> bool {
        let program = &self.programs[thread.program];
        let is_networked = program.ending.networked.contains(&thread.process);
        if thread.deadline().is_some() || self.timers.is_armed_in(thread.process) {
            let session = getsid(Some(Pid::from_raw(thread.process)));
            return is_networked || (session != getsid(None) && session != Ok(Pid::from_raw(program.root)));
        }
        match &thread.state {
            State::Held(..) => true,
            State::Waiting(wait) => is_networked && wait.entered.number != libc::SYS_futex,
            _ => {
                is_networked && thread.blocked_read().is_some_and(|file| socket(thread.process, file).is_ok())
            }
        }
    }
}
