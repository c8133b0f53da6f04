//! `cargo xtask libraries` recreates the page that compares real lock libraries.

use std::path::Path;

use crate::navigation::add_navigation;
use crate::outcome::TaskOutcome;
use crate::process::fencepost;
use crate::programs::{self, ProgramSelection};

/// Prepares all example programs, and then runs `fencepost survey` with these further arguments.
///
/// Stops if a project cannot be prepared, so that an incomplete page does not replace a complete one.
pub fn run(root: &Path, args: &[String]) -> TaskOutcome {
    let prepared = programs::run(root, ProgramSelection::All);
    if prepared != TaskOutcome::Passed {
        return prepared;
    }
    let mut survey = vec!["survey", "real/examples/programs", "--out", "real/reports/libraries"];
    survey.extend(args.iter().map(String::as_str));
    // A survey in which a worker fails still writes its page.
    let surveyed = fencepost(root, &survey);
    surveyed.and(add_navigation(root, "libraries")).into()
}
