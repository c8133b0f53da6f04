//! Installs `playwright-core`, with which the tests in `tests/browser` drive Chromium.

use std::path::Path;

use super::project::ExampleProject;
use crate::tools::Tools;

pub const FOLDER: &str = "tests/browser";

/// Installs the driver, and Chromium if that is missing. The error says what could not be installed.
pub fn install(root: &Path) -> Result<(), String> {
    let project =
        ExampleProject::open(root.join(FOLDER), FOLDER.to_owned()).map_err(|error| error.to_string())?;
    let needed = [project.language.tools, &["chromium"]].concat();
    let tools = Tools::find_or_install(needed.iter());
    tools.problem(&needed).map_or_else(|| project.install(&tools), Err)
}
