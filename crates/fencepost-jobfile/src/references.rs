//! Replaces each `{ from = FILE, key = KEY }` in a job file by the application's own value.

use super::reference::{OtherPlace, Place, Problem, Reading, Reference};
use super::toml_keys::{Entry, entries};
use super::typed_value::{ValueKind, kind_of, typed};
use fencepost_files::Refused;
use fencepost_model::bad_bytes;
use fencepost_scenario::{Diagnostic, Diagnostics, Vocabulary};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use toml_edit::{InlineTable, TableLike, Value};

const EXAMPLE: &str = "write `{ from = \"application.yml\", key = \"lock.lease\" }` as the value";

/// The references of a job file with their values, from the end of the file to its start.
pub(super) struct References(Vec<ReadReference>);

struct ReadReference {
    keys: Vec<String>,
    /// Its position in the job file.
    span: Range<usize>,
    /// Its own keys and values, whatever their order and layout.
    spelling: String,
    /// The key and the file, for a message.
    source: String,
    named: PlacedValue,
    /// The different values of other places, by the labels of those.
    overrides: BTreeMap<String, PlacedValue>,
    unreadable: Vec<UncheckedPlace>,
    note: Option<String>,
}

struct PlacedValue {
    value: Value,
    place: Place,
}

/// A place that may override a value of the job, and whose value cannot be checked.
#[derive(Clone)]
pub struct UncheckedPlace {
    pub place: Place,
    /// Words that follow the name of the key.
    pub why: String,
}

#[derive(Default)]
pub(super) struct Resolved {
    /// All other lines keep their numbers.
    pub text: String,
    pub origins: BTreeMap<Vec<String>, Place>,
    /// From the end of the file to its start.
    replacements: Vec<Replacement>,
}

/// A reference that was replaced by its value.
struct Replacement {
    /// The position in the job file as it is written.
    reference: Range<usize>,
    value_length: usize,
    /// The message for an error in the value. Unlike the parser's message, it does not quote the value.
    message: String,
}

impl Resolved {
    /// Turns an error in `text` into an error in the job file as it is written.
    pub fn relocate(&self, mut error: Diagnostic) -> Diagnostic {
        for Replacement { reference, value_length, message } in self.replacements.iter().rev() {
            let value = reference.start..reference.start + value_length;
            if value.contains(&error.span.start) {
                return Diagnostic { span: reference.clone(), message: message.clone(), ..error };
            }
            let shift =
                |at: usize| if at > value.start { reference.end + at.saturating_sub(value.end) } else { at };
            error.span = shift(error.span.start)..shift(error.span.end);
        }
        error
    }
}

impl References {
    pub fn read(path: &Path, text: &str, vocabulary: &Vocabulary) -> Result<References, Refused> {
        let mut references = Vec::from_iter(entries(text).into_iter().filter(is_reference));
        references.sort_by_key(|entry| std::cmp::Reverse(entry.item.span().map(|span| span.start)));
        let read = |entry: Entry| {
            let span = entry.item.span().unwrap_or_default();
            ReadReference::of(path, text, entry, vocabulary).map_err(|Problem { why, help }| {
                let (label, help) = ("this value".to_owned(), help.to_owned());
                let diagnostic = Diagnostic { code: "from", span, message: why, label, help };
                Refused::from(Diagnostics::one(&path.display().to_string(), text, diagnostic))
            })
        };
        references.into_iter().map(read).collect::<Result<_, _>>().map(References)
    }

    /// The job file with the values of the named places. With a label, those of that place come first.
    pub fn resolve(&self, text: &str, label: Option<&str>) -> Resolved {
        let mut resolved = Resolved { text: text.to_owned(), ..Resolved::default() };
        for ReadReference { keys, span, source, named, overrides, .. } in &self.0 {
            let PlacedValue { value, place } = label.and_then(|it| overrides.get(it)).unwrap_or(named);
            let message = format!("{source}, line {}, is not valid as `{}`", place.line, keys.join("."));
            let value = format!("{value}{}", "\n".repeat(text[span.clone()].matches('\n').count()));
            resolved.origins.insert(keys.clone(), place.clone());
            resolved.text.replace_range(span.clone(), &value);
            resolved.replacements.push(Replacement {
                reference: span.clone(),
                value_length: value.len(),
                message,
            });
        }
        resolved
    }

    pub fn labels(&self) -> BTreeSet<&str> {
        self.0.iter().flat_map(|it| it.overrides.keys()).map(String::as_str).collect()
    }

    /// The keys of the job file that the place with this label overrides, each with its line there.
    pub fn overridden_by(&self, label: &str) -> Vec<(&[String], &Place)> {
        self.0.iter().rev().filter_map(|it| Some((&it.keys[..], &it.overrides.get(label)?.place))).collect()
    }

    pub fn spellings(&self) -> BTreeMap<Vec<String>, String> {
        self.0.iter().map(|it| (it.keys.clone(), it.spelling.clone())).collect()
    }

    pub fn notes(&self) -> Vec<String> {
        self.0.iter().filter_map(|it| Some(format!("{} {}", it.source, it.note.as_ref()?))).collect()
    }

    pub fn unreadable(&self) -> Vec<UncheckedPlace> {
        self.0.iter().flat_map(|it| it.unreadable.clone()).collect()
    }
}

impl ReadReference {
    /// The `why` of its error is a whole message.
    fn of(path: &Path, text: &str, entry: Entry, vocabulary: &Vocabulary) -> Result<ReadReference, Problem> {
        let Entry { path: keys, item, .. } = entry;
        let span = item.span().unwrap_or_default();
        let reference =
            toml::de::ValueDeserializer::parse(&text[span.clone()]).and_then(Reference::deserialize);
        let reference = reference.map_err(|error| invalid(&keys, error.message()))?;
        let kind = kind_of(&keys, vocabulary);
        let found = FoundValues::of(&path.with_file_name(""), &reference, &keys, kind)?;
        let FoundValues { source, named, note, others, unreadable } = found;
        let (spelling, overrides) = (spelling(&item), BTreeMap::new());
        let mut read = ReadReference { spelling, named, overrides, unreadable, keys, span, source, note };
        for (label, other) in others {
            read.add_override(&label, other);
        }
        Ok(read)
    }

    /// Keeps each value of a place once. A further value under the same label gets a number.
    fn add_override(&mut self, label: &str, other: PlacedValue) {
        let is_same = |known: &PlacedValue| known.value.to_string() == other.value.to_string();
        let labels = (1..).map(|nth| if nth == 1 { label.to_owned() } else { format!("{label}-{nth}") });
        let mut free = labels.filter(|label| self.overrides.get(label).is_none_or(is_same));
        let label = free.next().expect("the numbers do not end");
        if !is_same(&self.named) {
            self.overrides.entry(label).or_insert(other);
        }
    }
}

/// The values that one reference leads to, with those of the references under its `overrides`.
struct FoundValues {
    source: String,
    named: PlacedValue,
    note: Option<String>,
    /// Each with the label of its place.
    others: Vec<(String, PlacedValue)>,
    unreadable: Vec<UncheckedPlace>,
}

impl FoundValues {
    /// `keys` is the place of the reference in the job file. The `why` of an error is a whole message.
    fn of(
        folder: &Path,
        reference: &Reference,
        keys: &[String],
        kind: ValueKind,
    ) -> Result<FoundValues, Problem> {
        let selector =
            reference.selector().ok_or_else(|| invalid(keys, "it needs either `key` or `pattern`"))?;
        let source = format!("{selector} in `{}`", folder.join(reference.from.replace('\\', "/")).display());
        let of_source = |Problem { why, help }| Problem { why: format!("{source} {why}"), help };
        let Reading { text, place, note, others } = read(folder, reference, selector).map_err(of_source)?;
        let named_place = |place: Place| match place.key.is_empty() {
            true => Place { key: keys.join("."), ..place },
            false => place,
        };
        let value_of = |text: &str, place: &Place| match text.contains(bad_bytes::MARK) {
            true => Err(Problem::of_bad_bytes(place.line)),
            false => typed(text, reference, kind),
        };
        let value = value_of(&text, &place).map_err(of_source)?;
        let named = PlacedValue { value, place: named_place(place) };
        let mut found = FoundValues { source, named, note, others: Vec::new(), unreadable: Vec::new() };
        for OtherPlace { label, place, text } in others {
            let place = named_place(place);
            match text.and_then(|text| value_of(&text, &place)) {
                Ok(value) => found.others.push((label, PlacedValue { value, place })),
                Err(Problem { why, .. }) => found.unreadable.push(UncheckedPlace { place, why }),
            }
        }
        for listed in reference.listed_references() {
            let FoundValues { named, others, unreadable, .. } = FoundValues::of(folder, listed, keys, kind)?;
            found.others.push((named.place.label(), named));
            found.others.extend(others);
            found.unreadable.extend(unreadable);
        }
        Ok(found)
    }
}

fn invalid(keys: &[String], why: &str) -> Problem {
    Problem::new(format!("`{}` is not valid: {why}", keys.join(".")), EXAMPLE)
}

fn spelling(item: &toml_edit::Item) -> String {
    item.as_table_like().map(plain_table).unwrap_or_default().to_string()
}

fn plain_table(table: &dyn TableLike) -> InlineTable {
    let plain = |(key, item): (&str, &toml_edit::Item)| {
        Some((key.to_owned(), plain(&item.clone().into_value().ok()?)))
    };
    let mut table = InlineTable::from_iter(table.iter().filter_map(plain));
    table.sort_values();
    table.fmt();
    table
}

/// The value without its layout.
fn plain(value: &Value) -> Value {
    match value {
        Value::Array(all) => Value::from_iter(all.iter().map(plain)),
        Value::InlineTable(table) => plain_table(table).into(),
        _ => value.as_str().map_or_else(|| value.clone().decorated("", ""), Value::from),
    }
}

/// A table of pauses has the key `from` too, for its log.
fn is_reference(entry: &Entry) -> bool {
    let has = |key| entry.item.as_table_like().is_some_and(|table| table.contains_key(key));
    entry.path != ["variant"]
        && (has("key") || has("pattern") || has("from") && entry.path != ["environment", "pause"])
}

#[cfg(feature = "full")]
use super::config::read;

#[cfg(not(feature = "full"))]
fn read(_: &Path, _: &Reference, _: super::reference::Selector<'_>) -> Result<Reading, Problem> {
    Err(Problem::new("cannot be read by this build", "install fencepost with its default features"))
}
