//! `fencepost merge`: combines the results of a `run`, `verify` or `try` that was split between machines, and judges them.

mod object_store;
mod parts;
#[cfg(feature = "full")]
mod try_parts;
mod verify_parts;

use super::old_questions::OldQuestions;
use super::outcome::{RequestedReports, with_lines_of_edits};
use crate::output::{print, print_stderr, terminal_width};
use crate::supervisor::{CommandStart, Supervision};
use clap::{Args, ValueEnum};
use fencepost_report::ci::RunVerdict;
use fencepost_report::grid::terminal;
use fencepost_report::page::LoadedRun;
use fencepost_report::{crowds, stored};
use fencepost_sweep::store::{Head, merge as merge_parts, open_parts};
use fencepost_sweep::{Catalogue, Exit, Refused, StopFlag, Summary, SweepOptions};
use object_store::Download;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct MergeArgs {
    /// Folders of all parts, a folder that contains them, or its URL in an object store
    /// (`s3://bucket/folder`)
    #[arg(required = true)]
    pub parts: Vec<PathBuf>,
    /// Folder for the merged results
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
    /// Output format
    #[arg(long, value_enum, default_value_t = MergeFormat::Pretty)]
    pub format: MergeFormat,
    /// Also write the results as JUnit
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Compare with a stored run, and exit with 1 if a safety property, a margin or a figure with a floor got worse
    #[arg(long, value_name = "RUN")]
    pub against: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum MergeFormat {
    Pretty,
    /// Like `pretty`, with annotations at the lines of `[expect]` and a summary of the job
    Github,
}

pub(crate) fn merge(
    catalogue: &Catalogue,
    args: &MergeArgs,
    supervision: &Supervision,
) -> Result<Exit, Refused> {
    let github = args.format == MergeFormat::Github;
    let reports = RequestedReports::new(args.junit.as_deref(), github, args.against.as_deref())?;
    let (urls, mut folders): (Vec<PathBuf>, Vec<PathBuf>) =
        args.parts.iter().cloned().partition(|place| place.to_string_lossy().contains("://"));
    let download = match urls.as_slice() {
        [] => None,
        [url] => Some(Download::beside(&args.out, &url.to_string_lossy())?),
        _ => return Err(Refused::bad("`merge` takes one URL", "name the folder that contains all parts")),
    };
    folders.extend(download.iter().map(|download| download.folder.clone()));
    let remove_download = || download.iter().for_each(Download::remove);
    #[cfg(feature = "full")]
    if let tries @ [_, ..] = parts::files_named(super::try_program::part::FILE, &folders).as_slice() {
        return try_parts::merge(tries, &folders, args).inspect(|_| remove_download());
    }
    if let files @ [_, ..] = parts::files_named(super::verify::results::FILE, &folders).as_slice() {
        return verify_parts::merge(files, &folders, args).inspect(|_| remove_download());
    }
    let parts = open_parts(&folders)?;
    if let Some(part) = parts.first() {
        reports.require_comparable(&Head { partition: None, ..part.head.clone() })?;
    }
    let run = merge_parts(&parts, &args.out, &CommandStart::now().token())?;
    remove_download();
    let whole = run.count_runs()?;
    let finished = run.head.finished.as_ref().expect("a merged run is finished");
    let mut summary = Summary::of_stored(&whole.rows);
    summary.take_end(finished);
    let (rows, not_repeated) = (&whole.rows, &finished.not_repeated);
    let grid = run.head.asked.grid.then(|| LoadedRun::of(&run)).transpose()?.map(|loaded| loaded.grid);
    let (head, options, stop) = (&run.head, SweepOptions::default(), &StopFlag::new());
    let questions = OldQuestions { catalogue, head, options, supervision, stop, shows_progress: true };
    let comparison = reports.compare(head, rows, &reports.old_answers(&questions, rows)?);
    let verdict = with_lines_of_edits(RunVerdict::of(rows, not_repeated, &summary, comparison));
    let crowds = run.crowds()?;
    reports.print_around(&verdict, || {
        grid.iter().for_each(|grid| print(&format!("{}\n", terminal(grid, terminal_width()))));
        print(&stored::merged(rows, not_repeated, &summary, parts.len() as u64));
        print(&crowds::terminal(&crowds));
    });
    reports.write(&verdict, &run.head.asked.command(), grid.as_ref())?;
    print_stderr(&format!("Stored   {}\n", run.dir.display()));
    print(&verdict.headline_in_terminal());
    Ok(verdict.summary.exit)
}
