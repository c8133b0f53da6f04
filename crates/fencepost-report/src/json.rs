//! JSON Lines: one event per line; the first line carries the format number.

use crate::sentence;
use fencepost_sweep::{Replayed, Row, RunEvent};
use serde_json::{Value, json};

/// The field `format` of the JSON that `explore`, `margin`, `necessary`, `detection`, `try` and `survey` write.
pub const RESULT_FORMAT: u32 = 1;

/// Adds the field `format` to a result.
#[derive(serde::Serialize)]
pub struct Numbered<T> {
    format: u32,
    #[serde(flatten)]
    result: T,
}

impl<T> Numbered<T> {
    pub const fn new(result: T) -> Numbered<T> {
        Numbered { format: RESULT_FORMAT, result }
    }
}

/// Reads a result, unless its format is newer than [`RESULT_FORMAT`]. One without the field has format 1.
pub fn read_numbered<T: serde::de::DeserializeOwned>(text: &str) -> Result<T, String> {
    read_up_to(RESULT_FORMAT, text)
}

/// Like [`read_numbered`], for a result that has format numbers of its own.
#[doc(hidden)]
pub fn read_up_to<T: serde::de::DeserializeOwned>(newest: u32, text: &str) -> Result<T, String> {
    let value: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let format = value["format"].as_u64().unwrap_or(1);
    match fencepost_model::format_number::newer("it", format, newest) {
        Some(refusal) => Err(refusal),
        None => serde_json::from_value(value).map_err(|error| error.to_string()),
    }
}

/// Formats an event with its line break. `None` for progress events, which differ between machines.
pub fn line(event: &RunEvent) -> Option<String> {
    let value = match event {
        RunEvent::Progress { .. } => return None,
        RunEvent::Row(row) => with_descriptions(row, serde_json::to_value(event).ok()?),
        _ => serde_json::to_value(event).ok()?,
    };
    Some(format!("{value}\n"))
}

/// Adds a case id and a description to each example violation, because the raw evidence refers to owners and
/// locks only by number. Also adds the number of missing runs, if there are any.
fn with_descriptions(row: &Row, mut value: Value) -> Value {
    if row.missing() > 0 {
        value["missing"] = json!(row.missing());
    }
    for (index, property) in row.tally.properties.iter().enumerate() {
        for (number, standing) in property.standings.iter().enumerate() {
            let example = &mut value["tally"]["properties"][index]["standings"][number]["example"];
            let sentence =
                sentence::violation(property.property, &standing.example.violation, &standing.example.roster);
            example["case"] = json!(row.case(standing.example.seed).to_string());
            example["sentence"] = json!(sentence);
        }
    }
    value
}

/// The version of the format that `fencepost replay --format json` prints.
pub const REPLAY_FORMAT: u32 = 1;

/// Formats a replay as JSON Lines: format version, plan and participants, then events, then verdicts.
pub fn replay(replayed: &Replayed) -> String {
    let result = &replayed.result;
    let head = json!({
        "format": REPLAY_FORMAT,
        "case": replayed.name(),
        "digest": format!("{:016x}", result.digest),
        "repeated": replayed.repeated(),
        "status": replayed.status,
        "plan": replayed.plan,
        "cast": *result.roster,
    });
    let mut text = format!("{head}\n");
    for event in &result.history {
        text += &format!("{}\n", json!(event));
    }
    let end = json!({ "verdicts": result.judgement, "fates": result.fault_outcomes, "end": result.end });
    text + &format!("{end}\n")
}
