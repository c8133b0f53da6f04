//! Writes the optional reports on finished runs: JUnit, GitHub annotations, and a comparison with stored
//! results.

use crate::output::{print, print_data, print_stderr};
use crate::output_file::{check_writable, save};
use fencepost_explore::grid::Grid;
use fencepost_report::grid::markdown;
use fencepost_report::page::LoadedRun;
use fencepost_report::stored::missing_runs;
use fencepost_report::{ci, comparison};
use fencepost_sweep::store::{Comparison, StoredRow, StoredSweep, find};
use fencepost_sweep::{Exit, NotRepeated, Partition, Refused, Summary};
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

struct Baseline {
    name: String,
    rows: Vec<StoredRow>,
    stored: StoredSweep,
}

/// The results of a sweep, as input for the JUnit, GitHub and comparison reports.
pub(super) struct ResultsToReport<'a> {
    pub rows: &'a [StoredRow],
    pub partition: Option<Partition>,
    pub not_repeated: &'a [NotRepeated],
    pub summary: &'a Summary,
    /// The command line with which a reader of the report can reproduce these results.
    pub command: String,
    /// The grid, if it was requested.
    pub grid: Option<&'a Grid>,
}

impl RequestedReports {
    /// Prepares the reports. Fails early if the earlier run to compare with cannot be read, or the JUnit file
    /// cannot be written.
    pub fn new(
        junit: Option<&Path>,
        github: bool,
        against: Option<&str>,
    ) -> Result<RequestedReports, Refused> {
        check_writable(&[junit])?;
        let against = against.map(baseline).transpose()?;
        Ok(RequestedReports { junit: junit.map(Path::to_owned), github, against })
    }

    /// Whether any report was requested.
    pub fn any(&self) -> bool {
        self.junit.is_some() || self.github || self.against.is_some()
    }

    /// Reads the earlier run for a page; `None` if there is none.
    pub fn baseline(&self) -> Result<Option<LoadedRun>, Refused> {
        self.against.as_ref().map(|baseline| LoadedRun::of(&baseline.stored)).transpose()
    }

    /// Writes the reports. Returns [`Exit::Unexpected`] if a safety property got worse.
    pub fn write(&self, results: &ResultsToReport<'_>) -> Result<Exit, Refused> {
        let ResultsToReport { rows, partition, not_repeated, summary, command, grid } = results;
        let mut exit = Exit::AsExpected;
        if let Some(baseline) = &self.against {
            let compared =
                Comparison::of_parts((&baseline.rows, baseline.stored.head.partition), (rows, *partition));
            print(&comparison(&compared, &baseline.name));
            for (whose, rows) in [("that", &baseline.rows[..]), ("this", rows)] {
                missing_runs(rows).iter().for_each(|missing| {
                    print(&format!("Note     in {whose} run, {missing}; they are not compared\n"))
                });
            }
            if compared.worse().next().is_some() {
                exit = Exit::Unexpected;
            }
            if self.github {
                print_data(&ci::regression_annotations(&compared, rows, &file_in_repository));
                print_data(&ci::missing_runs_annotation(&baseline.rows, &baseline.name));
            }
        }
        if self.github {
            print_data(&ci::annotations(&ci::findings(rows, not_repeated), &file_in_repository));
            print_data(&ci::missing_runs_annotation(rows, "this run"));
            grid.iter().for_each(|grid| {
                append_to_job_summary(&format!("## fencepost: the grid\n\n{}\n", markdown(grid)))
            });
            append_to_job_summary(&ci::job_summary(rows, not_repeated, summary, command));
        }
        if let Some(path) = &self.junit {
            save(path, &ci::junit(rows, not_repeated))?;
        }
        Ok(exit)
    }
}

fn baseline(run: &str) -> Result<Baseline, Refused> {
    let stored = find(Some(run))?;
    let whole = stored.count_runs()?;
    let name = stored.dir.display().to_string();
    if stored.head.finished.is_none() {
        print_stderr(&format!("note: `{name}` is incomplete, so only a part of it is compared\n"));
    }
    Ok(Baseline { name, rows: whole.rows, stored })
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
