//! Finds stored runs in the folder `reports`, where the link `latest` points to the newest one.

use super::read::{RUN_FILE, StoredSweep, entries};
use crate::output_folder::cannot_write;
use crate::{REGRESSIONS, Refused, SUITES};
use std::fs;
use std::path::{Path, PathBuf};

pub const REPORTS: &str = "reports";
pub const LATEST: &str = "latest";
/// The maximum length of the part of a folder's name that says what was run.
const MAX_NAME_LENGTH: usize = 40;

#[derive(Debug)]
pub struct ReportFolder {
    pub name: String,
    pub dir: PathBuf,
    /// The stored run, or the reason why it cannot be opened.
    pub stored: Result<StoredSweep, Refused>,
}

/// The folder name for a run that began at `started` (RFC 3339, whole seconds).
pub fn folder_name(started: &str, what: &[String]) -> String {
    let time = started.trim_end_matches('Z').replace(':', "").replace('T', "-");
    format!("{time}-{}", suite_name(what))
}

/// Turns the scenario names on the command line into the last part of a result folder's name, such as
/// `classics`.
fn suite_name(what: &[String]) -> String {
    let words: Vec<&str> = match what {
        [] => SUITES.into_iter().filter(|suite| *suite != REGRESSIONS).collect(),
        words => words.iter().map(String::as_str).collect(),
    };
    let mut name = String::new();
    for word in words {
        let word = word.trim_end_matches('/').trim_end_matches(".toml");
        let word = word.strip_prefix("scenarios/").unwrap_or(word);
        let letters = word.chars().map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '-' });
        for letter in letters.chain(['-']) {
            if letter != '-' || !name.ends_with('-') {
                name.push(letter);
            }
        }
    }
    let name: String = name.trim_matches('-').chars().take(MAX_NAME_LENGTH).collect();
    match name.trim_end_matches('-') {
        "" => "run".to_owned(),
        name => name.to_owned(),
    }
}

/// Whether a name has the form that [`folder_name`] gives it: `2026-11-20-091244-classics`.
pub(crate) fn is_folder_name(name: &str) -> bool {
    let shape = "dddd-dd-dd-dddddd-";
    let fits = |(letter, shape): (char, char)| match shape {
        'd' => letter.is_ascii_digit(),
        _ => letter == shape,
    };
    name.len() > shape.len() && name.chars().zip(shape.chars()).all(fits)
}

/// Atomically points the link `latest` to the folder of this name.
pub fn point_latest(reports: &Path, name: &str) -> Result<(), Refused> {
    let latest = reports.join(LATEST);
    if fs::symlink_metadata(&latest).is_ok_and(|found| !found.is_symlink()) {
        // Leave `latest` alone if it is not a symlink, because then the user created it.
        return Ok(());
    }
    link(reports, name, &latest).map_err(|error| cannot_write(&latest, &error))
}

#[cfg(unix)]
fn link(reports: &Path, name: &str, latest: &Path) -> std::io::Result<()> {
    let draft = tempfile::Builder::new().make_in(reports, |path| std::os::unix::fs::symlink(name, path))?;
    Ok(draft.persist(latest)?)
}

#[cfg(not(unix))]
fn link(_: &Path, _: &str, _: &Path) -> std::io::Result<()> {
    // Symlinks need special privileges on this platform. Readers use the folder with the newest name instead.
    Ok(())
}

/// Every stored run in this folder, the oldest first. Everything else in it is skipped.
pub fn list_stored_runs(reports: &Path) -> Result<Vec<ReportFolder>, Refused> {
    let open = |dir: PathBuf| {
        let name = dir.file_name().unwrap_or_default().to_string_lossy().into_owned();
        ReportFolder { name, stored: StoredSweep::open(&dir), dir }
    };
    let is_run = |dir: &PathBuf| !dir.is_symlink() && dir.join(RUN_FILE).is_file();
    Ok(entries(reports)?.into_iter().filter(is_run).map(open).collect())
}

/// Opens a stored run by its folder or name; `None` for the latest.
pub fn find(what: Option<&str>) -> Result<StoredSweep, Refused> {
    let reports = Path::new(REPORTS);
    if let Some(what) = what {
        let path = Path::new(what);
        let inside = reports.join(what);
        let is_name = !path.join(RUN_FILE).is_file() && inside.is_dir();
        return StoredSweep::open(if is_name { &inside } else { path });
    }
    let latest = reports.join(LATEST);
    if latest.join(RUN_FILE).is_file() {
        let name = fs::read_link(&latest);
        return StoredSweep::open(&name.map_or(latest, |name| reports.join(name)));
    }
    let newest = list_stored_runs(reports)?.into_iter().rfind(|one| is_folder_name(&one.name));
    let message = format!("nothing is stored in `{REPORTS}`");
    newest.ok_or_else(|| Refused::bad(message, "`fencepost run … --store` stores one"))?.stored
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_sort_by_time_and_say_what_was_run() {
        let name = |what: &[&str]| {
            let what: Vec<String> = what.iter().map(|word| (*word).to_owned()).collect();
            folder_name("2026-11-20T09:12:44Z", &what)
        };
        assert_eq!(name(&["classics"]), "2026-11-20-091244-classics");
        assert_eq!(name(&["scenarios/zoo/", "a/b.toml"]), "2026-11-20-091244-zoo-a-b");
        assert_eq!(name(&["../*"]), "2026-11-20-091244-run");
        assert_eq!(name(&[&"x".repeat(99)]).len(), 18 + MAX_NAME_LENGTH);
        assert!(is_folder_name(&name(&[])), "{}", name(&[]));
        for other in ["latest", "gallery", "2026-11-20-091244-", "2026-11-20-x"] {
            assert!(!is_folder_name(other), "{other}");
        }
    }
}
