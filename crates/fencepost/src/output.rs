//! Writes to standard output and standard error, in colour if they are terminals.

use crate::typed_command::as_typed;
use fencepost_explore::Exit;
use std::io::{ErrorKind, Write};

/// Standard output. Once the pipe is closed, nothing more is printed.
pub(crate) struct Output {
    stream: anstream::AutoStream<std::io::Stdout>,
    closed: bool,
}

impl Output {
    pub fn stdout() -> Output {
        Output { stream: anstream::AutoStream::auto(std::io::stdout()), closed: false }
    }

    /// Prints text for people. Suggested commands are adapted to how the user started fencepost.
    pub fn print(&mut self, text: &str) {
        self.print_data(&as_typed(text));
    }

    /// Prints text for other programs, unchanged. Exits if writing fails, for example on a full disk. A
    /// closed pipe (`| head`) is not an error.
    pub fn print_data(&mut self, text: &str) {
        if self.closed || text.is_empty() {
            return;
        }
        match self.stream.write_all(text.as_bytes()).and_then(|()| self.stream.flush()) {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::BrokenPipe => self.closed = true,
            Err(error) => unwritable(&error),
        }
    }

    pub fn is_closed(&self) -> bool {
        self.closed
    }
}

/// Ends the process, because its results cannot be printed.
pub(crate) fn unwritable(error: &std::io::Error) -> ! {
    print_stderr(&format!("error: standard output cannot be written: {error}\n"));
    print_stderr("  help: check the free space on the disk\n");
    std::process::exit(i32::from(Exit::Usage.code()))
}

pub(crate) fn colours_on_stderr() -> bool {
    anstream::AutoStream::choice(&std::io::stderr()) != anstream::ColorChoice::Never
}

/// Prints a message for people to standard error. Errors are ignored.
pub(crate) fn print_stderr(text: &str) {
    let _ = anstream::stderr().write_all(as_typed(text).as_bytes());
}
