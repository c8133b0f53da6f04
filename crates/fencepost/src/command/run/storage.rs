//! Decides whether and where a run is stored.

use super::args::RunArgs;
use crate::config;
use crate::output::print_stderr;
use crate::supervisor::CommandStart;
use crate::typed_command::quoted_path;
use fencepost_explore::store::{Head, MeasurementScope, REPORTS, Store, folder_name, point_latest};
use fencepost_explore::{NotRepeated, Refused, Summary};
use fencepost_report::StoredTextRenderer;
use std::path::Path;

/// If this environment variable is `never`, runs are stored only on request.
const STORE_VARIABLE: &str = "FENCEPOST_STORE";
/// Maximum number of runs of one suite that may begin in the same second.
const MAX_SUFFIX: u32 = 100;

/// Opens the folder for the run's results; `None` if they are not to be stored. Fails early if it is not
/// writable.
pub(super) fn open(args: &RunArgs, head: &Head, began: &CommandStart) -> Result<Option<Store>, Refused> {
    if !is_wanted(args) {
        return Ok(None);
    }
    let measured = if args.measure { MeasurementScope::All } else { MeasurementScope::Comparison };
    let create =
        |dir: &Path| Store::create(dir, head.clone(), &began.token(), measured, Box::new(StoredTextRenderer));
    if let Some(dir) = &args.out {
        return create(dir).map(Some);
    }
    let name = unused_name(&folder_name(&began.at(), &args.what), &began.token());
    let store = create(&Path::new(REPORTS).join(&name))?;
    point_latest(Path::new(REPORTS), &name)?;
    Ok(Some(store))
}

fn is_wanted(args: &RunArgs) -> bool {
    let is_asked_for = args.store || args.out.is_some();
    // Store results by default inside a project, which is recognised by `reports/` or
    // `.config/fencepost.toml`.
    let is_project = || Path::new(REPORTS).is_dir() || config::exists();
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

/// Finishes writing the run's results, and prints their folder.
pub(super) fn close(
    args: &RunArgs,
    store: &Store,
    summary: &Summary,
    not_repeated: &[NotRepeated],
) -> Result<(), Refused> {
    store.finish(summary, not_repeated)?;
    let dir = store.dir.display();
    print_stderr(&format!("Stored   {dir}\n"));
    // Print the `fencepost report` hint only if the user asked to store the results, and they are not just
    // one partition. The summary above already suggests a next command.
    if (args.store || args.out.is_some()) && args.partition.is_none() {
        print_stderr(&format!("Report   fencepost report {}\n", quoted_path(&store.dir)));
    }
    Ok(())
}
