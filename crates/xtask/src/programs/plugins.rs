//! Lints and type-checks the plug-ins in `packages`, the stepper and its tests, with the tools that the example
//! services have installed.

use std::path::Path;
use std::process::Command;

use super::services::FOLDER;
use crate::process;

const STEPPER: &str = "crates/fencepost-report/src/page/stepper";

/// Each check: its folder, the tool's path in the folder of the services, and its arguments.
const CHECKS: [(&str, &str, &[&str]); 8] = [
    ("real/packages/python", "django/.venv/bin/ruff", &["check", "--no-cache"]),
    ("real/packages/python", "django/.venv/bin/ruff", &["format", "--no-cache", "--check"]),
    (
        "real/packages/python",
        "django/.venv/bin/mypy",
        &["--strict", "--cache-dir", "../../../target/mypy-cache", "fencepost"],
    ),
    ("real/packages/npm", "express/node_modules/.bin/eslint", &["--max-warnings", "0"]),
    ("real/packages/npm", "express/node_modules/.bin/tsc", &[]),
    (STEPPER, "express/node_modules/.bin/eslint", &["--max-warnings", "0"]),
    (STEPPER, "express/node_modules/.bin/tsc", &[]),
    (super::browser::FOLDER, "express/node_modules/.bin/eslint", &["--max-warnings", "0"]),
];

/// Runs all checks. Returns a message for each one that failed.
pub(super) fn lint(root: &Path) -> Vec<String> {
    let check = |(folder, tool, args): &(&str, &str, &[&str])| {
        let shown = format!("{folder}: {tool} {}", args.join(" "));
        println!("{shown}");
        let mut command = Command::new(root.join(FOLDER).join(tool));
        command.args(*args).current_dir(root.join(folder));
        process::run(command).err().map(|error| format!("{shown}: {error}"))
    };
    CHECKS.iter().filter_map(check).collect()
}
