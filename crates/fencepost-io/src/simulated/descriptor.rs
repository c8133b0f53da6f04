//! The system calls on an open file, with their errors.

use super::blocking::World;
use super::disk::{Access, Entry, SyncRequest};
use super::machine::{Call, Machine};
use fencepost_disk::{describe_failure, failed_write};
use std::io::{self, ErrorKind, SeekFrom};
use std::path::Path;
use std::sync::Arc;

/// The size of the largest file, which is held in memory.
const MAX_BYTES: u64 = 256 << 20;
const TOO_LARGE: &str =
    "a file has grown beyond 256 MiB, which a simulated disk cannot hold; make it smaller for tests";

#[derive(Clone, Debug)]
pub(super) struct Descriptor {
    entry: Entry,
    access: Access,
    path: Arc<Path>,
}

/// The error for a call that the options of `open` do not allow.
fn forbidden(machine: &Machine, code: i32) -> io::Error {
    if machine.is_harsh { io::Error::from_raw_os_error(code) } else { ErrorKind::PermissionDenied.into() }
}

impl Descriptor {
    pub fn open(machine: &Machine, path: &Path, access: Access) -> io::Result<Descriptor> {
        Ok(Descriptor { entry: machine.disk().open(path, access)?, access, path: path.into() })
    }

    fn length(&self, machine: &Machine) -> io::Result<u64> {
        Ok(machine.disk().content(self.entry)?.len() as u64)
    }

    pub fn read(&self, machine: &Machine, position: u64, most: usize) -> io::Result<Vec<u8>> {
        if !self.access.read {
            return Err(forbidden(machine, libc::EBADF));
        }
        let disk = machine.disk();
        let rest = disk.content(self.entry)?.get(position as usize..).unwrap_or_default();
        Ok(rest[..rest.len().min(most)].to_vec())
    }

    /// Fails unless the file may be changed up to `end`. `code` is the error for a file that is only for reading.
    fn check_change(&self, machine: &Machine, end: u64, code: i32) -> io::Result<()> {
        if !self.access.write && !self.access.append {
            return Err(forbidden(machine, code));
        } else if end > MAX_BYTES {
            machine.call(Call::NotSimulated(TOO_LARGE));
            return Err(ErrorKind::FileTooLarge.into());
        }
        Ok(())
    }

    pub fn write(
        &self,
        machine: &Machine,
        world: World<'_, '_>,
        position: &mut u64,
        bytes: &[u8],
    ) -> io::Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        let (start, count) =
            (if self.access.append { self.length(machine)? } else { *position }, bytes.len() as u64);
        self.check_change(machine, start.saturating_add(count), libc::EBADF)?;
        let mut disk = machine.disk();
        let (mut stored, mut result) = (count, Ok(()));
        if let Some(world) = world
            && world.disk_fails()
            && let Some(part) =
                failed_write(start..start + count, disk.content(self.entry)?.len() as u64, || world.random())
        {
            world.report_disk_error(|| describe_failure(&disk.name_of(self.entry, &self.path), Some(part)));
            (stored, result) = (part, Err(io::Error::from_raw_os_error(libc::EIO)));
        }
        *position = start + stored;
        disk.write(self.entry, start, &bytes[..stored as usize]).and(result)
    }

    pub fn set_length(&self, machine: &Machine, length: u64) -> io::Result<()> {
        self.check_change(machine, length, libc::EINVAL)?;
        machine.disk().set_length(self.entry, length)
    }

    pub fn seek(&self, machine: &Machine, position: u64, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(by) => position.checked_add_signed(by),
            SeekFrom::End(by) => self.length(machine)?.checked_add_signed(by),
        };
        position.ok_or(ErrorKind::InvalidInput.into())
    }

    pub fn begin_sync(&self, machine: &Machine) -> SyncRequest {
        machine.disk().begin_sync(self.entry, self.path.clone())
    }
}
