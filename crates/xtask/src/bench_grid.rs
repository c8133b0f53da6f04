//! `cargo xtask bench --only grid` measures the grid with its margins, `compare`, its guard and `margin`, in the program as it is installed.

use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::cost::time_and_memory;
use crate::outcome::TaskOutcome;
use crate::process::release_program;

const MAX_MEGABYTES: u64 = 200;

/// Each command with its limit in seconds. The first is the baseline: the random runs of the grid alone.
const CASES: [(&str, f64); 11] = [
    ("run four-locks", 20.0),
    ("run four-locks --grid", 20.0),
    ("compare redis redlock quorum raft --lease 30s --work 20s", 35.0),
    ("compare redisson --work 20s --out job", 10.0),
    // A guard in CI makes both of these runs.
    ("compare job/lock.toml --out before", 5.0),
    ("compare job/lock.toml --against before", 5.0),
    ("margin pause/redis --axis pause.hold", 3.0),
    ("margin pause/redis-failover --axis pause.hold", 3.0),
    ("margin pause/redlock --axis pause.hold", 3.0),
    ("margin pause/quorum --axis pause.hold", 3.0),
    ("margin pause/raft --axis pause.hold", 3.0),
];

/// Passes if a benchmark has missed none of its limits.
pub fn outcome(misses: io::Result<Vec<String>>) -> TaskOutcome {
    match misses {
        Ok(misses) if misses.is_empty() => TaskOutcome::Passed,
        Ok(misses) => TaskOutcome::Failed(misses.join("; ")),
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let (program, folder, mut misses) = (release_program(root)?, tempfile::tempdir()?, Vec::new());
    for (arguments, limit) in CASES {
        let mut command = Command::new(&program);
        command.args(arguments.split(' ')).current_dir(&folder).stderr(Stdio::null());
        let (seconds, megabytes) = time_and_memory(&mut command)?;
        println!("{arguments:<58}{seconds:>5.1} s {megabytes:>4} MB");
        if seconds > limit || megabytes > MAX_MEGABYTES {
            misses.push(format!("`{arguments}` may take {limit} s and {MAX_MEGABYTES} MB"));
        }
    }
    Ok(misses)
}
