//! Describes the numbers of a job that a lock could not take, and those that defeat each other.

use crate::formatting::distinct;
use crate::grid::settings::without_twins;
use crate::paint::{BAD, UNCLEAR, paint};
use crate::width::{TEXT, wrapped};
use fencepost_scenario::{Job, Variant};
use fencepost_sweep::Catalogue;
use fencepost_sweep::job::contradictions;

const MARGIN: &str = "         ";

/// Returns lines for the terminal.
pub fn job_remarks(catalogue: &Catalogue, job: &Job, locks: &[Variant], notes: &[String]) -> String {
    let row = |style, label: &str, text: &str| {
        paint(style, label) + &wrapped(MARGIN, MARGIN, text, TEXT)[label.len()..]
    };
    let finding = |why: String| {
        let names = locks
            .iter()
            .filter(|lock| contradictions(job, catalogue, lock).contains(&why))
            .map(|lock| &*lock.name);
        row(BAD, "Finding", &format!("with {}, {why}", without_twins(&Vec::from_iter(names))))
    };
    let findings =
        distinct(locks.iter().flat_map(|lock| contradictions(job, catalogue, lock))).into_iter().map(finding);
    distinct(notes).into_iter().map(|note| row(UNCLEAR, "Note", note)).chain(findings).collect()
}

/// The reason why a job with this workload gets no recommendation.
pub(crate) fn untested_workload(name: &str) -> String {
    format!(
        "The workload `{name}` was not run, and a fix for one row need not protect it. To run it, write a scenario \
         file with `workload.use = \"{name}\"`."
    )
}
