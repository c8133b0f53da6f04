//! A job file as the designs of a suite: the keys that scenarios take from it, and those that they do not.

use super::{LoadedJob, PlacedLock};
use crate::toml_keys::{self, Entry};
use fencepost_scenario::{DesignsFile, Scenario, WrittenDesign, WrittenValue};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The tables of a file that are not about the scenarios of a suite, and the keys of `[job]` that scenarios set themselves.
const UNUSED_KEYS: [&str; 9] = [
    "workload",
    "mistake",
    "obeys-deadline",
    "headroom",
    "environment",
    "floor",
    "job.work",
    "job.latency",
    "job.write-timeout",
];
/// The keys that make a lock, with their subkeys.
const KEYS_OF_LOCK: [&str; 9] = [
    "lock",
    "settings",
    "gate",
    "provider",
    "commit",
    "job.lease",
    "job.renew",
    "job.servers",
    "environment.failover.lag",
];

impl LoadedJob {
    /// Tells a scenario that lists this file where its locks are written, and what they expect of it. `is_scenario`
    /// says whether any scenario has a name.
    pub fn add_designs_to(&self, scenario: &mut Scenario, is_scenario: &dyn Fn(&str) -> bool) {
        let entries = toml_keys::entries(&self.text);
        let by_table = by_table(&entries);
        let mut designs = BTreeMap::new();
        for placed in self.placed_locks() {
            let lock = placed.lock();
            let own = lock.scenarios.get(&scenario.id).cloned().unwrap_or_default();
            scenario.expect_of_design(&lock.variant.name, &own);
            let design = match placed.overridden {
                None => written(placed, &by_table),
                Some(_) => written(placed, &self::by_table(&toml_keys::entries(&placed.job.text))),
            };
            designs.insert(lock.variant.name.clone(), WrittenDesign { lines: own.lines, ..design });
        }
        let file = self.path.display();
        let unused = entries.iter().filter_map(|entry| {
            let why = why_unused(entry, is_scenario, &file.to_string())?;
            Some(format!(
                "{file}:{}: `run` does not use `{}`, because {why}",
                entry.line,
                entry.path.join(".")
            ))
        });
        let notes = unused.chain(self.notes.iter().map(|note| format!("{file}: {note}"))).collect();
        scenario.designs = Some(Arc::new(DesignsFile { designs, notes }));
    }
}

/// The table of the variant that an entry belongs to, and its keys inside. The table is empty at the top of the file.
fn split(entry: &Entry) -> (&[String], &[String]) {
    let is_in_variant = entry.path.len() > 2 && entry.path[0] == "variant";
    entry.path.split_at(if is_in_variant { 2 } else { 0 })
}

type EntriesByTable<'a> = BTreeMap<&'a [String], Vec<&'a Entry>>;

fn by_table(entries: &[Entry]) -> EntriesByTable<'_> {
    let mut all = EntriesByTable::new();
    entries.iter().for_each(|entry| all.entry(split(entry).0).or_default().push(entry));
    all
}

fn written(placed: PlacedLock<'_>, entries: &EntriesByTable<'_>) -> WrittenDesign {
    let (lock, file) = (placed.lock(), placed.job.path.display().to_string());
    let tables = [&[], &lock.table[..]].into_iter().filter_map(|table| entries.get(table));
    let value = |entry: &&Entry| {
        let key = split(entry).1.join(".");
        KEYS_OF_LOCK.iter().find(|known| key == **known || key.starts_with(&format!("{known}.")))?;
        let value = entry.literal()?;
        let origin = placed.job.origins.get(&entry.path);
        let (file, line) =
            origin.map_or((file.clone(), entry.line), |place| (place.file.clone(), place.line));
        Some((short_name(&key).to_owned(), WrittenValue { value, file, line }))
    };
    let values = tables.flatten().filter_map(value).collect();
    WrittenDesign { line: lock.line_of("lock").unwrap_or(1), file, values, lines: BTreeMap::new() }
}

/// The name by which a reader knows a key.
fn short_name(key: &str) -> &str {
    match key {
        "lock.preset" => "lock",
        _ => key.strip_prefix("settings.").or_else(|| key.strip_prefix("lock.")).unwrap_or(key),
    }
}

/// `None` if scenarios use the entry, or if it lies inside one that is named itself.
fn why_unused(entry: &Entry, is_scenario: &dyn Fn(&str) -> bool, file: &str) -> Option<String> {
    match split(entry).1 {
        [table, id] if table == "scenario" => {
            (!is_scenario(id)).then(|| "no scenario has that name".to_owned())
        }
        keys if UNUSED_KEYS.contains(&keys.join(".").as_str()) => {
            let file = fencepost_model::shell::quoted(file);
            Some(format!(
                "scenarios have their own work, faults and floors. `fencepost compare {file}` checks it"
            ))
        }
        _ => None,
    }
}
