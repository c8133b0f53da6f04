//! Turns a configuration file into keys with dots, and their values.

use super::yaml;
use crate::file::references::Problem;
use serde_json::Value;
use std::path::Path;

/// Stands for `$` while a `.env` file is parsed, because the parser would fill in this process's own variables.
const DOLLAR: &str = "\u{e024}";

#[derive(Clone, Copy)]
pub(super) enum Format {
    Yaml,
    Toml,
    Json,
    Properties,
    Env,
}

pub(super) struct Setting {
    pub key: String,
    pub value: String,
    /// Only YAML has more than document 1.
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
            Format::Yaml => yaml::documents(text)?,
            Format::Json => vec![serde_json::from_str(text).map_err(|it| invalid("JSON", Some(it.line())))?],
            Format::Toml => vec![
                toml::from_str(text).map_err(|it| invalid("TOML", it.span().map(|it| line_at(it.start))))?,
            ],
            Format::Properties => return properties(text),
            Format::Env => {
                let hidden = text.replace('$', DOLLAR);
                let setting = |line: dotenvy::Result<(String, String)>| match line {
                    Ok((key, value)) => Ok(Setting { key, value: value.replace(DOLLAR, "$"), document: 1 }),
                    Err(dotenvy::Error::LineParse(part, _)) => {
                        let line = text.find(part.replace(DOLLAR, "$").trim_end()).map(line_at);
                        Err(Problem {
                            help: "write `NAME=value`, and put a value with spaces in quotes",
                            ..invalid("`.env`", line)
                        })
                    }
                    Err(_) => Err(invalid("`.env`", None)),
                };
                return dotenvy::from_read_iter(hidden.as_bytes()).map(setting).collect();
            }
        };
        Ok(trees.iter().zip(1..).flat_map(|(tree, document)| flattened(tree, "", document)).collect())
    }
}

/// A parser's own message may quote the file, so only its line is passed on.
pub(super) fn invalid(format: &str, line: Option<usize>) -> Problem {
    let place = line.map(|line| format!(" in line {line}")).unwrap_or_default();
    let help = match format {
        "JSON" => "JSON allows neither comments nor a comma after the last entry",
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
    let mut all = Vec::new();
    let mut lines = java_properties::PropertiesIter::new(ascii.as_bytes());
    let read = lines.read_into(|key, value| all.push(Setting { key, value, document: 1 }));
    read.map(|()| all).map_err(|error| invalid("as properties", error.line_number()))
}

/// The entries of a list have their positions as keys, from 0.
fn flattened(tree: &Value, key: &str, document: usize) -> Vec<Setting> {
    let below =
        |part: &str, inner| flattened(inner, format!("{key}.{part}").trim_start_matches('.'), document);
    let value = match tree {
        Value::Object(entries) => {
            return entries.iter().flat_map(|(part, inner)| below(part, inner)).collect();
        }
        Value::Array(all) => {
            return all.iter().enumerate().flat_map(|(at, inner)| below(&at.to_string(), inner)).collect();
        }
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    };
    vec![Setting { key: key.to_owned(), value, document }]
}
