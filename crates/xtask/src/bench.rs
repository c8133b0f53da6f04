//! `cargo xtask bench` measures what the simulator costs, in time and in instructions.
//!
//! Criterion measures times, which are only shown. Callgrind counts instructions, which vary by
//! less than a percent between runs, and the result is compared with limits.
//!
//! The benchmarks are in the catalogue crate's example `cells`. Without an argument it lists their names, in
//! the form `<engine>/<clients>`. With a name, it runs that benchmark once and prints `messages <count>`.
//! Each is compared with the minimal event loop `heap` at the same number of clients.

use crate::programs::tools::Tools;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use clap::ValueEnum;

use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Measurement {
    /// Times, measured by criterion
    Times,
    /// Instructions per message, counted by callgrind
    Instructions,
}

const PACKAGE: &str = "fencepost-catalogue";
const CELLS: &str = "cells";
const BASELINE: &str = "heap";

/// The maximum instructions per message for each simulator configuration, as a multiple of those of the
/// minimal event loop `heap`.
const LIMITS: [(&str, f64); 2] = [("bare", 6.0), ("judged", 7.5)];

pub fn run(root: &Path, only: Option<Measurement>) -> TaskOutcome {
    let wanted = |part: &Measurement| only.is_none_or(|only| only == *part);
    let run = |part: Measurement| match part {
        Measurement::Times => (part, times(root)),
        Measurement::Instructions => (part, instructions(root)),
    };
    let outcomes: Vec<(Measurement, TaskOutcome)> =
        Measurement::value_variants().iter().copied().filter(wanted).map(run).collect();
    println!();
    for (part, outcome) in &outcomes {
        let name = format!("{part:?}").to_lowercase();
        println!("{}", format!("{name:<13} {:<9} {}", outcome.word(), outcome.note()).trim_end());
    }
    outcomes.into_iter().map(|(_, outcome)| outcome).max().unwrap_or(TaskOutcome::Passed)
}

fn times(root: &Path) -> TaskOutcome {
    let command = process::cargo(root, BuildRuntime::Madsim, &["bench", "-p", PACKAGE]);
    let mut measured = 0;
    match process::stream(command, |line| measured += u32::from(is_measurement(line))) {
        Ok(status) if !status.success() => TaskOutcome::failed(),
        Ok(_) if measured == 0 => TaskOutcome::NotRun("the catalogue has no benches".into()),
        Ok(_) => TaskOutcome::Passed,
        Err(error) => TaskOutcome::NotRun(format!("cargo did not start: {error}")),
    }
}

/// Whether criterion reports a finished benchmark on this line, as in
/// `heap/5   time:   [1.0 ms 1.1 ms 1.2 ms]`.
fn is_measurement(line: &str) -> bool {
    line.split_once("time:").is_some_and(|(_, rest)| rest.trim_start().starts_with('['))
}

fn instructions(root: &Path) -> TaskOutcome {
    if let Some(problem) = Tools::find_or_install(["valgrind"].iter()).problem(&["valgrind"]) {
        return TaskOutcome::NotRun(problem);
    }
    match count_all(root) {
        Ok(cells) => {
            print!("\n{}", table(&cells));
            judge(&cells)
        }
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

#[derive(Clone, Debug, PartialEq)]
struct Cell {
    name: String,
    instructions: u64,
    messages: u64,
}

impl Cell {
    fn engine(&self) -> &str {
        self.name.split('/').next().unwrap_or_default()
    }

    fn per_message(&self) -> f64 {
        self.instructions as f64 / self.messages as f64
    }

    /// This benchmark's instructions per message, relative to the minimal event loop `heap` with the same
    /// number of clients.
    fn ratio(&self, cells: &[Cell]) -> Option<f64> {
        let (_, clients) = self.name.split_once('/')?;
        let yardstick = cells.iter().find(|cell| cell.name == format!("{BASELINE}/{clients}"))?;
        Some(self.per_message() / yardstick.per_message())
    }

    fn bar(&self) -> Option<f64> {
        LIMITS.iter().find(|(engine, _)| *engine == self.engine()).map(|(_, bar)| *bar)
    }
}

fn count_all(root: &Path) -> io::Result<Vec<Cell>> {
    let build = ["build", "--profile", "bench", "-p", PACKAGE, "--example", CELLS];
    process::run(process::cargo(root, BuildRuntime::Madsim, &build))?;
    let program = process::target(root).join("release/examples").join(CELLS);
    let profiles = process::target(root).join("callgrind");
    fs::create_dir_all(&profiles)?;
    let names = process::output_of(&mut Command::new(&program))?;
    names.lines().map(|name| count(&program, &profiles, name)).collect()
}

/// Runs one benchmark under callgrind and counts its instructions. The profile is kept for inspection.
fn count(program: &PathBuf, profiles: &Path, name: &str) -> io::Result<Cell> {
    let profile = profiles.join(name.replace('/', "-")).with_extension("out");
    println!("callgrind {name}");
    let run = Command::new("valgrind")
        .args(["--tool=callgrind", "--toggle-collect=measured"])
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .arg(program)
        .arg(name)
        .output()?;
    let (said, counted) = (String::from_utf8_lossy(&run.stdout), String::from_utf8_lossy(&run.stderr));
    match (collected(&counted), messages(&said)) {
        (Some(instructions), Some(messages)) if run.status.success() && instructions > 0 => {
            Ok(Cell { name: name.to_owned(), instructions, messages })
        }
        _ => Err(io::Error::other(format!("cell {name} gave no count:\n{said}{counted}"))),
    }
}

/// Parses the instruction count from callgrind's line `==7== Collected : 123`.
fn collected(stderr: &str) -> Option<u64> {
    let line = stderr.lines().find(|line| line.contains("Collected :"))?;
    line.rsplit(' ').next()?.parse().ok()
}

/// Parses the count from a benchmark's output line `messages 123` or `plans 123`; `None` if it is missing or
/// zero.
fn messages(stdout: &str) -> Option<u64> {
    let counted = |line: &'_ str| {
        ["messages ", "plans "].iter().find_map(|word| line.strip_prefix(word)).map(str::to_owned)
    };
    let count = stdout.lines().find_map(counted)?.trim().parse().ok()?;
    (count > 0).then_some(count)
}

fn table(cells: &[Cell]) -> String {
    let head = format!(
        "{:<16} {:>15} {:>11} {:>10} {:>8} {:>5}\n",
        "cell", "instructions", "counted", "each", "to heap", "bar"
    );
    let row = |cell: &Cell| {
        let ratio = cell.ratio(cells).map_or_else(String::new, |ratio| format!("{ratio:.2}"));
        let bar = cell.bar().map_or_else(String::new, |bar| format!("{bar:.1}"));
        let Cell { name, instructions, messages } = cell;
        let line = format!(
            "{name:<16} {instructions:>15} {messages:>11} {:>10.0} {ratio:>8} {bar:>5}",
            cell.per_message()
        );
        line.trim_end().to_owned() + "\n"
    };
    head + &cells.iter().map(row).collect::<String>()
}

/// Fails if a benchmark exceeds its limit, or has a limit but no `heap` benchmark to compare with.
fn judge(cells: &[Cell]) -> TaskOutcome {
    let over = |cell: &&Cell| cell.bar().is_some_and(|bar| cell.ratio(cells).is_none_or(|ratio| ratio > bar));
    let names: Vec<&str> = cells.iter().filter(over).map(|cell| cell.name.as_str()).collect();
    match (cells.is_empty(), names.is_empty()) {
        (true, _) => TaskOutcome::Failed(format!("the example `{CELLS}` names no cell")),
        (false, true) => TaskOutcome::Passed,
        (false, false) => TaskOutcome::Failed(format!("over the bar: {}", names.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cell(name: &str, instructions: u64) -> Cell {
        Cell { name: name.into(), instructions, messages: 10 }
    }

    #[test]
    fn benches_that_ran_are_seen() {
        assert!(is_measurement("heap/5                  time:   [1.01 ms 1.02 ms 1.03 ms]"));
        assert!(!is_measurement("test result: ok. 0 passed; finished in 0.00s"));
        assert!(!is_measurement("Benchmarking heap/5: Collecting 100 samples in estimated time: 5 s"));
    }

    #[test]
    fn counts_are_read() {
        assert_eq!(collected("==7== Events    : Ir\n==7== Collected : 14890123\n==7==\n"), Some(14_890_123));
        assert_eq!(collected("==7== refused"), None);
        assert_eq!(messages("digest 7\nmessages 42\n"), Some(42));
        assert_eq!(messages("plans 7\n"), Some(7));
        assert_eq!(messages("messages 0\n"), None);
    }

    #[test]
    fn ratios_stand_against_as_many_clients() {
        let cells =
            [cell("heap/5", 4_000), cell("bare/5", 10_000), cell("heap/100", 6_000), cell("bare/100", 9_000)];
        let expected = "\
cell                instructions     counted       each  to heap   bar
heap/5                      4000          10        400     1.00
bare/5                     10000          10       1000     2.50   6.0
heap/100                    6000          10        600     1.00
bare/100                    9000          10        900     1.50   6.0
";
        assert_eq!(table(&cells), expected);
        assert_eq!(judge(&cells), TaskOutcome::Passed);
    }

    #[test]
    fn over_the_bar_is_a_failure() {
        let cells =
            [cell("heap/5", 1_000), cell("bare/5", 6_001), cell("judged/5", 7_500), cell("tasks/5", 9_000)];
        assert_eq!(judge(&cells), TaskOutcome::Failed("over the bar: bare/5".into()));
        assert_ne!(judge(&cells[1..2]), TaskOutcome::Passed, "a bar without a yardstick");
        assert_ne!(judge(&[]), TaskOutcome::Passed);
    }
}
