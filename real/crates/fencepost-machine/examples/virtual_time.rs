//! Runs one command in virtual time: `cargo run -p fencepost-machine --example virtual_time -- sleep 1000`.
//!
//! The command can reach only its own listeners. The exit code is that of the command.

use fencepost_machine::host::{Host, ProgramCommand, ProgramExit, StartedProgram, short_sleep};
use fencepost_model::StopFlag;
use std::io;
use std::process::ExitCode;
use std::time::Duration;

/// The number of short sleeps for which a program without a deadline may wait for the kernel's own timers, such
/// as those of TCP.
const PATIENCE: u32 = 20_000;

/// The real time for which a program may compute without waiting or printing.
const MAX_SILENCE: Duration = Duration::from_secs(120);

fn main() -> io::Result<ExitCode> {
    let words: Vec<_> = std::env::args_os().skip(1).collect();
    if words.is_empty() {
        return Err(io::Error::other("usage: virtual_time COMMAND [ARGUMENT...]"));
    }
    let mut host = fencepost_machine::in_virtual_time()?;
    let mut started = host.start_open(&ProgramCommand::new(&words), 1)?;
    let (program, mut idle) = (started.program, 0);
    host.refuse(program, true)?;
    while idle < PATIENCE {
        if !settle(&mut *host, &mut started)? {
            return Err(io::Error::other("the program computes for too long without waiting"));
        }
        // A program that has filled its pipe goes on without any time passing.
        if forward(&mut started) {
            continue;
        }
        match (host.exit_of(program), host.next_deadline(program)) {
            (Some(ProgramExit::Code(code)), _) => return Ok(ExitCode::from(code as u8)),
            (Some(ProgramExit::Signal(signal)), _) => return Ok(ExitCode::from(128 + signal as u8)),
            (None, Some(deadline)) => {
                idle = 0;
                host.advance(deadline);
                host.expire(program)?;
            }
            (None, None) => {
                idle += 1;
                short_sleep();
            }
        }
    }
    Err(io::Error::other("the program waits forever"))
}

/// Lets the program run until it waits. Returns false if it does not.
#[expect(clippy::disallowed_types, reason = "it only bounds the real time of the run")]
fn settle(host: &mut dyn Host, started: &mut StartedProgram) -> io::Result<bool> {
    let (stop, mut since) = (StopFlag::new(), std::time::Instant::now());
    host.stop_on(stop.clone());
    let settled = host.settle(&mut || {
        if forward(started) {
            since = std::time::Instant::now();
        } else if since.elapsed() > MAX_SILENCE {
            stop.raise();
        }
    });
    if stop.is_raised() { Ok(false) } else { settled }
}

/// Prints the program's output, and returns whether there was any.
fn forward(started: &mut StartedProgram) -> bool {
    use io::{Read, Write};
    let (mut output, mut errors) = (Vec::new(), Vec::new());
    // The pipes are non-blocking, so reading ends with an error while the program runs.
    let _ = (started.output.read_to_end(&mut output), started.errors.read_to_end(&mut errors));
    let _ = (io::stdout().write_all(&output), io::stdout().flush(), io::stderr().write_all(&errors));
    !output.is_empty() || !errors.is_empty()
}
