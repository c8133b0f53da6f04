//! `cargo xtask bench --only peers` runs one lock protocol on fencepost, madsim and turmoil. Only fencepost judges its runs.
//!
//! The times are printed beside their aims. Only the instructions of fencepost have limits.

use crate::aim::Aim;
use crate::bench_verify::median;
use crate::callgrind;
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

const FOLDER: &str = "sims/examples/peers";
const ROUNDS: usize = 7;
const COUNTED_RUNS: u64 = 20;
const MAX_GROWTH_PERCENT: u64 = 5;
/// The turns of each client, on connections that stay open. A run then has 3,612 messages.
const CASE: [&str; 2] = ["75", "kept"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Profile {
    Release,
    /// The profile `dev` of a project that `fencepost new lock` writes.
    Generated,
}

struct Row {
    title: &'static str,
    package: &'static str,
    mode: &'static str,
    profile: Profile,
    /// `None` for a peer.
    expected: Option<Expected>,
}

#[derive(Clone, Copy)]
struct Expected {
    /// The aim for the speed, as a multiple of madsim's.
    speed: f64,
    /// The instructions of a run on x86-64, as this benchmark has counted them.
    instructions: u64,
}

const ROWS: [Row; 5] = [
    Row {
        title: "madsim, release",
        package: "on-madsim",
        mode: "plain",
        profile: Profile::Release,
        expected: None,
    },
    Row {
        title: "turmoil, release",
        package: "on-turmoil",
        mode: "1",
        profile: Profile::Release,
        expected: None,
    },
    Row {
        title: "handlers like the shipped ones, release",
        package: "on-fencepost",
        mode: "bare",
        profile: Profile::Release,
        expected: Some(Expected { speed: 5.0, instructions: 9_380_096 }),
    },
    Row {
        title: "handlers, generated project",
        package: "on-fencepost",
        mode: "handlers",
        profile: Profile::Generated,
        expected: Some(Expected { speed: 2.5, instructions: 12_490_064 }),
    },
    Row {
        title: "tokio, generated project",
        package: "on-fencepost",
        mode: "tokio",
        profile: Profile::Generated,
        expected: Some(Expected { speed: 0.7, instructions: 39_979_711 }),
    },
];

pub fn run(root: &Path) -> TaskOutcome {
    match callgrind::problem() {
        Some(problem) => TaskOutcome::NotRun(problem),
        None => TaskOutcome::of_misses(misses(root)),
    }
}

/// Prints the speeds and the instructions, and returns the rows that have too many instructions.
fn misses(root: &Path) -> io::Result<Vec<String>> {
    let programs = ROWS.iter().map(|row| build(root, row)).collect::<io::Result<Vec<_>>>()?;
    let times = median_times(&programs)?;
    let mut table = format!("{:<40} {:>9} {:>9}\n", "", "µs a run", "to madsim");
    let mut counts = format!("{:<40} {:>18} {:>10}\n", "", "instructions a run", "limit");
    let mut misses = Vec::new();
    for ((row, program), time) in ROWS.iter().zip(&programs).zip(&times) {
        let title = row.title;
        let speed = times[0] / time;
        table += &format!("{title:<40} {time:>9.0} {speed:>9.3}");
        if let Some(expected) = row.expected {
            table += &format!(" {}", Aim::AtLeast(expected.speed).beside(speed));
            let instructions = instructions_of_a_run(root, row, program)?;
            counts += &format!("{title:<40} {instructions:>18} {:>10}\n", expected.limit());
            misses.extend(expected.excess(instructions).map(|excess| format!("{title}: {excess}")));
        }
        table.push('\n');
    }
    print!("\n{table}\n{counts}");
    Ok(misses)
}

impl Expected {
    fn limit(self) -> u64 {
        self.instructions * (100 + MAX_GROWTH_PERCENT) / 100
    }

    /// `None` if the count keeps the limit.
    fn excess(self, instructions: u64) -> Option<String> {
        let recorded = self.instructions;
        (instructions > self.limit()).then(|| {
            format!("{instructions} instructions are over {MAX_GROWTH_PERCENT} % more than {recorded}")
        })
    }
}

/// The microseconds of a run for each row. The rows take turns, so that other load slows all alike.
fn median_times(programs: &[PathBuf]) -> io::Result<Vec<f64>> {
    let mut times = vec![Vec::new(); ROWS.len()];
    for _ in 0..ROUNDS {
        for ((row, program), times) in ROWS.iter().zip(programs).zip(&mut times) {
            let runs = if row.package == "on-turmoil" { 1 } else { 50 };
            let output = process::output_of(&mut command(row, program, runs))?;
            times.push(output.parse::<f64>().map_err(io::Error::other)?);
        }
    }
    Ok(times.into_iter().map(median).collect())
}

/// Subtracts a process with only one run, which leaves out the start of the program.
fn instructions_of_a_run(root: &Path, row: &Row, program: &Path) -> io::Result<u64> {
    let name = format!("peers/{}", row.mode);
    let start = callgrind::count(root, &format!("{name}/start"), &command(row, program, 1), None)?;
    let all = callgrind::count(root, &name, &command(row, program, 1 + COUNTED_RUNS), None)?;
    assert!(all.instructions > start.instructions, "further runs take further instructions");
    Ok((all.instructions - start.instructions) / COUNTED_RUNS)
}

fn command(row: &Row, program: &Path, runs: u64) -> Command {
    let mut command = Command::new(program);
    command.arg(row.mode).args(CASE).arg(runs.to_string());
    command
}

/// Each package is built alone, so that turmoil's features of tokio do not reach the others.
fn build(root: &Path, row: &Row) -> io::Result<PathBuf> {
    let target = process::target(root).join("peers");
    let mut cargo = process::cargo(&root.join(FOLDER), BuildRuntime::Madsim, &["build", "-p", row.package]);
    cargo.env("CARGO_TARGET_DIR", &target);
    // In CI, cargo does not compile incrementally, which changes the counts by up to 6 %.
    cargo.env_remove("CI");
    match row.profile {
        Profile::Release => cargo.arg("--release"),
        Profile::Generated => cargo.arg("--config").arg(generated_profile(root, &target)?),
    };
    process::run(cargo)?;
    Ok(target.join(if row.profile == Profile::Release { "release" } else { "debug" }).join(row.package))
}

/// Writes the profile of a new project as a configuration of cargo, and returns its path.
fn generated_profile(root: &Path, target: &Path) -> io::Result<PathBuf> {
    let folder = tempfile::tempdir()?;
    let mut new = Command::new(process::dev_program(root)?);
    new.args(["new", "lock", "on-fencepost", "--template", "quorum", "--checkout"]).arg(root);
    process::output_of(new.current_dir(&folder))?;
    let manifest = fs::read_to_string(folder.path().join("on-fencepost/Cargo.toml"))?;
    let mut manifest: toml::Table = manifest.parse().map_err(io::Error::other)?;
    manifest.retain(|key, _| key == "profile");
    let path = target.join("generated.toml");
    fs::write(&path, manifest.to_string())?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn instructions_may_grow_by_five_percent() {
        let expected = Expected { speed: 5.0, instructions: 2_000 };
        assert_eq!(expected.excess(2_100), None);
        assert_eq!(expected.excess(2_101).unwrap(), "2101 instructions are over 5 % more than 2000");
    }
}
