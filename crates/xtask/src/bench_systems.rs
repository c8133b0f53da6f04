//! `cargo xtask bench --only systems` measures a run of three real etcd members, beside the time that it simulates.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, io, thread};

use crate::bench_try::binary;
use crate::outcome::TaskOutcome;
use crate::programs::systems;
use crate::tools::Tools;

const MIN_RATIO: f64 = 10.0;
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
    let mut misses = Vec::new();
    for (name, fault) in CASES {
        let (seconds, megabytes) = match binary(root).and_then(|binary| measure(root, &binary, fault)) {
            Ok(figures) => figures,
            Err(error) => return TaskOutcome::Failed(error.to_string()),
        };
        let ratio = SECONDS / seconds;
        println!(
            "{name:<12} {SECONDS} s in {seconds:.1} s: {ratio:.1} times as fast as real time, {megabytes} MB"
        );
        if ratio < MIN_RATIO || megabytes > MAX_MEGABYTES {
            misses.push(format!("{name} needs {MIN_RATIO} times real time in {MAX_MEGABYTES} MB"));
        }
    }
    if misses.is_empty() { TaskOutcome::Passed } else { TaskOutcome::Failed(misses.join("; ")) }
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
    command.args(["run", "--no-store", "--quiet", "--jobs", "1"]).arg(scenario).current_dir(root);
    time_and_memory(&mut command)
}

/// The seconds that a command takes, and the most megabytes that all its processes had at once.
#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark measures real time")]
pub fn time_and_memory(command: &mut Command) -> io::Result<(f64, u64)> {
    let start = std::time::Instant::now();
    let (mut child, mut peak) = (command.stdin(Stdio::null()).stdout(Stdio::null()).spawn()?, 0);
    loop {
        match child.try_wait()? {
            Some(status) if status.success() => {
                return Ok((start.elapsed().as_secs_f64(), peak * 1024 / 1_000_000));
            }
            Some(status) => return Err(io::Error::other(format!("the run ended with {status}"))),
            None => peak = peak.max(kibibytes(&child.id().to_string())),
        }
        thread::sleep(Duration::from_millis(250));
    }
}

/// The resident memory of a process and its descendants. A shared page counts once.
fn kibibytes(pid: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    let own = status.split_once("\nPss:").and_then(|(_, rest)| rest.split_whitespace().next()?.parse().ok());
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let children: String =
        threads.filter_map(|it| fs::read_to_string(it.path().join("children")).ok()).collect();
    own.unwrap_or(0) + children.split_whitespace().map(kibibytes).sum::<u64>()
}
