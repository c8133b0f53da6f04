//! Ends a child process that takes too long, together with the processes that it has started.

use std::io;
use std::process::{Child, ExitStatus};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// Waits for the child. Returns `None` if it had to be killed.
pub fn wait(mut child: Child, limit: Duration) -> io::Result<Option<ExitStatus>> {
    let pid = child.id().to_string();
    let (waiting, ended) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        let watchdog = scope.spawn(move || {
            let is_late = ended.recv_timeout(limit) == Err(RecvTimeoutError::Timeout);
            if is_late {
                kill_with_descendants(&pid);
            }
            is_late
        });
        let status = child.wait();
        drop(waiting);
        let was_killed = watchdog.join().expect("the watchdog does not panic");
        status.map(|status| (!was_killed).then_some(status))
    })
}

/// A process group would be simpler, but Ctrl-C does not reach one that is in the background.
#[cfg(target_os = "linux")]
fn kill_with_descendants(pid: &str) {
    use nix::sys::signal::{Signal, kill};

    let children = crate::cost::children(pid);
    let process = nix::unistd::Pid::from_raw(pid.parse().expect("a process id is a number"));
    // It may have ended meanwhile.
    let _ = kill(process, Signal::SIGKILL);
    children.split_whitespace().for_each(kill_with_descendants);
}

/// Does nothing, so the process fails when it ends by itself.
#[cfg(not(target_os = "linux"))]
fn kill_with_descendants(_pid: &str) {}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use std::io::Read;
    use std::process::{Command, Stdio};

    #[test]
    fn a_late_child_is_killed_with_its_own_children_and_a_quick_one_is_not() {
        let shell =
            |script| Command::new("/bin/sh").args(["-c", script]).stdout(Stdio::piped()).spawn().unwrap();
        let mut late = shell("(echo begun; /bin/sleep 60; echo survived) & wait");
        let (mut output, mut rest) = (late.stdout.take().unwrap(), String::new());
        output.read_exact(&mut [0; 6]).unwrap();
        assert_eq!(wait(late, Duration::from_millis(200)).unwrap(), None);
        output.read_to_string(&mut rest).unwrap();
        assert_eq!(rest, "");
        assert_eq!(wait(shell("exit 3"), Duration::from_secs(60)).unwrap().unwrap().code(), Some(3));
    }
}
