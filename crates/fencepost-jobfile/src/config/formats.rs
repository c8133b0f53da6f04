//! Turns a configuration file into keys with dots, and their values.

use super::placeholder::without_erb;
use super::yaml;
use crate::reference::Problem;
use java_properties::LineContent;
use regex::Regex;
use serde_json::Value;
use std::path::Path;
use std::sync::LazyLock;

/// The most spellings of one key, with the positions or the names of the entries of its lists.
const MOST_SPELLINGS: usize = 8;

#[derive(Clone, Copy)]
pub(super) enum Format {
    Yaml,
    Toml,
    Json,
    Properties,
    Env,
}

#[derive(Clone)]
pub(super) struct Setting {
    pub key: String,
    pub value: String,
    /// Only YAML and properties have more than document 1.
    pub document: usize,
}

impl Format {
    pub fn of(path: &Path) -> Option<Format> {
        let name = path.file_name()?.to_string_lossy().to_lowercase();
        name.rsplit('.').find_map(|part| match part {
            "yml" | "yaml" => Some(Format::Yaml),
            "toml" => Some(Format::Toml),
            "json" => Some(Format::Json),
            "properties" => Some(Format::Properties),
            "env" => Some(Format::Env),
            _ => None,
        })
    }

    pub fn settings(self, text: &str) -> Result<Vec<Setting>, Problem> {
        let line_at = |offset: usize| text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1;
        let trees: Vec<Value> = match self {
            Format::Yaml => yaml::documents(&without_erb(text))?,
            Format::Json => {
                let tree = jsonc_parser::parse_to_serde_value(text, &jsonc_parser::ParseOptions::default());
                vec![tree.map_err(|it| invalid("JSON", Some(it.line_display())))?]
            }
            Format::Toml => vec![
                toml::from_str(text).map_err(|it| invalid("TOML", it.span().map(|it| line_at(it.start))))?,
            ],
            Format::Properties => return properties(text),
            Format::Env => return Ok(variables(text)),
        };
        let top = [String::new()];
        Ok(trees.iter().zip(1..).flat_map(|(tree, document)| flattened(tree, &top, document)).collect())
    }
}

/// A parser's own message may quote the file, so only its line is passed on.
pub(super) fn invalid(format: &str, line: Option<usize>) -> Problem {
    let place = line.map(|line| format!(" in line {line}")).unwrap_or_default();
    let help = match format {
        "YAML" => "look for a tab, wrong indentation, a key that stands twice, or a template",
        _ => "mend the file",
    };
    Problem::new(format!("cannot be read: the file is not valid {format}{place}"), help)
}

fn properties(text: &str) -> Result<Vec<Setting>, Problem> {
    // The parser takes Latin-1, so other letters become the format's escapes.
    let escaped = |it: char| {
        if it.is_ascii() { it.to_string() } else { format!("\\u{:04x}", u32::from(it).min(0xfffd)) }
    };
    let ascii = String::from_iter(text.chars().map(escaped));
    let (mut all, mut document) = (Vec::new(), 1);
    for line in java_properties::PropertiesIter::new(ascii.as_bytes()) {
        match line.map_err(|error| invalid("as properties", error.line_number()))?.consume_content() {
            LineContent::KVPair(key, value) => all.push(Setting { key, value, document }),
            LineContent::Comment(comment) => document += usize::from(comment.trim() == "---"),
        }
    }
    Ok(all)
}

/// The variables of a `.env` file. Like the readers of Python and Node, it takes any text up to a comment as a value.
/// `dotenvy` refuses a whole file for one space or apostrophe, and fills in this process's own variables.
fn variables(text: &str) -> Vec<Setting> {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
        let name = r"^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*";
        let value = r#"(?:"((?:\\.|[^"\\])*)"|'([^']*)'|(.*?))"#;
        Regex::new(&format!(r"(?mR){name}{value}(?:[ \t]+#.*|[ \t]*)$")).expect("the pattern is valid")
    });
    let setting = |parts: regex::Captures<'_>| {
        let (_, [key, value]) = parts.extract();
        Setting { key: key.to_owned(), value: value.to_owned(), document: 1 }
    };
    VARIABLE.captures_iter(text).map(setting).collect()
}

/// The settings below a node, whose key has these spellings.
fn flattened(tree: &Value, keys: &[String], document: usize) -> Vec<Setting> {
    let below = |parts: &[&str], inner: &Value| {
        let joined = |key: &String, part: &str| format!("{key}.{part}").trim_start_matches('.').to_owned();
        let all = keys.iter().flat_map(|key| parts.iter().map(move |part| joined(key, part)));
        flattened(inner, &Vec::from_iter(all.take(MOST_SPELLINGS)), document)
    };
    let value = match tree {
        Value::Object(entries) => {
            return entries.iter().flat_map(|(part, inner)| below(&[part], inner)).collect();
        }
        Value::Array(all) => {
            let entry = |(position, inner): (usize, &Value)| {
                let position = position.to_string();
                match (variable_in_list(inner), inner["name"].as_str()) {
                    (Some((name, value)), _) => [below(&[&position], inner), below(&[name], &value)].concat(),
                    (None, Some(name)) => below(&[&position, name], inner),
                    (None, None) => below(&[&position], inner),
                }
            };
            return all.iter().enumerate().flat_map(entry).collect();
        }
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    };
    keys.iter().map(|key| Setting { key: key.clone(), value: value.clone(), document }).collect()
}

/// The name and the value of an entry `{ name: NAME, value: VALUE }` or `NAME=VALUE`.
fn variable_in_list(entry: &Value) -> Option<(&str, Value)> {
    match entry {
        Value::String(text) => text.split_once('=').map(|(name, value)| (name, value.into())),
        _ => entry["name"]
            .as_str()
            .zip(entry.get("value").filter(|it| !it.is_array() && !it.is_object()).cloned()),
    }
}
