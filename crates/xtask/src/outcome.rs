//! The outcome of a task or of one of its steps. If something did not run, it has not passed.

use std::process::ExitCode;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TaskOutcome {
    Passed,
    /// The step could not run. The text says why, and what to do.
    NotRun(String),
    /// The step ran and failed. The text says why, unless its output already does.
    Failed(String),
}

impl TaskOutcome {
    pub fn failed() -> TaskOutcome {
        TaskOutcome::Failed(String::new())
    }

    /// Passes if a benchmark has missed none of its limits.
    pub fn of_misses(misses: std::io::Result<Vec<String>>) -> TaskOutcome {
        match misses {
            Ok(misses) if misses.is_empty() => TaskOutcome::Passed,
            Ok(misses) => TaskOutcome::Failed(misses.join("; ")),
            Err(error) => TaskOutcome::Failed(error.to_string()),
        }
    }

    pub fn word(&self) -> &'static str {
        match self {
            TaskOutcome::Passed => "passed",
            TaskOutcome::NotRun(_) => "NOT RUN",
            TaskOutcome::Failed(_) => "FAILED",
        }
    }

    /// The explanation that is printed after the outcome's name.
    pub fn note(&self) -> String {
        match self {
            TaskOutcome::Passed => String::new(),
            TaskOutcome::NotRun(note) | TaskOutcome::Failed(note) => note.clone(),
        }
    }

    /// Returns 0, or 1 for a failure, or 2 if something could not run (1 with `CI=true`).
    pub fn exit_code(&self) -> ExitCode {
        ExitCode::from(self.code(crate::process::is_ci()))
    }

    fn code(&self, ci: bool) -> u8 {
        match self {
            TaskOutcome::Passed => 0,
            TaskOutcome::NotRun(_) if !ci => 2,
            TaskOutcome::NotRun(_) | TaskOutcome::Failed(_) => 1,
        }
    }
}

impl From<std::io::Result<()>> for TaskOutcome {
    fn from(result: std::io::Result<()>) -> TaskOutcome {
        result.map_or_else(|error| TaskOutcome::Failed(error.to_string()), |()| TaskOutcome::Passed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_did_not_run_is_never_green() {
        let not_run = TaskOutcome::NotRun("no valgrind".into());
        assert_eq!((not_run.code(false), not_run.code(true)), (2, 1));
        assert_eq!(TaskOutcome::failed().code(false), 1);
        assert_eq!(TaskOutcome::Passed.code(true), 0);
    }

    #[test]
    fn the_worst_decides() {
        let outcomes = [TaskOutcome::failed(), TaskOutcome::Passed, TaskOutcome::NotRun(String::new())];
        assert_eq!(outcomes.into_iter().max(), Some(TaskOutcome::failed()));
    }
}
