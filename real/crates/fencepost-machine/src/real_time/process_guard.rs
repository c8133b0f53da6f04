//! A small shell that kills a program if fencepost is killed and cannot do so itself.

use super::processes::MARKER_VARIABLE;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// Waits for the end of its input, which means that fencepost has exited. Then kills the program's process
/// group, even if stopped, and on Linux also processes that left the group.
const SCRIPT: &str = r#"
read -r _
kill -9 "-$1"
grep -slF "$2" /proc/[0-9]*/environ | while IFS=/ read -r _ _ process _; do kill -9 "$process"; done
"#;

#[derive(Debug)]
pub(super) struct ProcessGuard(Child);

impl ProcessGuard {
    /// Starts a shell that kills `program`'s process group if fencepost dies. If the shell cannot be started,
    /// kills the program at once. `marker` is the value of [`MARKER_VARIABLE`] in the program's environment.
    pub fn of(program: &mut Child, marker: &str) -> io::Result<ProcessGuard> {
        let mut shell = Command::new("sh");
        let (group, marker) = (program.id().to_string(), format!("{MARKER_VARIABLE}={marker}"));
        shell.args(["-c", SCRIPT, "fencepost-guard", &group, &marker]);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        let guard = shell.spawn().map(ProcessGuard);
        if guard.is_err() {
            let _ = program.kill().and_then(|()| program.wait());
        }
        guard
    }
}

impl Drop for ProcessGuard {
    /// Kills the guard, because the id of the finished program's process group may soon be reused.
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}
