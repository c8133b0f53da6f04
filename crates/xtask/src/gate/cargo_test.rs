//! The steps that `cargo test` runs by itself: the workbench, examples in doc comments, and other workspaces.

use super::test_results::TestResults;
use super::tier::Tier;
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime::Madsim};
use cargo_metadata::MetadataCommand;
use std::path::Path;
use std::process::Command;

const ONLY_RUST: &str = "target.'cfg(unix)'.runner='crates/xtask/src/gate/only_rust.sh'";

/// Runs plain `cargo test`.
pub fn workbench(root: &Path, tier: Tier, tests: &mut TestResults) -> TaskOutcome {
    run(process::cargo(root, Madsim, &["test", "--no-fail-fast", "--config", ONLY_RUST]), tier, tests)
}

/// Takes the outcome and the seconds of [`workbench`] from the log that `.ci/run` writes.
pub fn read_log(log: &str, tests: &mut TestResults) -> (TaskOutcome, f64) {
    log.lines().for_each(|line| tests.read(line));
    let last = log.lines().last().and_then(|line| line.strip_prefix("cargo test took "));
    match last.and_then(|line| line.split_once(" s, and ended with ")) {
        Some((seconds, code)) => (tests.judge(code == "0"), seconds.parse().unwrap_or_default()),
        None => (TaskOutcome::Failed("the log does not say how cargo test ended".into()), 0.0),
    }
}

/// Runs the examples in the doc comments of the crates outside the workbench.
///
/// They are selected by their folders. A selection of packages would change the features, and compile the crates again.
pub fn other_doc_tests(root: &Path, tier: Tier, tests: &mut TestResults) -> Result<TaskOutcome, String> {
    let workspace = MetadataCommand::new().current_dir(root).no_deps().exec().map_err(|it| it.to_string())?;
    let others = workspace.packages.iter().filter(|it| !workspace.workspace_default_members.contains(&it.id));
    let folders = others.filter_map(|it| it.manifest_path.parent()?.file_name());
    let mut command = process::cargo(root, Madsim, &["test", "--workspace", "--doc", "--no-fail-fast"]);
    command.args(["--config", ONLY_RUST, "--"]).args(folders.map(|folder| format!("{folder}/")));
    Ok(run(command, tier, tests))
}

pub fn run(mut command: Command, tier: Tier, tests: &mut TestResults) -> TaskOutcome {
    command.envs(tier.variable());
    match process::stream(command, |line| tests.read(line)) {
        Err(error) => TaskOutcome::Failed(format!("cargo did not start: {error}")),
        Ok(status) => tests.judge(status.success()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_passes_only_if_cargo_ended_well() {
        let read = |end: &str| {
            let log = format!("test result: ok. 3 passed; 0 failed; 0 ignored\n{end}\n");
            read_log(&log, &mut TestResults::default())
        };
        assert_eq!(read("cargo test took 70 s, and ended with 0"), (TaskOutcome::Passed, 70.0));
        assert_eq!(read("cargo test took 70 s, and ended with 101").0.word(), "FAILED");
        assert_eq!(read("running 5 tests").0.word(), "FAILED");
    }
}
