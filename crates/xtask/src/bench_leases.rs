//! `cargo xtask bench --only leases` measures `compare` with long leases, beside the program in `FENCEPOST_BASELINE`, and
//! with each shipped lock alone.

use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use crate::bench_grid::release_program;
use crate::bench_systems::time_and_memory;

const MAX_MEGABYTES: u64 = 300;
/// The most processor time for the answer about one lock.
const MAX_SECONDS: f64 = 20.0;

/// The options of `compare`, each with the share of the baseline's processor time that it may take.
const JOBS: [(&str, f64); 2] = [("--lease 30s --work 20s", 0.6), ("--lease 10m", 0.25)];

struct Cost {
    processor_seconds: f64,
    megabytes: u64,
}

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let no_baseline = || io::Error::other("set FENCEPOST_BASELINE to a release build of f9526dda");
    let baseline = fs::canonicalize(env::var_os("FENCEPOST_BASELINE").ok_or_else(no_baseline)?)?;
    let program = release_program(root)?;
    let mut misses = Vec::new();
    for (options, share) in JOBS {
        let cost = compare("this build", &program, options)?;
        let limit = share * compare("baseline", &baseline, options)?.processor_seconds;
        if cost.processor_seconds > limit || cost.megabytes > MAX_MEGABYTES {
            misses.push(format!(
                "`compare {options}` may take {limit:.0} s of processor time and {MAX_MEGABYTES} MB"
            ));
        }
    }
    let mut names = [listed(&program, "locks")?, listed(&program, "presets")?].concat();
    names.push("shedlock --lease 30m".to_owned());
    for name in names {
        let cost = compare("this build", &program, &name)?;
        if cost.processor_seconds > MAX_SECONDS || cost.megabytes > MAX_MEGABYTES {
            misses.push(format!("`compare {name}` may take {MAX_SECONDS} s and {MAX_MEGABYTES} MB"));
        }
    }
    Ok(misses)
}

fn compare(build: &str, program: &Path, arguments: &str) -> io::Result<Cost> {
    let (folder, before) = (tempfile::tempdir()?, seconds_of_children()?);
    // Exit code 1 or 2 is an answer too, for example about the lock `none`.
    let mut command = Command::new("sh");
    command
        .args(["-c", r#""$@" || [ $? -le 2 ]"#, "sh"])
        .arg(program)
        .arg("compare")
        .args(arguments.split(' '));
    let (seconds, megabytes) = time_and_memory(command.current_dir(&folder).stderr(Stdio::null()))?;
    let processor_seconds = seconds_of_children()? - before;
    println!(
        "{arguments:<24}{build:<11}{seconds:>6.1} s, {processor_seconds:>6.1} s of processor time {megabytes:>4} MB"
    );
    Ok(Cost { processor_seconds, megabytes })
}

/// The names that `fencepost list` prints for this topic.
fn listed(program: &Path, topic: &str) -> io::Result<Vec<String>> {
    let output = Command::new(program).args(["list", topic]).output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let rows = text.lines().filter_map(|line| line.strip_prefix("  ")?.split_once("  "));
    let names = Vec::from_iter(rows.map(|(name, _)| name.to_owned()).filter(|name| !name.is_empty()));
    if names.is_empty() {
        Err(io::Error::other(format!("`list {topic}` prints no names")))
    } else {
        Ok(names)
    }
}

/// The processor time of all children that have ended: `cutime` and `cstime` of proc(5), which count hundredths.
fn seconds_of_children() -> io::Result<f64> {
    let stat = fs::read_to_string("/proc/self/stat")?;
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    Ok(fields.skip(13).take(2).filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0)
}
