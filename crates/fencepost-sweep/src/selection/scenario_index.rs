//! Finds scenario files, both on disk and built in.

use super::origin::{designs_file, parse_file};
use crate::{Catalogue, Refused, TextFile};
use fencepost_files::cannot_read;
use fencepost_jobfile::{LoadedJob, is_job_file};
use fencepost_scenario::{Diagnostics, Scenario, Vocabulary};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The scenario folder of a checkout.
pub const SCENARIO_FOLDER: &str = "scenarios";

/// The subfolders in which older checkouts have example programs, each with a path in it that tells it from a user's
/// folder of that name. They are skipped, because their TOML files are not scenarios.
const EXAMPLES: [(&str, &str); 2] = [("programs", "."), ("services", "django/cases.toml")];

/// The scenarios that can be named without a path: those on disk, then the other built-in ones.
#[derive(Clone, Debug, Default)]
pub struct ScenarioIndex {
    sources: Vec<ScenarioSource>,
    overriding: Vec<String>,
}

/// A scenario file that has not been parsed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioSource {
    /// The file name without its extension; the first part of case ids.
    pub id: String,
    /// The folder relative to the scenario folder, such as `classics`; empty if there is none.
    pub folder: String,
    pub path: String,
    location: Location,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Location {
    Disk(PathBuf),
    BuiltIn(&'static str),
}

impl ScenarioIndex {
    /// Lists only the built-in scenarios.
    pub fn built_in(catalogue: &Catalogue) -> ScenarioIndex {
        ScenarioIndex::with_files(catalogue, Vec::new())
    }

    /// Lists the built-in scenarios and those in the folder `root`, which need not exist.
    ///
    /// Fails if the folder exists but cannot be read.
    pub fn open(catalogue: &Catalogue, root: &Path) -> Result<ScenarioIndex, Refused> {
        Ok(ScenarioIndex::with_files(
            catalogue,
            if root.is_dir() { scenario_files_in(root)? } else { Vec::new() },
        ))
    }

    /// The error for a scenario that is not in the index.
    #[doc(hidden)]
    pub fn unknown(&self, id: &str, help: &str) -> Refused {
        Refused::no_such("scenario", id, self.sources.iter().map(|source| source.id.as_str()), help)
    }

    fn with_files(catalogue: &Catalogue, mut sources: Vec<ScenarioSource>) -> ScenarioIndex {
        let mut overriding = Vec::new();
        // If two files on disk have the same id, the first one wins.
        let on_disk: BTreeMap<String, usize> =
            sources.iter().enumerate().rev().map(|(index, source)| (source.id.clone(), index)).collect();
        for embedded in catalogue.scenarios() {
            let source = built_in(embedded.path, embedded.text);
            let other = on_disk.get(&source.id).map(|index| &sources[*index]);
            // A scenario file on disk overrides the built-in one even if it is unreadable; the error is
            // reported on use.
            let differs = |other: &&ScenarioSource| !other.read().is_ok_and(|text| text == embedded.text);
            overriding.extend(other.filter(differs).map(|other| other.path.clone()));
            // A file in another folder takes only the id, so that the built-in suite stays whole.
            if other.is_none_or(|other| other.folder != source.folder) {
                sources.push(source);
            }
        }
        ScenarioIndex { sources, overriding }
    }

    /// Whether this file replaces a built-in scenario of the same id with a different text.
    pub fn hides_built_in(&self, path: &str) -> bool {
        self.overriding.iter().any(|other| other == path)
    }

    /// Whether this is a built-in scenario whose id names a file on disk. It is then called `suite/id`.
    pub(crate) fn is_hidden(&self, source: &ScenarioSource) -> bool {
        let first = self.sources.iter().find(|other| other.id == source.id);
        matches!(source.location, Location::BuiltIn(_)) && first != Some(source)
    }

    pub fn sources(&self) -> &[ScenarioSource] {
        &self.sources
    }

    pub fn folders(&self) -> Vec<&str> {
        let mut folders: Vec<&str> = Vec::new();
        for source in &self.sources {
            if !source.folder.is_empty() && !folders.contains(&source.folder.as_str()) {
                folders.push(&source.folder);
            }
        }
        folders
    }
}

impl ScenarioSource {
    pub fn file(path: &Path) -> ScenarioSource {
        let stem = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        ScenarioSource {
            id: stem,
            folder: String::new(),
            path: portable_path(path),
            location: Location::Disk(path.to_owned()),
        }
    }

    /// Reads and parses the file.
    pub fn parse(&self, vocabulary: &Vocabulary) -> Result<Scenario, Refused> {
        let text = self.read()?;
        let parsed = parse_file(&self.id, &self.path, &text, vocabulary);
        let is_valid_job = || LoadedJob::of_text(vocabulary, Path::new(&self.path), &text).is_ok();
        if parsed.is_err() && is_job_file(&text) && is_valid_job() {
            let message = "this is a job file, and no scenario lists it as its designs".to_owned();
            let help = "give a scenario the key `lock-list` with its name, or check it with `fencepost compare`. \
                        A scenario needs a `title`";
            return Err(Diagnostics::of_file(&self.path, "job-file", message, help).into());
        }
        parsed
    }

    /// Fails if the file cannot be read or is too large for a scenario.
    pub fn read(&self) -> Result<Cow<'static, str>, Refused> {
        match &self.location {
            Location::BuiltIn(text) => Ok(Cow::Borrowed(text)),
            Location::Disk(path) => {
                let help = "name a scenario: `fencepost new NAME` writes one to start from";
                Ok(TextFile::SCENARIO
                    .read(path)
                    .map_err(|error| Refused::unreadable(path, error, help))?
                    .into())
            }
        }
    }
}

fn built_in(path: &str, text: &'static str) -> ScenarioSource {
    let (folder, file) = path.rsplit_once('/').unwrap_or(("", path));
    let id = file.strip_suffix(".toml").unwrap_or(file);
    ScenarioSource {
        id: id.to_owned(),
        folder: folder.to_owned(),
        path: path.to_owned(),
        location: Location::BuiltIn(text),
    }
}

/// Lists the scenario files under `root`, sorted by path. A file that one of them names as its designs is no scenario.
pub(crate) fn scenario_files_in(root: &Path) -> Result<Vec<ScenarioSource>, Refused> {
    let mut paths = Vec::new();
    let examples = EXAMPLES.iter().filter(|(name, sign)| root.join(name).join(sign).exists());
    let examples: Vec<PathBuf> = examples.map(|(name, _)| root.join(name)).collect();
    collect(root, &examples, &mut paths).map_err(|error| cannot_read(root, &error))?;
    paths.sort();
    let designs_of =
        |path: &PathBuf| designs_file(path, &TextFile::SCENARIO.read(path).ok()?)?.canonicalize().ok();
    let designs = BTreeSet::from_iter(paths.iter().filter_map(designs_of));
    paths.retain(|path| designs.is_empty() || !path.canonicalize().is_ok_and(|path| designs.contains(&path)));
    let source = |path: PathBuf| {
        let parent = path.parent().and_then(|parent| parent.strip_prefix(root).ok());
        ScenarioSource {
            folder: parent.map(portable_path).unwrap_or_default(),
            ..ScenarioSource::file(&path)
        }
    };
    Ok(paths.into_iter().map(source).collect())
}

/// Collects the TOML files under a folder, but skips the folders in `except`.
fn collect(folder: &Path, except: &[PathBuf], paths: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if except.contains(&path) {
            continue;
        } else if path.is_dir() {
            collect(&path, except, paths)?;
        } else if path.extension().is_some_and(|extension| extension == "toml") {
            paths.push(path);
        }
    }
    Ok(())
}

/// Whether the file at `path` lies directly in a folder with this name.
pub(crate) fn is_in_folder(path: &str, name: &str) -> bool {
    Path::new(path).parent().and_then(Path::file_name).is_some_and(|folder| folder == name)
}

/// Formats a path with forward slashes on every system, because paths are printed and compared.
fn portable_path(path: &Path) -> String {
    path.to_string_lossy().replace('\\', "/")
}
