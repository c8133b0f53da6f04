//! Turns the text of an application's value into the TOML that its key in the job file takes.

use super::reference::{Problem, Reference};
use fencepost_model::{SettingKind, Span};
use fencepost_scenario::Vocabulary;
use toml_edit::Value;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum ValueKind {
    Time,
    Word,
    /// A number or a flag, which TOML writes without quotes.
    Bare,
}

pub(super) fn kind_of(keys: &[String], vocabulary: &Vocabulary) -> ValueKind {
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

pub(super) fn typed(text: &str, reference: &Reference, kind: ValueKind) -> Result<Value, Problem> {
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
