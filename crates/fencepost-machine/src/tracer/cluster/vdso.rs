//! Lets a process read its virtual clocks without a stop, on x86-64. Three of four stops would be such readings.
//!
//! The library of `vdso.s` overwrites the kernel's vDSO in each new process. It reads a block on the first stack,
//! which the tracer updates before a thread of the process runs at a new time.

use super::Step;
use crate::host::UncontrolledAction;
use crate::tracer::clocks::Clock;
use crate::tracer::memory;
use crate::tracer::registers::Registers;
use libc::pid_t;
use nix::errno::Errno;

/// The third argument of a system call that stands for [`READINGS_PER_CALL`] readings.
const MARK: u64 = 0x6665_6e63;
const READINGS_PER_CALL: u32 = 256;

/// The block of a process: the monotonic and the wall clock as `timespec`, the wall clock as `timeval`, and a byte
/// that counts the readings.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClockBlock {
    address: u64,
    /// The readings of both clocks that the block holds; `None` if it is new.
    shown: Option<[i64; 2]>,
}

/// The number of readings for which a call that reads a clock stands.
pub(super) fn readings_of(call: &Registers) -> u32 {
    if call.arguments[2] == MARK { READINGS_PER_CALL } else { 1 }
}

impl Step<'_> {
    /// Updates the block of a thread's process.
    pub(super) fn show_clocks(&mut self, id: pid_t) {
        let now @ [monotonic, wall] =
            [Clock::Monotonic, Clock::Wall].map(|it| self.tracer.read_clock(id, it));
        let Some(block) = self.life.clock_blocks.get_mut(&self.tracer.threads[&id].process) else { return };
        if block.shown == Some(now) {
            return;
        }
        let times = [(monotonic, 1), (wall, 1), (wall, 1_000)].map(|(at, unit)| memory::time_bytes(at, unit));
        match memory::write(id, block.address, times.as_flattened()) {
            Ok(()) => block.shown = Some(now),
            // The thread has ended.
            Err(Errno::ESRCH) => {}
            Err(_) => _ = self.program().troubles.insert(UncontrolledAction::Call("clock_gettime")),
        }
    }
}

#[cfg(target_arch = "x86_64")]
#[allow(unsafe_code, reason = "the library is assembled into this program, which only copies its bytes")]
mod library {
    use super::{ClockBlock, MARK, memory, pid_t};
    use crate::tracer::clocks::Clock;
    use crate::tracer::registers;
    use crate::tracer::start::{AuxiliaryVector, VDSO};
    use std::os::unix::fs::FileExt;

    /// The size of the library. Its last eight bytes are the address of the block.
    const SIZE: usize = 1024;
    const BLOCK_BYTES: u64 = 64;

    /// A bit for each id of this clock.
    const fn ids_of(clock: Clock) -> u32 {
        let (mut ids, mut id) = (0, 0);
        while id < 32 {
            ids |= (matches!(Clock::of(id), Some(it) if it as u8 == clock as u8) as u32) << id;
            id += 1;
        }
        ids
    }

    std::arch::global_asm!(
        include_str!("vdso.s"),
        size = const SIZE,
        mark = const MARK,
        monotonic = const 0,
        wall = const 16,
        timeval = const 32,
        readings = const 48,
        monotonic_ids = const ids_of(Clock::Monotonic),
        wall_ids = const ids_of(Clock::Wall),
        clock_gettime = const libc::SYS_clock_gettime,
        gettimeofday = const libc::SYS_gettimeofday,
        time = const libc::SYS_time,
    );

    unsafe extern "C" {
        #[link_name = "fencepost_vdso"]
        safe static LIBRARY: [u8; SIZE];
    }

    /// Installs the library in a process that has just executed a program. Returns `None` if the kernel does not
    /// allow that. The vDSO then stays hidden, and each reading is a system call.
    pub fn install(id: pid_t, vector: &AuxiliaryVector) -> nix::Result<Option<ClockBlock>> {
        let Some(entry) = vector.vdso else { return Ok(None) };
        let (place, address) = (memory::word(id, entry + 8)?, vector.end - BLOCK_BYTES);
        let library = [&LIBRARY[..SIZE - 8], &address.to_ne_bytes()].concat();
        let file = std::fs::File::options().write(true).open(format!("/proc/{id}/mem"));
        if file.and_then(|it| it.write_all_at(&library, place)).is_err() {
            return Ok(None);
        }
        memory::write(id, entry, &VDSO.to_ne_bytes())?;
        // Move the arguments and the vector down, to make room for the block. Nothing points at them yet.
        let mut stack = vec![0; (vector.end - vector.stack) as usize];
        memory::read_into(id, vector.stack, &mut stack)?;
        stack.extend([0; BLOCK_BYTES as usize]);
        memory::write(id, vector.stack - BLOCK_BYTES, &stack)?;
        registers::set_stack_pointer(id, vector.stack - BLOCK_BYTES)?;
        Ok(Some(ClockBlock { address, shown: None }))
    }
}

#[cfg(target_arch = "x86_64")]
pub(super) use library::install;

/// The vDSO of aarch64 also holds the code that returns from signal handlers, so it is only hidden.
#[cfg(not(target_arch = "x86_64"))]
pub(super) fn install(
    _: pid_t,
    _: &crate::tracer::start::AuxiliaryVector,
) -> nix::Result<Option<ClockBlock>> {
    Ok(None)
}
