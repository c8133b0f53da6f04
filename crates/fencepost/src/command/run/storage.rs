//! Decides whether and where a run is stored.

use super::args::RunArgs;
use crate::config;
use crate::output::print_stderr;
use crate::supervisor::CommandStart;
use crate::typed_command::quoted_path;
use fencepost_report::StoredTextRenderer;
use fencepost_sweep::Refused;
use fencepost_sweep::store::{Head, MeasurementScope, REPORTS, Store, folder_name, point_latest};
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
            // Ignore errors: a leftover temporary folder is harmless.
            let _ = std::fs::remove_dir_all(&self.store.dir);
        }
    }
}

/// The folder for the run's results; `None` if nothing needs one. It is the same after a lock has crashed the process, so
/// that the next one takes it over.
pub(super) fn folder(args: &RunArgs, began: &CommandStart) -> Option<PathBuf> {
    if !is_wanted(args) {
        return args.reads_store().then(|| std::env::temp_dir().join(format!("fencepost-{}", began.token())));
    }
    let in_reports =
        || Path::new(REPORTS).join(unused_name(&folder_name(&began.at(), &args.what), &began.token()));
    Some(args.out.clone().unwrap_or_else(in_reports))
}

/// Opens the [`folder`]. Fails early if it is not writable.
pub(super) fn open(
    dir: &Path,
    args: &RunArgs,
    head: &Head,
    began: &CommandStart,
) -> Result<Storage, Refused> {
    let measured =
        if args.measure || args.reads_store() { MeasurementScope::All } else { MeasurementScope::Comparison };
    let store = Store::create(dir, head.clone(), &began.token(), measured, Box::new(StoredTextRenderer))?;
    if let Some(name) = dir.strip_prefix(REPORTS).ok().filter(|_| args.out.is_none()) {
        point_latest(Path::new(REPORTS), &name.to_string_lossy())?;
    }
    Ok(Storage { store, is_temporary: !dir.starts_with(REPORTS) && args.out.is_none() })
}

fn is_wanted(args: &RunArgs) -> bool {
    let is_asked_for = args.store || args.out.is_some();
    // Store results by default inside a project, which is recognised by `reports/` or
    // `.config/fencepost.toml`. The grid's page needs a place everywhere.
    let is_project = || args.grid || Path::new(REPORTS).is_dir() || config::exists();
    let is_forbidden = || std::env::var_os(STORE_VARIABLE).is_some_and(|value| value == "never");
    !args.no_store && (is_asked_for || (is_project() && !is_forbidden()))
}

/// Returns a folder name for the run. If another run has taken `name`, because it began in the same second,
/// a number is added.
fn unused_name(name: &str, token: &str) -> String {
    let mut names =
        [name.to_owned()].into_iter().chain((2..MAX_SUFFIX).map(|number| format!("{name}-{number}")));
    let is_free = |name: &String| {
        let dir = Path::new(REPORTS).join(name);
        !dir.exists() || Store::is_begun_by(&dir, token)
    };
    names.find(is_free).unwrap_or_else(|| name.to_owned())
}

impl Storage {
    /// The file for the page; `None` if none is wanted.
    pub fn page(&self, args: &RunArgs) -> Option<PathBuf> {
        let is_default = args.grid && args.partition.is_none() && !self.is_temporary;
        args.html.clone().or_else(|| is_default.then(|| self.store.dir.join("index.html")))
    }

    /// Prints the folder, unless it is temporary.
    pub fn announce(&self, args: &RunArgs) {
        if self.is_temporary {
            return;
        }
        print_stderr(&format!("Stored   {}\n", self.store.dir.display()));
        // Print the `fencepost report` hint only if the user asked to store the results, and they are not just
        // one partition. The summary above already suggests a next command.
        if (args.store || args.out.is_some()) && args.partition.is_none() && !args.reads_store() {
            print_stderr(&format!("Report   fencepost report {}\n", quoted_path(&self.store.dir)));
        }
    }
}
