//! Runs bash and Python programs under the tracer.

#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod cluster;
mod daemons;
mod faithful;
mod lifecycle;
mod network;
mod refused;
mod stub;

use fencepost_machine::host::{Host, ProgramCommand, ProgramExit, StartedProgram};
use std::io::Read;
use std::process::Command;
use std::sync::LazyLock;

/// The interpreter itself. `python3` may be a script of a version manager, whose children take virtual time.
static PYTHON: LazyLock<String> = LazyLock::new(|| {
    let asked = Command::new("python3").args(["-c", "import sys; print(sys.executable, end='')"]).output();
    String::from_utf8(asked.unwrap().stdout).unwrap()
});

fn tracer() -> Box<dyn Host> {
    fencepost_machine::in_virtual_time().unwrap()
}

fn python(script: &str) -> ProgramCommand {
    let script = format!("import os, signal, sys, time\nfrom socket import *\n{script}");
    ProgramCommand::new(&[PYTHON.as_str(), "-S", "-c", &script])
}

fn bash(script: &str) -> ProgramCommand {
    ProgramCommand::new(&["bash", "-c", script])
}

fn settle(host: &mut dyn Host) {
    assert!(host.settle(&mut || {}).unwrap());
}

/// Starts a program with an open network, and lets it run until it waits.
fn start(host: &mut dyn Host, command: &ProgramCommand) -> StartedProgram {
    let started = host.start_open(command, 1).unwrap();
    settle(host);
    started
}

/// Everything that the program has printed since the last call, followed by its errors.
fn printed(started: &mut StartedProgram) -> String {
    let mut bytes = Vec::new();
    // The pipes are non-blocking, so reading ends with an error while the program runs.
    let _ = started.output.read_to_end(&mut bytes);
    let _ = started.errors.read_to_end(&mut bytes);
    String::from_utf8(bytes).unwrap()
}

/// Lets time pass until the program has succeeded, and returns what it has printed.
fn finish(host: &mut dyn Host, started: &mut StartedProgram) -> String {
    settle(host);
    while let (None, Some(at)) = (host.exit_of(started.program), host.next_deadline(started.program)) {
        host.advance(at);
        host.expire(started.program).unwrap();
        settle(host);
    }
    let text = printed(started);
    assert_eq!(host.exit_of(started.program), Some(ProgramExit::Code(0)), "{text}");
    text
}

fn output_of(script: &str) -> String {
    let host = &mut *tracer();
    let mut started = start(host, &python(script));
    finish(host, &mut started)
}
