//! The files of the repository, read once, for all rules.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{MAIN_SEPARATOR, Path};
use walkdir::WalkDir;

use crate::programs;

/// The files of the repository by path. Folders are separated by `/` on every system.
#[derive(Default)]
pub struct FileTree {
    files: BTreeMap<String, SourceFile>,
    folders: BTreeSet<String>,
    /// The folder of the repository on this machine; empty in tests.
    pub root: String,
}

pub struct SourceFile {
    /// The file's path, relative to the root of the repository.
    pub path: String,
    pub bytes: usize,
    /// The file's content, or the number of its first line that is not valid UTF-8.
    pub text: Result<String, usize>,
}

/// Whether the file or folder was built or written locally and does not belong to the repository.
fn is_generated(path: &str) -> bool {
    let report = path.strip_prefix("real/").unwrap_or(path).strip_prefix("reports/");
    path == ".git"
        || path == ".fencepost"
        || path == "target"
        || path.ends_with("/target")
        || path.starts_with("target-")
        || programs::is_built(path)
        || report.is_some_and(|name| {
            !["README.md", "gallery", "libraries", "known-bugs", "new-bugs", "queues"]
                .iter()
                .any(|kept| name.starts_with(kept))
        })
}

impl FileTree {
    /// Reads the repository at `root`. Fails if a folder or file cannot be read.
    pub fn read(root: &Path) -> io::Result<FileTree> {
        let mut tree = FileTree { root: root.to_string_lossy().into_owned(), ..FileTree::default() };
        let relative = |path: &Path| {
            path.strip_prefix(root).unwrap_or(path).to_string_lossy().replace(MAIN_SEPARATOR, "/")
        };
        for entry in
            WalkDir::new(root).into_iter().filter_entry(|entry| !is_generated(&relative(entry.path())))
        {
            let entry = entry?;
            if entry.file_type().is_file() {
                tree.add(relative(entry.path()), fs::read(entry.path())?);
            }
        }
        Ok(tree)
    }

    #[cfg(test)]
    pub fn of(files: &[(&str, &str)]) -> FileTree {
        let mut tree = FileTree::default();
        files.iter().for_each(|(path, text)| tree.add((*path).to_owned(), text.as_bytes().to_vec()));
        tree
    }

    pub fn add(&mut self, path: String, bytes: Vec<u8>) {
        let above = path.match_indices('/').map(|(at, _)| path[..at].to_owned());
        self.folders.extend(above);
        let size = bytes.len();
        let text = String::from_utf8(bytes)
            .map_err(|error| line_of(error.as_bytes(), error.utf8_error().valid_up_to()));
        self.files.insert(path.clone(), SourceFile { path, bytes: size, text });
    }

    pub fn files(&self) -> impl Iterator<Item = &SourceFile> {
        self.files.values()
    }

    pub fn folders(&self) -> impl Iterator<Item = &str> {
        self.folders.iter().map(String::as_str)
    }

    pub fn file(&self, path: &str) -> Option<&SourceFile> {
        self.files.get(path)
    }

    /// Whether there is a file or folder at this path. The root is `""`.
    pub fn has(&self, path: &str) -> bool {
        path.is_empty() || self.files.contains_key(path) || self.folders.contains(path)
    }
}

/// The 1-based line that contains the byte at `at`.
pub fn line_of(text: impl AsRef<[u8]>, at: usize) -> usize {
    1 + text.as_ref()[..at].iter().filter(|byte| **byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_files_are_not_read() {
        for made in [".git", "target", "target-x", "reports/run-1", "real/reports/run-1"] {
            assert!(is_generated(made), "{made}");
        }
        for kept in ["reports", "reports/README.md", "reports/gallery", ".ci", "crates/x/target.rs"] {
            assert!(!is_generated(kept), "{kept}");
        }
    }

    #[test]
    fn folders_are_known_by_their_files() {
        let tree = FileTree::of(&[("a/b/c.md", "# C")]);
        assert!(tree.has("a/b") && tree.has("a") && tree.has("a/b/c.md") && tree.has(""));
        assert!(!tree.has("b"));
    }
}
