//! Reads one value from an application's configuration. No other value of the file leaves this module.

mod formats;
mod yaml;

use super::references::{Found, Problem, Reference};
use fencepost_scenario::nearest;
use fencepost_sweep::TextFile;
use formats::{Format, Setting};
use std::path::Path;

/// The most placeholders that may lead from one key to another.
const MOST_PLACEHOLDERS: usize = 8;
/// The most lines that are tried to find that of a value.
const MOST_LINES: usize = 50;

pub(super) fn read(path: &Path, reference: &Reference) -> Result<Found, Problem> {
    let help = "`from` is relative to the folder of the job file";
    let text = TextFile::CONFIG
        .read(path)
        .map_err(|error| Problem::new(format!("cannot be read: {error}"), help))?;
    let help = "its name has to end in .yml, .yaml, .toml, .json, .properties or .env";
    let format = Format::of(path).ok_or(Problem::new("cannot be read: the format is not known", help))?;
    let value_in = |text: &str| value_of(&format.settings(text)?, reference);
    let (value, placeholder) = value_in(&text)?;
    let line =
        line_of(&text, &value, &reference.key, |changed| value_in(changed).is_ok_and(|(it, _)| it != value));
    Ok(Found { text: value, line, placeholder })
}

/// The value, and the placeholder whose default it is.
fn value_of(settings: &[Setting], reference: &Reference) -> Result<(String, Option<String>), Problem> {
    let Some(mut value) = lookup(settings, &reference.key, reference.document)? else {
        let near = nearest(&reference.key, settings.iter().map(|it| it.key.as_str()))
            .filter(|it| *it != reference.key);
        let why = near.map_or("is missing".to_owned(), |near| format!("is missing; did you mean `{near}`?"));
        return Err(Problem::new(why, "name a single value, with dots between the parts of its key"));
    };
    let mut defaulted = None;
    for _ in 0..MOST_PLACEHOLDERS {
        let Some((before, inner, after)) = placeholder_in(&value) else { break };
        let (name, default) =
            inner.split_once(':').map_or((inner, None), |(name, default)| (name, Some(default)));
        let default = default
            .filter(|it| !it.starts_with(['?', '+']))
            .map(|it| it.strip_prefix(['-', '=']).unwrap_or(it));
        let own = lookup(settings, name, reference.document)?.filter(|_| name != reference.key);
        if own.is_none() {
            defaulted.get_or_insert_with(|| name.to_owned());
        }
        let Some(filling) = own.as_deref().or(default) else { break };
        value = format!("{before}{filling}{after}");
    }
    if value.contains('$') || value.contains("{{") || value.contains("<%") || value.starts_with('@') {
        let help = "give it a default, as in `${LEASE:30s}`, or name the file that has the value";
        return Err(Problem::new("is a placeholder without a default", help));
    }
    match value.trim() {
        "" => Err(Problem::new("is empty", "give it a value")),
        value => Ok((value.to_owned(), defaulted)),
    }
}

/// The text before, in and after `${…}`.
fn placeholder_in(value: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = value.split_once("${")?;
    let (inner, after) = rest.rsplit_once('}')?;
    Some((before, inner, after))
}

/// Programs differ in which of two values they take, so that is an error.
fn lookup(settings: &[Setting], key: &str, document: Option<usize>) -> Result<Option<String>, Problem> {
    let mut all =
        settings.iter().filter(|it| it.key == key && document.is_none_or(|number| number == it.document));
    let Some(first) = all.next() else { return Ok(None) };
    match all.find(|other| other.value != first.value) {
        None => Ok(Some(first.value.clone())),
        Some(other) if other.document == first.document => {
            Err(Problem::new("has two different values", "remove one"))
        }
        Some(other) => {
            let why = format!("differs between the documents {} and {}", first.document, other.document);
            Err(Problem::new(why, "choose one beside `key`, such as `document = 1`"))
        }
    }
}

/// The line in which a change of the value has an effect. That works for every format, and follows anchors.
fn line_of(text: &str, value: &str, key: &str, has_effect: impl Fn(&str) -> bool) -> usize {
    let name = key.rsplit('.').next().unwrap_or(key);
    let lines = Vec::from_iter(text.split_inclusive('\n'));
    let digits = value.split(|it: char| !it.is_ascii_digit()).find(|it| !it.is_empty()).unwrap_or(value);
    let mut candidates = Vec::from_iter((0..lines.len()).filter(|index| lines[*index].contains(digits)));
    candidates.sort_by_key(|index| !lines[*index].contains(name));
    let sets_value = |index: &usize| {
        let changed = lines[*index].replace(digits, &format!("1{digits}"));
        has_effect(&[&lines[..*index], &[&changed], &lines[index + 1..]].concat().concat())
    };
    let found = candidates.into_iter().take(MOST_LINES).find(sets_value);
    found.or_else(|| lines.iter().position(|line| line.contains(name))).unwrap_or(0) + 1
}
