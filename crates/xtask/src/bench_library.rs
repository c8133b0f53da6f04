//! `cargo xtask bench --only library` measures `verify` with Python clients on one Redis: the planted bugs of the tests'
//! library, and a pass of redis-py. One plain run of redis-py is the baseline.

use crate::bench_try::binary;
use crate::bench_verify::{median, outside_limits, seconds_in};
use crate::cost::time_and_memory;
use std::path::Path;
use std::process::Command;
use std::{fs, io};

const BUGS: [&str; 7] = [
    "sleeps",
    "doubles-lease",
    "forgets-scripts",
    "overstays",
    "leaks-connections",
    "reuses-value",
    "expires-later",
];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let (program, folder) = (binary(root)?, tempfile::tempdir()?);
    let command = |arguments: &str| {
        let mut command = Command::new(&program);
        command.args(arguments.split(' ')).current_dir(&folder);
        command
    };
    fs::copy(root.join("tests/programs/real_systems/library.py"), folder.path().join("library.py"))?;
    let file = fs::read_to_string(root.join("tests/programs/real_systems/library.toml"))?;
    let (mut found, mut shrunk) = (Vec::new(), Vec::new());
    for bug in BUGS {
        fs::write(folder.path().join("lock.toml"), format!("format = 3\n{}", file.replace("BUG", bug)))?;
        let times = command("verify lock.toml --first --jobs 2").output()?.stderr;
        let [search, shrinking] = seconds_in(&String::from_utf8_lossy(&times)).unwrap_or([f64::INFINITY; 2]);
        found.push(search);
        shrunk.push(shrinking);
    }
    fs::write(
        folder.path().join("one.toml"),
        "title = 'One run'\nseeds = 1\nlength = '5s'\nlock = 'real-redis-py'",
    )?;
    let measure =
        |arguments| time_and_memory(command(arguments).arg(root.join("systems/libraries/redis-py.toml")));
    // The first run installs the library.
    let (baseline, _) = measure("run one.toml --lock").and_then(|_| measure("run one.toml --lock"))?;
    let (seconds, megabytes) = measure("verify --jobs 2")?;
    Ok(outside_limits(&[
        ("seconds to print the median bug", median(found), 0.0..=20.0),
        ("seconds to shrink it", median(shrunk), 0.0..=30.0),
        ("seconds for one plain run", baseline, 0.0..=f64::INFINITY),
        ("seconds for a pass", seconds, 0.0..=60.0),
        ("megabytes for a pass", megabytes as f64, 0.0..=500.0),
    ]))
}
