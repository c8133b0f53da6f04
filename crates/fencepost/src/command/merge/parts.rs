//! Finds, reads and checks the parts of a command that stores its results in one file.

use super::MergeArgs;
use crate::output::print_stderr;
use fencepost_report::json::{RESULT_FORMAT, read_up_to};
use fencepost_sweep::{Partition, Refused, TextFile};
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

const HELP: &str = "merge only the parts of one test, each once";

/// The files of this name that are in these folders, or in the folders directly inside them.
pub(super) fn files_named(name: &str, folders: &[PathBuf]) -> Vec<PathBuf> {
    let inner = folders.iter().filter_map(|folder| fs::read_dir(folder).ok()).flatten().flatten();
    let all = folders.iter().cloned().chain(inner.map(|entry| entry.path()));
    let files: BTreeSet<PathBuf> =
        all.map(|folder| folder.join(name)).filter(|file| file.is_file()).collect();
    files.into_iter().collect()
}

/// Reads the results of `command`. Fails if the folders also have those of another command.
pub(super) fn read_all<T: DeserializeOwned>(
    command: &str,
    files: &[PathBuf],
    folders: &[PathBuf],
    args: &MergeArgs,
) -> Result<Vec<T>, Refused> {
    for other in ["run", "try", "verify"].into_iter().filter(|other| *other != command) {
        if let Some(file) = files_named(&format!("{other}.json"), folders).first() {
            let message =
                format!("`{}` is a result of `{other}`, and the others are of `{command}`", file.display());
            return Err(Refused::bad(message, "merge each kind by itself"));
        }
    }
    if args.against.is_some() {
        return Err(Refused::bad(
            format!("`--against` does not work for results of `{command}`"),
            "leave it out",
        ));
    }
    let newest = if command == "verify" { crate::command::verify::results::FORMAT } else { RESULT_FORMAT };
    let read = |file: &PathBuf| {
        let text = TextFile::RESULTS.read(file).map_err(|error| error.to_string());
        text.and_then(|text| read_up_to(newest, &text))
            .map_err(|why| Refused::unreadable(file, why, "run this part again"))
    };
    files.iter().map(read).collect()
}

pub(super) fn differ(one: Partition, other: Partition, difference: &str) -> Refused {
    Refused::bad(format!("parts {one} and {other} differ in {difference}"), HELP)
}

/// The result of one machine.
pub(super) trait Part {
    fn partition(&self) -> Partition;
    fn is_stopped(&self) -> bool;
}

/// Sorts the parts, and leaves out each stopped one that was run again to its end. Names the other stopped ones.
pub(super) fn sort_out(parts: &mut Vec<impl Part>) {
    let finished = Vec::from_iter(parts.iter().filter(|part| !part.is_stopped()).map(Part::partition));
    parts.retain(|part| !part.is_stopped() || !finished.contains(&part.partition()));
    parts.sort_by_key(Part::partition);
    for number in parts.iter().filter(|part| part.is_stopped()).map(Part::partition) {
        print_stderr(&format!(
            "note: part {number} was stopped: run its command with `--partition {number}` again, and then merge again\n"
        ));
    }
}

/// Fails unless this sorted list has every part once.
pub(super) fn check_numbers(parts: &[Partition]) -> Result<(), Refused> {
    for pair in parts.windows(2) {
        if pair[0].of != pair[1].of {
            return Err(differ(pair[0], pair[1], "the number of parts"));
        } else if pair[0] == pair[1] {
            return Err(Refused::bad(format!("part {} is there twice", pair[0]), HELP));
        }
    }
    let all = (1..=parts[0].of).map(|part| Partition { part, ..parts[0] });
    let missing: Vec<String> = all.filter(|it| !parts.contains(it)).map(|it| it.to_string()).collect();
    let Some(next) = missing.first() else { return Ok(()) };
    Err(Refused::bad(
        format!("parts are missing: {}", missing.join(", ")),
        format!("run the same test with `--partition {next} --out FOLDER`, and merge again"),
    ))
}
