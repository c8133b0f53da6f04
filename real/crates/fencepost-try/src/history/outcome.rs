//! The outcome of a run as rows: tables, keys, calls, messages, the lines of `--effect`, and the answers.

use super::History;
use super::expiring::{self, EXPIRED};
use super::items::{LINES, call_item, changed_item, is_made, named_items};
use crate::record::{Answer, Happening};
use fencepost_findings::facts::{
    Cells, Difference, HOME_COLUMN, Item, ItemKind, KEY_COLUMN, MISSING, NULL, TARGET_COLUMN, Wrong,
};
use fencepost_wire::{Change, Fact, shape};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub type Outcome = BTreeMap<Item, Part>;

/// The change of one item.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Part {
    /// The number of times each row was added, or removed if negative. No count is 0.
    pub rows: BTreeMap<Cells, i64>,
    /// Whether the item is keys, all of which have an expiry.
    pub expires: bool,
    /// The values of the columns that are compared with a tolerance.
    pub measures: BTreeMap<String, Vec<Measure>>,
    /// For each column that names other rows, and for each of its ids, all rows that contain the id.
    pub links: BTreeMap<String, Vec<Vec<Mention>>>,
}

/// The item, the column and the row in which an id stands.
pub type Mention = (Item, String, Cells);

/// A value, and the range that its distance may have.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Measure {
    pub value: f64,
    pub low: f64,
    pub high: f64,
}

/// A row with its true values.
#[derive(Debug)]
pub(super) struct Row<'a> {
    pub item: Item,
    pub cells: Cells,
    /// 1 if it was added, and -1 if it was removed.
    pub count: i64,
    pub expires: bool,
    /// The idempotency key of a call. Equal rows with one key count once.
    pub key: Option<&'a String>,
}

impl Part {
    pub(super) fn add(&mut self, row: Cells, count: i64) {
        *self.rows.entry(row.clone()).or_default() += count;
        if self.rows[&row] == 0 {
            self.rows.remove(&row);
        }
    }

    /// The number of rows that were added, minus those that were removed.
    pub fn total(&self) -> i64 {
        self.rows.values().sum()
    }

    /// The number of times that one of its keys has expired.
    pub fn endings(&self) -> i64 {
        self.rows.iter().filter(|(row, _)| has_expired(row)).map(|(_, count)| count).sum()
    }

    /// The rows that are left at the end of the run.
    pub fn live_rows(&self) -> impl Iterator<Item = (&Cells, &i64)> {
        self.rows.iter().filter(|(row, _)| !has_expired(row))
    }

    /// The rows that this part has more of than `other`.
    pub fn surplus(&self, other: &Part) -> Vec<Cells> {
        let mut difference = self.clone();
        other.rows.iter().for_each(|(row, count)| difference.add(row.clone(), -count));
        difference.rows.into_iter().filter(|(_, count)| *count > 0).map(|(row, _)| row).collect()
    }

    /// The count of each value by column, with the sign of its row. A value that an update has kept is left out.
    pub fn columns(&self) -> BTreeMap<&str, BTreeMap<&str, i64>> {
        let mut columns = BTreeMap::<&str, BTreeMap<&str, i64>>::new();
        for (row, count) in &self.rows {
            row.iter().for_each(|(column, value)| {
                *columns.entry(column).or_default().entry(value).or_default() += count
            });
        }
        columns.values_mut().for_each(|values| values.retain(|_, count| *count != 0));
        columns.retain(|_, values| !values.is_empty());
        columns
    }

    /// The first column whose measures are too far apart. A row that only one run has touched has no counterpart.
    pub fn distant_column<'a>(&'a self, other: &Part) -> Option<&'a String> {
        let without = |own: &[Measure], other: &[Measure]| {
            let mut own = own.to_vec();
            for shared in other {
                if let Some(index) = own.iter().position(|it| it.value == shared.value) {
                    own.swap_remove(index);
                }
            }
            own.sort_by(|one, other| one.value.total_cmp(&other.value));
            own
        };
        let is_distant = |(column, own): &(&String, &Vec<Measure>)| {
            let other = other.measures.get(*column).map_or(&[][..], Vec::as_slice);
            let (own, other) = (without(own, other), without(other, own));
            own.len() == other.len() && own.iter().zip(&other).any(|(a, b)| a.high < b.low || b.high < a.low)
        };
        self.measures.iter().find(is_distant).map(|(column, _)| column)
    }
}

/// The part of an outcome for this item, which is empty if nothing has changed there.
pub fn part<'a>(outcome: &'a Outcome, item: &Item) -> &'a Part {
    static EMPTY: Part =
        Part { rows: BTreeMap::new(), expires: false, measures: BTreeMap::new(), links: BTreeMap::new() };
    outcome.get(item).unwrap_or(&EMPTY)
}

/// The first column of an item whose ids name other rows in two outcomes, although these have the same rows.
pub fn relinked<'a>(found: &'a Outcome, expected: &'a Outcome, item: &Item) -> Option<&'a String> {
    let [own, other] = [found, expected].map(|it| &part(it, item).links);
    own.keys().chain(other.keys()).find(|column| {
        let mut members = [own, other].into_iter().flat_map(|links| links.get(*column)).flatten().flatten();
        own.get(*column) != other.get(*column)
            && members.all(|(item, ..)| part(found, item).rows == part(expected, item).rows)
    })
}

/// The items in which two outcomes differ.
pub fn differing(one: &Outcome, other: &Outcome) -> Vec<Item> {
    let differs = |item: &&Item| {
        let [own, others] = [one, other].map(|it| part(it, item));
        own.rows != others.rows
            || own.distant_column(others).is_some()
            || relinked(one, other, item).is_some()
    };
    one.keys().chain(other.keys().filter(|item| !one.contains_key(item))).filter(differs).cloned().collect()
}

/// Describes how an item differs. `writers` is the number of attempts that have written it.
pub fn difference(item: &Item, found: &Outcome, expected: &Outcome, writers: usize) -> Difference {
    let [own, usual] = [found, expected].map(|it| part(it, item));
    let (extra, missing) = (own.surplus(usual), usual.surplus(own));
    let row = extra.first().or(missing.first()).cloned().unwrap_or_default();
    let closest = missing.iter().min_by_key(|other| row.iter().filter(|cell| !other.contains(cell)).count());
    let value = closest.and_then(|closest| {
        let (column, _) =
            row.iter().find(|it| !closest.contains(it)).or(closest.iter().find(|it| !row.contains(it)))?;
        let [value, expected] = [&row, closest].map(|row| cell(row, column).unwrap_or(MISSING));
        // A lost update leaves a number too close to its old value.
        let old =
            own.rows.iter().filter(|it| *it.1 < 0).find_map(|(row, _)| cell(row, column)).unwrap_or("0");
        let distance = |text: &str| Some((text.parse::<f64>().ok()? - old.parse::<f64>().ok()?).abs());
        let is_overdone = distance(value).zip(distance(expected)).is_some_and(|(own, usual)| own > usual);
        let is_lost = writers > 1 && !item.kind.is_sent() && !is_overdone;
        Some(Wrong::Value {
            column: column.clone(),
            found: value.to_owned(),
            expected: expected.to_owned(),
            is_lost,
        })
    });
    let count = Wrong::Count { found: own.total(), expected: usual.total() };
    let wrong = (own.total() != usual.total()).then_some(count).or(value);
    let wrong = wrong.or_else(|| Some(Wrong::Distance { column: own.distant_column(usual)?.clone() }));
    let wrong = wrong.or_else(|| Some(Wrong::Link { column: relinked(found, expected, item)?.clone() }));
    Difference {
        item: item.clone(),
        row,
        wrong: wrong.unwrap_or(Wrong::Rows),
        expires: own.expires || usual.expires,
    }
}

pub fn has_expired(row: &Cells) -> bool {
    cell(row, EXPIRED).is_some()
}

fn cell<'a>(row: &'a Cells, column: &str) -> Option<&'a str> {
    row.iter().find(|(name, _)| name == column).map(|(_, value)| value.as_str())
}

/// All rows of a run's outcome.
pub(super) fn rows<'a>(run: &History<'a>) -> Vec<Row<'a>> {
    let row = |item: Item, value: &Value| {
        let mut cells = Cells::new();
        flatten("", value, &mut cells);
        Row { item, cells, count: 1, expires: false, key: None }
    };
    let (mut rows, mut last_at_address) = (Vec::new(), BTreeMap::new());
    for change in run.changes.iter().chain(&expiring::ended(run)) {
        let port = run.run.stores.get(change.server).map_or(0, |(_, port)| *port);
        for (value, count) in changed_rows(change) {
            let mut row = Row { count, expires: change.expires, ..row(changed_item(change), &value) };
            row.cells.push((HOME_COLUMN.to_owned(), format!("{port}/{}", change.database)));
            rows.push(row);
        }
    }
    for fact in run.run.facts() {
        match fact {
            Fact::Called(call) if is_made(call) => {
                let sent = row(call_item(call), &json!({ TARGET_COLUMN: call.target, "body": call.body }));
                if ["PUT", "DELETE"].contains(&call.method.as_str()) {
                    last_at_address.insert((&call.host, &call.target), sent);
                } else {
                    rows.push(Row { key: call.key.as_ref(), ..sent });
                }
            }
            Fact::Published { channel, message } => {
                let value = json!({ TARGET_COLUMN: channel, "message": message });
                rows.push(row(ItemKind::Messages.named(shape(channel)), &value));
            }
            _ => {}
        }
    }
    rows.extend(last_at_address.into_values());
    for event in run.events {
        if let Happening::Printed { line, job } = &event.what {
            rows.push(row(ItemKind::Lines.named(LINES), &json!({ "line": job.as_ref().unwrap_or(line) })));
        }
    }
    for attempt in run.attempts {
        if let Some(Answer::Http { status, body }) = attempt.answer() {
            let mut value = json!({ "copy": attempt.copy, "status": status, status.to_string(): body });
            attempt
                .statuses
                .iter()
                .enumerate()
                .for_each(|(index, it)| value[format!("status {index}")] = json!(it));
            rows.push(row(ItemKind::Answers.named("answers"), &value));
        }
    }
    rows
}

/// The names of the items that a run uses, and of the columns that it changes, as in `orders.note`.
pub fn names(run: &History<'_>) -> Vec<String> {
    let mut names =
        Vec::from_iter(run.all_steps().flat_map(|(_, step)| named_items(step)).map(|item| item.name));
    for row in rows(run) {
        names.extend(row.cells.iter().map(|(column, _)| format!("{}.{column}", row.item.name)));
        names.push(row.item.name);
    }
    names
}

/// The added and removed rows of a change. Each element of a Redis list, set or stream is a row, and so is each group of
/// a stream.
fn changed_rows(change: &Change) -> impl Iterator<Item = (Value, i64)> {
    let signed = change.added.iter().map(|row| (row, 1)).chain(change.removed.iter().map(|row| (row, -1)));
    signed.flat_map(move |(row, count)| {
        let mut whole: serde_json::Map<String, Value> = row.clone().into_iter().collect();
        if !change.is_key {
            return vec![(Value::Object(whole), count)];
        }
        whole.insert(KEY_COLUMN.to_owned(), change.object.clone().into());
        let lists =
            Vec::from_iter(row.iter().filter_map(|(column, value)| Some((column, value.as_array()?))));
        whole.retain(|_, value| !value.is_array());
        let with = |column: &String, element: &Value| {
            let mut row = whole.clone();
            row.insert(column.clone(), element.clone());
            (Value::Object(row), count)
        };
        match lists.is_empty() {
            true => vec![(Value::Object(whole), count)],
            false => lists.iter().flat_map(|(column, all)| all.iter().map(|it| with(column, it))).collect(),
        }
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
