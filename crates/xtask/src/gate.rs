//! `cargo xtask test` runs every step, shows its output live, and ends with a summary of all steps.

use std::fmt::Write as _;
use std::path::Path;

use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime};
use crate::programs;
use crate::steps::{GateStep, Inclusion, Prerequisite, STEPS, StepAction};
use crate::test_results::TestResults;
use crate::tidy;

struct Row {
    name: &'static str,
    outcome: TaskOutcome,
    seconds: f64,
    tests: TestResults,
}

/// Runs all steps of `cargo xtask test`. After a failed step the others still run, unless the workspace does
/// not compile.
pub fn run(root: &Path, quick: bool) -> TaskOutcome {
    let mut rows: Vec<Row> = Vec::new();
    let mut compiled = true;
    for (number, step) in STEPS.iter().enumerate() {
        println!("\n[{}/{}] {}: {}", number + 1, STEPS.len(), step.name, step.title());
        let begun = Stopwatch::start();
        let mut tests = TestResults::default();
        let outcome = if quick && step.included == Inclusion::NotQuick {
            TaskOutcome::Skipped("--quick")
        } else if let Some(missing) = missing(root, step, compiled) {
            TaskOutcome::NotRun(missing)
        } else {
            work(root, step, &mut tests)
        };
        if proves_that_it_compiles(step) && matches!(outcome, TaskOutcome::Failed(_)) && tests.binaries == 0 {
            compiled = false;
        }
        let row = Row { name: step.name, outcome, seconds: begun.seconds(), tests };
        println!(
            "[{}/{}] {}: {} in {:.1} s",
            number + 1,
            STEPS.len(),
            step.name,
            row.outcome.word(),
            row.seconds
        );
        rows.push(row);
    }
    print!("\n{}", summary(&rows));
    verdict(&rows)
}

/// Whether this step shows that the workspace compiles, so that other steps can depend on it.
fn proves_that_it_compiles(step: &GateStep) -> bool {
    let rests_on_another = step.needs.iter().any(|need| matches!(need, Prerequisite::Compiled));
    matches!(step.work, StepAction::Cargo { tests: true, .. }) && !rests_on_another
}

fn missing(root: &Path, step: &GateStep, compiled: bool) -> Option<String> {
    step.needs.iter().find_map(|need| match need {
        Prerequisite::Compiled => (!compiled).then(|| "the tests do not compile: mend that first".to_owned()),
        Prerequisite::Component { subcommand, component } => {
            let mut probe = process::cargo(root, BuildRuntime::Madsim, &[subcommand, "--version"], "");
            let there = probe.output().is_ok_and(|output| output.status.success());
            (!there).then(|| format!("needs {component}: rustup component add {component}"))
        }
    })
}

fn work(root: &Path, step: &GateStep, tests: &mut TestResults) -> TaskOutcome {
    let (runtime, args, rustdoc_flags, runs_tests) = match &step.work {
        StepAction::Tidy => return tidy::run(root),
        StepAction::Programs => return programs::run(root, programs::ProgramSelection::Tested),
        StepAction::Cargo { runtime, args, rustdoc_flags, tests } => (runtime, args, rustdoc_flags, tests),
    };
    let command = process::cargo(root, *runtime, args, rustdoc_flags);
    match process::stream(command, |line| tests.read(line)) {
        Err(error) => TaskOutcome::NotRun(format!("cargo did not start: {error}")),
        Ok(status) if *runs_tests => tests.judge(status.success()),
        Ok(status) if status.success() => TaskOutcome::Passed,
        Ok(_) => TaskOutcome::failed(),
    }
}

/// The worst outcome. Steps that were skipped on request do not count as a failure.
fn verdict(rows: &[Row]) -> TaskOutcome {
    rows.iter().map(|row| row.outcome.clone()).max().unwrap_or_else(TaskOutcome::failed)
}

fn summary(rows: &[Row]) -> String {
    let mut text = format!("{:<14} {:<9} {:>8} {:>6}  note\n", "step", "outcome", "seconds", "tests");
    let mut all = TestResults::default();
    for Row { name, outcome, seconds, tests } in rows {
        let ran = if tests.binaries > 0 { (tests.passed + tests.failed).to_string() } else { String::new() };
        let line = format!("{name:<14} {:<9} {seconds:>8.1} {ran:>6}  {}", outcome.word(), outcome.note());
        let _ = writeln!(text, "{}", line.trim_end());
        all.add(tests);
    }
    text.push('\n');
    for failure in &all.failures {
        let _ = writeln!(text, "{failure}");
    }
    if all.binaries > 0 {
        let _ = writeln!(text, "{}", all.total(rows.iter().map(|row| row.seconds).sum()));
    }
    let _ = writeln!(text, "{}", last_line(rows));
    text
}

fn last_line(rows: &[Row]) -> String {
    let named = |word: &str| -> Vec<&str> {
        rows.iter().filter(|row| row.outcome.word() == word).map(|row| row.name).collect()
    };
    let parts: Vec<String> = ["FAILED", "NOT RUN", "left out"]
        .into_iter()
        .filter(|word| !named(word).is_empty())
        .map(|word| format!("{word}: {}", named(word).join(", ")))
        .collect();
    let word = match verdict(rows) {
        TaskOutcome::Passed | TaskOutcome::Skipped(_) => "passed",
        TaskOutcome::NotRun(_) => "incomplete",
        TaskOutcome::Failed(_) => "failed",
    };
    if parts.is_empty() { format!("gate: {word}") } else { format!("gate: {word} ({})", parts.join("; ")) }
}

#[expect(clippy::disallowed_types, reason = "chores report wall time and simulate nothing")]
struct Stopwatch(std::time::Instant);

#[expect(clippy::disallowed_types, reason = "chores report wall time and simulate nothing")]
impl Stopwatch {
    fn start() -> Stopwatch {
        Stopwatch(std::time::Instant::now())
    }

    fn seconds(&self) -> f64 {
        self.0.elapsed().as_secs_f64()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &'static str, outcome: TaskOutcome) -> Row {
        Row { name, outcome, seconds: 1.0, tests: TestResults::default() }
    }

    #[test]
    fn the_summary_names_what_did_not_run() {
        let rows = [
            row("format", TaskOutcome::NotRun("needs rustfmt: rustup component add rustfmt".into())),
            row("lints", TaskOutcome::failed()),
            row("tidy", TaskOutcome::Passed),
            row("bare build", TaskOutcome::Skipped("--quick")),
        ];
        let expected = "\
step           outcome    seconds  tests  note
format         NOT RUN        1.0         needs rustfmt: rustup component add rustfmt
lints          FAILED         1.0
tidy           passed         1.0
bare build     left out       1.0         left out by --quick

gate: failed (FAILED: lints; NOT RUN: format; left out: bare build)
";
        assert_eq!(summary(&rows), expected);
        assert_eq!(last_line(&rows[2..]), "gate: passed (left out: bare build)");
        assert_eq!(last_line(&rows[2..3]), "gate: passed");
        assert!(last_line(&rows[..1]).starts_with("gate: incomplete"));
    }

    #[test]
    fn the_total_stands_in_the_words_of_cargo() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out");
        let rows = [Row { tests, ..row("tests", TaskOutcome::Passed) }];
        assert!(summary(&rows).contains("\ntest result: ok. 7 passed; 0 failed; 0 ignored;"));
    }

    #[test]
    fn one_step_proves_that_it_compiles_before_any_rests_on_it() {
        let proofs: Vec<_> =
            STEPS.iter().filter(|step| proves_that_it_compiles(step)).map(|step| step.name).collect();
        assert_eq!(proofs, ["tests"]);
    }

    #[test]
    fn steps_have_distinct_names_and_the_gate_ends_with_the_documentation() {
        let names: std::collections::BTreeSet<_> = STEPS.iter().map(|step| step.name).collect();
        assert_eq!(names.len(), STEPS.len());
        assert_eq!(STEPS.last().map(|step| step.name), Some("documentation"));
    }
}
