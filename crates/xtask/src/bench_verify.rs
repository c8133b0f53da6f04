//! `cargo xtask bench --only verify` measures how soon planted bugs are found and shrunk, how threads scale, and memory.

use crate::aim::Aim;
use crate::baseline;
use crate::cost::{MAX_MEGABYTES, excess_memory, time_and_memory};
use crate::process::release_program;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

// The aims for elapsed times, as multiples of the baseline.
const RATIO_TO_FIND: f64 = 0.065;
const RATIO_TO_SHRINK: f64 = 0.085;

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
        io::Result::Ok((seconds, megabytes))
    };
    measure("verify raft --jobs 2")?;
    // Single timings vary too much, so one and two threads take turns.
    let seconds = |jobs: u32| io::Result::Ok(measure(&format!("verify raft --jobs {jobs} --effort 0.3"))?.0);
    let speeds = (0..5).map(|_| Ok(seconds(1)? / seconds(2)?)).collect::<io::Result<_>>()?;
    let (_, megabytes) = measure("verify raft --jobs 2 --effort 10")?;
    let found = median(found);
    Aim::AtMost(RATIO_TO_FIND * baseline).print("seconds to find the median bug", found);
    Aim::AtMost(RATIO_TO_SHRINK * baseline).print("seconds to shrink it", median(shrunk));
    Aim::AtLeast(1.5).print("speed of two threads", median(speeds));
    let memory = excess_memory("ten times the effort", megabytes, MAX_MEGABYTES);
    Ok(missed_bugs(found).into_iter().chain(memory).collect())
}

/// Describes the failure if the median time to find a bug is endless; `None` if it is not.
pub fn missed_bugs(median_seconds: f64) -> Option<String> {
    median_seconds.is_infinite().then(|| "at least half of the planted bugs were not found".to_owned())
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
