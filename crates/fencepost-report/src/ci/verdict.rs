//! The findings behind the exit code of a sweep, from which all its reports come.

use super::changes::Changes;
use super::edits::{Edits, cause_in_words};
use super::finding::{CiFinding, findings, of_whole_run};
use super::review;
use fencepost_job::JobAnswer;
use fencepost_job::JobScenario;
use fencepost_sweep::store::{Comparison, StoredRow};
use fencepost_sweep::{NotRepeated, RowStatus, RunEvent, Summary};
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
    /// One finding for each changed setting that has made the run fail. It sums up those of `findings` that it has caused.
    #[doc(hidden)]
    pub reviews: Vec<CiFinding>,
    /// The checks that the change itself has weakened. They do not fail the run.
    #[doc(hidden)]
    pub warnings: Vec<CiFinding>,
    /// The findings that a review sums up.
    reviewed: Vec<CiFinding>,
}

impl<'a> RunVerdict<'a> {
    /// `swept` says how many runs were repeated, and whether the sweep was stopped.
    pub fn of(
        rows: &'a [StoredRow],
        not_repeated: &[NotRepeated],
        swept: &Summary,
        comparison: Option<Comparison>,
    ) -> RunVerdict<'a> {
        let summary = Summary::judged(rows, swept, comparison.as_ref());
        let mut findings = findings(rows, not_repeated);
        if summary.stopped {
            findings.push(of_whole_run(
                "end",
                "the run was stopped early",
                "runs, searches or repeats are missing",
            ));
        }
        let (reviews, warnings, reviewed) = Default::default();
        let mut verdict =
            RunVerdict { rows, summary, findings, comparison: None, reviews, warnings, reviewed };
        comparison.iter().for_each(|comparison| verdict.add_changes(comparison));
        verdict.findings.sort_by_key(|finding| std::cmp::Reverse(finding.status));
        RunVerdict { comparison, ..verdict }
    }

    fn add_changes(&mut self, comparison: &Comparison) {
        let changes = Changes { comparison, rows: self.rows };
        let (worse, tolerated) = (changes.findings(), changes.tolerated());
        let edits = Edits::of(comparison, self.rows, worse.iter().chain(&tolerated));
        self.findings.extend(worse);
        self.reviews = edits.reviews(&self.findings);
        self.reviews.sort_by_key(|review| std::cmp::Reverse(review.status));
        for finding in &mut self.findings {
            if let Some(edit) = edits.cause_of(finding) {
                finding.text = format!("{}\n{}", finding.text, cause_in_words(edit));
                self.reviewed.push(finding.clone());
            }
        }
        // The review of a failed edit stands for its milder effects too.
        let has_failed = |it: &CiFinding| self.reviews.iter().any(|review| review.title == it.title);
        self.warnings = edits.reviews(&tolerated).into_iter().filter(|it| !has_failed(it)).collect();
        self.warnings.extend(tolerated.into_iter().filter(|it| edits.cause_of(it).is_none()));
        self.warnings.extend(changes.reductions());
    }

    /// Adds the verdicts of `compare`: on the user's own locks, and on a job file.
    #[doc(hidden)]
    #[must_use]
    pub fn with_answer(mut self, answer: Option<&JobAnswer>) -> RunVerdict<'a> {
        let bugs = answer.into_iter().flat_map(|it| &it.bug_searches).filter_map(super::bugs::finding);
        let all = bugs.chain(answer.into_iter().flat_map(|it| &it.guard).flat_map(review::of_guard));
        let (warnings, findings): (Vec<_>, Vec<_>) = all.partition(|it| it.status == RowStatus::Ok);
        self.summary.exit = answer.map_or(self.summary.exit, |answer| answer.exit_after(self.summary.exit));
        self.warnings.extend(warnings);
        self.reviews.extend(findings.clone());
        self.findings.splice(..0, findings);
        self.findings.sort_by_key(|finding| std::cmp::Reverse(finding.status));
        self
    }

    /// The reviews, the findings that none of them sums up, and the warnings.
    #[doc(hidden)]
    pub fn remarks(&self) -> Vec<CiFinding> {
        let is_reviewed = |finding: &CiFinding| {
            // Work that fails without a fault has lost every margin of its job.
            let has_no_margin = |review: &CiFinding| {
                finding.scenario == JobScenario::Work.word()
                    && review.scenario.is_empty()
                    && (&review.variant, review.status) == (&finding.variant, finding.status)
            };
            self.reviewed.contains(finding)
                || self.reviews.iter().any(|it| it == finding || has_no_margin(it))
        };
        let others = self.findings.iter().filter(|it| !is_reviewed(it));
        self.reviews.iter().chain(others).chain(&self.warnings).cloned().collect()
    }

    /// The event `finished` of `run --format json`, with its line break.
    pub fn json_line(&self) -> String {
        let mut value = json!(RunEvent::Finished(self.summary.clone()));
        if !self.findings.is_empty() {
            value["findings"] = json!(self.findings);
        }
        if !self.warnings.is_empty() {
            value["warnings"] = json!(self.warnings);
        }
        format!("{value}\n")
    }

    /// The worst status of a row and of its findings.
    pub fn status_of(&self, row: &StoredRow) -> RowStatus {
        self.findings_of(row).map(|it| it.status).fold(row.status, Ord::max)
    }

    pub(super) fn findings_of(&self, row: &StoredRow) -> impl Iterator<Item = &CiFinding> {
        self.findings.iter().filter(|it| it.scenario == row.head.scenario && it.variant == row.head.variant)
    }
}
