//! The result that `fencepost try --out` stores, and that `fencepost merge` joins.

use super::{Options, TryArgs};
use crate::output_file::{check_writable, save_and_say};
use crate::output_kind::OutputKind;
use fencepost_report::json::Numbered;
use fencepost_report::program::TryReport;
use fencepost_report::program::parts::TryPart;
use fencepost_sweep::{Exit, Partition, Refused};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

pub(crate) const FILE: &str = "try.json";

pub(crate) fn save(part: &TryPart, folder: &Path) -> Result<(), Refused> {
    let text = serde_json::to_string_pretty(&Numbered::new(part)).expect("plain data can be written as JSON");
    save_and_say("Stored ", OutputKind::TryResult, &folder.join(FILE), &(text + "\n"))
}

/// Creates the folder of `--out`. Removes an earlier result, which could be mistaken for that of this search.
pub(super) fn prepare(args: &TryArgs) -> Result<(), Refused> {
    let Some(folder) = &args.out else { return Ok(()) };
    let file = folder.join(FILE);
    let unwritable = |error| Refused::unwritable(folder, error, "name another folder");
    fs::create_dir_all(folder).map_err(unwritable)?;
    check_writable(OutputKind::TryResult, Some(&file))?;
    match fs::remove_file(&file) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(unwritable(error)),
        _ => Ok(()),
    }
}

/// Stores the result, if `--out` asks for it.
pub(super) fn store(
    args: &TryArgs,
    partition: Option<Partition>,
    report: &TryReport,
    exit: Exit,
) -> Result<(), Refused> {
    let Some(folder) = &args.out else { return Ok(()) };
    let options = Options { program: args.program.clone(), jobs: None, budget: None, ..args.options.clone() };
    let part = TryPart {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        test: options.set(),
        partition: partition.unwrap_or(Partition { part: 1, of: 1 }),
        exit,
        report: report.clone(),
        is_of_lock_search: false,
    };
    save(&part, folder)
}
