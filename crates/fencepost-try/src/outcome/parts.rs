//! Splits an outcome into parts that can be compared, and masks the noise in them.
//!
//! A part is a table, the Redis keys of one shape, the calls to one address, or the lines of `--effect`.

use super::locks::KnownLocks;
use crate::record::{Answer, Happening, RunRecord};
use fencepost_wire::{Call, Change, Fact, shape};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The name of the part with the lines of `--effect`.
pub const LINES: &str = "printed lines";
/// The name of the part with the bodies of the answers.
pub const ANSWERS: &str = "answers";
/// The column with the full name of a Redis key.
pub const KEY_COLUMN: &str = "(key)";
/// The value that stands for any value of a masked column, except for NULL.
pub const MASKED: &str = "*";
/// The name under which a database reports new and altered tables.
pub const SCHEMA: &str = "schema";
pub(super) const NULL: &str = "NULL";

/// The columns of a row with their values, sorted. Fields of nested JSON are columns of their own.
pub type Cells = Vec<(String, String)>;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PartKind {
    #[default]
    Table,
    Keys,
    /// Keys that expire, such as those of a cache. A difference in them is no damage.
    ExpiringKeys,
    Calls,
    Lines,
    /// A difference in the bodies of the answers is no damage.
    Answers,
}

/// The change of one part of the outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Part {
    pub kind: PartKind,
    /// The number of times each row was added, or removed if negative. No count is 0.
    pub rows: BTreeMap<Cells, i64>,
}

pub type Parts = BTreeMap<String, Part>;

/// The columns whose values differ between repeats of the same work, such as time stamps and ids.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Noise {
    /// Each masked column with the name of its part.
    pub columns: BTreeSet<(String, String)>,
    /// The masked columns that a timer fills. In them, NULL is masked too.
    pub stamps: BTreeSet<(String, String)>,
    /// The parts that differ between repeats even with these masks.
    pub unstable: BTreeSet<String>,
}

impl PartKind {
    /// Whether a difference in such a part is damage.
    pub const fn is_data(self) -> bool {
        !matches!(self, PartKind::ExpiringKeys | PartKind::Answers)
    }
}

impl Part {
    fn add(&mut self, row: Cells, count: i64) {
        *self.rows.entry(row.clone()).or_default() += count;
        if self.rows[&row] == 0 {
            self.rows.remove(&row);
        }
    }

    /// The number of rows that were added, minus those that were removed.
    pub fn total(&self) -> i64 {
        self.rows.values().sum()
    }

    /// The rows that this part has more of than `other`, with the surplus of each.
    pub fn surplus(&self, other: &Part) -> Vec<(Cells, i64)> {
        let mut difference = self.clone();
        other.rows.iter().for_each(|(row, count)| difference.add(row.clone(), -count));
        difference.rows.into_iter().filter(|(_, count)| *count > 0).collect()
    }

    /// The count of each value in each column, with the sign of its row.
    pub(super) fn values(&self) -> BTreeMap<(&str, &str), i64> {
        let mut values = BTreeMap::new();
        for (row, count) in &self.rows {
            row.iter().for_each(|(column, value)| *values.entry((&**column, &**value)).or_default() += count);
        }
        values.retain(|_, count| *count != 0);
        values
    }
}

impl Noise {
    /// Learns from groups of runs. The runs of one group have done the same work in the same order.
    pub fn learn(groups: &[&[RunRecord]], locks: &KnownLocks) -> Noise {
        let mut noise = Noise::default();
        let runs = groups.iter().flat_map(|group| group.iter());
        let changes =
            runs.filter(|run| run.changes.iter().any(|it| it.object == SCHEMA)).flat_map(|run| &run.changes);
        let generated =
            changes.flat_map(|it| it.generated.iter().map(|column| (it.object.clone(), column.clone())));
        let generated: BTreeSet<_> = generated.collect();
        let pairs = || groups.iter().flat_map(|group| group.windows(2));
        for pair in pairs() {
            let [one, other] = [&pair[0], &pair[1]].map(|run| Noise::default().parts(run, locks));
            for name in differing(&one, &other) {
                let empty = Part::default();
                let [one, other] = [&one, &other].map(|parts| parts.get(&name).unwrap_or(&empty).values());
                let differs = one.keys().chain(other.keys()).filter(|cell| one.get(cell) != other.get(cell));
                noise.columns.extend(differs.map(|(column, _)| (name.clone(), (*column).to_owned())));
            }
        }
        // The counters of tables that a run creates cannot be moved, so their columns never differ.
        noise.columns.extend(generated);
        for pair in pairs() {
            noise.unstable.extend(differing(&noise.parts(&pair[0], locks), &noise.parts(&pair[1], locks)));
        }
        noise
    }

    /// The parts of a run's outcome that have changed, with the noise masked.
    pub fn parts(&self, run: &RunRecord, locks: &KnownLocks) -> Parts {
        let mut parts = Parts::new();
        let mut add = |name: &str, kind: PartKind, value: &Value, count: i64| {
            let mut row = Cells::new();
            flatten("", value, &mut row);
            for (column, value) in &mut row {
                let masked = if value == NULL { &self.stamps } else { &self.columns };
                if masked.contains(&(name.to_owned(), column.clone())) {
                    MASKED.clone_into(value);
                }
            }
            row.sort();
            let part = parts.entry(name.to_owned()).or_insert_with(|| Part { kind, ..Part::default() });
            part.kind = if kind.is_data() { kind } else { part.kind };
            part.add(row, count);
        };
        let is_lock =
            |it: &Change| if it.is_key { locks.is_key(&it.object) } else { locks.is_only_lock(&it.object) };
        for change in run.changes.iter().filter(|change| !is_lock(change)) {
            let (name, kind) = match change.is_key {
                false => (change.object.clone(), PartKind::Table),
                true if change.expires && !locks.counts_expiring => {
                    (shape(&change.object), PartKind::ExpiringKeys)
                }
                true => (shape(&change.object), PartKind::Keys),
            };
            rows(change).for_each(|(row, count)| add(&name, kind, &row, count));
        }
        let mut keys = BTreeSet::new();
        for fact in run.facts() {
            let Fact::Called(call) = fact else { continue };
            if call.key.as_ref().is_none_or(|key| keys.insert((call_name(call), key))) {
                let row = serde_json::json!({ "target": call.target, "body": call.body });
                add(&call_name(call), PartKind::Calls, &row, 1);
            }
        }
        for event in &run.events {
            if let Happening::Printed { line, job } = &event.what {
                add(LINES, PartKind::Lines, &serde_json::json!({ "line": job.as_ref().unwrap_or(line) }), 1);
            }
        }
        for attempt in &run.attempts {
            if let Some(Answer::Http { status, body }) = attempt.answer() {
                add(ANSWERS, PartKind::Answers, &serde_json::json!({ status.to_string(): body }), 1);
            }
        }
        parts.retain(|_, part| !part.rows.is_empty());
        parts
    }
}

/// The names of the parts in which two outcomes differ.
pub fn differing(one: &Parts, other: &Parts) -> BTreeSet<String> {
    let rows = |parts: &'_ Parts, name: &String| parts.get(name).map(|part| part.rows.clone());
    one.keys().chain(other.keys()).filter(|name| rows(one, name) != rows(other, name)).cloned().collect()
}

/// The name of the part that a call belongs to, such as `POST api.example.com/charges/?`.
pub fn call_name(call: &Call) -> String {
    match call.method.as_str() {
        "MAIL" => "mail".to_owned(),
        method => {
            format!("{method} {}{}", call.host, shape(call.target.split('?').next().unwrap_or_default()))
        }
    }
}

/// The added and removed rows of a change. Each element of a Redis list or set is a row.
fn rows(change: &Change) -> impl Iterator<Item = (Value, i64)> {
    let signed = change.added.iter().map(|row| (row, 1)).chain(change.removed.iter().map(|row| (row, -1)));
    signed.flat_map(move |(row, count)| {
        let mut whole: serde_json::Map<String, Value> = row.clone().into_iter().collect();
        if !change.is_key {
            return vec![(Value::Object(whole), count)];
        }
        whole.insert(KEY_COLUMN.to_owned(), change.object.clone().into());
        let Some((column, Value::Array(elements))) = row.iter().find(|(_, value)| value.is_array()) else {
            return vec![(Value::Object(whole), count)];
        };
        let with = |element: &Value| {
            whole.insert(column.clone(), element.clone());
            (Value::Object(whole.clone()), count)
        };
        elements.iter().map(with).collect()
    })
}

/// Adds the leaves of a value to a row, so that one time stamp in a JSON document does not mask all of it.
fn flatten(path: &str, value: &Value, row: &mut Cells) {
    let below = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            for (name, value) in fields {
                // A long name with a varying part, such as a UUID, is data and not the name of a column.
                let column = if name.len() >= 12 { shape(name) } else { name.clone() };
                if column != *name {
                    row.push((below(&format!("{column} (name)")), name.clone()));
                }
                flatten(&below(&column), value, row);
            }
        }
        Value::Array(elements) if !elements.is_empty() => {
            elements.iter().enumerate().for_each(|(index, it)| flatten(&below(&index.to_string()), it, row));
        }
        Value::String(text) => match serde_json::from_str::<Value>(text) {
            Ok(nested) if nested.is_object() || nested.is_array() => flatten(path, &nested, row),
            _ => row.push((path.to_owned(), text.clone())),
        },
        Value::Null => row.push((path.to_owned(), NULL.to_owned())),
        other => row.push((path.to_owned(), other.to_string())),
    }
}
