//! An application's file with its settings, and the other files that may set the same key.

use super::formats::{Format, Setting};
use super::placeholder::names_in;
use crate::reference::{Place, Problem};
use fencepost_files::TextFile;
use fencepost_model::bad_bytes::MARK;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The most lines that are tried to find that of a value.
const MOST_LINES: usize = 50;
/// The most rounds in which a placeholder leads to further files.
const MOST_ROUNDS: usize = 4;

pub(super) struct ConfigFile {
    pub path: PathBuf,
    text: String,
    pub settings: Vec<Setting>,
    /// The line of the only setting of source code; `None` for a configuration file.
    source_line: Option<usize>,
}

impl ConfigFile {
    pub fn parse(path: &Path, text: String, format: Format) -> Result<ConfigFile, Problem> {
        Ok(ConfigFile { path: path.to_owned(), settings: format.settings(&text)?, text, source_line: None })
    }

    pub fn of_source(path: &Path, setting: Option<Setting>, line: usize) -> ConfigFile {
        let settings = Vec::from_iter(setting);
        ConfigFile { path: path.to_owned(), text: String::new(), settings, source_line: Some(line) }
    }

    pub fn is_source(&self) -> bool {
        self.source_line.is_some()
    }

    pub fn place_of(&self, index: usize) -> Place {
        let line = self.source_line.unwrap_or_else(|| self.line_of(index));
        Place { file: self.path.display().to_string(), line, key: self.settings[index].key.clone() }
    }

    /// The line in which a change of the value has an effect. That works for every format, and follows anchors.
    fn line_of(&self, index: usize) -> usize {
        let Setting { key, value, .. } = &self.settings[index];
        let name = key.rsplit('.').next().unwrap_or(key);
        let lines = Vec::from_iter(self.text.split_inclusive('\n'));
        let digits = value.split(|it: char| !it.is_ascii_digit()).find(|it| !it.is_empty()).unwrap_or(value);
        let mut candidates = Vec::from_iter((0..lines.len()).filter(|line| lines[*line].contains(digits)));
        candidates.sort_by_key(|line| !lines[*line].contains(name));
        let sets_value = |line: &usize| {
            let changed = lines[*line].replace(digits, &format!("1{digits}"));
            let text = [&lines[..*line], &[&changed], &lines[line + 1..]].concat().concat();
            let settings = Format::of(&self.path).and_then(|format| format.settings(&text).ok());
            settings.is_some_and(|all| all.get(index).is_some_and(|it| it.key == *key && it.value != *value))
        };
        let found = candidates.into_iter().take(MOST_LINES).find(sets_value);
        found.or_else(|| lines.iter().position(|line| line.contains(name))).unwrap_or(0) + 1
    }
}

/// Whether `key` is `name` in any spelling, alone or below other keys: `%prod.lock.lease-time` is `LOCK_LEASE_TIME`.
pub(super) fn is_spelling_of(key: &str, name: &str) -> bool {
    let name = letters(name);
    let mut ends = key.match_indices('.').map(|(dot, _)| &key[dot + 1..]).chain([key]);
    !name.is_empty() && ends.any(|end| letters(end) == name)
}

/// The letters and digits of a text, in lower case.
fn letters(text: &str) -> String {
    text.chars().filter(|it| it.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Adds those of the `candidates` to `files` that may set one of the `names`, or a placeholder in its value.
/// Returns those that may do so, and cannot be read.
pub(super) fn add_relevant(
    files: &mut Vec<ConfigFile>,
    mut candidates: Vec<PathBuf>,
    mut names: BTreeSet<String>,
) -> Vec<(PathBuf, Problem)> {
    let (mut unreadable, mut searched) = (Vec::new(), BTreeSet::new());
    for _ in 0..MOST_ROUNDS {
        let sets_a_name = |it: &&Setting| names.iter().any(|name| is_spelling_of(&it.key, name));
        let of_file = |file: &ConfigFile| {
            let relevant = file.settings.iter().filter(|it| file.is_source() || sets_a_name(it));
            Vec::from_iter(relevant.flat_map(|it| names_in(&it.value)).map(str::to_owned))
        };
        let further = Vec::from_iter(files.iter().flat_map(of_file));
        names.extend(further);
        if names == searched {
            break;
        }
        searched.clone_from(&names);
        candidates.retain(|path| {
            match read_if_relevant(path, &names) {
                Ok(None) => return true,
                Ok(Some(file)) => files.push(file),
                Err(problem) => unreadable.push((path.clone(), problem)),
            }
            false
        });
    }
    unreadable
}

/// `None` for a job file, and for a file that lacks a word of each name. So unrelated files need not be valid.
fn read_if_relevant(path: &Path, names: &BTreeSet<String>) -> Result<Option<ConfigFile>, Problem> {
    let text = read(path, names)?;
    let all_letters = letters(&text);
    let is_mentioned = |name: &String| {
        name.split(|it: char| !it.is_alphanumeric()).all(|it| all_letters.contains(&letters(it)))
    };
    let help = "name `.yml`, `.yaml`, `.toml`, `.json`, `.properties` or `.env` files under `overrides`";
    match Format::of(path) {
        None => Err(Problem::new(
            "cannot be read: the format is not known, so write `{ from = FILE, key = NAME }` for it",
            help,
        )),
        Some(_) if !names.iter().any(is_mentioned) => Ok(None),
        Some(format) => ConfigFile::parse(path, text, format).map(|file| Some(file).filter(|it| !is_job(it))),
    }
}

/// An application's TOML may have a table `lock` or `job` too, but does not name one of our locks in it.
fn is_job(file: &ConfigFile) -> bool {
    let has = |is_wanted: fn(&[&str]) -> bool| {
        file.settings.iter().any(|setting| is_wanted(&Vec::from_iter(setting.key.split('.'))))
    };
    matches!(Format::of(&file.path), Some(Format::Toml))
        && has(|key| matches!(key, ["lock"] | ["lock", "preset"] | ["variant", _, "lock", ..]))
        && has(|key| matches!(key, ["job" | "floor" | "variant", _, ..]))
}

/// Fails if bad bytes would hide one of these keys. Those in a value are found when it is used.
pub(super) fn read(path: &Path, keys: &BTreeSet<String>) -> Result<String, Problem> {
    let help = "paths are relative to the folder of the job file";
    let file = TextFile::APPLICATION.read_lossy(path);
    let text = file.map_err(|error| Problem::new(format!("cannot be read: {error}"), help))?.text;
    let parts = keys.iter().flat_map(|key| key.split('.')).filter(|part| !part.is_ascii());
    let damaged =
        Vec::from_iter(parts.map(|part| part.replace(|it: char| !it.is_ascii(), &MARK.to_string())));
    let is_bad = |line: &str| line.contains('\0') || damaged.iter().any(|part| line.contains(part));
    match text.lines().position(is_bad) {
        Some(index) => Err(Problem::of_bad_bytes(index + 1)),
        None => Ok(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_recognised_in_any_spelling_and_below_other_keys() {
        for key in [
            "lock.leaseTime",
            "LOCK_LEASE_TIME",
            "Lock__LeaseTime",
            "%prod.lock.lease-time",
            "env.LOCK_LEASETIME",
        ] {
            assert!(is_spelling_of(key, "lock.lease-time"), "{key}");
        }
        for key in ["lease-time", "block.lease-time", "lock.lease-time.max", "DB_LOCK_LEASE_TIME"] {
            assert!(!is_spelling_of(key, "lock.lease-time"), "{key}");
        }
    }
}
