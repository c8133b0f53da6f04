//! The result that `fencepost try --out` stores, and that `fencepost merge` joins.

use super::{Options, TryArgs};
use crate::output_file::{check_writable, save_and_say};
use fencepost_report::json::Numbered;
use fencepost_report::program::TryReport;
use fencepost_report::program::facts::Tried;
use fencepost_report::program::words::runs_of;
use fencepost_sweep::{Exit, Partition, Refused};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

pub(crate) const FILE: &str = "try.json";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct TryPart {
    /// The version of fencepost, which decides on the planned runs.
    pub version: String,
    /// The program and the options that affect the result, as in a try file.
    pub test: Map<String, Value>,
    pub partition: Partition,
    pub exit: Exit,
    pub report: TryReport,
    /// Whether the lock search of release 00210ff7 wrote this part. It planned other runs than the present search.
    #[serde(skip)]
    pub is_of_lock_search: bool,
}

impl TryPart {
    /// Migrates a part of release 00210ff7, which has `whole_setting` and `tried_counts` only inside its sentences.
    /// Its "pairs of faults" are no kind of run any more, and count only in `runs`.
    pub fn migrated(mut self) -> TryPart {
        let report = &mut self.report;
        if report.whole_setting.is_some() || !report.tried_counts.is_empty() {
            return self;
        }
        for (planned, is_of_lock_search) in [("runs", false), ("faults", true)] {
            let part = format!(", part {} of the {planned}", self.partition);
            if let Some((head, tail)) = report.setting.rsplit_once(&part) {
                report.whole_setting = Some(format!("{head}{tail}"));
                self.is_of_lock_search = is_of_lock_search;
            }
        }
        for text in &report.tried {
            let count = text.split(' ').next().and_then(|it| it.parse().ok()).unwrap_or(0);
            let kind = Tried::all().find(|kind| runs_of(*kind, count) == *text);
            report.tried_counts.extend(kind.map(|kind| (kind, count)));
        }
        self
    }

    pub fn save(&self, folder: &Path) -> Result<(), Refused> {
        let text =
            serde_json::to_string_pretty(&Numbered::new(self)).expect("plain data can be written as JSON");
        save_and_say("Stored ", &folder.join(FILE), &(text + "\n"))
    }
}

/// Creates the folder of `--out`. Removes an earlier result, which could be mistaken for that of this search.
pub(super) fn prepare(args: &TryArgs) -> Result<(), Refused> {
    let Some(folder) = &args.out else { return Ok(()) };
    let file = folder.join(FILE);
    match fs::create_dir_all(folder).and_then(|()| fs::remove_file(&file)) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(Refused::unwritable(folder, error, "name another folder"))
        }
        _ => check_writable(&[Some(&file)]),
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
    part.save(folder)
}
