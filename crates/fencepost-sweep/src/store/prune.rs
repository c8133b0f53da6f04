//! Deletes old stored runs.

use super::folder::{LATEST, is_folder_name, list_stored_runs};
use super::read::RUN_FILE;
use super::write::is_written;
use crate::{OutputFolder, Refused};
use std::fs;
use std::path::{Path, PathBuf};

/// A stored run with a file of this name is never deleted.
pub const KEEP: &str = "keep";

/// The stored runs to delete and to keep, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pruning {
    pub goes: Vec<PathBuf>,
    pub stays: Vec<(PathBuf, KeepReason)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeepReason {
    New,
    /// The run's folder contains a file called `keep`.
    Marked,
    Latest,
    Written,
    /// This build cannot read the stored run, which may come from another version of fencepost.
    Foreign,
    /// The folder has no list of the files that fencepost wrote.
    NoManifest,
}

/// Selects the stored runs to delete, so that the newest `keep` remain. Other files are ignored.
pub fn pruning(reports: &Path, keep: usize) -> Result<Pruning, Refused> {
    let mut pruning = Pruning::default();
    let latest = fs::read_link(reports.join(LATEST)).ok();
    let runs: Vec<_> =
        list_stored_runs(reports)?.into_iter().filter(|run| is_folder_name(&run.name)).collect();
    let count = runs.len();
    for (index, run) in runs.into_iter().enumerate() {
        let is_latest = latest.as_deref().is_some_and(|latest| latest.ends_with(&run.name));
        let why = if run.stored.is_err() {
            Some(KeepReason::Foreign)
        } else if run.dir.join(KEEP).exists() {
            Some(KeepReason::Marked)
        } else if is_latest {
            Some(KeepReason::Latest)
        } else if is_written(&run.dir) {
            Some(KeepReason::Written)
        } else if count - index <= keep {
            Some(KeepReason::New)
        } else {
            (!OutputFolder::at(&run.dir).owns(RUN_FILE)).then_some(KeepReason::NoManifest)
        };
        match why {
            Some(why) => pruning.stays.push((run.dir, why)),
            None => pruning.goes.push(run.dir),
        }
    }
    Ok(pruning)
}

impl Pruning {
    /// Deletes the selected runs. A file that a user has added or changed stays, and so does its folder. Fails at the
    /// first file that cannot be deleted.
    pub fn apply(&self) -> Result<(), Refused> {
        for dir in &self.goes {
            OutputFolder::at(dir).remove_own_files(RUN_FILE).map_err(|error| cannot_delete(dir, &error))?;
            // This fails unless the folder is empty.
            let _ = fs::remove_dir(dir);
        }
        Ok(())
    }
}

fn cannot_delete(dir: &Path, error: &std::io::Error) -> Refused {
    Refused::bad(format!("`{}` cannot be deleted: {error}", dir.display()), "look at its permissions")
}
