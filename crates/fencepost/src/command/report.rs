//! `fencepost report`: writes reports on stored runs.

use super::index;
use crate::args::ReportArgs;
use crate::output_file::{save, save_and_say};
use fencepost_explore::store::find;
use fencepost_explore::{Catalogue, Refused, TextFile};
use fencepost_report::detection::DetectionResults;
use fencepost_report::page::{DataSheets, LoadedRun, decision, page, summary};
use std::path::Path;

pub(crate) fn report(catalogue: &Catalogue, args: &ReportArgs) -> Result<(), Refused> {
    let stored = find(args.run.as_deref())?;
    let loaded = LoadedRun::of(&stored)?;
    let against = args.against.as_deref().map(|run| LoadedRun::of(&find(Some(run))?));
    let against = against.transpose()?;
    let mut sheets = DataSheets::of(catalogue, &index(catalogue)?, &loaded.head);
    sheets.detection = args.detection.as_deref().map(detection).transpose()?;
    if args.decision || args.summary {
        let text = match args.decision {
            true => decision(&loaded, &sheets),
            false => summary(&loaded, &sheets, against.as_ref()),
        };
        return save(args.out.as_deref().unwrap_or(Path::new("-")), &text);
    }
    let out = args.out.clone().unwrap_or_else(|| stored.dir.join("index.html"));
    save_and_say("Report   ", &out, &page(&loaded, &sheets, against.as_ref()))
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
