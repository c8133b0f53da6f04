//! Tests that `fencepost try` leaves no process and no file behind, however it ends and whatever the
//! program under test does. Ports need no test of their own: they close with their process.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{BINARY, env_number, sleep_millis};
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// Overrides how many runs the test aborts: `FENCEPOST_ABORTED_ROUNDS=1000 cargo test aborted -- --ignored`.
const ROUNDS: &str = "FENCEPOST_ABORTED_ROUNDS";

/// An environment variable that marks all processes of one aborted run, so that survivors can be found.
const MARK: &str = "FENCEPOST_ABORTED_ROUND";

/// Shell scripts that are hard to end: one ignores signals, one starts processes that leave their
/// session, and one prints without end. The last one is an ordinary program with a lock.
const PROGRAMS: [&str; 4] = [
    "trap '' TERM INT HUP; while :; do sleep 1; done",
    "setsid sleep 1000 & setsid sh -c 'sleep 1000 & sleep 1000' & sleep 1000",
    "yes",
    "exec \"$0\" worker",
];

/// The signal sequences that stop fencepost. A second Ctrl-C stops it immediately.
const SIGNALS: [&[&str]; 3] = [&["KILL"], &["INT", "INT"], &["TERM"]];

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3"]
fn an_aborted_try_leaves_nothing_behind() {
    let rounds = env_number(ROUNDS).unwrap_or(24) as usize;
    let folder = tempfile::tempdir().unwrap();
    for round in 0..rounds {
        let mark = format!("{}-{round}.", std::process::id());
        let mut aborted = start(PROGRAMS[round % PROGRAMS.len()], &mark, folder.path());
        // Abort each run at a different moment.
        sleep_millis(20 + 37 * (round as u64 % 16));
        for signal in SIGNALS[round / PROGRAMS.len() % SIGNALS.len()] {
            let sent = Command::new("sh").args(["-c", &format!("kill -{signal} {}", aborted.id())]).status();
            assert!(sent.is_ok());
            sleep_millis(200);
        }
        aborted.wait().expect("the child process can be waited for");
        // Poll until no process of the aborted run is left, because the kernel needs a moment to end them.
        let is_clean = (0..200).any(|_| {
            sleep_millis(20);
            marked(&mark).is_empty()
        });
        assert!(is_clean, "round {round} left {:?}", marked(&mark));
    }
    let files: Vec<_> = std::fs::read_dir(folder.path()).expect("the folder can be listed").collect();
    assert!(files.is_empty(), "{files:?}");
}

fn start(script: &str, mark: &str, folder: &Path) -> Child {
    let mut command = Command::new(BINARY);
    command.args(["try", "--jobs", "2", "--", "sh", "-c", script, BINARY]);
    command.env(MARK, mark).env("TMPDIR", folder);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().expect("the binary runs")
}

/// The command lines of all processes whose environment contains `mark`.
fn marked(mark: &str) -> Vec<String> {
    let mark = format!("{MARK}={mark}");
    let processes = std::fs::read_dir("/proc").expect("Linux has /proc").flatten().map(|entry| entry.path());
    let is_marked = |path: &Path| {
        let environment = std::fs::read(path.join("environ")).unwrap_or_default();
        environment.split(|byte| *byte == 0).any(|variable| variable == mark.as_bytes())
    };
    let text = |path: &Path| std::fs::read(path.join("cmdline")).unwrap_or_default();
    let marked = processes.filter(|path| is_marked(path));
    marked.map(|path| String::from_utf8_lossy(&text(&path)).replace('\0', " ")).collect()
}
