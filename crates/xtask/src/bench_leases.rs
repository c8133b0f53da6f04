//! `cargo xtask bench --only leases` measures `compare` with long leases, and with locks on several kinds of server.

use std::io;
use std::path::Path;

use crate::cost::{MAX_MEGABYTES, MeasuredCommand};
use crate::process::release_program;

/// Random runs without a search. Their own cost has its limit in the benchmark `instructions`.
const BASELINE: &str = "run four-locks --seeds 50 --ask";

/// Each command with its limit, as a multiple of the baseline's processor time.
const CASES: [(&str, f64); 9] = [
    ("compare --lease 30s --work 20s", 7.5),
    ("compare --lease 10m", 14.0),
    ("compare shedlock --lease 30m", 0.9),
    ("compare redisson --work 20s", 0.7),
    ("compare redis-failover", 7.0),
    ("compare raft", 1.4),
    ("compare etcd-mutex", 5.0),
    ("compare zookeeper", 2.0),
    ("compare consul", 6.5),
];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let program = release_program(root)?;
    let mut misses = Vec::new();
    for (arguments, limit) in CASES {
        // The speed of a shared machine changes within minutes, so each command gets a fresh baseline.
        let baseline = measure(&program, BASELINE)?;
        println!("{BASELINE:<34}{}", baseline.figures());
        let cost = measure(&program, arguments)?;
        let ratio = cost.processor_seconds / baseline.processor_seconds;
        println!("{arguments:<34}{}, {ratio:.2} times the baseline", cost.figures());
        if ratio > limit || cost.megabytes > MAX_MEGABYTES {
            misses.push(format!("`{arguments}` may take {limit} times the baseline and {MAX_MEGABYTES} MB"));
        }
    }
    Ok(misses)
}

fn measure(program: &Path, arguments: &str) -> io::Result<MeasuredCommand> {
    let result = MeasuredCommand::run(program, arguments)?;
    if result.code != 0 {
        return Err(io::Error::other(format!("`{arguments}` ended with {}", result.code)));
    }
    Ok(result)
}
