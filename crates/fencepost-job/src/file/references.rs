//! Replaces each `{ from = FILE, key = KEY }` in a job file by the application's own value.

use super::keys::{Entry, entries};
use fencepost_model::{SettingKind, Span};
use fencepost_scenario::{Diagnostic, Diagnostics, Vocabulary};
use fencepost_sweep::Refused;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use toml_edit::Value;

const EXAMPLE: &str = "write `{ from = \"application.yml\", key = \"lock.lease\" }` as the value";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reference {
    from: String,
    pub key: String,
    /// The unit of a bare number.
    unit: Option<String>,
    /// The 1-based number of a document in a YAML file.
    #[cfg_attr(not(feature = "full"), expect(dead_code, reason = "this build reads no YAML"))]
    pub document: Option<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    pub file: String,
    pub line: usize,
    /// The name of the key in that file.
    pub key: String,
}

/// The value of one key in the application's file.
pub(super) struct Found {
    pub text: String,
    pub line: usize,
    /// The placeholder whose default this is; `None` if the file has the value itself.
    pub placeholder: Option<String>,
}

/// The reason why a value cannot be taken. It never quotes the application's file, which may hold secrets.
pub(super) struct Problem {
    pub why: String,
    pub help: &'static str,
}

impl Problem {
    pub fn new(why: impl Into<String>, help: &'static str) -> Problem {
        Problem { why: why.into(), help }
    }
}

#[derive(Default)]
pub(super) struct Resolved {
    /// All other lines keep their numbers.
    pub text: String,
    pub origins: BTreeMap<Vec<String>, Place>,
    pub notes: Vec<String>,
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

pub(super) fn resolve(path: &Path, text: &str, vocabulary: &Vocabulary) -> Result<Resolved, Refused> {
    let mut resolved = Resolved { text: text.to_owned(), ..Resolved::default() };
    let mut references = Vec::from_iter(entries(text).into_iter().filter(is_reference));
    references.sort_by_key(|entry| std::cmp::Reverse(entry.item.span().map(|span| span.start)));
    for Entry { path: keys, item, .. } in references {
        let span = item.span().unwrap_or_default();
        let error = |message: String, help: &str| {
            let diagnostic = Diagnostic {
                code: "from",
                span: span.clone(),
                message,
                label: "this value".to_owned(),
                help: help.to_owned(),
            };
            Refused::from(Diagnostics::one(&path.display().to_string(), text, diagnostic))
        };
        let written = &text[span.clone()];
        let reference = toml::de::ValueDeserializer::parse(written).and_then(Reference::deserialize);
        let reference = reference
            .map_err(|it| error(format!("`{}` is not valid: {}", keys.join("."), it.message()), EXAMPLE))?;
        let file = path.with_file_name("").join(reference.from.replace('\\', "/"));
        let source = format!("`{}` in `{}`", reference.key, file.display());
        let refused = |Problem { why, help }| error(format!("{source} {why}"), help);
        let found = read(&file, &reference).map_err(refused)?;
        let value = typed(&found.text, &reference, kind_of(&keys, vocabulary)).map_err(refused)?;
        resolved.notes.extend(
            found
                .placeholder
                .map(|name| format!("{source} is the default for `{name}`, which a deployment may set")),
        );
        let message = format!("{source}, line {}, is not valid as `{}`", found.line, keys.join("."));
        resolved
            .origins
            .insert(keys, Place { file: file.display().to_string(), line: found.line, key: reference.key });
        let value = format!("{value}{}", "\n".repeat(written.matches('\n').count()));
        resolved.text.replace_range(span.clone(), &value);
        resolved.replacements.push(Replacement { reference: span, value_length: value.len(), message });
    }
    Ok(resolved)
}

/// A table of pauses has the key `from` too, for its log.
fn is_reference(entry: &Entry) -> bool {
    let has = |key| entry.item.as_table_like().is_some_and(|table| table.contains_key(key));
    entry.path != ["variant"] && (has("key") || has("from") && entry.path != ["environment", "pause"])
}

#[cfg(feature = "full")]
use super::config::read;

#[cfg(not(feature = "full"))]
fn read(_: &Path, _: &Reference) -> Result<Found, Problem> {
    Err(Problem::new("cannot be read by this build", "install fencepost with its default features"))
}

#[derive(Clone, Copy, PartialEq)]
enum ValueKind {
    Time,
    Word,
    /// A number or a flag, which TOML writes without quotes.
    Bare,
}

fn kind_of(keys: &[String], vocabulary: &Vocabulary) -> ValueKind {
    let name = keys.last().map_or("", String::as_str);
    let options = vocabulary.presets.iter().flat_map(|it| it.options).map(|it| &it.spec);
    let settings = vocabulary.systems.iter().flat_map(|it| it.settings);
    let spec = match keys.iter().rev().nth(1).map(String::as_str) {
        Some("lock") => options.into_iter().find(|spec| spec.name == name),
        Some("settings") => settings.into_iter().find(|spec| spec.name == name),
        _ => None,
    };
    match (spec.map(|spec| spec.kind), name) {
        (Some(SettingKind::Span { .. }), _) => ValueKind::Time,
        (Some(SettingKind::Word(_)), _) | (None, "gate" | "commit" | "provider") => ValueKind::Word,
        (Some(_), _) | (None, "servers" | "obeys-deadline" | "per-day" | "per-year") => ValueKind::Bare,
        (None, _) => ValueKind::Time,
    }
}

fn typed(text: &str, reference: &Reference, kind: ValueKind) -> Result<Value, Problem> {
    let bare = text
        .to_lowercase()
        .parse::<Value>()
        .ok()
        .filter(|it| it.is_integer() || it.is_float() || it.is_bool());
    let is_number = bare.as_ref().is_some_and(|it| !it.is_bool());
    let time = match (kind, &reference.unit) {
        (ValueKind::Word | ValueKind::Bare, Some(_)) => {
            return Err(Problem::new("is not used as a time", "remove `unit`"));
        }
        (ValueKind::Word, _) => return Ok(text.into()),
        (ValueKind::Bare, _) => {
            return bare.ok_or(Problem::new("is neither a number nor a flag", "name another key"));
        }
        (ValueKind::Time, Some(unit)) if format!("1{unit}").parse::<Span>().is_err() => {
            return Err(Problem::new("has an unknown `unit`", "write \"ms\", \"s\", \"m\" or \"h\""));
        }
        (ValueKind::Time, Some(unit)) if is_number => format!("{}{unit}", text.replace('_', "")),
        (ValueKind::Time, None) if is_number && text != "0" => {
            return Err(Problem::new(
                "is a number without a unit",
                "add `unit = \"ms\"` or `unit = \"s\"` beside `key`",
            ));
        }
        (ValueKind::Time, _) => text.to_owned(),
    };
    let help = "fencepost reads times such as `30s`, `PT30S` and `00:00:30`, and numbers with `unit`";
    time.parse::<Span>().map(|time| time.to_string().into()).map_err(|_| Problem::new("is not a time", help))
}
