//! Judges the jobs that the program copies have done, according to the lines that they print.

use super::ProgramFinding;
use super::result::all_succeeded;
use crate::lock_search::log::Observation;
use crate::lock_search::run::RunOutcome;
use crate::output_lines::LineMeaning;
use std::collections::BTreeMap;

/// Finds jobs that were done more than once, or that only the fault-free run `baseline` did. `baseline` is
/// `None` when that run itself is judged.
pub(super) fn findings(outcome: &RunOutcome, baseline: Option<&RunOutcome>) -> Vec<ProgramFinding> {
    let done = times(outcome);
    let again = done.iter().filter(|(_, times)| **times > 1);
    let again = again.map(|(job, times)| ProgramFinding::DoneAgain { job: (*job).to_owned(), times: *times });
    let baseline = baseline.filter(|_| all_succeeded(outcome));
    let expected = baseline.map(times).unwrap_or_default();
    let missing = expected.keys().filter(|job| !done.contains_key(*job));
    again.chain(missing.map(|job| ProgramFinding::NotDone((*job).to_owned()))).collect()
}

/// Counts how often each job was done.
fn times(outcome: &RunOutcome) -> BTreeMap<&str, usize> {
    let mut times = BTreeMap::new();
    for entry in &outcome.log {
        if let Observation::Printed { meaning: LineMeaning::Effect { job: Some(job) }, .. } = &entry.what {
            *times.entry(job.as_str()).or_default() += 1;
        }
    }
    times
}
