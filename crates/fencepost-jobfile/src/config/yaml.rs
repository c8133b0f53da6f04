//! Reads the documents of a YAML file, with their anchors and merged tables.

use super::formats::invalid;
use crate::reference::Problem;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use yaml_rust2::parser::Parser;
use yaml_rust2::{Event, ScanError, Yaml, YamlLoader};

/// The limits of a file with all its aliases written out: the bytes in memory, roughly, and the levels.
const MOST_BYTES: usize = 32 << 20;
const MOST_LEVELS: usize = 64;
const BYTES_PER_NODE: usize = 64;

/// A string that holds a table in YAML is replaced by that table.
pub(super) fn documents(text: &str) -> Result<Vec<Value>, Problem> {
    let mut bytes_left = MOST_BYTES;
    let mut all = load(text, &mut bytes_left)?;
    all.iter_mut().for_each(|document| open_strings(document, &mut bytes_left));
    Ok(all)
}

/// Goes only one string deep.
fn open_strings(node: &mut Value, bytes_left: &mut usize) {
    match node {
        Value::Object(entries) => entries.values_mut().for_each(|inner| open_strings(inner, bytes_left)),
        Value::Array(all) => all.iter_mut().for_each(|inner| open_strings(inner, bytes_left)),
        Value::String(text) if text.contains('\n') && text.contains(':') => {
            let inner = load(text, bytes_left).unwrap_or_default();
            if let Some(table) = inner.into_iter().next().filter(Value::is_object) {
                *node = table;
            }
        }
        _ => {}
    }
}

fn load(text: &str, bytes_left: &mut usize) -> Result<Vec<Value>, Problem> {
    // Maven fills in `@name@` before the application reads its file. Until then, that is not valid YAML.
    let text = text.replace(": @", ": $@");
    let not_valid = |error: ScanError| invalid("YAML", Some(error.marker().line()));
    if !fits(&text, bytes_left).map_err(not_valid)? {
        let why =
            format!("cannot be read: the file has over {MOST_LEVELS} levels, or aliases make it too large");
        return Err(Problem::new(why, "move the value to a smaller file"));
    }
    Ok(YamlLoader::load_from_str(&text).map_err(not_valid)?.into_iter().map(converted).collect())
}

/// The loader copies the node behind each alias, so a few lines can fill all memory. A text that fits uses up its bytes.
fn fits(text: &str, bytes_left: &mut usize) -> Result<bool, ScanError> {
    let mut parser = Parser::new_from_str(text);
    let (mut bytes, mut open, mut anchors) = (0, Vec::new(), BTreeMap::new());
    while bytes <= *bytes_left && open.len() <= MOST_LEVELS {
        bytes += BYTES_PER_NODE;
        match parser.next_token()?.0 {
            Event::StreamEnd => {
                *bytes_left = bytes_left.saturating_sub(bytes);
                return Ok(true);
            }
            Event::Alias(anchor) => bytes += anchors.get(&anchor).unwrap_or(&0),
            Event::Scalar(value, _, anchor, _) => {
                bytes += value.len();
                anchors.insert(anchor, value.len());
            }
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => open.push((anchor, bytes)),
            Event::SequenceEnd | Event::MappingEnd => {
                anchors.extend(open.pop().map(|(anchor, start)| (anchor, bytes - start)))
            }
            _ => {}
        }
    }
    Ok(false)
}

fn converted(node: Yaml) -> Value {
    match node {
        Yaml::String(text) | Yaml::Real(text) => text.into(),
        Yaml::Integer(number) => number.to_string().into(),
        Yaml::Boolean(flag) => flag.to_string().into(),
        Yaml::Array(all) => all.into_iter().map(converted).collect(),
        // A table as a key is a template, such as `{{ .Values.lease }}`.
        Yaml::Hash(entries) if entries.keys().any(Yaml::is_hash) => "{{".into(),
        Yaml::Hash(entries) => {
            let entry = |(key, value)| Some((converted(key).as_str()?.to_owned(), converted(value)));
            merged(entries.into_iter().filter_map(entry).collect()).into()
        }
        _ => Value::Null,
    }
}

/// Adds the entries of the tables under `<<`. A table's own entries come first.
fn merged(mut table: Map<String, Value>) -> Map<String, Value> {
    let bases = match table.remove("<<") {
        Some(Value::Array(all)) => all,
        other => Vec::from_iter(other),
    };
    for (key, value) in bases.iter().filter_map(Value::as_object).flatten() {
        table.entry(key).or_insert_with(|| value.clone());
    }
    table
}
