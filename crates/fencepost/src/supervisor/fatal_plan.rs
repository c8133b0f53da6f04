//! Reports a modified plan whose run hung or crashed the process. No seed reproduces it, so it is saved to a
//! file.

use crate::numbered_file::save_finding;
use crate::output::print_stderr;
use crate::typed_command::quoted_path;
use fencepost_model::{Finding, Plan, property_name};
use fencepost_report::sentence;
use std::io;
use std::path::{Path, PathBuf};

const FOUND: &str = ".fencepost/found";

/// Formats the message for a run in which the lock hung or crashed the process. `cause` is a prefix for the
/// explanation, such as "with the faults of its plan, ".
pub(crate) fn describe(case: &str, cause: &str, finding: &Finding) -> String {
    let (property, what) = (property_name::WELL_BEHAVED, sentence::finding(finding));
    let plain = property_name::plain_description(property);
    format!("UNEXPECTED {case}: {property} ({plain})\n  {cause}the lock's code {what}\n")
}

pub(super) fn report(plan: &Plan, finding: &Finding) {
    print_stderr(&describe(&plan.case.to_string(), "with the faults of its plan, ", finding));
    match store(plan) {
        Ok(path) => print_stderr(&format!("  Next  fencepost replay {}\n", quoted_path(&path))),
        Err(error) => print_stderr(&format!("note: its plan cannot be written under `{FOUND}`: {error}\n")),
    }
}

/// Writes the plan to a file with an unused name.
fn store(plan: &Plan) -> io::Result<PathBuf> {
    let text = serde_json::to_string_pretty(plan).map_err(io::Error::other)?;
    let name = format!("{}-{}-lost.json", plan.case.scenario, plan.case.variant);
    save_finding(&Path::new(FOUND).join(name), &text)
}
