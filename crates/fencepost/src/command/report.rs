//! `fencepost report`: writes reports on stored runs.

use super::index;
use crate::output_file::{save, save_page};
use crate::output_kind::OutputKind;
use clap::Args;
use fencepost_report::detection::DetectionResults;
use fencepost_report::page::{DataSheets, LoadedRun, decision, page_at, summary};
use fencepost_sweep::store::find;
use fencepost_sweep::{Catalogue, Refused, TextFile};
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// Stored run, as a folder or a name in `reports` [default: the newest]
    pub run: Option<String>,
    /// Earlier run to compare with
    #[arg(long, value_name = "RUN")]
    pub against: Option<String>,
    /// Include the results of `fencepost detection --format json` from this file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["summary", "decision"])]
    pub detection: Option<PathBuf>,
    /// File to write; `-` writes to standard output [default: `index.html` next to the run]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Write a short Markdown summary for a pull request instead
    #[arg(long, conflicts_with = "decision")]
    pub summary: bool,
    /// Write a Markdown decision record instead
    #[arg(long, conflicts_with = "against")]
    pub decision: bool,
}

pub(crate) fn report(catalogue: &Catalogue, args: &ReportArgs) -> Result<(), Refused> {
    let stored = find(args.run.as_deref())?;
    let loaded = LoadedRun::of(&stored)?;
    let against = args.against.as_deref().map(|run| LoadedRun::of(&find(Some(run))?));
    let against = against.transpose()?;
    let mut sheets = DataSheets::of(catalogue, &index(catalogue)?, &loaded.head);
    sheets.detection = args.detection.as_deref().map(detection).transpose()?;
    if args.decision || args.summary {
        let path = args.out.as_deref().unwrap_or(Path::new("-"));
        return match args.decision {
            true => save(OutputKind::DecisionRecord, path, &decision(&loaded, &sheets)),
            false => save(OutputKind::Summary, path, &summary(&loaded, &sheets, against.as_ref())),
        };
    }
    save_page("Report   ", args.out.as_deref(), Some(&stored.dir), || {
        Ok(page_at(
            super::outcome::place_of_page(args.out.as_deref(), Some(&stored.dir)),
            &loaded,
            &sheets,
            against.as_ref(),
        ))
    })
}

fn detection(path: &Path) -> Result<DetectionResults, Refused> {
    let bad = |message: String| {
        Refused::bad(
            format!("`{}` is not a result of `fencepost detection`: {message}", path.display()),
            "write one with `fencepost detection --format json > FILE`",
        )
    };
    let text = TextFile::RESULTS.read(path).map_err(|error| bad(error.to_string()))?;
    DetectionResults::read(&text).map_err(bad)
}
