//! The steps that `cargo test` runs by itself: the workbench, examples in doc comments, and other workspaces.

use super::summary::StepResult;
use super::test_results::TestResults;
use crate::outcome::TaskOutcome;
use crate::process::{self, BuildRuntime::Madsim};
use cargo_metadata::MetadataCommand;
use std::path::Path;
use std::process::Command;

const ONLY_RUST: &str = "target.'cfg(unix)'.runner='crates/xtask/src/gate/only_rust.sh'";

/// Runs plain `cargo test`.
pub fn workbench(root: &Path, tests: &mut TestResults) -> TaskOutcome {
    run(process::cargo(root, Madsim, &["test", "--no-fail-fast", "--config", ONLY_RUST]), tests)
}

/// Takes the result of [`workbench`] from the log that `.ci/run` writes.
pub fn read_log(log: &Path, part: &'static str, name: &'static str) -> StepResult {
    let mut tests = TestResults::default();
    let text = String::from_utf8_lossy(&std::fs::read(log).unwrap_or_default()).into_owned();
    text.lines().for_each(|line| tests.read(line));
    let end = LogEnd::of(&text);
    let unreadable = || TaskOutcome::Failed(format!("{} does not say how cargo test ended", log.display()));
    let outcome = end.as_ref().map_or_else(unreadable, |end| tests.judge(end.has_succeeded));
    let LogEnd { seconds, processor_seconds, .. } = end.unwrap_or_default();
    StepResult { part, name, outcome, seconds, processor_seconds, tests }
}

#[derive(Default)]
struct LogEnd {
    has_succeeded: bool,
    seconds: f64,
    processor_seconds: f64,
}

impl LogEnd {
    /// Reads the last two lines: the exit code, and the three times of the shell's `time`.
    fn of(log: &str) -> Option<LogEnd> {
        let mut lines = log.lines().rev();
        let code = lines.next()?.strip_prefix("cargo test ended with ")?;
        let times = lines.next()?.strip_prefix("real, user and system time: ")?;
        let times: Vec<f64> = times.split(' ').map(|time| time.parse().ok()).collect::<Option<_>>()?;
        let [seconds, user, system] = times[..] else { return None };
        Some(LogEnd { has_succeeded: code == "0", seconds, processor_seconds: user + system })
    }
}

/// Runs the examples in the doc comments of the crates that plain `cargo test` leaves out.
///
/// They are selected by their folders. A selection of packages would change the features, and compile the crates again.
pub fn other_doc_tests(root: &Path, tests: &mut TestResults) -> Result<TaskOutcome, String> {
    let workspace = MetadataCommand::new().current_dir(root).no_deps().exec().map_err(|it| it.to_string())?;
    let others = workspace.packages.iter().filter(|it| !workspace.workspace_default_members.contains(&it.id));
    let folders = others.filter_map(|it| it.manifest_path.parent()?.file_name());
    let mut command = process::cargo(root, Madsim, &["test", "--workspace", "--doc", "--no-fail-fast"]);
    command.args(["--config", ONLY_RUST, "--"]).args(folders.map(|folder| format!("{folder}/")));
    Ok(run(command, tests))
}

pub fn run(command: Command, tests: &mut TestResults) -> TaskOutcome {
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
            let log = tempfile::NamedTempFile::new().unwrap();
            let times = "real, user and system time: 70 120 9";
            std::fs::write(&log, format!("test result: ok. 3 passed; 0 failed; 0 ignored\n{times}\n{end}\n"))
                .unwrap();
            read_log(log.path(), "", "")
        };
        let good = read("cargo test ended with 0");
        assert_eq!((good.outcome, good.seconds, good.processor_seconds), (TaskOutcome::Passed, 70.0, 129.0));
        assert_eq!(read("cargo test ended with 101").outcome.word(), "FAILED");
        assert_eq!(read("running 5 tests").outcome.word(), "FAILED");
        assert_eq!(read_log(Path::new("no-such-log"), "", "").outcome.word(), "FAILED");
    }
}
