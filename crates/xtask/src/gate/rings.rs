//! Runs the tests in two rings: those that need only Rust, and then those of real programs.

use super::needs::Selection;
use super::test_results::TestResults;
use super::tier::Tier;
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime::Madsim};
use std::path::Path;
use std::process::Command;

/// Both rings select the whole workspace, so that they share one build.
pub const TEST: [&str; 3] = ["test", "--workspace", "--no-fail-fast"];

/// Runs the tests that are not ignored. They find only the toolchain in `PATH`, so one that needs more fails everywhere.
pub fn only_rust(root: &Path, tier: Tier, tests: &mut TestResults) -> TaskOutcome {
    let mut command = process::cargo(root, Madsim, &TEST);
    if let Ok(toolchain) = process::output_of(Command::new("rustc").args(["--print", "sysroot"])) {
        let runner = toml::Value::from(vec!["/usr/bin/env", &format!("PATH={toolchain}/bin")]);
        command.args(["--config", &format!("target.'cfg(unix)'.runner={runner}")]);
    }
    run(command, tier, tests)
}

/// Runs the ignored tests whose needs are met.
pub fn real_programs(root: &Path, tier: Tier, selection: Selection, tests: &mut TestResults) -> TaskOutcome {
    let mut command = process::cargo(root, Madsim, &TEST);
    command.args(["--tests", "--", "--ignored", "--exact"]).args(&selection.runnable);
    let outcome = if selection.runnable.is_empty() { TaskOutcome::Passed } else { run(command, tier, tests) };
    let outcome = outcome.max(account(&selection, tests));
    (tests.left_out, tests.not_run) = (selection.long.len(), selection.not_run);
    outcome
}

/// Passes only if every test has run that was to run, and no other was wanted.
fn account(selection: &Selection, tests: &TestResults) -> TaskOutcome {
    let (ran, wanted) = ((tests.passed + tests.failed) as usize, selection.runnable.len());
    match selection.not_run.len() {
        _ if ran != wanted => TaskOutcome::Failed(format!("{ran} of {wanted} tests ran")),
        0 => TaskOutcome::Passed,
        count => TaskOutcome::NotRun(format!("{count} tests cannot run here; they are listed above")),
    }
}

pub fn run(mut command: Command, tier: Tier, tests: &mut TestResults) -> TaskOutcome {
    command.envs(tier.variables());
    match process::stream(command, |line| tests.read(line)) {
        Err(error) => TaskOutcome::Failed(format!("cargo did not start: {error}")),
        Ok(status) => tests.judge(status.success()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_that_did_not_run_is_no_pass() {
        let mut selection = Selection { runnable: vec!["a".into(), "b".into()], ..Selection::default() };
        let ran = |passed| TestResults { passed, ..TestResults::default() };
        assert_eq!(account(&selection, &ran(2)), TaskOutcome::Passed);
        assert_eq!(account(&selection, &ran(1)).word(), "FAILED");
        selection.not_run.push(("c".into(), "etcd".into()));
        assert_eq!(account(&selection, &ran(2)).word(), "NOT RUN");
    }
}
