//! Reads the cases from the `package.toml` files in `real/tests/packages`.
//!
//! The file begins with `package`, `language`, `kind`, `repository` and `install`, a shell command that gets
//! `$VERSION`. Python gets a virtual environment; `python = "3.9"` selects the interpreter.
//!
//! Every case has an `id`, and `try`: the arguments of `fencepost try`, as typed in a shell. It may have `env`,
//! `note`, `install` and `python`.
//!
//! A `[[known-bug]]` also has the versions `broken` and `fixed`; `source`; `bug`; `finding`, the beginning of the
//! expected name; `also-true`, findings that are true of the fixed version; `seen-before = true` if the pair was
//! known while `try` was built; `files`, those that count as set-up (default: all); `first-finding`, the name that
//! was expected of the first run, if the finding has been renamed since.
//!
//! A `[[current]]` also has `version`; `no-bug` and `false-alarm`; `[[current.bug]]` with `finding`, `summary`,
//! `reproduction` (a file), `observed` (its output) and perhaps `report`.
//!
//! A `[[queue]]` also has `version`, `settings`.
//!
//! `also-true`, `no-bug` and `false-alarm` are lists of `{ finding, why }`. A finding without a name is matched by
//! a part of its sentence.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use walkdir::WalkDir;

/// The folder of the packages, relative to the root of the repository.
pub const FOLDER: &str = "real/tests/packages/";
const MANIFEST: &str = "package.toml";
/// The files that package managers write.
const GENERATED: [&str; 3] = ["go.mod", "go.sum", "package-lock.json"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub enum Language {
    Go,
    Java,
    JavaScript,
    Python,
}

impl Language {
    /// The tools that install a package of this language.
    pub fn tools(self) -> &'static [&'static str] {
        match self {
            Language::Go => &["go"],
            Language::Java => &["javac", "mvn"],
            Language::JavaScript => &["node", "npm"],
            Language::Python => &["python3"],
        }
    }
}

/// The report that shows a case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Page {
    KnownBugs,
    NewBugs,
    Queues,
}

impl Page {
    /// The folder of the page and its results, relative to the root of the repository.
    pub fn folder(self) -> &'static str {
        match self {
            Page::KnownBugs => "real/reports/known-bugs",
            Page::NewBugs => "real/reports/new-bugs",
            Page::Queues => "real/reports/queues",
        }
    }
}

/// The content of a `package.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Package {
    #[serde(rename = "package")]
    pub name: String,
    pub language: Language,
    pub kind: String,
    pub repository: String,
    install: String,
    python: Option<String>,
    #[serde(default)]
    known_bug: Vec<CaseKeys>,
    #[serde(default)]
    current: Vec<CaseKeys>,
    #[serde(default)]
    queue: Vec<CaseKeys>,
}

/// The keys of a case. The module's comment describes them.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub struct CaseKeys {
    pub id: String,
    #[serde(rename = "try")]
    pub options: String,
    install: Option<String>,
    python: Option<String>,
    pub env: BTreeMap<String, String>,
    pub note: String,
    pub files: Vec<String>,

    pub broken: String,
    pub fixed: String,
    pub source: String,
    pub bug: Bugs,
    pub finding: String,
    pub first_finding: Option<String>,
    pub also_true: Vec<Explanation>,
    pub seen_before: bool,

    pub version: String,
    pub no_bug: Vec<Explanation>,
    pub false_alarm: Vec<Explanation>,
    pub settings: String,
}

/// The key `bug`: a sentence for a known bug, and a list for a current release.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "a sentence, or tables with finding, summary, reproduction and observed")]
pub enum Bugs {
    Known(String),
    New(Vec<NewBug>),
}

impl Default for Bugs {
    fn default() -> Bugs {
        Bugs::New(Vec::new())
    }
}

/// A bug in a current release that was confirmed without fencepost.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewBug {
    pub finding: String,
    pub summary: String,
    /// The file that shows the bug in real time.
    pub reproduction: String,
    /// The output of the reproduction.
    pub observed: String,
    /// The address of an existing report; `None` if none was found.
    pub report: Option<String>,
}

/// A judgement of a finding, with its reason.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Explanation {
    pub finding: String,
    pub why: String,
}

/// One program and command, which runs with one version of a package or with two.
#[derive(Clone, Debug)]
pub struct Case {
    pub page: Page,
    pub package: Package,
    pub folder: PathBuf,
    pub keys: CaseKeys,
}

impl Case {
    /// Each version with its role: `broken` and `fixed`, or `current`.
    pub fn versions(&self) -> Vec<(&'static str, &str)> {
        match self.page {
            Page::KnownBugs => vec![("broken", &self.keys.broken), ("fixed", &self.keys.fixed)],
            Page::NewBugs | Page::Queues => vec![("current", &self.keys.version)],
        }
    }

    pub fn install(&self) -> &str {
        self.keys.install.as_ref().unwrap_or(&self.package.install)
    }

    pub fn python(&self) -> Option<&str> {
        self.keys.python.as_deref().or(self.package.python.as_deref())
    }

    pub fn folder_name(&self) -> String {
        self.folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    pub fn new_bugs(&self) -> &[NewBug] {
        if let Bugs::New(bugs) = &self.keys.bug { bugs } else { &[] }
    }

    /// The files of the folder except `package.toml`, as sorted relative paths.
    pub fn files(&self) -> io::Result<Vec<String>> {
        let is_cache = |name: &str| name.starts_with('.') || ["__pycache__", "node_modules"].contains(&name);
        let entries = WalkDir::new(&self.folder).min_depth(1).sort_by_file_name().into_iter();
        let mut files = Vec::new();
        for entry in entries.filter_entry(|entry| !is_cache(&entry.file_name().to_string_lossy())) {
            let entry = entry?;
            if let Ok(path) = entry.path().strip_prefix(&self.folder)
                && entry.file_type().is_file()
                && path != Path::new(MANIFEST)
            {
                files.push(path.to_string_lossy().into_owned());
            }
        }
        Ok(files)
    }

    /// The files that a user would have to write, by name.
    pub fn sources(&self) -> io::Result<BTreeMap<String, String>> {
        let mut names = if self.keys.files.is_empty() { self.files()? } else { self.keys.files.clone() };
        names.retain(|name| !GENERATED.contains(&name.as_str()));
        let read = |name: String| {
            let path = self.folder.join(&name);
            let text = fs::read_to_string(&path);
            Ok((name, text.map_err(|error| io::Error::other(format!("{}: {error}", path.display())))?))
        };
        names.into_iter().map(read).collect()
    }

    fn check(&self) -> Result<(), String> {
        let keys = &self.keys;
        let mut required = vec![("id", keys.id.as_str()), ("try", &keys.options)];
        match self.page {
            Page::KnownBugs => required.extend([
                ("broken", keys.broken.as_str()),
                ("fixed", &keys.fixed),
                ("source", &keys.source),
                ("finding", &keys.finding),
                ("bug", if let Bugs::Known(bug) = &keys.bug { bug } else { "" }),
            ]),
            Page::NewBugs => required.push(("version", &keys.version)),
            Page::Queues => required.extend([("version", &*keys.version), ("settings", &keys.settings)]),
        }
        if let Some((key, _)) = required.iter().find(|(_, value)| value.is_empty()) {
            return Err(format!("the case `{}` has no `{key}`", keys.id));
        }
        let is_plain = keys.id.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
        is_plain.then_some(()).ok_or(format!("the id `{}` cannot be the name of a file", keys.id))
    }
}

/// Returns the cases of all folders, and a message for each folder that could not be read.
pub fn all(root: &Path) -> io::Result<(Vec<Case>, Vec<String>)> {
    let (mut cases, mut problems) = (Vec::<Case>::new(), Vec::new());
    for entry in WalkDir::new(root.join(FOLDER)).min_depth(1).max_depth(1).sort_by_file_name() {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy();
        if entry.file_type().is_dir() && !name.starts_with('.') {
            match read(entry.path()) {
                Ok(more) => cases.extend(more),
                Err(problem) => problems.push(format!("{FOLDER}{name}/{MANIFEST}: {problem}")),
            }
        }
    }
    for (index, case) in cases.iter().enumerate() {
        if cases[..index].iter().any(|earlier| earlier.keys.id == case.keys.id) {
            problems.push(format!("two cases have the id `{}`", case.keys.id));
        }
    }
    Ok((cases, problems))
}

fn read(folder: &Path) -> Result<Vec<Case>, String> {
    let text = fs::read_to_string(folder.join(MANIFEST)).map_err(|error| error.to_string())?;
    let package: Package = toml::from_str(&text).map_err(|error| error.to_string())?;
    let lists = [
        (Page::KnownBugs, &package.known_bug),
        (Page::NewBugs, &package.current),
        (Page::Queues, &package.queue),
    ];
    let mut cases = Vec::new();
    for (page, list) in lists {
        for keys in list {
            let case = Case { page, package: package.clone(), folder: folder.to_owned(), keys: keys.clone() };
            case.check()?;
            cases.push(case);
        }
    }
    Ok(cases)
}
