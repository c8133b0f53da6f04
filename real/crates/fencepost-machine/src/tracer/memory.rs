//! Reads and writes the memory of a traced process.

use super::registers::Registers;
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
    let written = process_vm_writev(Pid::from_raw(thread), &[IoSlice::new(bytes)], &[remote])?;
    if written == bytes.len() { Ok(()) } else { Err(nix::errno::Errno::EFAULT) }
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

/// Reads a `timeval` whose microseconds may exceed a second.
pub(super) fn unnormalised_timeval(thread: pid_t, address: u64) -> nix::Result<i64> {
    let (seconds, micros) = (word(thread, address)? as i64, word(thread, address + 8)? as i64);
    let nanos = seconds.saturating_mul(SECOND).saturating_add(micros.saturating_mul(1_000));
    if seconds < 0 || micros < 0 { Err(nix::errno::Errno::EINVAL) } else { Ok(nanos) }
}

/// Reads seconds and a fraction with this unit in nanoseconds. Fails, as the kernel does, if either is out of range.
pub(super) fn read_time(thread: pid_t, address: u64, unit: i64) -> nix::Result<i64> {
    let both: [u8; 16] = read(thread, address)?;
    let [seconds, fraction] = [0, 1].map(|word| i64::from_ne_bytes(both.as_chunks::<8>().0[word]));
    if seconds < 0 || !(0..SECOND / unit).contains(&fraction) {
        return Err(nix::errno::Errno::EINVAL);
    }
    Ok(seconds.saturating_mul(SECOND).saturating_add(fraction * unit))
}

/// Encodes a time as seconds and a fraction. `unit` is the unit of the fraction, in nanoseconds.
pub(super) fn time_bytes(nanos: i64, unit: i64) -> [u8; 16] {
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&nanos.div_euclid(SECOND).to_ne_bytes());
    bytes[8..].copy_from_slice(&(nanos.rem_euclid(SECOND) / unit).to_ne_bytes());
    bytes
}

pub(super) fn write_time(thread: pid_t, address: u64, nanos: i64, unit: i64) -> nix::Result<()> {
    write(thread, address, &time_bytes(nanos, unit))
}

/// Reads a null-terminated path.
pub(super) fn text(thread: pid_t, address: u64) -> nix::Result<Vec<u8>> {
    // Read aligned blocks, because the page after the text may not be mapped.
    const BLOCK: u64 = 256;
    let mut text = Vec::new();
    while text.len() < libc::PATH_MAX as usize {
        let at = address + text.len() as u64;
        let mut block = vec![0; (BLOCK - at % BLOCK) as usize];
        read_into(thread, at, &mut block)?;
        text.extend(block.iter().take_while(|byte| **byte != 0));
        if block.contains(&0) {
            return Ok(text);
        }
    }
    Err(nix::errno::Errno::ENAMETOOLONG)
}

/// The parts of a message that a thread is about to send, each as an address and a length.
pub(super) struct Message {
    /// The destination; `None` for the socket's peer.
    pub name: Option<(u64, u64)>,
    buffers: Vec<(u64, u64)>,
}

impl Message {
    /// The first message of a call. It is empty if the data come from a file or a pipe.
    pub fn of(thread: pid_t, call: &Registers) -> nix::Result<Message> {
        let (name, buffers) = match call.number {
            libc::SYS_sendmsg | libc::SYS_sendmmsg => return Message::at(thread, call.arguments[1]),
            libc::SYS_writev => return Message::of_vector(thread, call),
            libc::SYS_sendto => (
                (call.arguments[4] != 0).then_some((call.arguments[4], call.arguments[5])),
                vec![(call.arguments[1], call.arguments[2])],
            ),
            libc::SYS_write => (None, vec![(call.arguments[1], call.arguments[2])]),
            _ => (None, Vec::new()),
        };
        Ok(Message { name, buffers })
    }

    /// Reads a `msghdr`.
    pub fn at(thread: pid_t, header: u64) -> nix::Result<Message> {
        let fields: [u8; 32] = read(thread, header)?;
        let [name, length, vector, count] =
            [0, 1, 2, 3].map(|it| u64::from_ne_bytes(fields.as_chunks().0[it]));
        let name = (name != 0 && length as u32 != 0).then_some((name, length));
        Ok(Message { name, buffers: buffers(thread, vector, count)? })
    }

    /// The buffers of `writev` or a similar call.
    pub fn of_vector(thread: pid_t, call: &Registers) -> nix::Result<Message> {
        Ok(Message { name: None, buffers: buffers(thread, call.arguments[1], call.arguments[2])? })
    }

    pub fn length(&self) -> u64 {
        self.buffers.iter().fold(0, |sum, (_, length)| sum.saturating_add(*length))
    }

    /// Keeps only the first buffer.
    pub fn first_buffer(mut self) -> Message {
        self.buffers.truncate(1);
        self
    }

    /// The content, up to `limit` bytes.
    pub fn bytes(&self, thread: pid_t, limit: u64) -> nix::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for (address, length) in &self.buffers {
            let start = bytes.len();
            bytes.resize(length.saturating_add(start as u64).min(limit) as usize, 0);
            read_into(thread, *address, &mut bytes[start..])?;
        }
        Ok(bytes)
    }
}

/// Reads an array of `iovec`.
fn buffers(thread: pid_t, vector: u64, count: u64) -> nix::Result<Vec<(u64, u64)>> {
    let at = |index: u64| Ok((word(thread, vector + 16 * index)?, word(thread, vector + 16 * index + 8)?));
    (0..count.min(libc::UIO_MAXIOV as u64)).map(at).collect()
}
