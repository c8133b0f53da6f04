//! Reads the files that describe a user's project.

use fencepost_model::bad_bytes::{CAUSE, HELP, MARK};
use fencepost_sweep::TextFile;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::Path;

pub struct ProjectFiles<'a> {
    folder: &'a Path,
    /// Sentences for the user, such as one for each file that exists but cannot be read.
    pub notes: Vec<String>,
    /// The lines with bytes that are not text, as in `line 3 of Procfile`.
    pub bad_lines: BTreeSet<String>,
}

impl ProjectFiles<'_> {
    pub fn new(folder: &Path) -> ProjectFiles<'_> {
        ProjectFiles { folder, notes: Vec::new(), bad_lines: BTreeSet::new() }
    }

    pub fn has(&self, name: &str) -> bool {
        self.folder.join(name).is_file()
    }

    /// The first of these files that exists.
    pub fn first<'n>(&self, names: &[&'n str]) -> Option<&'n str> {
        names.iter().copied().find(|name| self.has(name))
    }

    /// The sorted names in a folder; empty if there is no such folder.
    pub fn names_in(&self, folder: &str) -> Vec<String> {
        let entries = std::fs::read_dir(self.folder.join(folder)).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.sort();
        names
    }

    /// The text of a file, with `\n` as its line break; `None` if it is missing or unreadable.
    pub fn text(&mut self, name: &str) -> Option<String> {
        let file = self.has(name).then(|| TextFile::CONFIG.read_lossy(self.folder.join(name)))?;
        let text = self.or_note(name, file)?.text.replace("\r\n", "\n").replace('\r', "\n");
        if text.contains('\0') {
            return self.or_note(name, Err(format!("it {CAUSE}; {HELP}")));
        }
        let bad_lines = (1..).zip(text.lines()).filter(|(_, line)| line.contains(MARK));
        self.bad_lines.extend(bad_lines.map(|(number, _)| format!("line {number} of {name}")));
        Some(text)
    }

    pub fn package_json(&mut self) -> Option<serde_json::Value> {
        let text = self.text("package.json")?;
        self.or_note("package.json", serde_json::from_str(&text))
    }

    /// The content of the file `name`; `None` after an error, which becomes a note.
    pub fn or_note<T>(&mut self, name: &str, content: Result<T, impl Display>) -> Option<T> {
        content
            .map_err(|why| self.note(format!("{name} was left out, because it cannot be read: {why}")))
            .ok()
    }

    pub fn note(&mut self, note: String) {
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }
}
