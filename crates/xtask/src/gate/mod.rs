//! `cargo xtask test` runs the steps of the chosen parts, shows their output live, and ends with a summary.

mod cargo_test;
mod head_start;
pub mod needs;
pub mod part;
pub mod partition;
pub mod plan;
mod processors;
pub mod queue;
pub mod sixth;
mod steps;
pub mod summary;
pub mod test_list;
pub mod test_results;

use std::io;
use std::path::Path;

use crate::gate::needs::Needs;
use crate::gate::part::Part;
use crate::gate::plan::Plan;
use crate::gate::steps::{COMPONENTS, Step, StepAction};
use crate::gate::summary::StepResult;
use crate::gate::test_list::ListedTest;
use crate::gate::test_results::TestResults;
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime};
use crate::programs::{self, ProgramSelection};
use crate::{packages, tidy};

/// Runs the steps of the plan. After a failed step, the others still run.
/// `log` has the output of plain `cargo test`, if that has already run.
pub fn run(root: &Path, plan: &Plan, log: Option<&Path>) -> TaskOutcome {
    if let Some(sixth) = &plan.sixth {
        println!("Of the tests of real programs, this run has {sixth}.");
    }
    let mut gate = Gate { root, plan, needs: Needs::of(ProgramSelection::Tested), other_tests: None };
    let steps = plan.steps().chosen;
    let actions = Vec::from_iter(steps.iter().map(|step| &step.action));
    let mut rows: Vec<StepResult> = std::thread::scope(|scope| {
        scope.spawn(|| head_start::compile(root, &actions));
        steps.iter().map(|step| gate.announce_and_run(step, log)).collect()
    });
    rows.sort_by_key(|row| Part::ALL.iter().position(|part| part.word() == row.part));
    let in_other_sixths = rows.iter().map(|row| row.tests.in_other_sixths).sum();
    summary::finish(&rows, &gate.needs, &plan.note(in_other_sixths))
}

/// Prints the steps and tests that [`run`] would run, one on each line. Plain `cargo test` counts as one step.
pub fn list(root: &Path, plan: &Plan) -> io::Result<()> {
    let tests = other_tests(root).map_err(io::Error::other)?;
    for step in plan.steps().chosen {
        let part = step.part.word();
        if !matches!(step.action, StepAction::OtherTests) {
            println!("{part}: step {}", step.name);
            continue;
        }
        for test in plan.tests(step.part, &tests).map_err(io::Error::other)?.chosen {
            let folder = test.folder.strip_prefix(root).unwrap_or(&test.folder);
            println!("{part}: test {} {} {}", folder.display(), test.target, test.name);
        }
    }
    Ok(())
}

/// Builds and lists the tests that plain `cargo test` leaves out.
fn other_tests(root: &Path) -> Result<Vec<ListedTest>, String> {
    let tests = test_list::beyond_cargo_test(root).map_err(|error| error.to_string())?;
    plan::check_names(&tests)?;
    Ok(tests)
}

/// The state that steps pass on to later ones.
struct Gate<'a> {
    root: &'a Path,
    plan: &'a Plan,
    needs: Needs,
    /// The tests that plain `cargo test` leaves out; `None` until a step needs them.
    other_tests: Option<Result<Vec<ListedTest>, String>>,
}

impl Gate<'_> {
    fn announce_and_run(&mut self, step: &Step, log: Option<&Path>) -> StepResult {
        let (part, name) = (step.part.word(), step.name);
        println!("\n[{part}] {name}: {}", step.action.title());
        let row = match (&step.action, log) {
            (StepAction::CargoTest, Some(log)) => cargo_test::read_log(log, part, name),
            _ => StepResult::measure(part, name, |tests| self.run(step, tests)),
        };
        println!("[{part}] {name}: {} in {:.1} s", row.outcome.word(), row.seconds);
        row
    }

    fn run(&mut self, step: &Step, tests: &mut TestResults) -> Result<TaskOutcome, String> {
        let root = self.root;
        let unmet = self.needs.unmet(root, step.action.needs())?;
        if !unmet.is_empty() {
            return Ok(TaskOutcome::NotRun(format!("needs {}", unmet.join(", "))));
        }
        Ok(match step.action {
            StepAction::Tidy => tidy::run(root),
            // Meeting its needs was all its work.
            StepAction::Programs => TaskOutcome::Passed,
            StepAction::CargoTest => cargo_test::workbench(root, tests),
            StepAction::OtherTests => self.run_other_tests(step.part, tests)?,
            StepAction::OtherDocTests => cargo_test::other_doc_tests(root, tests)?,
            StepAction::Cargo(runtime, args) => cargo(root, runtime, args, tests),
            StepAction::ShellLints => {
                let mut command = std::process::Command::new("shellcheck");
                command.args(steps::SCRIPTS).current_dir(root);
                process::run(command).into()
            }
            StepAction::KnownBugs => packages::repeat(root).into(),
            StepAction::ServiceLints => programs::services::lint(root, ProgramSelection::Tested),
        })
    }

    fn run_other_tests(&mut self, part: Part, results: &mut TestResults) -> Result<TaskOutcome, String> {
        let all = self.other_tests.get_or_insert_with(|| other_tests(self.root)).clone()?;
        let tests = self.plan.tests(part, &all)?;
        results.long_sweeps_left_out = tests.long_sweeps;
        results.in_other_sixths = tests.in_other_sixths;
        let selection = self.needs.select(self.root, tests.chosen)?;
        Ok(queue::run(selection, results))
    }
}

fn cargo(root: &Path, runtime: BuildRuntime, args: &str, tests: &mut TestResults) -> TaskOutcome {
    let args = Vec::from_iter(args.split(' '));
    if let Some((subcommand, component)) = COMPONENTS.iter().find(|(subcommand, _)| *subcommand == args[0])
        && process::output_of(&mut process::cargo(root, runtime, &[subcommand, "--version"])).is_err()
    {
        return TaskOutcome::NotRun(format!("needs {component}: rustup component add {component}"));
    }
    let mut command = process::cargo(root, runtime, &args);
    if args[0] != "test" {
        return process::run(command).map_or(TaskOutcome::failed(), |()| TaskOutcome::Passed);
    }
    command.args(["--", "--include-ignored"]);
    cargo_test::run(command, tests)
}
