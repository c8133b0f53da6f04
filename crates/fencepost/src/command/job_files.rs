//! Finds the job files of a repository.

use fencepost_sweep::Refused;
use fencepost_sweep::job_file::{is_job, keys, skimmed};
use fencepost_sweep::store::StoredSweep;
use std::path::Path;

const OTHER_PEOPLES_FOLDERS: [&str; 5] = ["target", "build", "node_modules", "vendor", "venv"];

/// The job files and advice files below the current folder, except those in stored runs.
pub(super) fn find() -> Vec<String> {
    let mut all = below("");
    all.sort();
    all
}

fn below(prefix: &str) -> Vec<String> {
    let folder = Path::new(".").join(prefix);
    let mut all = Vec::new();
    for entry in std::fs::read_dir(&folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_own =
            !OTHER_PEOPLES_FOLDERS.contains(&&*name) && (!name.starts_with('.') || name == ".config");
        let is_folder = entry.file_type().is_ok_and(|it| it.is_dir());
        if is_folder && is_own && !StoredSweep::is_in(&entry.path()) {
            all.extend(below(&format!("{prefix}{name}/")));
        } else if name.ends_with(".toml") && is_job(&entry.path()) && names_a_lock(&entry.path()) {
            all.push(format!("{prefix}{name}"));
        }
    }
    all
}

fn names_a_lock(path: &Path) -> bool {
    let all = keys::entries(&skimmed(path));
    let has = |key: &str| all.iter().any(|entry| entry.path.join(".") == key);
    has("variant") || has("lock")
}

/// Fails unless a workflow can read these names line by line, and print them in its log.
pub(super) fn check_names(files: &[String]) -> Result<(), Refused> {
    let is_plain = |name: &str| {
        !name.starts_with('-') && name.chars().all(|it| it.is_alphanumeric() || " ._-/".contains(it))
    };
    match files.iter().find(|name| !is_plain(name)) {
        Some(name) => Err(Refused::bad(
            format!("a workflow cannot name `{name}`"),
            "use letters, digits, `.`, `_` and `-` in its path",
        )),
        None => Ok(()),
    }
}
