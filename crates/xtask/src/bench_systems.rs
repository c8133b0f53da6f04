//! `cargo xtask bench --only systems` measures a run of three real etcd members, beside the time that it simulates and the baseline.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use crate::aim::Aim;
use crate::baseline;
use crate::cost::{excess_memory, time_and_memory};
use crate::outcome::TaskOutcome;
use crate::process::release_program;
use crate::programs::systems;
use crate::tools::Tools;

/// The aim for the elapsed time of a run, as a multiple of the baseline.
const RATIO: Aim = Aim::AtMost(1.2);
const MAX_MEGABYTES: u64 = 500;
/// The length of the scenario. The warm-up and the calm tail count as cost only.
const SECONDS: f64 = 60.0;
const NEEDED: [&str; 3] = ["etcd", "go", "python3"];

const CASES: [(&str, &str); 2] =
    [("healthy", ""), ("leader-dead", "[[fault]]\nat = '0s'\nkill = { who = 'leader' }")];

pub fn run(root: &Path) -> TaskOutcome {
    let problem = Tools::find_or_install(NEEDED.iter()).problem(&NEEDED);
    if let Some(problem) = problem.or_else(|| systems::install(root).pop()) {
        return TaskOutcome::NotRun(problem);
    }
    TaskOutcome::of_misses(misses(root))
}

fn misses(root: &Path) -> io::Result<Vec<String>> {
    let program = release_program(root)?;
    let mut misses = Vec::new();
    for (name, fault) in CASES {
        let baseline = baseline::seconds(&program)?;
        let (seconds, megabytes) = measure(root, &program, fault)?;
        let speed = SECONDS / seconds;
        let ratio = seconds / baseline;
        let aim = RATIO.beside(ratio);
        println!(
            "{name:<12} {SECONDS} s in {seconds:.1} s: {speed:.1} times as fast as real time, \
             {ratio:.3} times the baseline {aim}, {megabytes} MB"
        );
        misses.extend(excess_memory(name, megabytes, MAX_MEGABYTES));
    }
    Ok(misses)
}

/// The time of one run with three clients, and the most memory that all its processes had at once.
fn measure(root: &Path, binary: &Path, fault: &str) -> io::Result<(f64, u64)> {
    let folder = tempfile::tempdir()?;
    let scenario = folder.path().join("benchmark.toml");
    let text = format!(
        "format = 2\ntitle = 'Benchmark'\nseeds = 1\nlength = '{SECONDS}s'\nlocks = ['real-etcd']\nclients.count = 3\n\
         workload.hold = {{ min = '100ms', max = '1s' }}\nexpect.sometimes = ['hand-over']\n{fault}\n"
    );
    fs::write(&scenario, text)?;
    let mut command = Command::new(binary);
    command
        .args(["run", "--no-store", "--quiet", "--jobs", "1"])
        .arg(scenario)
        .current_dir(root.join("real"));
    time_and_memory(&mut command)
}
