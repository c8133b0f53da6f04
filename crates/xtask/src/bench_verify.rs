//! `cargo xtask bench --only verify` measures how soon planted bugs are found and shrunk, how threads scale, and memory.

use crate::baseline;
use crate::cost::time_and_memory;
use crate::process::release_program;
use std::io;
use std::ops::RangeInclusive;
use std::path::Path;
use std::process::{Command, Stdio};

// The limits for elapsed times, as multiples of the baseline.
const MAX_RATIO_TO_FIND: f64 = 0.065;
const MAX_RATIO_TO_SHRINK: f64 = 0.085;

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let (program, folder) = (release_program(root)?, tempfile::tempdir()?);
    let command = |arguments: &str| {
        let mut command = Command::new(&program);
        command.args(arguments.split(' ')).current_dir(&folder);
        command
    };
    let baseline = baseline::seconds(&program)?;
    let (mut found, mut shrunk) = (Vec::new(), Vec::new());
    for line in std::fs::read_to_string(root.join(crate::gallery::DETECTION))?.lines() {
        let Some(bug) = serde_json::from_str::<serde_json::Value>(line)?["place"].as_str().map(str::to_owned)
        else {
            continue;
        };
        // A bug that a tenth of the effort misses counts as endless, which leaves the median as it is.
        let times = command(&format!("verify {bug} --first --jobs 1 --effort 0.1")).output()?.stderr;
        let [search, shrinking] = seconds_in(&String::from_utf8_lossy(&times)).unwrap_or([f64::INFINITY; 2]);
        found.push(search);
        shrunk.push(shrinking);
    }
    let measure = |arguments: &str| {
        let (seconds, megabytes) = time_and_memory(command(arguments).stderr(Stdio::null()))?;
        println!("{arguments:<48}{seconds:>6.1} s {megabytes:>4} MB");
        io::Result::Ok((seconds, megabytes as f64))
    };
    measure("verify raft --jobs 2")?;
    // Single timings vary too much, so one and two threads take turns.
    let seconds = |jobs: u32| io::Result::Ok(measure(&format!("verify raft --jobs {jobs} --effort 0.3"))?.0);
    let speeds = (0..5).map(|_| Ok(seconds(1)? / seconds(2)?)).collect::<io::Result<_>>()?;
    let figures = [
        ("seconds to find the median bug", median(found), 0.0..=MAX_RATIO_TO_FIND * baseline),
        ("seconds to shrink it", median(shrunk), 0.0..=MAX_RATIO_TO_SHRINK * baseline),
        ("speed of two threads", median(speeds), 1.5..=f64::INFINITY),
        ("megabytes at ten times the effort", measure("verify raft --jobs 2 --effort 10")?.1, 0.0..=300.0),
    ];
    Ok(outside_limits(&figures))
}

/// Prints the figures, and describes those that miss their limits.
pub fn outside_limits(figures: &[(&str, f64, RangeInclusive<f64>)]) -> Vec<String> {
    figures.iter().for_each(|(name, value, _)| println!("{name:<48}{value:>6.2}"));
    let missed = figures.iter().filter(|(_, value, limits)| !limits.contains(value));
    missed.map(|(name, value, limits)| format!("{name}: {value:.2} is outside {limits:.2?}")).collect()
}

/// Reads `searched in 0.2 s, shrunk in 1.5 s`; `None` if nothing was shrunk.
pub fn seconds_in(text: &str) -> Option<[f64; 2]> {
    let after = |words: &str| text.split_once(words)?.1.split(' ').next()?.parse().ok();
    Some([after("searched in ")?, after("shrunk in ")?])
}

pub fn median(mut all: Vec<f64>) -> f64 {
    all.sort_by(f64::total_cmp);
    all.get(all.len() / 2).copied().unwrap_or(f64::INFINITY)
}
