//! Preempts a thread that spins on a variable, without any system call, until another thread changes it.
//!
//! Real time decides only when the tracer looks. A thread is preempted only if its registers repeat in each turn of its
//! loop, and always at the same instruction, so the run still repeats. Computations change their registers, and go on.

use super::Step;
use super::waits::Awaited;
use crate::tracer::memory;
use crate::tracer::sys::{self, Change};
use crate::tracer::thread::{State, Thread};
use fencepost_model::Span;
use libc::pid_t;
use std::ops::ControlFlow::{self, Break, Continue};
use std::time::Duration;

/// The processor time in a thread's own code, without a stop, before the first look.
const FIRST_LOOK: Duration = Duration::from_millis(300);
const TICKS_PER_CHECK: u32 = 8;
/// The instructions of one look. They have to cover three turns of the loop.
const SAMPLE: usize = 6_000;
/// The first pause takes a millisecond, and each further one twice as long. After these, the machine is busy.
const MAX_PAUSES: u32 = 10;
const SYSCALL: [u8; 2] = [0x0f, 0x05];

/// The general registers, beginning with the stack pointer and the instruction pointer.
type Snapshot = [u64; 17];

/// Decides when to look at a thread that runs without a stop. Each look comes after twice the time of the last.
#[derive(Default)]
pub(super) struct Watch {
    ticks: u32,
    looks: u32,
    /// The thread's processor time at the first check.
    began: Option<Duration>,
}

impl Watch {
    fn is_due(&mut self, thread: &Thread, first_look: Duration) -> bool {
        self.ticks += 1;
        if !self.ticks.is_multiple_of(TICKS_PER_CHECK) || !matches!(thread.state, State::Running) {
            return false;
        }
        let used = thread.processor_time().user;
        let is_due = used.saturating_sub(*self.began.get_or_insert(used)) >= first_look * (1 << self.looks);
        self.looks += u32::from(is_due);
        is_due
    }
}

impl Step<'_> {
    /// Counts a tick of the running thread. Breaks with its next change, or with `None` if it is parked.
    pub(super) fn preempt_if_stuck(
        &mut self,
        id: pid_t,
        watch: &mut Watch,
    ) -> nix::Result<ControlFlow<Option<Change>>> {
        let pauses = self.life.schedule.preemptions.get(&id).copied().unwrap_or(0);
        let first_look = if pauses == 0 { FIRST_LOOK } else { FIRST_LOOK / 16 };
        let is_due = self.tracer.threads.get(&id).is_some_and(|thread| watch.is_due(thread, first_look));
        if !is_due || pauses == MAX_PAUSES || sys::has_change(id) {
            return Ok(Continue(()));
        }
        match look(id) {
            Ok(Look::Stopped(change)) => Ok(Break(Some(change))),
            Ok(Look::Computes) => sys::resume(id, 0).map(Continue),
            Ok(Look::Spins) => {
                self.life.schedule.preemptions.insert(id, pauses + 1);
                self.park(id, None, Some(self.life.now + Span::from_millis(1 << pauses)), Awaited::Processor);
                Ok(Break(None))
            }
            // The thread is ending, which is its next change.
            Err(_) => Ok(Continue(())),
        }
    }
}

enum Look {
    /// The thread has come to a stop of its own.
    Stopped(Change),
    Computes,
    /// It now stands in the outermost function of its loop, where it is least likely to hold a mutex.
    Spins,
}

fn look(id: pid_t) -> nix::Result<Look> {
    sys::interrupt(id)?;
    let (mut expected, mut trace, mut place) = (Change::Trap, Vec::new(), None);
    while trace.len() < SAMPLE || place.is_some() && trace.len() < 2 * SAMPLE {
        if expected != Change::Trap {
            sys::single_step(id)?;
        }
        match sys::next_stop(id)? {
            change if change == expected => expected = Change::Signal(libc::SIGTRAP),
            change => return Ok(Look::Stopped(change)),
        }
        let Some(now) = snapshot(id)? else { break };
        if place == Some(now) {
            return Ok(Look::Spins);
        }
        trace.push(now);
        if trace.len() == SAMPLE && (1..=SAMPLE / 3).any(|turn| trace[turn..] == trace[..SAMPLE - turn]) {
            place = trace.iter().copied().max();
        }
    }
    Ok(Look::Computes)
}

/// `None` at a system call, over which no step may go because it could block.
fn snapshot(id: pid_t) -> nix::Result<Option<Snapshot>> {
    let it = sys::registers(id)?;
    let is_at_call = it.orig_rax as i64 >= 0 || memory::read(id, it.rip) == Ok(SYSCALL);
    Ok((!is_at_call).then_some([
        it.rsp, it.rip, it.rax, it.rbx, it.rcx, it.rdx, it.rsi, it.rdi, it.rbp, it.r8, it.r9, it.r10, it.r11,
        it.r12, it.r13, it.r14, it.r15,
    ]))
}
