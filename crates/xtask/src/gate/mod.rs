//! `cargo xtask test` runs every step, shows its output live, and ends with a summary of all steps.

mod cargo_test;
mod head_start;
mod needs;
pub mod partition;
mod processors;
mod queue;
mod steps;
mod test_list;
mod test_results;
pub mod tier;

use std::fmt::Write as _;
use std::path::Path;

use crate::gate::needs::Needs;
use crate::gate::partition::Partition;
use crate::gate::steps::{COMPONENTS, STEPS, StepAction};
use crate::gate::test_results::TestResults;
use crate::gate::tier::Tier;
use crate::outcome::TaskOutcome;
use crate::packages;
use crate::process::{self, BuildRuntime};
use crate::programs::{
    self,
    ProgramSelection::{Swept, Tested},
};
use crate::tidy;

/// The number of tests that the summary names with their times.
const SLOWEST: usize = 15;

struct StepResult {
    name: &'static str,
    outcome: TaskOutcome,
    seconds: f64,
    tests: TestResults,
}

/// Runs the steps of this tier. After a failed step the others still run, unless the workspace does
/// not compile. `log` has the output of the first step, if that has already run.
#[expect(clippy::disallowed_types, reason = "tasks report wall time and simulate nothing")]
pub fn run(root: &Path, tier: Tier, partition: Partition, log: Option<&Path>) -> TaskOutcome {
    let mut rows: Vec<StepResult> = Vec::new();
    let mut gate = Gate { root, tier, partition, needs: Needs::default(), compiles: true };
    let steps = Vec::from_iter(STEPS.iter().filter(|(_, step)| tier.has(step)));
    let wanted = Vec::from_iter(steps.iter().map(|(_, step)| step).filter(|step| gate.skips(step).is_none()));
    std::thread::scope(|scope| {
        for (number, (name, step)) in steps.iter().enumerate() {
            let label = format!("[{}/{}] {name}", number + 1, steps.len());
            println!("\n{label}: {}", step.title());
            let (begun, mut tests) = (std::time::Instant::now(), TestResults::default());
            let is_workbench = matches!(step, StepAction::Workbench);
            let (outcome, seconds) = match log.filter(|_| is_workbench).map(std::fs::read) {
                Some(Ok(log)) => cargo_test::read_log(&String::from_utf8_lossy(&log), &mut tests),
                Some(Err(error)) => (TaskOutcome::Failed(format!("the log cannot be read: {error}")), 0.0),
                None => (
                    gate.run(step, &mut tests).unwrap_or_else(TaskOutcome::Failed),
                    begun.elapsed().as_secs_f64(),
                ),
            };
            println!("{label}: {} in {seconds:.1} s", outcome.word());
            if is_workbench {
                gate.compiles = tests.binaries > 0 || gate.skips(step).is_some();
                if gate.compiles {
                    scope.spawn(|| head_start::compile(root, &wanted));
                }
            }
            rows.push(StepResult { name, outcome, seconds, tests });
        }
    });
    print!("\n{}", summary(&rows, &gate.needs.cures()));
    ending(verdict(&rows), process::is_ci())
}

/// The outcome that sets the exit code. Only CI has to be able to run everything.
fn ending(verdict: TaskOutcome, is_ci: bool) -> TaskOutcome {
    match verdict {
        TaskOutcome::NotRun(_) if is_ci => TaskOutcome::Failed("with CI=true, everything has to run".into()),
        TaskOutcome::NotRun(_) => TaskOutcome::Passed,
        other => other,
    }
}

/// The state that steps pass on to later ones.
struct Gate<'a> {
    root: &'a Path,
    tier: Tier,
    partition: Partition,
    needs: Needs,
    compiles: bool,
}

impl Gate<'_> {
    /// The option that leaves this step out; `None` if the step runs.
    fn skips(&self, step: &StepAction) -> Option<&'static str> {
        self.tier.skips(step).or((!self.partition.has(step)).then_some("--partition"))
    }

    fn run(&mut self, step: &StepAction, tests: &mut TestResults) -> Result<TaskOutcome, String> {
        let Gate { root, tier, .. } = *self;
        if let Some(option) = self.skips(step) {
            return Ok(TaskOutcome::Skipped(option));
        }
        if !self.compiles {
            return Ok(TaskOutcome::NotRun("the tests do not compile: mend that first".into()));
        }
        let unmet = self.needs.unmet(root, step.needs())?;
        if !unmet.is_empty() {
            return Ok(TaskOutcome::NotRun(format!("needs {}", unmet.join(", "))));
        }
        Ok(match step {
            StepAction::Tidy => tidy::run(root),
            StepAction::Shipped => crate::shipped::run(root, &[]),
            StepAction::Programs => {
                let outcome =
                    programs::install_examples(root, if tier == Tier::Long { Swept } else { Tested });
                self.needs
                    .0
                    .insert(needs::EXAMPLES.into(), (outcome != TaskOutcome::Passed).then(|| outcome.note()));
                outcome
            }
            StepAction::Workbench => cargo_test::workbench(root, tier, tests),
            StepAction::OtherTests => {
                let all = test_list::remaining(root).map_err(|error| error.to_string())?;
                let selection = self.needs.select(root, self.partition.share(all), tier)?;
                queue::run(selection, tier, tests).map_err(|error| error.to_string())?
            }
            StepAction::OtherDocTests => cargo_test::other_doc_tests(root, tier, tests)?,
            StepAction::Cargo(runtime, args) => cargo(root, *runtime, tier, args, tests),
            StepAction::ShellLints => {
                let mut command = std::process::Command::new("shellcheck");
                command.args(steps::SCRIPTS).current_dir(root);
                process::run(command).into()
            }
            StepAction::KnownBugs => packages::repeat(root).into(),
            StepAction::ServiceLints => programs::services::lint(root, Tested),
        })
    }
}

fn cargo(
    root: &Path,
    runtime: BuildRuntime,
    tier: Tier,
    args: &[&'static str],
    tests: &mut TestResults,
) -> TaskOutcome {
    if let Some((subcommand, component)) = COMPONENTS.iter().find(|(subcommand, _)| *subcommand == args[0])
        && process::output_of(&mut process::cargo(root, runtime, &[subcommand, "--version"])).is_err()
    {
        return TaskOutcome::NotRun(format!("needs {component}: rustup component add {component}"));
    }
    let mut command = process::cargo(root, runtime, args);
    if args[0] != "test" {
        return process::run(command).map_or(TaskOutcome::failed(), |()| TaskOutcome::Passed);
    }
    command.args(["--", "--include-ignored"]);
    cargo_test::run(command, tier, tests)
}

/// Returns the overall result of `cargo xtask test`: the worst outcome of any step. Steps that were skipped
/// on request do not count as failures.
fn verdict(rows: &[StepResult]) -> TaskOutcome {
    rows.iter().map(|row| row.outcome.clone()).max().unwrap_or_else(TaskOutcome::failed)
}

fn summary(rows: &[StepResult], cures: &str) -> String {
    let not_run = rows.iter().flat_map(|row| &row.tests.not_run);
    let mut text: String = not_run.map(|(test, needs)| format!("NOT RUN {test}: needs {needs}\n")).collect();
    if !cures.is_empty() {
        let _ = writeln!(text, "\nmissing        cure\n{cures}");
    }
    text += &format!("{:<14} {:<9} {:>8} {:>6}  note\n", "step", "outcome", "seconds", "tests");
    let mut all = TestResults::default();
    for StepResult { name, outcome, seconds, tests } in rows {
        let ran = if tests.binaries > 0 { (tests.passed + tests.failed).to_string() } else { String::new() };
        let line = format!("{name:<14} {:<9} {seconds:>8.1} {ran:>6}  {}", outcome.word(), outcome.note());
        let _ = writeln!(text, "{}", line.trim_end());
        all.add(tests);
    }
    text.push('\n');
    all.times.sort_by(|first, second| second.0.total_cmp(&first.0));
    if !all.times.is_empty() {
        let slowest =
            all.times.iter().take(SLOWEST).map(|(seconds, test)| format!("{seconds:>7.1}  {test}\n"));
        let _ = writeln!(text, "seconds  slowest tests\n{}", String::from_iter(slowest));
    }
    for failure in &all.failures {
        let _ = writeln!(text, "{failure}");
    }
    if all.binaries > 0 {
        let _ = writeln!(text, "{}", all.total(rows.iter().map(|row| row.seconds).sum()));
    }
    let _ = writeln!(text, "{}", last_line(rows));
    text
}

fn last_line(rows: &[StepResult]) -> String {
    let named = |word: &str| -> Vec<&str> {
        rows.iter().filter(|row| row.outcome.word() == word).map(|row| row.name).collect()
    };
    let mut parts: Vec<String> = ["FAILED", "NOT RUN", "left out"]
        .into_iter()
        .filter(|word| !named(word).is_empty())
        .map(|word| format!("{word}: {}", named(word).join(", ")))
        .collect();
    let word = match verdict(rows) {
        TaskOutcome::Passed | TaskOutcome::Skipped(_) => "passed",
        TaskOutcome::NotRun(_) => "incomplete",
        TaskOutcome::Failed(_) => "failed",
    };
    let filtered: usize = rows.iter().map(|row| row.tests.left_out).sum();
    parts.extend((filtered > 0).then(|| format!("{filtered} slow tests left out")));
    if parts.is_empty() { format!("gate: {word}") } else { format!("gate: {word} ({})", parts.join("; ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &'static str, outcome: TaskOutcome) -> StepResult {
        StepResult { name, outcome, seconds: 1.0, tests: TestResults::default() }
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
        assert_eq!(summary(&rows, ""), expected);
        assert_eq!(last_line(&rows[2..]), "gate: passed (left out: bare build)");
        assert_eq!(last_line(&rows[2..3]), "gate: passed");
        assert!(last_line(&rows[..1]).starts_with("gate: incomplete"));
    }

    #[test]
    fn a_test_that_cannot_run_is_named_and_fails_only_in_ci() {
        let not_run = vec![("a::b".into(), "etcd".into())];
        let tests = TestResults { binaries: 1, passed: 7, not_run, ..TestResults::default() };
        let rows = [StepResult { tests, ..row("real programs", TaskOutcome::NotRun(String::new())) }];
        let text = summary(&rows, "etcd  install it\n");
        for part in
            ["NOT RUN a::b: needs etcd", "install it", " 7 passed; 0 failed; 1 ignored", "gate: incomplete"]
        {
            assert!(text.contains(part), "{text}");
        }
        assert_eq!([false, true].map(|is_ci| ending(verdict(&rows), is_ci).word()), ["passed", "FAILED"]);
        assert_eq!(ending(TaskOutcome::failed(), false), TaskOutcome::failed());
    }

    #[test]
    fn the_total_has_the_format_of_cargo() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out");
        let rows = [StepResult { tests, ..row("tests", TaskOutcome::Passed) }];
        assert!(summary(&rows, "").contains("\ntest result: ok. 7 passed; 0 failed; 0 ignored;"));
    }

    #[test]
    fn the_slowest_tests_come_first() {
        let mut tests = TestResults::default();
        tests.read("test short ... ok <9.000s>");
        tests.read("test long ... FAILED <12.340s>");
        let text = summary(&[StepResult { tests, ..row("tests", TaskOutcome::failed()) }], "");
        assert!(text.contains("tests\n   12.3  long\n    9.0  short\n\ntest long ... FAILED\n"), "{text}");
    }

    #[test]
    fn filtered_tests_are_counted() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 90 filtered out");
        tests.left_out = 3;
        let text = summary(&[StepResult { tests, ..row("tests", TaskOutcome::Passed) }], "");
        assert!(text.contains("; 3 filtered out;"), "{text}");
        assert!(text.ends_with("gate: passed (3 slow tests left out)\n"), "{text}");
    }

    #[test]
    fn steps_have_distinct_names_and_the_gate_ends_with_the_documentation() {
        let names: std::collections::BTreeSet<_> = STEPS.iter().map(|(name, _)| *name).collect();
        assert_eq!(names.len(), STEPS.len());
        assert_eq!(STEPS.last().map(|(name, _)| *name), Some("documentation"));
    }
}
