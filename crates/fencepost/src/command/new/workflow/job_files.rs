//! `fencepost new workflow job`: writes a workflow that guards the job files of a repository.

use super::super::CreatedFiles;
use super::super::github_runner::install_step;
use super::BASELINE;
use fencepost_job::file::{is_job, keys, read_text};
use fencepost_scenario::keys::JOB_KEYS;
use fencepost_sweep::Refused;
use fencepost_sweep::store::{RUN_FILE, quoted};
use std::path::Path;

/// The levels of folders in which job files are looked for.
const LEVELS: usize = 4;
const OTHER_PEOPLES_FOLDERS: [&str; 5] = ["target", "build", "node_modules", "vendor", "venv"];

/// The job files below the current folder. Those in stored runs are left out, and so are plain advice files.
pub(super) fn find() -> Vec<String> {
    let mut all = below("", LEVELS);
    all.sort();
    all
}

fn below(prefix: &str, levels: usize) -> Vec<String> {
    let folder = Path::new(".").join(prefix);
    let mut all = Vec::new();
    for entry in std::fs::read_dir(&folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_own =
            !OTHER_PEOPLES_FOLDERS.contains(&&*name) && (!name.starts_with('.') || name == ".config");
        let is_folder = entry.file_type().is_ok_and(|it| it.is_dir());
        if is_folder && is_own && levels > 1 && !entry.path().join(RUN_FILE).exists() {
            all.extend(below(&format!("{prefix}{name}/"), levels - 1));
        } else if name.ends_with(".toml") && is_job(&entry.path()) && is_for_compare(&entry.path()) {
            all.push(format!("{prefix}{name}"));
        }
    }
    all
}

fn is_for_compare(path: &Path) -> bool {
    let all = keys::entries(&read_text(path).unwrap_or_default());
    let has = |key: &str| all.iter().any(|entry| entry.path.join(".") == key);
    has("variant") || has("lock") && JOB_KEYS.into_iter().any(has)
}

/// Writes the workflow, and returns the command that checks the first file here.
pub(super) fn write(
    path: &Path,
    binary: Option<&str>,
    created: &mut CreatedFiles,
) -> Result<String, Refused> {
    let files = find();
    let Some(first) = files.first() else {
        let help = "`fencepost compare LOCK --out job` writes one; copy `job/lock.toml` to this folder";
        return Err(Refused::bad("there is no job file here", help));
    };
    // The names become a part of a script, which GitHub also searches for its own expressions.
    let is_plain = |name: &str| {
        !name.starts_with('-') && name.chars().all(|it| it.is_alphanumeric() || " ._-/".contains(it))
    };
    if let Some(name) = files.iter().find(|name| !is_plain(name)) {
        return Err(Refused::bad(
            format!("a workflow cannot name `{name}`"),
            "use letters, digits, `.`, `_` and `-` in its path",
        ));
    }
    let words = Vec::from_iter(files.iter().map(|name| quoted(name)));
    let text =
        include_str!("job.yml").replace("{{baseline}}\n", BASELINE).replace("{{files}}", &words.join(" "));
    let install = install_step(binary, created)?;
    created.write(path, text.replace("{{install}}\n", &install))?;
    Ok(format!("fencepost compare {}", quoted(first)))
}
