//! Decides whether and where a run is stored.

use crate::output::print_stderr;
use crate::supervisor::CommandStart;
use fencepost_report::StoredTextRenderer;
use fencepost_sweep::store::{
    Head, MeasurementScope, REPORTS, Store, StoredSweep, folder_name, point_latest,
};
use fencepost_sweep::{Refused, StopFlag, Summary};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// If this environment variable is `never`, runs are stored only on request.
const STORE_VARIABLE: &str = "FENCEPOST_STORE";
/// Maximum number of runs of one suite that may begin in the same second.
const MAX_SUFFIX: u32 = 100;

/// The folder to which a run is written.
pub(super) struct Storage {
    pub store: Store,
    /// Whether the folder only serves the outputs of this command, and is deleted afterwards.
    pub is_temporary: bool,
}

impl Drop for Storage {
    fn drop(&mut self) {
        if self.is_temporary {
            // Only this command knows the folder's name. Ignore errors: a leftover temporary folder is harmless.
            let _ = fs::remove_dir_all(&self.store.dir);
        }
    }
}

/// The folder of a run. It is the same after a lock has crashed the process, so that the next one takes it over.
pub(super) enum Folder {
    Named(PathBuf),
    InReports(String),
    Temporary(PathBuf),
}

impl Folder {
    /// The folder `out`, or else one that is created in `reports` and named after `what`.
    pub fn kept(out: Option<&Path>, what: &[String], began: &CommandStart) -> Folder {
        let name = folder_name(&began.at(), what);
        match out {
            Some(out) => Folder::Named(out.to_owned()),
            None => Folder::InReports(take_folder(Path::new(REPORTS), &name, &began.token())),
        }
    }

    pub fn temporary(began: &CommandStart) -> Folder {
        Folder::Temporary(std::env::temp_dir().join(format!("fencepost-{}", began.token())))
    }

    pub fn path(&self) -> PathBuf {
        match self {
            Folder::Named(path) | Folder::Temporary(path) => path.clone(),
            Folder::InReports(name) => Path::new(REPORTS).join(name),
        }
    }

    /// Fails early if the folder is not writable.
    pub fn open(
        &self,
        head: Head,
        measured: MeasurementScope,
        began: &CommandStart,
    ) -> Result<Storage, Refused> {
        let store =
            Store::create(&self.path(), head, &began.token(), measured, Box::new(StoredTextRenderer))?;
        if let Folder::InReports(name) = self {
            point_latest(Path::new(REPORTS), name)?;
        }
        Ok(Storage { store, is_temporary: matches!(self, Folder::Temporary(_)) })
    }
}

/// Whether a run may be kept although the user has not asked for that.
pub(super) fn may_keep_unasked() -> bool {
    std::env::var_os(STORE_VARIABLE).is_none_or(|value| value != "never")
}

/// Creates the folder of a run in `reports`, and returns its name. If another run has taken `name`, because it began in
/// the same second, a number is added.
fn take_folder(reports: &Path, name: &str, token: &str) -> String {
    let mut names =
        [name.to_owned()].into_iter().chain((2..MAX_SUFFIX).map(|number| format!("{name}-{number}")));
    // If a folder cannot be created at all, `Folder::open` names the cause.
    let _ = fs::create_dir_all(reports);
    let take = |name: &String| {
        let dir = reports.join(name);
        let exists = fs::create_dir(&dir).is_err_and(|error| error.kind() == ErrorKind::AlreadyExists);
        !exists || Store::is_begun_by(&dir, token)
    };
    names.find(take).unwrap_or_else(|| name.to_owned())
}

impl Storage {
    /// The folder; `None` if it is temporary.
    pub fn kept_folder(&self) -> Option<&Path> {
        (!self.is_temporary).then_some(&self.store.dir)
    }

    /// Prints the folder, unless it is temporary.
    pub fn announce(&self) {
        if !self.is_temporary {
            print_stderr(&format!("Stored   {}\n", self.store.dir.display()));
        }
    }

    /// Counts the run again after its search, which may have found a broken promise, or have been stopped.
    pub fn summary_after_search(&self, swept: &Summary, stop: &StopFlag) -> Result<Summary, Refused> {
        let mut summary = Summary::of_stored(&StoredSweep::open(&self.store.dir)?.count_runs()?.rows);
        summary.take_runs(&Summary { stopped: stop.is_raised(), ..swept.clone() });
        Ok(summary)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_of_one_second_get_their_own_folders_before_any_has_written() {
        let project = tempfile::tempdir().unwrap();
        let names = ["a", "b", "c"].map(|token| take_folder(&project.path().join(REPORTS), "run", token));
        assert_eq!(names, ["run", "run-2", "run-3"]);
    }
}
