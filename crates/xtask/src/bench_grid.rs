//! `cargo xtask bench --only grid` measures the grid with its margins, `compare`, its guard and `margin`, in the program as it is installed.

use std::io;
use std::path::Path;

use crate::baseline;
use crate::process::release_program;

const MAX_MEGABYTES: u64 = 200;

/// Each command with its limit, as a multiple of the baseline's processor time.
const CASES: [(&str, f64); 10] = [
    ("run four-locks --grid", 11.0),
    ("compare redis redlock quorum raft --lease 30s --work 20s", 8.4),
    ("compare redisson --work 20s --out job", 0.8),
    // A guard in CI makes both of these runs.
    ("compare job/lock.toml --out before", 0.35),
    ("compare job/lock.toml --against before", 0.35),
    ("margin pause/redis --axis pause.hold", 0.14),
    ("margin pause/redis-failover --axis pause.hold", 0.14),
    ("margin pause/redlock --axis pause.hold", 0.14),
    ("margin pause/quorum --axis pause.hold", 0.25),
    ("margin pause/raft --axis pause.hold", 0.36),
];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    baseline::costly_commands(&release_program(root)?, &CASES, MAX_MEGABYTES)
}
