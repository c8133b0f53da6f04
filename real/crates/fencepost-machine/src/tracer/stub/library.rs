//! Assembles the library of the stub, and installs it in a process.

#![allow(unsafe_code, reason = "the library is assembled into this program, which only copies its bytes")]

use super::{LIBRARY_BYTES, OWN_CALL, Stub};
use crate::tracer::clocks::{Clock, WALL_AT_START};
use crate::tracer::file_times::{OLD_AGE, SOURCE_FILES};
use crate::tracer::start::{AuxiliaryVector, VDSO};
use crate::tracer::{memory, registers};
use libc::pid_t;
use std::mem::offset_of;
use std::os::unix::fs::FileExt;

const SECOND: i64 = 1_000_000_000;
const BLOCK_BYTES: u64 = 48;
/// The offsets of the parts of the library: the code for `stat`, the values of [`settings`], and the free space.
pub(super) const STATUS: usize = 1024;
const SETTINGS: usize = 1472;
pub(super) const FREE_SPACE: usize = 1536;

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
    include_str!("library.s"),
    size = const LIBRARY_BYTES,
    status = const STATUS,
    settings = const SETTINGS,
    monotonic = const 0,
    wall = const 8,
    readings_per_call = const 16,
    readings = const 24,
    depths = const 32,
    monotonic_ids = const ids_of(Clock::Monotonic),
    wall_ids = const ids_of(Clock::Wall),
    own_call = const OWN_CALL,
    virtual_start = const WALL_AT_START / SECOND,
    old_time = const (WALL_AT_START - OLD_AGE) / SECOND,
    suffixes = const SOURCE_FILES.len(),
    stat_times = const offset_of!(libc::stat, st_atime),
    clock_gettime = const libc::SYS_clock_gettime,
    gettimeofday = const libc::SYS_gettimeofday,
    time = const libc::SYS_time,
    stat = const libc::SYS_stat,
    lstat = const libc::SYS_lstat,
    fstat = const libc::SYS_fstat,
    newfstatat = const libc::SYS_newfstatat,
    statx = const libc::SYS_statx,
);

unsafe extern "C" {
    #[link_name = "fencepost_vdso"]
    safe static LIBRARY: [u8; LIBRARY_BYTES];
}

/// The address of the block, the real start of the run in seconds, and a mask and a value for each of
/// [`SOURCE_FILES`]. These two are compared with the last four bytes of a name, as a big-endian number.
fn settings(block: u64, real_start: i64) -> Vec<u8> {
    let suffixes = SOURCE_FILES.iter().flat_map(|suffix| {
        let value = suffix.iter().fold(0, |value, byte| value << 8 | u32::from(*byte));
        [u32::MAX >> (32 - 8 * suffix.len()), value].map(u32::to_ne_bytes)
    });
    [block, (real_start / SECOND) as u64]
        .map(u64::to_ne_bytes)
        .concat()
        .into_iter()
        .chain(suffixes.flatten())
        .collect()
}

/// Returns `None` if the kernel has no vDSO, or does not let the tracer overwrite it.
pub(super) fn install(id: pid_t, vector: &AuxiliaryVector, real_start: i64) -> nix::Result<Option<Stub>> {
    let Some(entry) = vector.vdso else { return Ok(None) };
    let (place, block) = (memory::word(id, entry + 8)?, vector.end - BLOCK_BYTES);
    let (mut library, settings) = (LIBRARY, settings(block, real_start));
    library[SETTINGS..FREE_SPACE][..settings.len()].copy_from_slice(&settings);
    let written =
        Stub::open(id, place, block).and_then(|it| it.memory.write_all_at(&library, place).map(|()| it));
    let Ok(stub) = written else { return Ok(None) };
    memory::write(id, entry, &VDSO.to_ne_bytes())?;
    // Move the arguments and the vector down, to make room for the block. Nothing points at them yet.
    let mut stack = vec![0; (vector.end - vector.stack) as usize];
    memory::read_into(id, vector.stack, &mut stack)?;
    memory::write(id, vector.stack - BLOCK_BYTES, &stack)?;
    registers::set_stack_pointer(id, vector.stack - BLOCK_BYTES)?;
    Ok(Some(stub))
}
