//! The findings behind the exit code of a sweep, from which all its reports come.

use super::finding::{CiFinding, findings, of_whole_run, weakened, worse};
use super::review;
use crate::comparison::NOTHING_IN_COMMON;
use crate::formatting::distinct;
use fencepost_job::JobAnswer;
use fencepost_job::JobScenario;
use fencepost_sweep::store::{Comparison, RowChanges, StoredRow};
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
        findings.extend(comparison.iter().flat_map(|it| worse(it, rows)));
        if comparison.as_ref().is_some_and(|it| it.compared == 0) {
            let text = "after a rename, run the baseline again with the new names";
            findings.push(of_whole_run("baseline", NOTHING_IN_COMMON, text));
        }
        if summary.stopped {
            findings.push(of_whole_run(
                "end",
                "the run was stopped early",
                "runs, searches or repeats are missing",
            ));
        }
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.status));
        let warnings = comparison.iter().flat_map(|it| weakened(it, rows)).collect();
        let verdict = RunVerdict { rows, summary, findings, comparison, reviews: Vec::new(), warnings };
        RunVerdict { reviews: verdict.reviews_of_suite(), ..verdict }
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
            self.cause_of(finding).is_some()
                || self.reviews.iter().any(|it| it == finding || has_no_margin(it))
        };
        let others = self.findings.iter().filter(|it| !is_reviewed(it));
        self.reviews.iter().chain(others).chain(&self.warnings).cloned().collect()
    }

    /// The changes of a finding's row; `None` unless its settings have changed, and it has got worse.
    fn cause_of(&self, finding: &CiFinding) -> Option<&RowChanges> {
        let comparison = self.comparison.as_ref().filter(|_| finding.status == RowStatus::Unexpected)?;
        let is_its_row =
            |scenario: &str, variant: &str| scenario == finding.scenario && variant == finding.variant;
        let row = comparison
            .rows
            .iter()
            .find(|it| is_its_row(&it.scenario, &it.variant) && !it.settings.is_empty())?;
        worse(comparison, self.rows).iter().any(|it| is_its_row(&it.scenario, &it.variant)).then_some(row)
    }

    fn reviews_of_suite(&self) -> Vec<CiFinding> {
        let caused = Vec::from_iter(
            self.findings.iter().filter_map(|it| Some((&self.cause_of(it)?.settings[..], it))),
        );
        let review = |settings| {
            let effects = caused.iter().filter(|(cause, _)| *cause == settings).map(|(_, finding)| *finding);
            review::of_suite(settings, &Vec::from_iter(effects))
        };
        distinct(caused.iter().map(|(settings, _)| *settings)).into_iter().map(review).collect()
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
