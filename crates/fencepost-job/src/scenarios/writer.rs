//! Builds a scenario file from values. The result is text, because users store and replay it.

use super::times::{USUAL_LATENCY, percent};
use fencepost_model::Span;
use fencepost_scenario::{Job, SCENARIO_FORMAT, Variant, Vocabulary};
use toml_edit::{ArrayOfTables, DocumentMut, InlineTable, Item, Table, Value};

const USUAL_CLIENTS: u32 = 3;

/// An inline table, as in `keys! { "who": "holder", "hold": time(size) }`.
macro_rules! keys {
    ($($key:literal: $value:expr),* $(,)?) => {{
        let entries: Vec<(&str, toml_edit::Value)> = vec![$(($key, $value.into())),*];
        toml_edit::InlineTable::from_iter(entries)
    }};
}

pub(super) fn time(span: Span) -> Value {
    span.to_string().into()
}

pub(super) fn range(least: Span, most: Span) -> InlineTable {
    keys! { "min": time(least), "max": time(most) }
}

pub(super) fn count(number: u64) -> Value {
    i64::try_from(number).unwrap_or(i64::MAX).into()
}

/// One table `[[fault]]`.
#[derive(Clone)]
pub(super) struct FaultTable {
    /// The key `at`, `every` or `on` with its value; `None` for a fault that lasts the whole run.
    pub when: Option<(&'static str, Value)>,
    pub kind: &'static str,
    pub keys: InlineTable,
}

pub(super) fn at(start: impl Into<Value>, kind: &'static str, keys: InlineTable) -> FaultTable {
    FaultTable { when: Some(("at", start.into())), kind, keys }
}

pub(super) fn every(interval: InlineTable, kind: &'static str, keys: InlineTable) -> FaultTable {
    FaultTable { when: Some(("every", interval.into())), kind, keys }
}

pub(super) fn on(event: InlineTable, kind: &'static str, keys: InlineTable) -> FaultTable {
    FaultTable { when: Some(("on", event.into())), kind, keys }
}

/// The part of a scenario that depends on the times of a lock.
pub(super) struct Schedule {
    pub length: Span,
    /// The keys of `[workload]` that the job does not give.
    pub workload: InlineTable,
    pub faults: Vec<FaultTable>,
}

impl Schedule {
    fn write_to(self, table: &mut Table) {
        table["length"] = time(self.length).into();
        section(table, "workload").extend(self.workload);
        let faults = self.faults.into_iter().map(|FaultTable { when, kind, keys }| {
            Table::from_iter(when.into_iter().chain([(kind, keys.into())]))
        });
        table["fault"] = ArrayOfTables::from_iter(faults).into();
    }
}

pub(super) struct ScenarioWriter(DocumentMut);

impl ScenarioWriter {
    /// A file with the job's clients, network and writes, and without a lock.
    pub fn new(title: &str, seeds: u64, job: &Job, schedule: Schedule) -> ScenarioWriter {
        let mut file = ScenarioWriter(DocumentMut::new());
        file.set(keys! { "format": i64::from(SCENARIO_FORMAT), "title": title, "seeds": count(seeds) });
        file.set_in("clients", keys! { "count": i64::from(job.clients.unwrap_or(USUAL_CLIENTS)) });
        if let Some(most) = job.latency.filter(|most| *most != USUAL_LATENCY) {
            // As on the default network, most messages are fast, and a few take the longest time.
            let (least, mean) = (percent(most, 5), percent(most, 10));
            let latency = keys! { "min": time(least), "mean": time(mean), "max": time(most) };
            file.set_in("network", keys! { "latency": latency });
        }
        schedule.write_to(&mut file.0);
        file.set_in("workload", keys! { "obeys-deadline": job.obeys_deadline });
        if let Some(timeout) = job.write_timeout {
            file.set_in("workload", keys! { "resource-timeout": time(timeout) });
        }
        if let Some(effort) = job.effort {
            file.set_in("search", keys! { "effort": count(effort) });
        }
        file
    }

    pub fn set(&mut self, keys: InlineTable) {
        self.0.extend(keys);
    }

    pub fn set_in(&mut self, table: &str, keys: InlineTable) {
        section(&mut self.0, table).extend(keys);
    }

    /// Adds a variant. `own` replaces the schedule of the file for it.
    pub fn add_lock(&mut self, lock: &Variant, own: Option<Schedule>, vocabulary: &Vocabulary) {
        let keys: DocumentMut = lock.keys(vocabulary).join("\n").parse().expect("a lock writes valid keys");
        let table = section(section(&mut self.0, "variant"), &lock.name);
        table.extend(keys.into_table());
        if let Some(schedule) = own {
            schedule.write_to(table);
        }
        // The answer warns of the bug, and its cells show the harm. A user cannot mend the library.
        if lock.has_known_bug() {
            self.set_in("expect", keys! { "known-bugs": true });
        }
    }

    pub fn into_text(self) -> String {
        self.0.to_string()
    }
}

fn section<'a>(parent: &'a mut Table, name: &str) -> &'a mut Table {
    let item = parent.entry(name).or_insert(Item::Table(Table::new()));
    let table = item.as_table_mut().expect("no value has the name of a table");
    table.set_implicit(true);
    table
}
