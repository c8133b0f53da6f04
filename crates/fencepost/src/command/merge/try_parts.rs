//! Joins the parts of a `fencepost try` that was split between machines.

use super::parts::{Part, check_numbers, differ, read_all, sort_out};
use super::{MergeArgs, MergeFormat};
use crate::command::try_program::part::save;
use crate::output::{print, print_data};
use crate::output_file::{save_and_say, save_page};
use crate::output_kind::OutputKind;
use fencepost_report::program as report;
use fencepost_report::program::parts::{TryPart, join};
use fencepost_sweep::{Exit, OutputFolder, Partition, Refused};
use std::path::PathBuf;

impl Part for TryPart {
    fn partition(&self) -> Partition {
        self.partition
    }

    fn is_stopped(&self) -> bool {
        self.exit == Exit::Stopped
    }
}

pub(super) fn merge(files: &[PathBuf], folders: &[PathBuf], args: &MergeArgs) -> Result<Exit, Refused> {
    let mut parts = Vec::from_iter(read_all("try", files, folders, args)?.into_iter().map(TryPart::migrated));
    sort_out(&mut parts);
    check(&parts)?;
    OutputFolder::at(&args.out).create_empty()?;

    let whole = join(&parts);
    let shown = whole.findings.first().filter(|finding| finding.is_harm);
    print(&report::setup_text(&whole));
    shown.iter().for_each(|finding| print(&report::finding_text(finding)));
    print(&format!("{}{} parts merged\n", report::summary(&whole, shown, false), parts.len()));
    if args.format == MergeFormat::Github {
        print_data(&report::annotations(&whole, None));
    }
    if let Some(path) = &args.junit {
        save_and_say("Wrote  ", OutputKind::Junit, path, &report::junit(&whole))?;
    }
    save_page("Wrote  ", None, Some(&args.out), || Ok(report::page(&whole)))?;
    let least = if whole.unclear.is_empty() { Exit::AsExpected } else { Exit::Unclear };
    let exit = parts.iter().fold(least, |exit, part| exit.worst(part.exit));
    let partition = Partition { part: 1, of: 1 };
    save(&TryPart { partition, exit, report: whole, ..parts.swap_remove(0) }, &args.out)?;
    Ok(exit)
}

/// Fails unless these sorted parts are all parts of one test, each once.
fn check(parts: &[TryPart]) -> Result<(), Refused> {
    for pair in parts.windows(2) {
        let (one, other) = (&pair[0], &pair[1]);
        let key =
            one.test.keys().chain(other.test.keys()).find(|key| one.test.get(*key) != other.test.get(*key));
        let difference = key
            .map(|key| format!("`{key}`"))
            .or((one.version != other.version).then(|| "the version of fencepost".to_owned()));
        if let Some(difference) = difference {
            return Err(differ(one.partition, other.partition, &difference));
        }
    }
    check_numbers(&Vec::from_iter(parts.iter().map(|part| part.partition)))
}
