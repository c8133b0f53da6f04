//! Reads the output of a program line by line.

use fencepost_machine::host::Host;
use std::io::{self, Read};

/// A pipe that holds this many bytes may be full, and may be blocking the program.
const FULL_PIPE_BYTES: usize = 32 * 1024;
/// After filling its output pipe this many times in a row, a program is considered to print endlessly.
const MAX_FULL_PIPES: usize = 4096;

/// Output lines longer than this many bytes are split.
const MAX_LINE_BYTES: usize = 4096;
/// The most output that is kept in memory, in bytes.
pub const MAX_OUTPUT_BYTES: usize = 100 * MAX_LINE_BYTES;

/// The output of a program, split into lines.
#[derive(Debug)]
pub struct ProgramOutput {
    streams: [std::fs::File; 2],
    partial: [Vec<u8>; 2],
    /// Lines that have not been consumed yet.
    lines: Vec<String>,
    kept: usize,
    /// Whether lines were dropped, because the program printed too much without waiting.
    pub is_truncated: bool,
}

/// Lets all programs work until they wait, and empties their pipes meanwhile. Returns false if one of them
/// works or prints for too long.
pub fn settle<'a>(
    host: &mut dyn Host,
    outputs: impl Iterator<Item = &'a mut ProgramOutput>,
) -> io::Result<bool> {
    let mut outputs: Vec<_> = outputs.collect();
    let mut drain = || outputs.iter_mut().map(|output| output.drain()).max().unwrap_or(0);
    for _ in 0..MAX_FULL_PIPES {
        if !host.settle(&mut || _ = drain())? {
            return Ok(false);
        }
        if drain() < FULL_PIPE_BYTES {
            return Ok(true);
        }
    }
    Ok(false)
}

impl ProgramOutput {
    pub fn new(output: std::fs::File, errors: std::fs::File) -> ProgramOutput {
        ProgramOutput {
            streams: [output, errors],
            partial: [Vec::new(), Vec::new()],
            lines: Vec::new(),
            kept: 0,
            is_truncated: false,
        }
    }

    /// Empties the pipes, so that the program does not block while it writes. Returns the number of
    /// bytes in the fuller pipe.
    pub fn drain(&mut self) -> usize {
        let (mut buffer, mut most) = ([0; MAX_LINE_BYTES], 0);
        for (stream, partial) in self.streams.iter_mut().zip(&mut self.partial) {
            let mut length = 0;
            while let Ok(read @ 1..) = stream.read(&mut buffer) {
                length += read;
                for byte in &buffer[..read] {
                    if *byte == b'\n' || partial.len() == MAX_LINE_BYTES {
                        let line = String::from_utf8_lossy(partial).trim_end().to_owned();
                        partial.clear();
                        self.kept += line.len() + 1;
                        if self.kept < MAX_OUTPUT_BYTES {
                            self.lines.push(line);
                        } else {
                            self.is_truncated = true;
                        }
                    }
                    if *byte != b'\n' {
                        partial.push(*byte);
                    }
                }
            }
            most = most.max(length);
        }
        most
    }

    pub fn take(&mut self) -> Vec<String> {
        self.drain();
        self.kept = 0;
        std::mem::take(&mut self.lines)
    }

    /// Like [`take`](ProgramOutput::take), but includes the text after the last line break.
    pub fn take_all(&mut self) -> Vec<String> {
        let mut lines = self.take();
        for partial in &mut self.partial {
            if !partial.is_empty() {
                lines.push(String::from_utf8_lossy(&std::mem::take(partial)).into_owned());
            }
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Seek, Write};

    fn printed(text: &str) -> Vec<String> {
        let mut file = tempfile::tempfile().expect("a temporary file can be created");
        file.write_all(text.as_bytes()).expect("the file is writable");
        file.rewind().expect("the file is seekable");
        let nothing = tempfile::tempfile().expect("a temporary file can be created");
        ProgramOutput::new(file, nothing).take_all()
    }

    #[test]
    fn a_long_line_is_split_and_loses_nothing() {
        let long: String = ('a'..='z').cycle().take(2 * MAX_LINE_BYTES + 3).collect();
        let lines = printed(&format!("first\n{long}\nlast"));
        assert_eq!(
            lines.iter().map(String::len).collect::<Vec<_>>(),
            [5, MAX_LINE_BYTES, MAX_LINE_BYTES, 3, 4]
        );
        assert_eq!(lines[1..4].concat(), long);
        assert_eq!(printed(&long[..MAX_LINE_BYTES]).len(), 1);
    }
}
