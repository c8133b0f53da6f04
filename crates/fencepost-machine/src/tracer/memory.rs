//! Reads and writes the memory of a traced process.

use libc::pid_t;
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;
use std::io::{IoSlice, IoSliceMut};

const SECOND: i64 = 1_000_000_000;

/// Reads bytes at an address. Fails if the process has no memory there.
pub(super) fn read<const N: usize>(thread: pid_t, address: u64) -> nix::Result<[u8; N]> {
    let mut bytes = [0; N];
    read_into(thread, address, &mut bytes)?;
    Ok(bytes)
}

pub(super) fn read_into(thread: pid_t, address: u64, buffer: &mut [u8]) -> nix::Result<()> {
    let (base, len) = (address as usize, buffer.len());
    let read = process_vm_readv(
        Pid::from_raw(thread),
        &mut [IoSliceMut::new(buffer)],
        &[RemoteIoVec { base, len }],
    )?;
    if read == len { Ok(()) } else { Err(nix::errno::Errno::EFAULT) }
}

/// Writes bytes to an address at which the process itself can write.
pub(super) fn write(thread: pid_t, address: u64, bytes: &[u8]) -> nix::Result<()> {
    let remote = RemoteIoVec { base: address as usize, len: bytes.len() };
    process_vm_writev(Pid::from_raw(thread), &[IoSlice::new(bytes)], &[remote]).map(drop)
}

pub(super) fn word(thread: pid_t, address: u64) -> nix::Result<u64> {
    read(thread, address).map(u64::from_ne_bytes)
}

/// Reads a `timespec` in nanoseconds. The result is at most about 292 years.
pub(super) fn timespec(thread: pid_t, address: u64) -> nix::Result<i64> {
    read_time(thread, address, 1)
}

pub(super) fn timeval(thread: pid_t, address: u64) -> nix::Result<i64> {
    read_time(thread, address, 1000)
}

fn read_time(thread: pid_t, address: u64, unit: i64) -> nix::Result<i64> {
    let both: [u8; 16] = read(thread, address)?;
    let [seconds, fraction] = [0, 1].map(|word| i64::from_ne_bytes(both.as_chunks::<8>().0[word]));
    Ok(seconds.saturating_mul(SECOND).saturating_add(fraction.saturating_mul(unit)))
}

/// Writes a time as seconds and a fraction. `unit` is the unit of the fraction, in nanoseconds.
pub(super) fn write_time(thread: pid_t, address: u64, nanos: i64, unit: i64) -> nix::Result<()> {
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&nanos.div_euclid(SECOND).to_ne_bytes());
    bytes[8..].copy_from_slice(&(nanos.rem_euclid(SECOND) / unit).to_ne_bytes());
    write(thread, address, &bytes)
}
