//! `cargo xtask bench --only compare` measures the processor time of the workbench's commands beside the last release.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use tempfile::TempDir;

use crate::aim::Aim;
use crate::baseline::measure;
use crate::cost::{MAX_MEGABYTES, MeasuredCommand, excess_memory};
use crate::process::{self, BuildRuntime, release_program};
use crate::shipped::listed;

const RELEASE: &str = "2cbe69e3";

/// The limit of a command, as a multiple of the release's time.
const MAX_RATIO: f64 = 1.1;
/// Differences of less than this many seconds are not measured reliably.
const NOISE_SECONDS: f64 = 0.2;
/// Single measurements vary by a tenth, and by more on a busy host. So a command has to be slower this often in a row.
const ROUNDS: usize = 5;
const PRESET_SECONDS: Aim = Aim::AtMost(120.0);

/// They run in one folder, so later ones read the results of earlier ones.
const COMMANDS: [&str; 14] = [
    "compare etcd-mutex",
    "compare redisson --work 20s --workload call",
    "compare redis --lease 45s --work 7s --out small",
    "compare zookeeper sql-lease --lease 20s --out large",
    "compare small/lock.toml",
    "compare large/lock.toml",
    "run classics --out classics",
    "run four-locks --seeds 150 --ask --out many",
    "verify coordinator --effort 0.05",
    "verify etcd --effort 0.2",
    "replay pause-past-lease/plain@0",
    "replay large/scenarios/job-pause.toml/zookeeper@two-holders",
    "report small --out small.html",
    "report many --out many.html",
];

/// Further commands, each with the share of the release's time that it aims at.
const AIMED_COMMANDS: [(&str, f64); 5] = [
    ("compare", 1.0),
    ("compare --lease 30s --renew 10s --work 90s", 0.6),
    ("compare redlock --lease 8s --renew 2s --work 30s", 0.6),
    ("compare redisson --servers 2 --work 60s", 0.8),
    ("compare consul --lease 20s --work 300ms", 0.8),
];

/// A build of fencepost, with the folder in which it runs.
struct Build {
    program: PathBuf,
    folder: TempDir,
}

impl Build {
    fn new(program: PathBuf) -> io::Result<Build> {
        Ok(Build { program, folder: tempfile::tempdir()? })
    }

    /// Runs a command, after deleting the output of its last round.
    fn measure(&self, command: &str) -> io::Result<MeasuredCommand> {
        let out = command.split_once(" --out ").map(|(_, name)| self.folder.path().join(name));
        match out {
            Some(out) if out.is_dir() => fs::remove_dir_all(out)?,
            Some(out) if out.is_file() => fs::remove_file(out)?,
            _ => {}
        }
        let result = MeasuredCommand::run(&self.program, self.folder.path(), command)?;
        // A refusal would be quick.
        if result.code > 2 {
            let program = self.program.display();
            return Err(io::Error::other(format!(
                "`{program} {command}` gave no answer:\n{}",
                result.output
            )));
        }
        Ok(result)
    }
}

/// One command, measured in both builds.
struct Round {
    seconds: f64,
    seconds_of_release: f64,
    megabytes: u64,
}

impl Round {
    fn measure(current: &Build, release: &Build, command: &str) -> io::Result<Round> {
        let seconds_of_release = release.measure(command)?.processor_seconds;
        let MeasuredCommand { processor_seconds: seconds, megabytes, .. } = current.measure(command)?;
        println!("{command:<62}{seconds:>6.1} s of {seconds_of_release:>6.1} s {megabytes:>4} MB");
        Ok(Round { seconds, seconds_of_release, megabytes })
    }

    fn is_slower(&self) -> bool {
        self.seconds > self.seconds_of_release * MAX_RATIO + NOISE_SECONDS
    }
}

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let current = Build::new(release_program(root)?)?;
    let release = Build::new(build_release(root)?)?;
    let mut misses = Vec::new();
    let aimed = AIMED_COMMANDS.map(|(command, share)| (command, Some(Aim::AtMost(share))));
    for (command, aim) in aimed.into_iter().chain(COMMANDS.map(|command| (command, None))) {
        let round = deciding_round(|| Round::measure(&current, &release, command))?;
        if let Some(aim) = aim {
            let share = round.seconds / round.seconds_of_release;
            println!("  {share:.2} of the release's time {}", aim.beside(share));
        }
        if round.is_slower() {
            misses.push(format!(
                "`{command}` took over {MAX_RATIO} times as long as in {RELEASE}, {ROUNDS} times"
            ));
        }
        misses.extend(excess_memory(&format!("`{command}`"), round.megabytes, MAX_MEGABYTES));
    }
    for preset in listed(&current.program, "presets")? {
        let command = format!("compare {preset}");
        let cost = measure(&current.program, current.folder.path(), &command)?;
        println!("{command:<62}{} {}", cost.figures(), PRESET_SECONDS.beside(cost.processor_seconds));
        misses.extend(excess_memory(&format!("`{command}`"), cost.megabytes, MAX_MEGABYTES));
    }
    Ok(misses)
}

/// The first round in which the command is not slower, or else the last one.
fn deciding_round(mut measure: impl FnMut() -> io::Result<Round>) -> io::Result<Round> {
    for _ in 1..ROUNDS {
        let round = measure()?;
        if !round.is_slower() {
            return Ok(round);
        }
    }
    measure()
}

/// Builds the release from the history of this repository, unless `FENCEPOST_RELEASE` names a build of it.
fn build_release(root: &Path) -> io::Result<PathBuf> {
    if let Some(path) = std::env::var_os("FENCEPOST_RELEASE") {
        return fs::canonicalize(path);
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a command with these times is slower than a release that takes 10 s.
    fn is_slower(times: &[f64]) -> bool {
        let mut rounds =
            times.iter().map(|&seconds| Round { seconds, seconds_of_release: 10.0, megabytes: 1 });
        let round = deciding_round(|| Ok(rounds.next().unwrap())).unwrap();
        assert!(rounds.next().is_none());
        round.is_slower()
    }

    #[test]
    fn a_command_is_slower_only_if_it_is_in_every_round() {
        assert!(!is_slower(&[11.1]));
        assert!(!is_slower(&[20.0, 15.0, 12.0, 13.0, 10.0]));
        assert!(is_slower(&[11.3; ROUNDS]));
    }
}
