//! `cargo xtask test` runs every step, shows its output live, and ends with a summary of all steps.

mod head_start;
mod steps;
mod test_results;
pub mod tier;

use std::fmt::Write as _;
use std::path::Path;

use crate::gate::steps::{COMPONENTS, STEPS, StepAction};
use crate::gate::test_results::TestResults;
use crate::gate::tier::Tier;
use crate::outcome::TaskOutcome;
use crate::packages;
use crate::process::{self, BuildRuntime};
use crate::programs;
use crate::tidy;

struct StepResult {
    name: &'static str,
    outcome: TaskOutcome,
    seconds: f64,
    tests: TestResults,
}

/// Runs the steps of this tier. After a failed step the others still run, unless the workspace does
/// not compile.
pub fn run(root: &Path, tier: Tier) -> TaskOutcome {
    std::thread::scope(|scope| {
        for runtime in [BuildRuntime::Madsim, BuildRuntime::Bare].into_iter().filter(|_| tier != Tier::Fast) {
            scope.spawn(move || head_start::compile(root, tier, runtime));
        }
        run_steps(root, tier)
    })
}

#[expect(clippy::disallowed_types, reason = "tasks report wall time and simulate nothing")]
fn run_steps(root: &Path, tier: Tier) -> TaskOutcome {
    let mut rows: Vec<StepResult> = Vec::new();
    let mut compiled = true;
    for (number, (name, step)) in STEPS.iter().enumerate() {
        let label = format!("[{}/{}] {name}", number + 1, STEPS.len());
        println!("\n{label}: {}", step.title());
        let (begun, mut tests) = (std::time::Instant::now(), TestResults::default());
        let outcome = match (tier.skips(step), step) {
            (Some(option), _) => TaskOutcome::Skipped(option),
            _ if !compiled => TaskOutcome::NotRun("the tests do not compile: mend that first".into()),
            (_, StepAction::Tidy) => tidy::run(root),
            (_, StepAction::Programs) if tier == Tier::Long => {
                programs::run(root, programs::ProgramSelection::Swept)
            }
            (_, StepAction::Programs) => programs::run(root, programs::ProgramSelection::Tested),
            (_, StepAction::Cargo(runtime, args)) => cargo(root, *runtime, tier, args, &mut tests),
            (_, StepAction::KnownBugs) => packages::repeat(root).into(),
            (_, StepAction::ServiceLints) => {
                programs::services::lint(root, programs::ProgramSelection::Tested)
            }
        };
        if matches!(step, StepAction::Cargo(BuildRuntime::Madsim, ["test", ..])) {
            compiled = tests.binaries > 0;
        }
        let seconds = begun.elapsed().as_secs_f64();
        println!("{label}: {} in {seconds:.1} s", outcome.word());
        rows.push(StepResult { name, outcome, seconds, tests });
    }
    print!("\n{}", summary(&rows));
    verdict(&rows)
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
    let mut command = process::cargo(root, runtime, &tier.arguments(args));
    command.envs(tier.variables());
    match process::stream(command, |line| tests.read(line)) {
        Err(error) => TaskOutcome::NotRun(format!("cargo did not start: {error}")),
        Ok(status) if args[0] == "test" => tests.judge(status.success()),
        Ok(status) if status.success() => TaskOutcome::Passed,
        Ok(_) => TaskOutcome::failed(),
    }
}

/// Returns the overall result of `cargo xtask test`: the worst outcome of any step. Steps that were skipped
/// on request do not count as failures.
fn verdict(rows: &[StepResult]) -> TaskOutcome {
    rows.iter().map(|row| row.outcome.clone()).max().unwrap_or_else(TaskOutcome::failed)
}

fn summary(rows: &[StepResult]) -> String {
    let mut text = format!("{:<14} {:<9} {:>8} {:>6}  note\n", "step", "outcome", "seconds", "tests");
    let mut all = TestResults::default();
    for StepResult { name, outcome, seconds, tests } in rows {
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
    let filtered: u32 = rows.iter().map(|row| row.tests.filtered).sum();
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
        assert_eq!(summary(&rows), expected);
        assert_eq!(last_line(&rows[2..]), "gate: passed (left out: bare build)");
        assert_eq!(last_line(&rows[2..3]), "gate: passed");
        assert!(last_line(&rows[..1]).starts_with("gate: incomplete"));
    }

    #[test]
    fn the_total_has_the_format_of_cargo() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out");
        let rows = [StepResult { tests, ..row("tests", TaskOutcome::Passed) }];
        assert!(summary(&rows).contains("\ntest result: ok. 7 passed; 0 failed; 0 ignored;"));
    }

    #[test]
    fn filtered_tests_are_counted() {
        let mut tests = TestResults::default();
        tests.read("test result: ok. 7 passed; 0 failed; 0 ignored; 0 measured; 3 filtered out");
        let text = summary(&[StepResult { tests, ..row("tests", TaskOutcome::Passed) }]);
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
