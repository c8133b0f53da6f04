//! `cargo xtask bench --only compare` measures the processor time of the workbench's commands beside an earlier release.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::baseline::measure;
use crate::cost::{MAX_MEGABYTES, MeasuredCommand};
use crate::process::{self, BuildRuntime, release_program};
use crate::shipped::listed;

const RELEASE: &str = "7fbee4da";

/// The limit of a command that only has to stay as quick as it was. Single measurements vary by a tenth.
const AS_BEFORE: f64 = 1.25;
/// Differences of less than this many seconds are not measured reliably.
const NOISE_SECONDS: f64 = 0.2;
const MAX_PRESET_SECONDS: f64 = 120.0;

/// Each command with its limit, as a share of the release's time. They run in one folder, so later ones read the results
/// of earlier ones.
const CASES: [(&str, f64); 15] = [
    ("compare", 1.0),
    ("compare etcd-mutex", 0.7),
    ("compare redisson --work 20s --workload call", 0.7),
    ("compare redis --lease 45s --work 7s --out small", AS_BEFORE),
    ("compare zookeeper sql-lease --lease 20s --out large", AS_BEFORE),
    ("compare small/lock.toml", AS_BEFORE),
    ("compare large/lock.toml", AS_BEFORE),
    ("run classics --out classics", AS_BEFORE),
    ("run four-locks --seeds 150 --ask --out many", AS_BEFORE),
    ("verify coordinator --effort 0.05", AS_BEFORE),
    ("verify etcd --effort 0.2", AS_BEFORE),
    ("replay pause-past-lease/plain@0", AS_BEFORE),
    ("replay large/scenarios/job-pause.toml/zookeeper@two-holders", AS_BEFORE),
    ("report small --out small.html", AS_BEFORE),
    ("report many --out many.html", AS_BEFORE),
];

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let (program, release) = (release_program(root)?, build_release(root)?);
    let (folder, folder_of_release) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let mut misses = Vec::new();
    for (command, limit) in CASES {
        let before = MeasuredCommand::run(&release, folder_of_release.path(), command)?;
        let now = MeasuredCommand::run(&program, folder.path(), command)?;
        // A refusal would be quick.
        if now.code.max(before.code) > 2 {
            return Err(io::Error::other(format!(
                "`{command}` gave no answer:\n{}{}",
                before.output, now.output
            )));
        }
        let (seconds, before) = (now.processor_seconds, before.processor_seconds);
        println!(
            "{command:<62}{seconds:>6.1} s of {before:>6.1} s (limit {limit:.2}) {:>4} MB",
            now.megabytes
        );
        if seconds > before * limit + NOISE_SECONDS || now.megabytes > MAX_MEGABYTES {
            misses.push(format!("`{command}` may take {limit} times as long, and {MAX_MEGABYTES} MB"));
        }
    }
    for preset in listed(&program, "presets")? {
        let command = format!("compare {preset}");
        let cost = measure(&program, folder.path(), &command)?;
        println!("{command:<62}{}", cost.figures());
        if cost.processor_seconds > MAX_PRESET_SECONDS || cost.megabytes > MAX_MEGABYTES {
            misses.push(format!("`{command}` may take {MAX_PRESET_SECONDS} s and {MAX_MEGABYTES} MB"));
        }
    }
    Ok(misses)
}

/// Builds the release from the history of this repository, unless `FENCEPOST_RELEASE` names a build of it.
fn build_release(root: &Path) -> io::Result<PathBuf> {
    if let Some(path) = std::env::var_os("FENCEPOST_RELEASE") {
        return std::fs::canonicalize(path);
    }
    let checkout = process::target(root).join(RELEASE);
    if !checkout.exists() {
        process::output_of(Command::new("git").args(["clone", "--no-checkout"]).arg(root).arg(&checkout))?;
    }
    process::output_of(Command::new("git").args(["checkout", "--force", RELEASE]).current_dir(&checkout))?;
    // These commands use nothing of the feature `full`.
    let arguments = "build --release --locked --package fencepost --no-default-features --target-dir target";
    process::run(process::cargo(&checkout, BuildRuntime::Madsim, &Vec::from_iter(arguments.split(' '))))?;
    Ok(checkout.join("target/release/fencepost"))
}
