//! `fencepost report`: writes reports on stored runs.

use super::index;
use crate::args::ReportArgs;
use crate::output::{Output, print_stderr};
use fencepost_explore::store::find;
use fencepost_explore::{Catalogue, Refused};
use fencepost_report::detection::DetectionResults;
use fencepost_report::page::{DataSheets, LoadedRun, decision, page, summary};
use std::fs;
use std::path::Path;

pub(crate) fn report(catalogue: &Catalogue, args: &ReportArgs) -> Result<(), Refused> {
    let stored = find(args.run.as_deref())?;
    let reading = LoadedRun::of(&stored)?;
    let against = args.against.as_deref().map(|run| LoadedRun::of(&find(Some(run))?));
    let against = against.transpose()?;
    let mut sheets = DataSheets::of(catalogue, &index(catalogue)?, &reading.head);
    if let Some(path) = &args.detection {
        sheets = sheets.with_detection(detection(path)?);
    }
    if args.decision || args.summary {
        let text = match args.decision {
            true => decision(&reading, &sheets),
            false => summary(&reading, &sheets, against.as_ref()),
        };
        return match &args.out {
            Some(out) => write(out, &text),
            None => {
                Output::stdout().print_data(&text);
                Ok(())
            }
        };
    }
    let out = args.out.clone().unwrap_or_else(|| stored.dir.join("index.html"));
    write(&out, &page(&reading, &sheets, against.as_ref()))?;
    if out != Path::new("-") {
        print_stderr(&format!("Report   {}\n", out.display()));
    }
    Ok(())
}

fn detection(path: &Path) -> Result<DetectionResults, Refused> {
    let bad = |message: String| Refused::Bad {
        message: format!("`{}` is not a result of `fencepost detection`: {message}", path.display()),
        help: "write one with `fencepost detection --format json > FILE`".to_owned(),
    };
    let text = fs::read_to_string(path).map_err(|error| bad(error.to_string()))?;
    DetectionResults::read(&text).map_err(bad)
}

fn write(out: &Path, text: &str) -> Result<(), Refused> {
    if out == Path::new("-") {
        Output::stdout().print_data(text);
        return Ok(());
    }
    fs::write(out, text).map_err(|error| Refused::Bad {
        message: format!("`{}` cannot be written: {error}", out.display()),
        help: "name another file with `--out`".to_owned(),
    })
}
