//! The unsynced creations, removals and renames of one disk.
//!
//! Each survives a power cut wholly or not at all. One that survives takes the earlier changes of its paths with it.

use crate::power_cut::{PowerCut, Survivors};
use std::collections::BTreeSet;
use std::ops::Bound::{Included, Unbounded};
use std::path::{Path, PathBuf};

/// `T` lets the caller bring back whatever has lost its name. Paths contain no `..` and no symbolic links.
#[derive(Debug)]
pub enum NameChange<T> {
    /// To undo this for a folder, remove it with everything that is left in it.
    Created(PathBuf),
    Removed(PathBuf, T),
    Renamed {
        from: PathBuf,
        to: PathBuf,
        replaced: Option<T>,
    },
}

impl<T> NameChange<T> {
    fn paths(&self) -> [&Path; 2] {
        match self {
            NameChange::Created(path) | NameChange::Removed(path, _) => [path, path],
            NameChange::Renamed { from, to, .. } => [from, to],
        }
    }

    /// The story's words for the loss of this change. `shorten` gives the name to print for a path.
    pub fn describe(&self, shorten: impl Fn(&Path) -> PathBuf) -> String {
        let [from, to] = self.paths().map(|path| shorten(path).display().to_string());
        match self {
            NameChange::Created(_) => format!("lost the creation of `{to}`"),
            NameChange::Removed(..) => format!("lost the removal of `{to}`"),
            NameChange::Renamed { .. } => format!("lost the rename of `{from}` to `{to}`"),
        }
    }
}

/// The changes with their numbers, oldest first.
#[derive(Debug)]
pub struct NameChanges<T>(Vec<(u64, NameChange<T>)>);

impl<T> Default for NameChanges<T> {
    fn default() -> Self {
        NameChanges(Vec::new())
    }
}

impl<T> NameChanges<T> {
    pub fn record(&mut self, number: u64, change: NameChange<T>) {
        self.0.push((number, change));
    }

    /// Makes the changes in all folders durable, up to this number.
    pub fn sync_all(&mut self, number: u64) {
        self.0.retain(|(of, _)| *of > number);
    }

    /// Makes the changes in one folder durable, up to this number. The creation of the folder is not among them.
    pub fn sync(&mut self, folder: &Path, number: u64) {
        if self.0.iter().all(|(_, it)| it.paths().iter().all(|path| path.parent() == Some(folder))) {
            return self.sync_all(number);
        }
        let mut folder = folder.to_owned();
        self.keep(false, |of, change| {
            // Earlier changes know the folder by its earlier path.
            if let NameChange::Renamed { from, to, .. } = change
                && let Ok(rest) = folder.strip_prefix(to)
            {
                folder = from.join(rest);
            }
            of <= number && change.paths().iter().any(|path| path.parent() == Some(&folder))
        });
    }

    /// Returns the changes that the caller has to undo, newest first, and forgets all.
    pub fn lose_power(&mut self, cut: &mut PowerCut<'_>) -> Vec<NameChange<T>> {
        match cut.survivors() {
            Survivors::None => {}
            Survivors::All => self.0.clear(),
            Survivors::Oldest => drop(self.0.drain(..cut.below(self.0.len()))),
            Survivors::Scattered => self.keep(true, |_, _| cut.below(2) == 0),
        }
        self.0.drain(..).rev().map(|(_, change)| change).collect()
    }

    /// Forgets the chosen changes, which are offered newest first, and the earlier ones on which they depend.
    /// `with_folders` includes the creation of their folders.
    fn keep(&mut self, with_folders: bool, mut is_chosen: impl FnMut(u64, &NameChange<T>) -> bool) {
        let (mut kept, mut needed_folders) = (BTreeSet::<PathBuf>::new(), BTreeSet::<PathBuf>::new());
        self.0.reverse();
        self.0.retain(|(number, change)| {
            let is_creation = matches!(change, NameChange::Created(_));
            let is_needed = |path: &Path| {
                let next = kept.range::<Path, _>((Included(path), Unbounded)).next();
                let contains_kept = next.is_some_and(|it| it.starts_with(path));
                path.ancestors().any(|it| kept.contains(it))
                    || contains_kept && (with_folders || !is_creation || needed_folders.contains(path))
            };
            let [from, to] = change.paths();
            let is_kept = is_chosen(*number, change) || is_needed(from) || is_needed(to);
            if is_kept {
                kept.extend([from, to].map(Path::to_owned));
                // A file must not vanish because it has moved into a new folder.
                needed_folders
                    .extend(to.ancestors().take_while(|it| !from.starts_with(it)).map(Path::to_owned));
            }
            !is_kept
        });
        self.0.reverse();
    }
}
