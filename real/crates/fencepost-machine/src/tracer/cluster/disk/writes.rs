//! Saves the bytes that a call is about to overwrite or cut off.

use super::{Disk, FileId, id_of, link_to};
use crate::tracer::cluster::calls::OpenFile;
use crate::tracer::memory::{self, Message};
use crate::tracer::registers::Registers;
use crate::tracer::table::name_of;
use fencepost_disk::{Content, FileChanges};
use libc::pid_t;
use nix::fcntl::OFlag;
use nix::unistd::{Whence, lseek};
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::path::Path;

/// The most memory for the unsynced changes of a machine.
const MAX_SAVED_BYTES: u64 = 256 << 20;
/// The most that a pipe holds without privileges.
const PIPE_BYTES: u64 = 1 << 20;

/// A file before a call that may change its length.
#[derive(Debug)]
pub(super) struct Resize {
    file: FileId,
    old_length: u64,
    length: u64,
    cut_off: Vec<u8>,
}

/// The bytes of a regular file that a call is about to write.
pub(in crate::tracer::cluster) fn written_range(
    id: pid_t,
    call: &Registers,
    file: &OpenFile,
    flags: OFlag,
) -> nix::Result<Range<u64>> {
    // The calls that copy between files are often asked for more than there is.
    let copied = |source: usize, count: usize| {
        let source = fs::metadata(format!("/proc/{id}/fd/{}", call.int(source)));
        call.arguments[count].min(source.map_or(0, |it| it.len()).max(PIPE_BYTES))
    };
    let name = name_of(call.number);
    let (offset, count) = match name {
        "write" => (None, call.arguments[2]),
        "pwrite64" => (Some(call.arguments[3]), call.arguments[2]),
        "writev" => (None, Message::of_vector(id, call)?.length()),
        "pwritev" | "pwritev2" => {
            (Some(call.arguments[3]).filter(|it| *it != !0), Message::of_vector(id, call)?.length())
        }
        "sendfile" => (None, copied(1, 3)),
        "splice" | "copy_file_range" if call.arguments[3] == 0 => (None, copied(0, 4)),
        "splice" | "copy_file_range" => (Some(memory::word(id, call.arguments[3])?), copied(0, 4)),
        _ => return Ok(0..0),
    };
    let appends =
        flags.contains(OFlag::O_APPEND) || name == "pwritev2" && call.int(5) & libc::RWF_APPEND != 0;
    let start = match offset {
        _ if appends => file.status.st_size as u64,
        Some(offset) => offset,
        None => lseek(&*file.copy, 0, Whence::SeekCur)? as u64,
    };
    Ok(start..start.saturating_add(count))
}

impl Disk {
    /// Reads the part of a range that a file of this length has.
    fn old_bytes(&self, link: &Path, range: &Range<u64>, length: u64) -> io::Result<Vec<u8>> {
        let range = range.start.min(length)..range.end.min(length);
        if self.saved_bytes as u64 + (range.end - range.start) > MAX_SAVED_BYTES {
            return Err(io::Error::other(format!(
                "there are more than {} MiB of them",
                MAX_SAVED_BYTES >> 20
            )));
        }
        // The program's own descriptor may be for writing only.
        if range.is_empty() { Ok(Vec::new()) } else { File::open(link)?.read_range(range) }
    }

    /// Returns the record of a file, and the number for its next change.
    fn next_change(&mut self, file: FileId, old: &[u8]) -> (&mut FileChanges, u64) {
        self.changes += 1;
        self.saved_bytes += FileChanges::size_of_change(old.len());
        (self.unsynced.entry(file).or_default(), self.changes)
    }

    /// Records a write to a regular file before it happens.
    pub fn record_write(&mut self, call: &Registers, file: &OpenFile, range: Range<u64>) {
        let most = if name_of(call.number).contains("write") { u64::MAX } else { PIPE_BYTES };
        self.written = self.written.saturating_add(most.min(range.end - range.start));
        let (id, length) = ((file.status.st_dev, file.status.st_ino), file.status.st_size as u64);
        if let Err(error) = self.record_range(&link_to(&*file.copy), id, range, length) {
            self.gap = Some(error.to_string());
        }
    }

    pub(super) fn record_range(
        &mut self,
        link: &Path,
        file: FileId,
        range: Range<u64>,
        length: u64,
    ) -> io::Result<()> {
        if !self.mapped.contains(&file) && !range.is_empty() {
            let old = self.old_bytes(link, &range, length)?;
            let (changes, number) = self.next_change(file, &old);
            changes.record_write(number, range, old, length);
        }
        Ok(())
    }

    /// `None` if a power cut would have nothing to undo.
    pub(super) fn plan_resize(&self, link: &Path, length: u64) -> io::Result<Option<Resize>> {
        let status = link.metadata()?;
        let (file, old_length) = (id_of(&status), status.len());
        if !status.is_file() || file.0 != self.device || self.mapped.contains(&file) {
            return Ok(None);
        }
        let mut cut_off =
            self.old_bytes(link, &(length..if self.is_mild { length } else { u64::MAX }), old_length)?;
        cut_off.truncate(cut_off.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1));
        cut_off.shrink_to_fit();
        Ok(Some(Resize { file, old_length, length, cut_off }))
    }

    pub(super) fn record_resize(&mut self, Resize { file, old_length, length, cut_off }: Resize) {
        if self.is_mild {
            self.update(file, |changes| changes.record_durable_length(length));
        } else if length != old_length {
            let (changes, number) = self.next_change(file, &cut_off);
            changes.record_length(number, length, cut_off, old_length);
        }
    }
}
