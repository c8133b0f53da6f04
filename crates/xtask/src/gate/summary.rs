//! The outcome and the time of each step, and the table with which `cargo xtask test` ends.

use super::needs::Needs;
use super::test_results::TestResults;
use crate::cost::seconds_of_children;
use crate::outcome::TaskOutcome;
use crate::process;
use std::fmt::Write as _;

/// The number of tests that the summary names with their times.
const SLOWEST: usize = 15;

pub struct StepResult {
    pub part: &'static str,
    pub name: &'static str,
    pub outcome: TaskOutcome,
    pub seconds: f64,
    pub processor_seconds: f64,
    pub tests: TestResults,
}

impl StepResult {
    /// Runs a step, which records its tests. An error fails the step.
    #[expect(clippy::disallowed_types, reason = "tasks report wall time and simulate nothing")]
    pub fn measure(
        part: &'static str,
        name: &'static str,
        step: impl FnOnce(&mut TestResults) -> Result<TaskOutcome, String>,
    ) -> StepResult {
        let (begun, before) = (std::time::Instant::now(), processor_seconds());
        let mut tests = TestResults::default();
        let outcome = step(&mut tests).unwrap_or_else(TaskOutcome::Failed);
        let seconds = begun.elapsed().as_secs_f64();
        StepResult { part, name, outcome, seconds, processor_seconds: processor_seconds() - before, tests }
    }
}

/// The processor time of all steps so far; zero on a system without `/proc`.
fn processor_seconds() -> f64 {
    seconds_of_children().unwrap_or_default()
}

/// Prints the summary, and returns the outcome that sets the exit code. `note` has the lines about what was left out.
pub fn finish(rows: &[StepResult], needs: &Needs, note: &str) -> TaskOutcome {
    print!("\n{}", summary(rows, &needs.cures(), note));
    ending(verdict(rows), process::is_ci())
}

/// Only CI has to be able to run everything.
fn ending(verdict: TaskOutcome, is_ci: bool) -> TaskOutcome {
    match verdict {
        TaskOutcome::NotRun(_) if is_ci => TaskOutcome::Failed("with CI=true, everything has to run".into()),
        TaskOutcome::NotRun(_) => TaskOutcome::Passed,
        other => other,
    }
}

/// The worst outcome of any step. Without a step, nothing has passed.
fn verdict(rows: &[StepResult]) -> TaskOutcome {
    rows.iter().map(|row| row.outcome.clone()).max().unwrap_or_else(TaskOutcome::failed)
}

fn summary(rows: &[StepResult], cures: &str, note: &str) -> String {
    let mut all = TestResults::default();
    rows.iter().for_each(|row| all.add(&row.tests));
    let mut text: String =
        all.not_run.iter().map(|(test, needs)| format!("NOT RUN {test}: needs {needs}\n")).collect();
    if !cures.is_empty() {
        let _ = writeln!(text, "\nmissing        cure\n{cures}");
    }
    let _ = writeln!(text, "{}", table(rows));
    all.times.sort_by(|first, second| second.0.total_cmp(&first.0));
    if !all.times.is_empty() {
        let slowest =
            all.times.iter().take(SLOWEST).map(|(seconds, test)| format!("{seconds:>7.1}  {test}\n"));
        let _ = writeln!(text, "seconds  slowest tests\n{}", String::from_iter(slowest));
    }
    if !note.is_empty() {
        let _ = writeln!(text, "{note}");
    }
    for failure in &all.failures {
        let _ = writeln!(text, "{failure}");
    }
    if all.binaries > 0 {
        let _ = writeln!(text, "{}", all.total(rows.iter().map(|row| row.seconds).sum()));
    }
    let _ = writeln!(text, "{}", last_line(rows, &all));
    text
}

/// A line for each part, with its steps below it.
fn table(rows: &[StepResult]) -> String {
    let mut text =
        format!("{:<24} {:<8} {:>8} {:>10} {:>6}\n", "", "outcome", "seconds", "processor", "tests");
    for steps in rows.chunk_by(|one, next| one.part == next.part) {
        text += &line(steps[0].part, steps, "");
        for step in steps {
            text += &line(&format!("  {}", step.name), std::slice::from_ref(step), &step.outcome.note());
        }
    }
    text + &line("in all", rows, "")
}

fn line(label: &str, steps: &[StepResult], note: &str) -> String {
    let outcome = verdict(steps).word();
    let seconds: f64 = steps.iter().map(|step| step.seconds).sum();
    let processor: f64 = steps.iter().map(|step| step.processor_seconds).sum();
    let tests: u32 = steps.iter().map(|step| step.tests.passed + step.tests.failed).sum();
    let tests = if tests > 0 { tests.to_string() } else { String::new() };
    let line = format!("{label:<24} {outcome:<8} {seconds:>8.0} {processor:>10.0} {tests:>6}  {note}");
    format!("{}\n", line.trim_end())
}

fn last_line(rows: &[StepResult], all: &TestResults) -> String {
    let mut notes = Vec::new();
    for word in ["FAILED", "NOT RUN"] {
        let steps = rows.iter().filter(|row| row.outcome.word() == word);
        let names = Vec::from_iter(steps.map(|row| format!("{} of {}", row.name, row.part)));
        notes.extend((!names.is_empty()).then(|| format!("{word}: {}", names.join(", "))));
    }
    if all.in_other_sixths > 0 {
        notes.push(format!("{} tests of other sixths left out", all.in_other_sixths));
    }
    if all.long_sweeps_left_out > 0 {
        notes.push(format!("{} long sweeps left out", all.long_sweeps_left_out));
    }
    let word = match verdict(rows) {
        TaskOutcome::Passed => "passed",
        TaskOutcome::NotRun(_) => "incomplete",
        TaskOutcome::Failed(_) => "failed",
    };
    let mut parts = Vec::from_iter(rows.iter().map(|row| row.part));
    parts.dedup();
    let line = format!("{}: {word}", parts.join(", "));
    if notes.is_empty() { line } else { format!("{line} ({})", notes.join("; ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(part: &'static str, name: &'static str, outcome: TaskOutcome) -> StepResult {
        StepResult {
            part,
            name,
            outcome,
            seconds: 1.0,
            processor_seconds: 2.0,
            tests: TestResults::default(),
        }
    }

    #[test]
    fn the_summary_has_the_time_of_each_part_and_names_what_did_not_run() {
        let rows = [
            row("lints", "format", TaskOutcome::NotRun("needs rustfmt".into())),
            row("lints", "clippy", TaskOutcome::failed()),
            row("try", "tests", TaskOutcome::Passed),
        ];
        let expected = "                         outcome   seconds  processor  tests
lints                    FAILED          2          4
  format                 NOT RUN         1          2         needs rustfmt
  clippy                 FAILED          1          2
try                      passed          1          2
  tests                  passed          1          2
in all                   FAILED          3          6

lints, try: failed (FAILED: clippy of lints; NOT RUN: format of lints)
";
        assert_eq!(summary(&rows, "", ""), expected);
        assert_eq!(last_line(&rows[2..], &TestResults::default()), "try: passed");
        assert!(last_line(&rows[..1], &TestResults::default()).starts_with("lints: incomplete"));
    }

    #[test]
    fn a_test_that_cannot_run_is_named_and_fails_only_in_ci() {
        let not_run = vec![("a::b".into(), "etcd".into())];
        let tests = TestResults { binaries: 1, passed: 7, not_run, ..TestResults::default() };
        let rows = [StepResult { tests, ..row("systems", "tests", TaskOutcome::NotRun(String::new())) }];
        let text = summary(&rows, "etcd  install it\n", "");
        for part in [
            "NOT RUN a::b: needs etcd",
            "install it",
            " 7 passed; 0 failed; 1 ignored",
            "systems: incomplete",
        ] {
            assert!(text.contains(part), "{text}");
        }
        assert_eq!([false, true].map(|is_ci| ending(verdict(&rows), is_ci).word()), ["passed", "FAILED"]);
        assert_eq!(ending(TaskOutcome::failed(), false), TaskOutcome::failed());
    }

    #[test]
    fn the_total_has_the_format_of_cargo() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out");
        let rows = [StepResult { tests, ..row("try", "tests", TaskOutcome::Passed) }];
        assert!(summary(&rows, "", "").contains("\ntest result: ok. 7 passed; 0 failed; 0 ignored;"));
    }

    #[test]
    fn the_slowest_tests_come_first() {
        let mut tests = TestResults::default();
        tests.read("test short ... ok <9.000s>");
        tests.read("test long ... FAILED <12.340s>");
        let text = summary(&[StepResult { tests, ..row("try", "tests", TaskOutcome::failed()) }], "", "");
        assert!(text.contains("tests\n   12.3  long\n    9.0  short\n\ntest long ... FAILED\n"), "{text}");
    }

    #[test]
    fn filtered_tests_are_counted() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 90 filtered out");
        tests.long_sweeps_left_out = 3;
        tests.in_other_sixths = 20;
        let text =
            summary(&[StepResult { tests, ..row("try", "tests", TaskOutcome::Passed) }], "", "The note.\n");
        assert!(text.contains("\nThe note.\n"), "{text}");
        assert!(text.contains("; 23 filtered out;"), "{text}");
        assert!(
            text.ends_with("try: passed (20 tests of other sixths left out; 3 long sweeps left out)\n"),
            "{text}"
        );
    }
}
