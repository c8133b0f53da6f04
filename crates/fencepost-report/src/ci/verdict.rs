//! The one result of a sweep, from which its exit code and all its reports come.

use super::finding::{CiFinding, findings, of_whole_run, worse};
use crate::comparison::NOTHING_IN_COMMON;
use fencepost_sweep::store::{Comparison, StoredRow};
use fencepost_sweep::{Exit, NotRepeated, RunEvent, Summary};
use serde_json::json;

/// The result of a sweep, with its search and its comparison. It has findings exactly if its exit code is not 0.
#[non_exhaustive]
pub struct RunVerdict<'a> {
    pub rows: &'a [StoredRow],
    /// The totals, with the exit code.
    pub summary: Summary,
    /// The reasons why the run does not pass, the most severe first.
    pub findings: Vec<CiFinding>,
    /// `None` if there is no baseline.
    pub comparison: Option<Comparison>,
}

impl<'a> RunVerdict<'a> {
    /// Judges the rows. `swept` says how many runs were repeated, and whether the sweep was stopped.
    pub fn of(
        rows: &'a [StoredRow],
        not_repeated: &[NotRepeated],
        swept: &Summary,
        comparison: Option<Comparison>,
    ) -> RunVerdict<'a> {
        let (mut summary, mut findings) = (Summary::of_stored(rows), findings(rows, not_repeated));
        summary.take_runs(swept);
        let mut further = Vec::from_iter(comparison.iter().flat_map(|it| worse(it, rows)));
        if comparison.as_ref().is_some_and(|it| it.compared == 0) {
            let text = "after a rename, run the baseline again with the new names";
            further.push(of_whole_run("baseline", NOTHING_IN_COMMON, text));
        }
        if summary.stopped {
            further.push(of_whole_run(
                "end",
                "the run was stopped early",
                "runs, searches or repeats are missing",
            ));
        }
        summary.exit = further.iter().map(|it| it.status.exit()).fold(summary.exit, Exit::worst);
        findings.extend(further);
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.status));
        RunVerdict { rows, summary, findings, comparison }
    }

    /// The event `finished` of `run --format json`, with its line break.
    pub fn json_line(&self) -> String {
        let mut value = json!(RunEvent::Finished(self.summary.clone()));
        if !self.findings.is_empty() {
            value["findings"] = json!(self.findings);
        }
        format!("{value}\n")
    }

    /// The worst status of a row and of its findings.
    pub fn status_of(&self, row: &StoredRow) -> fencepost_sweep::RowStatus {
        self.findings_of(row).map(|it| it.status).fold(row.status, Ord::max)
    }

    pub(super) fn findings_of(&self, row: &StoredRow) -> impl Iterator<Item = &CiFinding> {
        self.findings.iter().filter(|it| it.scenario == row.head.scenario && it.variant == row.head.variant)
    }
}
