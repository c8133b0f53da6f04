//! `cargo xtask bench --only library` measures `verify` with Python clients on one Redis: the planted bugs of the tests'
//! library, and a pass of redis-py.

use crate::aim::Aim;
use crate::baseline;
use crate::bench_verify::{median, missed_bugs, seconds_in};
use crate::cost::{excess_memory, time_and_memory};
use crate::process::release_program;
use std::path::Path;
use std::process::Command;
use std::{fs, io};

// The aims for elapsed times, as multiples of the baseline.
const RATIO_TO_FIND: f64 = 1.2;
const RATIO_TO_SHRINK: f64 = 2.8;
const RATIO_TO_PASS: f64 = 9.7;

const MAX_MEGABYTES: u64 = 500;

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
    let (program, folder) = (release_program(root)?, tempfile::tempdir()?);
    let command = |arguments: &str| {
        let mut command = Command::new(&program);
        command.args(arguments.split(' ')).current_dir(&folder);
        command
    };
    fs::copy(root.join("real/tests/programs/real_systems/library.py"), folder.path().join("library.py"))?;
    let file = fs::read_to_string(root.join("real/tests/programs/real_systems/library.toml"))?;
    let baseline = baseline::seconds(&program)?;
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
    let measure = |arguments| {
        time_and_memory(command(arguments).arg(root.join("real/systems/libraries/redis-py.toml")))
    };
    // This run installs the library.
    measure("run one.toml --lock")?;
    let (seconds, megabytes) = measure("verify --jobs 2")?;
    let found = median(found);
    Aim::AtMost(RATIO_TO_FIND * baseline).print("seconds to print the median bug", found);
    Aim::AtMost(RATIO_TO_SHRINK * baseline).print("seconds to shrink it", median(shrunk));
    Aim::AtMost(RATIO_TO_PASS * baseline).print("seconds for a pass", seconds);
    println!("{:<48}{megabytes:>6}", "megabytes for a pass");
    let memory = excess_memory("a pass", megabytes, MAX_MEGABYTES);
    Ok(missed_bugs(found).into_iter().chain(memory).collect())
}
