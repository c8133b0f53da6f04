//! The bytes of a file, wherever they are kept.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;

/// The unit that a disk writes atomically.
pub(crate) const SECTOR: u64 = 512;
/// The unit in which the kernel caches a file and writes it back.
pub(crate) const BLOCK: u64 = 4096;

pub trait Content {
    fn length(&self) -> io::Result<u64>;

    fn set_length(&mut self, length: u64) -> io::Result<()>;

    /// The range must lie within the file.
    fn read_range(&mut self, range: Range<u64>) -> io::Result<Vec<u8>>;

    /// Extends the file if necessary.
    fn write_from(&mut self, start: u64, bytes: &[u8]) -> io::Result<()>;
}

impl Content for Vec<u8> {
    fn length(&self) -> io::Result<u64> {
        Ok(self.len() as u64)
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        self.resize(length as usize, 0);
        Ok(())
    }

    fn read_range(&mut self, range: Range<u64>) -> io::Result<Vec<u8>> {
        Ok(self[range.start as usize..range.end as usize].to_vec())
    }

    fn write_from(&mut self, start: u64, bytes: &[u8]) -> io::Result<()> {
        let range = start as usize..start as usize + bytes.len();
        self.resize(self.len().max(range.end), 0);
        self[range].copy_from_slice(bytes);
        Ok(())
    }
}

impl Content for File {
    fn length(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn read_range(&mut self, range: Range<u64>) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; (range.end - range.start) as usize];
        self.seek(SeekFrom::Start(range.start))?;
        self.read_exact(&mut bytes).map(|()| bytes)
    }

    fn write_from(&mut self, start: u64, bytes: &[u8]) -> io::Result<()> {
        self.seek(SeekFrom::Start(start))?;
        self.write_all(bytes)
    }
}

/// Splits a range at the multiples of `unit`.
pub(crate) fn pieces(Range { start, end }: Range<u64>, unit: u64) -> impl Iterator<Item = Range<u64>> {
    let all =
        (start / unit..end.div_ceil(unit)).map(move |it| start.max(it * unit)..end.min((it + 1) * unit));
    all.filter(|piece| !piece.is_empty())
}
