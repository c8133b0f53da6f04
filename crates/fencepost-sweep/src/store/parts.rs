//! Collects the parts of a sweep, and checks that they belong together and that none is missing.

use super::files::{Head, quoted};
use super::read::{RUN_FILE, StoredSweep, entries};
use crate::{Partition, Refused};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// At most this many missing parts are listed with their commands.
const MAX_LISTED: usize = 8;

/// Opens the parts of a split sweep. Each of `folders` holds either one part, or a subfolder per part.
pub fn open_parts(folders: &[PathBuf]) -> Result<Vec<StoredSweep>, Refused> {
    let mut parts = Vec::new();
    for folder in folders {
        if folder.join(RUN_FILE).is_file() || !folder.is_dir() {
            parts.push(StoredSweep::open(folder)?);
            continue;
        }
        let mut inside = entries(folder)?;
        inside.retain(|dir| dir.join(RUN_FILE).is_file());
        if inside.is_empty() {
            let message = format!("`{}` contains no part of a run", folder.display());
            return Err(Refused::bad(message, "parts come from `fencepost run … --partition K/N --out DIR`"));
        }
        for dir in inside {
            parts.push(StoredSweep::open(&dir)?);
        }
    }
    Ok(parts)
}

/// Sorts the parts by number. Fails unless all parts of one sweep are there, each of them once.
pub(super) fn complete_set(parts: &[StoredSweep]) -> Result<Vec<&StoredSweep>, Refused> {
    let mut known: BTreeMap<u64, &StoredSweep> = BTreeMap::new();
    let mut of = None;
    for stored in parts {
        let name = stored.dir.display();
        let Some(part) = stored.head.partition else {
            let message = format!("`{name}` is a whole run, not a part of one");
            return Err(Refused::bad(message, "parts come from `fencepost run … --partition K/N --out DIR`"));
        };
        if *of.get_or_insert(part.of) != part.of {
            let message =
                format!("`{name}` is one of {} parts, and others are of {}", part.of, of.unwrap_or(0));
            return Err(Refused::bad(message, "name the parts of one run only"));
        }
        let other = known.get(&part.part).filter(|other| other.head.is_complete());
        match other {
            Some(other) if stored.head.is_complete() => {
                let message = format!("`{}` and `{name}` are both part {part}", other.dir.display());
                return Err(Refused::bad(message, "name each part once"));
            }
            // Ignore this unfinished folder, because another folder holds a finished copy of the same part.
            Some(_) => {}
            None => drop(known.insert(part.part, stored)),
        }
    }
    let of = of.ok_or_else(|| Refused::bad("there is nothing to merge", "name the folders of the parts"))?;
    let is_finished = |part: &u64| known.get(part).is_some_and(|stored| stored.head.is_complete());
    let missing: Vec<Partition> =
        (1..=of).filter(|part| !is_finished(part)).map(|part| Partition { part, of }).collect();
    let known: Vec<&StoredSweep> = known.into_values().collect();
    known.iter().try_for_each(|other| belong_together(known[0], other))?;
    if missing.is_empty() { Ok(known) } else { Err(missing_parts_error(&known, &missing)) }
}

/// Names the parts that are missing or unfinished, with the commands that run them.
fn missing_parts_error(known: &[&StoredSweep], missing: &[Partition]) -> Refused {
    let names: Vec<String> = missing.iter().map(Partition::to_string).collect();
    let message = match names.as_slice() {
        [one] => format!("part {one} is missing or not finished"),
        names => format!("{} parts are missing or not finished: {}", names.len(), names.join(", ")),
    };
    let mut help = "run what is missing, then merge again".to_owned();
    for part in missing.iter().take(MAX_LISTED) {
        help += &format!("\n    {}", command(known, *part));
    }
    if let Some(more) = missing.len().checked_sub(MAX_LISTED).filter(|more| *more > 0) {
        help += &format!("\n    and {more} more");
    }
    Refused::bad(message, help)
}

/// The command that runs one part. It writes to the folder of the unfinished part if there is one,
/// and otherwise to a new one beside the other parts.
pub(super) fn command(known: &[&StoredSweep], part: Partition) -> String {
    let begun = known.iter().find(|stored| stored.head.partition == Some(part));
    let beside = || known[0].dir.with_file_name(format!("part-{}", part.part));
    let dir = begun.map_or_else(beside, |stored| stored.dir.clone());
    let run = known[0].head.asked.command();
    format!("{run} --partition {part} --out {}", quoted(&dir.to_string_lossy()))
}

/// Fails if two parts come from different builds, requests or scenarios.
fn belong_together(first: &StoredSweep, other: &StoredSweep) -> Result<(), Refused> {
    let (one, two) = (first.dir.display(), other.dir.display());
    let differ = |what: String, help: &str| Err(Refused::bad(format!("`{one}` and `{two}` {what}"), help));
    let (left, right): (&Head, &Head) = (&first.head, &other.head);
    if (left.format, &left.version, &left.runtime) != (right.format, &right.version, &right.runtime) {
        return differ("come from different builds".to_owned(), "run all parts with one build");
    }
    for scenario in &left.scenarios {
        let twin = right.scenarios.iter().find(|twin| twin.id == scenario.id);
        if twin.is_some_and(|twin| twin.digest != scenario.digest) {
            let what = format!("ran different texts of the scenario `{}`", scenario.id);
            return differ(what, "run all parts on one checkout");
        }
    }
    if (&left.asked, &left.scenarios, &left.rows) != (&right.asked, &right.scenarios, &right.rows) {
        let what = "were asked for different things".to_owned();
        return differ(what, "run all parts with the same arguments, but for `--partition` and `--out`");
    }
    Ok(())
}
