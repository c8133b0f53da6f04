//! `cargo xtask bench` measures what the simulator costs in time, instructions and memory.
//!
//! Criterion measures times, which depend on the machine and are only shown. Instructions and memory hardly
//! vary between runs, so they are compared with limits. They are measured on the catalogue's example
//! `benchmark`, which describes the benchmarks and their names.

use crate::callgrind::{self, number_after};
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime};
use crate::tools::Tools;
use clap::ValueEnum;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Measurement {
    /// Times, measured by criterion
    Times,
    /// Instructions per message, counted by callgrind
    Instructions,
    /// Peak memory of a run with 10,000 clients
    Memory,
    /// Speed and memory of `fencepost try` on an example service
    Try,
    /// The cost of a run of `fencepost try` with few and with many rows
    Size,
    /// Acquires a second of the locks on tokio, beside those of the crate `rslock`
    Tokio,
    /// Speed and memory of three real etcd members
    Systems,
    /// Faults a minute in searches of real systems, beside a start for each fault
    Searches,
    /// Time and memory of `verify` on a Python library and one Redis, beside random runs alone
    Library,
    /// `compare`, its guard, `run`, `verify`, `replay` and `report`, beside the last release, which it builds
    Compare,
    /// The start of a service under the tracer, beside a native start
    Start,
    /// Time, scaling and memory of `verify`, beside random runs alone
    Verify,
    /// The time that Chromium takes to open the page of a long run, and to take a step
    Page,
    /// One lock protocol on fencepost, beside madsim and turmoil
    Peers,
}

const PACKAGE: &str = "fencepost-catalogue";
const EXAMPLE: &str = "benchmark";
const BASELINE: &str = "heap";

/// The maximum instructions per message for each benchmark, as a multiple of those of the minimal event loop
/// `heap`. Each limit is at most 5 % above the measured figure.
const LIMITS: [(&str, f64); 6] = [
    ("bare/5", 6.0),
    ("bare/100", 5.3),
    ("bare/10000", 5.1),
    ("judged/5", 8.4),
    ("judged/100", 5.6),
    ("judged/10000", 5.2),
];
/// The benchmark whose peak memory is measured, and its limit in MB.
const MEMORY_LIMIT: (&str, u64) = ("judged/10000", 64);

pub fn run(root: &Path, only: Option<Measurement>) -> TaskOutcome {
    let wanted = |part: &Measurement| {
        only.map_or(
            matches!(part, Measurement::Times | Measurement::Instructions | Measurement::Memory),
            |only| only == *part,
        )
    };
    let run = |part: Measurement| match part {
        Measurement::Times => (part, times(root)),
        Measurement::Instructions => (part, instructions(root)),
        Measurement::Memory => (part, memory(root)),
        Measurement::Size => (part, crate::bench_size::run(root)),
        Measurement::Tokio => (part, tokio(root)),
        Measurement::Systems => (part, crate::bench_systems::run(root)),
        Measurement::Searches => (part, TaskOutcome::of_misses(crate::bench_searches::misses(root))),
        Measurement::Library => (part, TaskOutcome::of_misses(crate::bench_library::misses(root))),
        Measurement::Compare => (part, TaskOutcome::of_misses(crate::bench_compare::misses(root))),
        Measurement::Verify => (part, TaskOutcome::of_misses(crate::bench_verify::misses(root))),
        Measurement::Page => (part, crate::bench_page::run(root)),
        Measurement::Peers => (part, crate::bench_peers::run(root)),
        Measurement::Start => (part, crate::bench_start::run(root)),
        Measurement::Try => (part, crate::bench_try::run(root)),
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
    let command = cargo_with_dist(root, &["bench", "--bench", "engine"]);
    let mut measured = 0;
    match process::stream(command, |line| measured += u32::from(is_measurement(line))) {
        Ok(status) if !status.success() => TaskOutcome::failed(),
        Ok(_) if measured == 0 => TaskOutcome::NotRun("the catalogue has no benches".into()),
        Ok(_) => TaskOutcome::Passed,
        Err(error) => TaskOutcome::NotRun(format!("cargo did not start: {error}")),
    }
}

fn tokio(root: &Path) -> TaskOutcome {
    if let Some(problem) = Tools::find_or_install(["redis-server"].iter()).problem(&["redis-server"]) {
        return TaskOutcome::NotRun(problem);
    }
    let args = ["run", "--release", "-p", "fencepost-tokio", "--all-features", "--example", "beside_rslock"];
    match process::run(process::cargo(root, BuildRuntime::Madsim, &args)) {
        Ok(()) => TaskOutcome::Passed,
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

/// Whether criterion reports a finished benchmark on this line, as in
/// `heap/5   time:   [1.0 ms 1.1 ms 1.2 ms]`.
fn is_measurement(line: &str) -> bool {
    line.split_once("time:").is_some_and(|(_, rest)| rest.trim_start().starts_with('['))
}

fn instructions(root: &Path) -> TaskOutcome {
    if let Some(problem) = callgrind::problem() {
        return TaskOutcome::NotRun(problem);
    }
    match count_all(root) {
        Ok(results) => {
            print!("\n{}", table(&results));
            judge(&results)
        }
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

fn memory(root: &Path) -> TaskOutcome {
    match build(root).and_then(|program| process::output_of(Command::new(program).arg(MEMORY_LIMIT.0))) {
        Ok(output) => judge_memory(&output),
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

/// Prints the peak memory from a benchmark's output, and fails if it exceeds the limit.
fn judge_memory(output: &str) -> TaskOutcome {
    let (name, limit) = MEMORY_LIMIT;
    let Some(kibibytes) = number_after("peak ", output) else {
        return TaskOutcome::NotRun("peak memory is only measured on Linux".into());
    };
    let megabytes = (kibibytes * 1024).div_ceil(1_000_000);
    println!("\n{name} takes {megabytes} MB (limit: {limit} MB)");
    if megabytes > limit {
        TaskOutcome::Failed(format!("over the limit: {name}"))
    } else {
        TaskOutcome::Passed
    }
}

/// The instructions that one benchmark took.
#[derive(Clone, Debug, PartialEq)]
struct InstructionCount {
    name: String,
    instructions: u64,
    /// The units of work that the benchmark completed: messages, runs or plans, depending on the benchmark.
    count: u64,
}

impl InstructionCount {
    fn each(&self) -> f64 {
        self.instructions as f64 / self.count as f64
    }

    /// This benchmark's instructions per message, relative to the minimal event loop `heap` with the same
    /// number of clients.
    fn ratio(&self, results: &[InstructionCount]) -> Option<f64> {
        let (_, clients) = self.name.split_once('/')?;
        let baseline = results.iter().find(|result| result.name == format!("{BASELINE}/{clients}"))?;
        Some(self.each() / baseline.each())
    }

    fn limit(&self) -> Option<f64> {
        LIMITS.iter().find(|(name, _)| *name == self.name).map(|(_, limit)| *limit)
    }
}

/// A cargo command for the catalogue, with full optimisation. It keeps the symbols, because callgrind needs them.
fn cargo_with_dist(root: &Path, args: &[&str]) -> Command {
    let mut command = process::cargo(root, BuildRuntime::Madsim, args);
    command.args(["-p", PACKAGE, "--profile", "dist", "--config", "profile.dist.strip=false"]);
    command
}

/// Builds the program that runs single benchmarks, and returns its path.
fn build(root: &Path) -> io::Result<PathBuf> {
    process::run(cargo_with_dist(root, &["build", "--example", EXAMPLE]))?;
    Ok(process::target(root).join("dist/examples").join(EXAMPLE))
}

fn count_all(root: &Path) -> io::Result<Vec<InstructionCount>> {
    let program = build(root)?;
    let names = process::output_of(&mut Command::new(&program))?;
    names.lines().map(|name| count_instructions(root, &program, name)).collect()
}

fn count_instructions(root: &Path, program: &Path, name: &str) -> io::Result<InstructionCount> {
    let run = callgrind::count(root, name, Command::new(program).arg(name), Some("measured"))?;
    match number_after("count ", &run.output) {
        Some(count) => Ok(InstructionCount { name: name.to_owned(), instructions: run.instructions, count }),
        None => Err(io::Error::other(format!("{name} gave no count:\n{}", run.output))),
    }
}

fn table(results: &[InstructionCount]) -> String {
    let head = format!(
        "{:<16} {:>15} {:>11} {:>10} {:>8} {:>5}\n",
        "benchmark", "instructions", "counted", "each", "to heap", "limit"
    );
    let row = |result: &InstructionCount| {
        let ratio = result.ratio(results).map_or_else(String::new, |ratio| format!("{ratio:.2}"));
        let limit = result.limit().map_or_else(String::new, |limit| format!("{limit:.1}"));
        let InstructionCount { name, instructions, count } = result;
        let line = format!(
            "{name:<16} {instructions:>15} {count:>11} {:>10.0} {ratio:>8} {limit:>5}",
            result.each()
        );
        line.trim_end().to_owned() + "\n"
    };
    head + &results.iter().map(row).collect::<String>()
}

/// Fails if a benchmark exceeds its limit, or has a limit but no `heap` benchmark to compare with.
fn judge(results: &[InstructionCount]) -> TaskOutcome {
    let over = |result: &&InstructionCount| {
        result.limit().is_some_and(|limit| result.ratio(results).is_none_or(|ratio| ratio > limit))
    };
    let names: Vec<&str> = results.iter().filter(over).map(|result| result.name.as_str()).collect();
    match (results.is_empty(), names.is_empty()) {
        (true, _) => TaskOutcome::Failed(format!("the example `{EXAMPLE}` lists no benchmark")),
        (false, true) => TaskOutcome::Passed,
        (false, false) => TaskOutcome::Failed(format!("over the limit: {}", names.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn result(name: &str, instructions: u64) -> InstructionCount {
        InstructionCount { name: name.into(), instructions, count: 10 }
    }

    #[test]
    fn benches_that_ran_are_seen() {
        assert!(is_measurement("heap/5                  time:   [1.01 ms 1.02 ms 1.03 ms]"));
        assert!(!is_measurement("test result: ok. 0 passed; finished in 0.00s"));
        assert!(!is_measurement("Benchmarking heap/5: Collecting 100 samples in estimated time: 5 s"));
    }

    #[test]
    fn memory_is_compared_with_its_limit_and_never_assumed() {
        assert_eq!(judge_memory("count 7\npeak 62500 kB\n"), TaskOutcome::Passed);
        assert!(matches!(judge_memory("count 7\npeak 62501 kB\n"), TaskOutcome::Failed(_)));
        assert!(matches!(judge_memory("count 7\n"), TaskOutcome::NotRun(_)));
    }

    #[test]
    fn ratios_use_the_baseline_with_as_many_clients() {
        let results = [
            result("heap/5", 4_000),
            result("bare/5", 10_000),
            result("heap/100", 6_000),
            result("bare/100", 9_000),
        ];
        let expected = "\
benchmark           instructions     counted       each  to heap limit
heap/5                      4000          10        400     1.00
bare/5                     10000          10       1000     2.50   6.0
heap/100                    6000          10        600     1.00
bare/100                    9000          10        900     1.50   5.3
";
        assert_eq!(table(&results), expected);
        assert_eq!(judge(&results), TaskOutcome::Passed);
    }

    #[test]
    fn over_the_limit_is_a_failure() {
        let results = [
            result("heap/5", 1_000),
            result("bare/5", 6_001),
            result("judged/5", 8_400),
            result("tasks/5", 9_000),
        ];
        assert_eq!(judge(&results), TaskOutcome::Failed("over the limit: bare/5".into()));
        assert_ne!(judge(&results[1..2]), TaskOutcome::Passed, "a limit without a baseline");
        assert_ne!(judge(&[]), TaskOutcome::Passed);
    }
}
