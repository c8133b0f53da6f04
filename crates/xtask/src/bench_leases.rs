//! `cargo xtask bench --only leases` measures `compare` with long leases, and with locks on several kinds of server.

use std::io;
use std::path::Path;

use crate::baseline;
use crate::cost::MAX_MEGABYTES;
use crate::process::release_program;

/// Each command with its limit, as a multiple of the baseline's processor time.
const CASES: [(&str, f64); 7] = [
    ("compare shedlock --lease 30m", 1.0),
    ("compare redisson --work 20s", 0.8),
    ("compare redis-failover", 8.6),
    ("compare raft", 2.1),
    ("compare etcd-mutex", 8.7),
    ("compare zookeeper", 3.7),
    ("compare consul", 11.0),
];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    baseline::costly_commands(&release_program(root)?, &CASES, MAX_MEGABYTES)
}
