//! Lints and type-checks the plug-ins in `packages`, with the tools that the example services have installed.

use std::path::Path;
use std::process::Command;

use super::services::FOLDER;
use crate::process;

/// Each check: the folder in `packages`, the tool's path in the folder of the services, and its arguments.
const CHECKS: [(&str, &str, &[&str]); 5] = [
    ("python", "django/.venv/bin/ruff", &["check", "--no-cache"]),
    ("python", "django/.venv/bin/ruff", &["format", "--no-cache", "--check"]),
    (
        "python",
        "django/.venv/bin/mypy",
        &["--strict", "--cache-dir", "../../target/mypy-cache", "--python-version", "3.10", "fencepost"],
    ),
    ("npm", "express/node_modules/.bin/eslint", &["--max-warnings", "0"]),
    ("npm", "express/node_modules/.bin/tsc", &[]),
];

/// Runs all checks. Returns a message for each one that failed.
pub(super) fn lint(root: &Path) -> Vec<String> {
    let check = |(folder, tool, args): &(&str, &str, &[&str])| {
        let shown = format!("packages/{folder}: {tool} {}", args.join(" "));
        println!("{shown}");
        let mut command = Command::new(root.join(FOLDER).join(tool));
        command.args(*args).current_dir(root.join("packages").join(folder));
        process::run(command).err().map(|error| format!("{shown}: {error}"))
    };
    CHECKS.iter().filter_map(check).collect()
}
