//! Lints the programs in `real/tests/packages` without installing their packages. The tools are those of the
//! example services.

use std::fs;
use std::io;
use std::path::Path;
use std::process::Command;

use super::case::{self, FOLDER};
use crate::process;

/// The checks. They run in the folder of the packages, and `$1` is a scratch folder with a copy of the Python files.
const CHECKS: [&str; 5] = [
    "../../examples/services/django/.venv/bin/ruff check --no-cache",
    "../../examples/services/django/.venv/bin/ruff format --no-cache --check",
    "../../examples/services/django/.venv/bin/mypy --config-file mypy.ini --cache-dir \"$1-cache\" \"$1\"",
    "../../examples/services/express/node_modules/.bin/eslint --max-warnings 0",
    "! gofmt -l . 2>&1 | grep .",
];

/// Runs all checks. Returns a message for each one that failed.
pub fn lint(root: &Path) -> Vec<String> {
    let scratch = process::target(root).join("packages/python");
    if let Err(error) = copy_python_files(root, &scratch) {
        return vec![format!("{FOLDER} could not be copied for mypy: {error}")];
    }
    let check = |check: &&str| {
        println!("{FOLDER}: {check}");
        let mut shell = Command::new("sh");
        shell.args(["-c", check, "sh"]).arg(&scratch).current_dir(root.join(FOLDER));
        process::run(shell).err().map(|error| format!("{FOLDER}: {check}: {error}"))
    };
    CHECKS.iter().filter_map(check).collect()
}

/// Many folders have an `app.py`, and mypy refuses equal module names. So each copy is named after its whole path.
fn copy_python_files(root: &Path, scratch: &Path) -> io::Result<()> {
    let _ = fs::remove_dir_all(scratch);
    fs::create_dir_all(scratch)?;
    for case in case::all(root)?.0 {
        for file in case.files()?.iter().filter(|file| file.ends_with(".py")) {
            let name = format!("{}/{file}", case.folder_name()).replace('/', "__");
            fs::copy(case.folder.join(file), scratch.join(name))?;
        }
    }
    Ok(())
}
