//! `cargo xtask libraries` recreates the page that compares real lock libraries.

use std::path::Path;

use crate::outcome::TaskOutcome;
use crate::process::{BuildRuntime, cargo, stream};
use crate::programs::{self, ProgramSelection};

/// Prepares all example programs, and then runs `fencepost survey` with these further arguments.
///
/// Stops if a project cannot be prepared, so that an incomplete page does not replace a complete one.
pub fn run(root: &Path, args: &[String]) -> TaskOutcome {
    let prepared = programs::run(root, ProgramSelection::All);
    if prepared != TaskOutcome::Passed {
        return prepared;
    }
    let mut survey = cargo(root, BuildRuntime::Madsim, &["run", "--release", "-p", "fencepost", "--"], "");
    survey.args(["survey", "scenarios/programs", "--out", "reports/libraries"]).args(args);
    match stream(survey, |_| {}) {
        Ok(status) if status.success() => TaskOutcome::Passed,
        Ok(_) => TaskOutcome::failed(),
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}
