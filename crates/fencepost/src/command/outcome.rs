//! Writes the optional reports on finished runs: JUnit, GitHub annotations, and a comparison with stored
//! results.

use super::baseline::Baseline;
use super::index;
use super::old_questions::OldQuestions;
use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::{check_writable, save, save_page};
use crate::output_kind::OutputKind;
use crate::relative_path::relative_path;
use fencepost_explore::grid::Grid;
use fencepost_jobfile::toml_keys::line_of_setting;
use fencepost_report::ci::RunVerdict;
use fencepost_report::grid::markdown;
use fencepost_report::page::{DataSheets, LoadedRun, PagePlace, page_at};
use fencepost_report::stored::missing_runs;
use fencepost_report::{ci, comparison, json};
use fencepost_sweep::store::{Comparison, Head, StoredRow};
use fencepost_sweep::{Catalogue, CrowdSeries, NotRepeated, Refused, Row, RunEvent, Summary, TextFile};
use std::fs::OpenOptions;
use std::io::Write;
use std::path::{Path, PathBuf};

/// The environment variable with the path of GitHub's step summary file.
const STEP_SUMMARY: &str = "GITHUB_STEP_SUMMARY";
/// The environment variable with the path of the checkout on GitHub.
const WORKSPACE: &str = "GITHUB_WORKSPACE";

pub(super) struct RequestedReports {
    junit: Option<PathBuf>,
    github: bool,
    against: Option<Baseline>,
}

impl RequestedReports {
    /// Prepares the reports. Fails early if the earlier run to compare with cannot be read, or the JUnit file
    /// cannot be written.
    pub fn new(
        junit: Option<&Path>,
        github: bool,
        against: Option<&str>,
    ) -> Result<RequestedReports, Refused> {
        check_writable(OutputKind::Junit, junit)?;
        let against = against.map(Baseline::open).transpose()?;
        Ok(RequestedReports { junit: junit.map(Path::to_owned), github, against })
    }

    /// Fails if there is an earlier run, and it lacks something that a run with this head compares.
    pub fn require_comparable(&self, head: &Head) -> Result<(), Refused> {
        self.against.iter().try_for_each(|baseline| baseline.require_comparable(head))
    }

    /// Reads the earlier run for a page; `None` if there is none.
    pub fn baseline(&self) -> Result<Option<LoadedRun>, Refused> {
        self.against.as_ref().map(|baseline| LoadedRun::of(&baseline.stored)).transpose()
    }

    /// The rows of the baseline's changed scenarios with today's designs. Empty if there is no baseline.
    pub fn old_answers(
        &self,
        questions: &OldQuestions<'_>,
        rows: &[StoredRow],
    ) -> Result<Vec<StoredRow>, Refused> {
        self.against.as_ref().map_or(Ok(Vec::new()), |baseline| questions.answers(baseline, rows))
    }

    /// Compares rows with those of the earlier run; `None` if there is none.
    pub fn compare(&self, head: &Head, rows: &[StoredRow], old_answers: &[StoredRow]) -> Option<Comparison> {
        let baseline = self.against.as_ref()?;
        Some(Comparison::of_sweeps((&baseline.stored.head, &baseline.rows), (head, rows), old_answers))
    }

    /// Prints the results of a run, between the verdict and the comparison if there is a baseline.
    pub fn print_around(&self, verdict: &RunVerdict<'_>, print_results: impl FnOnce()) {
        let (opening, further_remarks) =
            self.against.as_ref().map(|_| verdict.opening(terminal_width())).unwrap_or_default();
        print(&opening);
        print_results();
        print(&(self.comparison_text(verdict) + &further_remarks));
    }

    /// Describes the comparison for the terminal. Empty if there is none.
    pub fn comparison_text(&self, verdict: &RunVerdict<'_>) -> String {
        let Some((baseline, compared)) = self.against.as_ref().zip(verdict.comparison.as_ref()) else {
            return String::new();
        };
        let mut text = comparison(compared, &baseline.name);
        if let Some(missing) = missing_runs(verdict.rows) {
            text += &format!("Note     in this run, {missing}; they are not compared\n");
        }
        if baseline.stored.head.asked.grid && verdict.rows.iter().all(|row| row.search.is_none()) {
            text += "Note     the margins are not compared, because this run has no `--grid`\n";
        }
        text
    }

    /// Writes the reports for CI. `command` repeats the run, and `grid` is `None` unless it was requested.
    pub fn write(&self, verdict: &RunVerdict<'_>, command: &str, grid: Option<&Grid>) -> Result<(), Refused> {
        self.write_with_summary(verdict, || {
            let grid = grid.map(|grid| format!("\n## fencepost: the grid\n\n{}\n", markdown(grid)));
            verdict.job_summary(command, &grid.unwrap_or_default())
        })
    }

    pub fn write_with_summary(
        &self,
        verdict: &RunVerdict<'_>,
        summary: impl FnOnce() -> String,
    ) -> Result<(), Refused> {
        if self.github {
            print_data(&ci::annotations(&verdict.remarks(), &file_in_repository));
            print_data(&ci::missing_runs_annotation(verdict.rows));
            append_to_job_summary(&summary());
        }
        self.junit.iter().try_for_each(|path| save(OutputKind::Junit, path, &verdict.junit()))
    }
}

/// Moves the review of each edit in a scenario file to the line of its key, which a stored row does not know.
pub(super) fn with_lines_of_edits(mut verdict: RunVerdict<'_>) -> RunVerdict<'_> {
    let rows = verdict.rows;
    for review in verdict.reviews.iter_mut().chain(&mut verdict.warnings).filter(|it| it.scenario.is_empty())
    {
        let is_its_row = |row: &StoredRow| row.head.variant == review.variant && row.of.path == review.path;
        if rows.iter().any(is_its_row) {
            let text = TextFile::SCENARIO.read(&review.path).unwrap_or_default();
            review.line = line_of_setting(&text, &review.variant, &review.what).unwrap_or(review.line);
        }
    }
    verdict
}

/// Returns a file's path relative to the root of the repository. `None` if there is no such file.
pub(super) fn file_in_repository(path: &str) -> Option<String> {
    let file = Path::new(path);
    if !file.is_file() {
        return None;
    }
    let root = std::env::var_os(WORKSPACE).and_then(|root| Path::new(&root).canonicalize().ok());
    let whole = file.canonicalize().ok();
    let inside = root.zip(whole).and_then(|(root, whole)| whole.strip_prefix(root).ok().map(Path::to_owned));
    Some(inside.as_deref().unwrap_or(file).to_string_lossy().replace('\\', "/"))
}

/// Appends text to the summary of the job on GitHub, if there is one. An error only prints a note,
/// because everything in the summary was also printed before.
pub(super) fn append_to_job_summary(text: &str) {
    let Some(path) = std::env::var_os(STEP_SUMMARY).filter(|path| !path.is_empty()) else { return };
    let file = OpenOptions::new().append(true).create(true).open(&path);
    if let Err(error) = file.and_then(|mut file| file.write_all(text.as_bytes())) {
        print_stderr(&format!("note: `{}` cannot be written: {error}\n", Path::new(&path).display()));
    }
}

pub(super) fn write_page(
    catalogue: &Catalogue,
    loaded: &LoadedRun,
    against: Option<&LoadedRun>,
    named: Option<&Path>,
    folder: Option<&Path>,
) -> Result<(), Refused> {
    save_page("Report   ", named, folder, || {
        let sheets = DataSheets::of(catalogue, &index(catalogue)?, &loaded.head);
        Ok(page_at(place_of_page(named, folder), loaded, &sheets, against))
    })
}

/// The place of a page that is written to the file that the user has `named`, or else into the `folder` of its run.
pub(super) fn place_of_page(named: Option<&Path>, folder: Option<&Path>) -> PagePlace {
    let absolute = |path: &Path| {
        let path = Path::new(".").join(path);
        path.canonicalize().or_else(|_| std::path::absolute(&path)).unwrap_or(path)
    };
    let here = absolute(named.and_then(Path::parent).or(folder).unwrap_or(Path::new("")));
    let way = |from: &Path, to: &Path| {
        Some(relative_path(from, to)).filter(|way| way != Path::new(".")).unwrap_or_default()
    };
    let working_folder = absolute(Path::new(""));
    PagePlace {
        to_stored_run: folder.map(|folder| way(&here, &absolute(folder))).unwrap_or_default(),
        to_working_folder: way(&here, &working_folder),
        from_working_folder: way(&working_folder, &here),
    }
}

/// The results of the random runs.
#[derive(Default)]
pub(super) struct SweepResults {
    pub rows: Vec<Row>,
    pub not_repeated: Vec<NotRepeated>,
    pub summary: Summary,
    pub crowds: Vec<CrowdSeries>,
    /// The text for the terminal that has to wait for the verdict.
    pub held_back: String,
}

impl SweepResults {
    /// Prints the events of JSON that have waited for the verdict.
    pub fn print_judged_rows(self, verdict: &RunVerdict<'_>) {
        let rows = self.rows.into_iter().zip(verdict.rows);
        let rows = rows
            .map(|(row, judged)| RunEvent::Row(Box::new(Row { status: verdict.status_of(judged), ..row })));
        let events = rows.chain(self.not_repeated.into_iter().map(RunEvent::NotRepeated));
        events.filter_map(|event| json::line(&event)).for_each(|line| print_data(&line));
    }
}
