//! Opens the files of a history, so that each can be read several times.

use fencepost_report::history::display_name;
use fencepost_sweep::Refused;
use fencepost_sweep::text_stream::{decoded, unpacked};
use std::fs::{self, File};
use std::io::{self, Read, Seek, Write, stdin};

/// The most bytes of a pipe that are kept in a temporary file.
const MAX_COPY: u64 = 4 << 30;

pub(super) struct Input {
    name: String,
    /// `None` for a regular file, which is opened again for each reading.
    stream: Option<Stream>,
}

/// A pipe or a device, with a copy of what was read from it.
struct Stream {
    source: Box<dyn Read>,
    /// `None` if the copy could not be written. That matters only if the stream has to be read again.
    copy: Option<File>,
    /// The number of bytes that were taken from the source, and that the current reading has got.
    taken: u64,
    position: u64,
}

impl Input {
    pub fn open(name: &str) -> Result<Input, Refused> {
        if name == "-" {
            return Ok(Input::stream(name, Box::new(stdin())));
        }
        let file = File::open(name).map_err(|error| unreadable(name, error))?;
        Ok(match file.metadata().is_ok_and(|metadata| metadata.is_file()) {
            true => Input { name: name.to_owned(), stream: None },
            false => Input::stream(name, Box::new(file)),
        })
    }

    pub fn stream(name: &str, source: Box<dyn Read>) -> Input {
        let stream = Stream { source, copy: tempfile::tempfile().ok(), taken: 0, position: 0 };
        Input { name: name.to_owned(), stream: Some(stream) }
    }

    /// Returns the text from its start, in UTF-8.
    pub fn text(&mut self) -> Result<Box<dyn Read + '_>, Refused> {
        let cannot = |error| unreadable(&self.name, error);
        let Some(stream) = &mut self.stream else {
            return Ok(Box::new(File::open(&self.name).and_then(unpacked).map(decoded).map_err(cannot)?));
        };
        if stream.taken > 0 && stream.copy.as_mut().is_none_or(|copy| copy.rewind().is_err()) {
            let name = display_name(&self.name);
            let message = format!("{name} has to be read again, and no temporary file could hold it");
            return Err(Refused::bad(message, "save the history in a file, and check that"));
        }
        stream.position = 0;
        Ok(Box::new(unpacked(stream).map(decoded).map_err(cannot)?))
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = match &mut self.copy {
            Some(copy) if self.position < self.taken => copy.read(buffer)?,
            copy => {
                let read = self.source.read(buffer)?;
                self.taken += read as u64;
                copy.take_if(|copy| self.taken > MAX_COPY || copy.write_all(&buffer[..read]).is_err());
                read
            }
        };
        self.position += read as u64;
        Ok(read)
    }
}

/// Fails if a file is named twice, because each of its events would then happen twice.
pub(super) fn check_distinct(files: &[String]) -> Result<(), Refused> {
    let mut seen = std::collections::BTreeSet::new();
    match files.iter().find(|file| !seen.insert(fs::canonicalize(file).unwrap_or_else(|_| file.into()))) {
        Some(file) => {
            Err(Refused::bad(format!("{} is named twice", display_name(file)), "name each file once"))
        }
        None => Ok(()),
    }
}

fn unreadable(name: &str, error: io::Error) -> Refused {
    Refused::unreadable(name, error, "give a file, or `-` for standard input")
}
