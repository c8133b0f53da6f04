//! Finds out whether this machine allows tracing.

use crate::host::{ProgramCommand, ProgramExit};
use std::io;

/// Runs a tiny program in virtual time. The error says what is missing and how to allow it.
pub fn check_tracing() -> Result<(), String> {
    let error = match run_tiny_program() {
        Ok(Some(ProgramExit::Code(0))) => return Ok(()),
        Ok(_) => io::ErrorKind::Other.into(),
        Err(error) => error,
    };
    let scope = std::fs::read_to_string("/proc/sys/kernel/yama/ptrace_scope").unwrap_or_default();
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let is_traced = status.lines().any(|it| it.strip_prefix("TracerPid:").is_some_and(|id| id.trim() != "0"));
    Err(match (error.kind(), scope.trim()) {
        (io::ErrorKind::Unsupported, _) if error.raw_os_error().is_none() => {
            "virtual time needs Linux on x86-64 or aarch64"
        }
        (_, "2") => {
            "Yama allows tracing only for root; `sysctl kernel.yama.ptrace_scope=1` allows it for all"
        }
        (_, "3") => "Yama forbids tracing until the next boot; set `kernel.yama.ptrace_scope` to 1 for that",
        _ if is_traced => "fencepost runs under a debugger, and so cannot trace programs itself",
        (io::ErrorKind::PermissionDenied, _) => {
            "tracing is forbidden; in a container, add `--cap-add SYS_PTRACE`"
        }
        _ => "tracing does not work, as under emulation; use a container for the machine's own processor",
    }
    .to_owned())
}

fn run_tiny_program() -> io::Result<Option<ProgramExit>> {
    let mut host = crate::in_virtual_time()?;
    let started = host.start_open(&ProgramCommand::new(&["/bin/sh", "-c", "echo"]), 0)?;
    host.settle(&mut || {})?;
    Ok(host.exit_of(started.program))
}
