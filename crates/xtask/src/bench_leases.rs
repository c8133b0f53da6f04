//! `cargo xtask bench --only leases` measures the grid with short and long leases, beside the program in `FENCEPOST_BASELINE`.

use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use regex::{Captures, Regex};

use crate::bench_grid::release_program;
use crate::bench_systems::time_and_memory;

const MAX_MEGABYTES: u64 = 300;
/// The lease of the shipped grid, in seconds.
const SHIPPED_LEASE: u64 = 2;

/// Each lease in seconds, with the share of the baseline's processor time that it may take. `None` measures only memory.
const LEASES: [(u64, Option<f64>); 3] = [(2, Some(1.0)), (30, Some(0.5)), (600, None)];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let no_baseline = || io::Error::other("set FENCEPOST_BASELINE to a build of 93d2a312");
    let baseline = fs::canonicalize(env::var_os("FENCEPOST_BASELINE").ok_or_else(no_baseline)?)?;
    let program = release_program(root)?;
    let mut misses = Vec::new();
    for (lease, share) in LEASES {
        let folder = tempfile::tempdir()?;
        write_suite(root, &folder.path().join("scenarios/scaled"), lease)?;
        let measure = |name: &str, program: &Path| -> io::Result<(f64, u64)> {
            let (mut command, before) = (Command::new(program), seconds_of_children()?);
            command.args([
                "run",
                "scaled",
                "--grid",
                "--ask",
                "--seeds",
                if share.is_some() { "30" } else { "2" },
            ]);
            let (_, megabytes) = time_and_memory(command.current_dir(&folder).stderr(Stdio::null()))?;
            let seconds = seconds_of_children()? - before;
            println!(
                "lease of {lease:>3} s, {name:<10} {seconds:>7.1} s of processor time {megabytes:>4} MB"
            );
            Ok((seconds, megabytes))
        };
        let (seconds, megabytes) = measure("this build", &program)?;
        if let Some(share) = share
            && seconds > share * measure("baseline", &baseline)?.0
        {
            misses.push(format!("a lease of {lease} s may take {share} times the baseline's time"));
        }
        if megabytes > MAX_MEGABYTES {
            misses.push(format!("a lease of {lease} s may take {MAX_MEGABYTES} MB"));
        }
    }
    Ok(misses)
}

/// Writes `four-locks` with this lease, and with every time of its scenarios in proportion.
fn write_suite(root: &Path, folder: &Path, lease: u64) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let locks = fs::read_to_string(root.join("sims/lock_lists/grid.toml"))?;
    let locks = locks.replace(&format!("ttl = \"{SHIPPED_LEASE}s\""), &format!("ttl = \"{lease}s\""));
    let time = Regex::new(r#"(\d+)(m?s")"#).expect("the pattern is valid");
    let scaled = |found: &Captures<'_>| {
        format!("{}{}", found[1].parse::<u64>().expect("these are digits") * lease / SHIPPED_LEASE, &found[2])
    };
    for file in fs::read_dir(root.join("scenarios/four-locks"))? {
        let file = file?;
        let text = fs::read_to_string(file.path())?.replace("lock-list = \"grid\"", "");
        fs::write(folder.join(file.file_name()), format!("{}\n{locks}", time.replace_all(&text, scaled)))?;
    }
    Ok(())
}

/// The processor time of all children that have ended: `cutime` and `cstime` of proc(5), which count hundredths.
fn seconds_of_children() -> io::Result<f64> {
    let stat = fs::read_to_string("/proc/self/stat")?;
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    Ok(fields.skip(13).take(2).filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0)
}
