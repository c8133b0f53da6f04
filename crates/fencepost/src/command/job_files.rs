//! Finds the job files of a repository.

use fencepost_jobfile::{is_job, skimmed, toml_keys};
use fencepost_sweep::Refused;
use fencepost_sweep::store::StoredSweep;
use std::path::Path;

const OTHER_PEOPLES_FOLDERS: [&str; 5] = ["target", "build", "node_modules", "vendor", "venv"];

/// The job files below the current folder, except those in stored runs.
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
        } else if name.ends_with(".toml") && is_meant_as_job(&entry.path()) {
            all.push(format!("{prefix}{name}"));
        }
    }
    all
}

/// A job file with a syntax error counts too, so that it fails its check instead of being left out.
fn is_meant_as_job(path: &Path) -> bool {
    let text = skimmed(path);
    let all = toml_keys::entries(&text);
    if all.is_empty() {
        return looks_like_job(&text);
    }
    let has = |key: &str| all.iter().any(|entry| entry.path.join(".") == key);
    is_job(path) && (has("variant") || has("lock"))
}

/// Judges a text that is no valid TOML by the first word of each line. A scenario has a title.
fn looks_like_job(text: &str) -> bool {
    let first_word = |line: &str| {
        let line = line.trim_start_matches([' ', '\t', '[', '"', '\'']);
        String::from_iter(line.chars().take_while(|it| it.is_alphanumeric() || "-_".contains(*it)))
    };
    let has = |words: &[&str]| text.lines().any(|line| words.contains(&&*first_word(line)));
    has(&["lock", "variant"]) && (has(&["job", "floor"]) || !has(&["title"]))
}

/// Fails unless a workflow can read these names line by line, and print them in its log.
pub(super) fn check_names(files: &[String]) -> Result<(), Refused> {
    let is_plain = |name: &str| {
        !name.starts_with('-') && name.chars().all(|it| it.is_alphanumeric() || " ._-/@+~()[]".contains(it))
    };
    match files.iter().find(|name| !is_plain(name)) {
        Some(name) => Err(Refused::bad(
            format!("a workflow cannot name `{name}`"),
            "use only letters, digits, spaces, brackets and `._-@+~` in its path",
        )),
        None => Ok(()),
    }
}
