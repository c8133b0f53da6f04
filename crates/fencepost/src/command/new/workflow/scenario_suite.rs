//! `fencepost new workflow scenarios`: writes a workflow that compares the scenarios with the main branch.

use super::super::CreatedFiles;
use super::super::github_runner::{cargo_build, install_step};
use super::{BASELINE, fencepost_checkout, with_triggers};
use fencepost_sweep::{Catalogue, Refused, SCENARIO_FOLDER, ScenarioIndex};
use std::path::Path;

/// The folder of the suite that is written if the project has no scenario.
const FIRST_SUITE: &str = "team";
const SCHEMA_LINE: &str = "#:schema ../scenario.schema.json\n";

pub(super) fn has_scenarios() -> Result<bool, Refused> {
    Ok(!ScenarioIndex::open(&Catalogue::new(), Path::new(SCENARIO_FOLDER))?.sources().is_empty())
}

/// Writes the workflow, and returns the command that runs the scenarios here.
pub(super) fn write(
    path: &Path,
    binary: Option<&str>,
    created: &mut CreatedFiles,
) -> Result<&'static str, Refused> {
    let folder = Path::new(SCENARIO_FOLDER);
    let has_scenarios = has_scenarios()?;
    // Only the program of a lock project knows its lock, so the runner builds it for each of the two commits.
    let (install, program, next) = if fencepost_checkout::is_lock_project() {
        if binary.is_some() {
            let help = "leave it out: the runner builds this project, because a release lacks your lock";
            return Err(Refused::bad("`--binary` has no effect in a lock project", help));
        }
        let install =
            fencepost_checkout::step(created)? + &cargo_build("fencepost-scenarios", "cargo build --quiet");
        (install, "cargo run --quiet --", "cargo run -- run scenarios --grid")
    } else {
        (install_step(binary, created)?, "fencepost", "fencepost run scenarios --grid")
    };
    let text = with_triggers(include_str!("scenarios.yml"))
        .replace("{{baseline}}\n", BASELINE)
        .replace("{{fencepost}}", program);
    created.write(path, text.replace("{{install}}\n", &install))?;
    if !has_scenarios {
        for (name, text) in fencepost_catalogue::team_suite() {
            // The project has no file with the schema.
            let text = text.strip_prefix(SCHEMA_LINE).unwrap_or(text);
            created.write(&folder.join(FIRST_SUITE).join(name), text)?;
        }
        created.note(format!("Put your own locks into {SCENARIO_FOLDER}/{FIRST_SUITE}/designs.toml."));
    }
    Ok(next)
}
