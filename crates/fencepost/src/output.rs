//! Writes to standard output and standard error, in colour if they are terminals. Everything is escaped
//! here, because almost any output may contain text of the user's.

use crate::typed_command::{as_typed, folded, program};
use fencepost_report::inert::{for_programs, for_terminal};
use fencepost_sweep::Exit;
use std::io::{ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use terminal_size::terminal_size_of;

/// Whether the reader of standard output has closed the pipe. Nothing more is printed then.
static IS_CLOSED: AtomicBool = AtomicBool::new(false);

/// Prints text for people. Suggested commands are adapted to how the user started fencepost.
pub(crate) fn print(text: &str) {
    let text = as_typed(text);
    let text = for_terminal(&text);
    match terminal_size_of(std::io::stdout()) {
        Some((width, _)) => write_stdout(&folded(&text, program(), width.0.into())),
        None => write_stdout(&text),
    }
}

/// Prints a document for other programs, or GitHub annotations.
pub(crate) fn print_data(text: &str) {
    write_stdout(&for_programs(text));
}

/// Exits if writing fails, for example on a full disk. A closed pipe (`| head`) is not an error.
fn write_stdout(text: &str) {
    if is_stdout_closed() || text.is_empty() {
        return;
    }
    let mut stdout = anstream::stdout();
    match stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()) {
        Ok(()) => {}
        Err(error) if error.kind() == ErrorKind::BrokenPipe => IS_CLOSED.store(true, Ordering::Relaxed),
        Err(error) => unwritable(&error),
    }
}

pub(crate) fn is_stdout_closed() -> bool {
    IS_CLOSED.load(Ordering::Relaxed)
}

/// Ends the process, because its results cannot be printed.
pub(crate) fn unwritable(error: &std::io::Error) -> ! {
    print_stderr(&format!("error: standard output cannot be written: {error}\n"));
    print_stderr("  help: check the free space on the disk\n");
    std::process::exit(i32::from(Exit::Usage.code()))
}

/// The number of columns for tables and diagrams.
pub(crate) fn terminal_width() -> usize {
    let terminal = terminal_size_of(std::io::stdout()).map(|(width, _)| usize::from(width.0));
    fencepost_report::width::of_columns(std::env::var("COLUMNS").ok().as_deref(), terminal)
}

/// The number of lines above a progress bar that stay on the screen.
pub(crate) fn lines_above_progress() -> usize {
    terminal_size_of(std::io::stderr())
        .map_or(usize::MAX, |(_, height)| usize::from(height.0).saturating_sub(2))
}

pub(crate) fn colours_on_stderr() -> bool {
    anstream::AutoStream::choice(&std::io::stderr()) != anstream::ColorChoice::Never
}

/// Text for people, for a library that writes it to standard error itself.
pub(crate) fn for_stderr(text: &str) -> String {
    let text = for_terminal(&as_typed(text));
    if colours_on_stderr() { text } else { anstream::adapter::strip_str(&text).to_string() }
}

/// Prints a message for people to standard error. Errors are ignored.
pub(crate) fn print_stderr(text: &str) {
    let _ = anstream::stderr().write_all(for_terminal(&as_typed(text)).as_bytes());
}
