//! Emulates the time-stamp counter of x86-64. With `PR_SET_TSC`, an instruction that reads it raises SIGSEGV.

use super::clocks::Clock;
use super::{Tracer, memory, registers, sys};
use crate::seal::counter_file::FREQUENCY;
use libc::pid_t;

const RDTSC: [u8; 2] = [0x0f, 0x31];
const RDTSCP: [u8; 3] = [0x0f, 0x01, 0xf9];

/// The length of the instruction at which a thread has got SIGSEGV; `None` unless it reads the counter.
fn instruction_length(thread: pid_t) -> nix::Result<Option<usize>> {
    if sys::signal_code(thread)? != libc::SI_KERNEL {
        return Ok(None);
    }
    let address = registers::Registers::read(thread)?.instruction_pointer();
    let is_rdtsc = memory::read(thread, address) == Ok(RDTSC);
    let is_rdtscp = || memory::read(thread, address) == Ok(RDTSCP);
    Ok(if is_rdtsc { Some(RDTSC.len()) } else { is_rdtscp().then_some(RDTSCP.len()) })
}

impl Tracer {
    /// Whether a thread's SIGSEGV comes from reading the counter.
    pub(super) fn reads_counter(id: pid_t) -> nix::Result<bool> {
        Ok(instruction_length(id)?.is_some())
    }

    /// Completes the instruction that reads the counter, and resumes the thread.
    pub(super) fn answer_counter(&mut self, id: pid_t) -> nix::Result<bool> {
        let length = instruction_length(id)?;
        let nanos = self.read_clock(id, Clock::Monotonic) as u128;
        let by_clock = (nanos * u128::from(*FREQUENCY) / 1_000_000) as u64;
        let counter = &mut self.programs[self.threads[&id].program].counter;
        // Readings at the same instant rise by uneven steps, because entropy sources reject a steady counter.
        let step =
            16 + ((*counter ^ *counter >> 3).wrapping_pow(2).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 57);
        *counter = by_clock.max(*counter + step);
        let length = length.expect("the thread has stayed at the instruction");
        registers::finish_counter_reading(id, *counter, length as u64, length == RDTSCP.len())?;
        sys::resume(id, 0).map(|()| true)
    }
}
