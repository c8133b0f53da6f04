//! The verdicts on a history as one JSON object.

use super::{Checked, story};
use fencepost_history::{CitedEvent, LeaseTerm, PropertyVerdict};
use fencepost_sweep::Exit;
use serde_json::{Value, json};

pub fn line(checked: &Checked, exit: Exit) -> String {
    let Checked { files, format, report, owners, keys, rules, .. } = checked;
    let rows: Vec<Value> = report.rows.iter().map(|row| property(checked, row)).collect();
    let lease = match rules.lease {
        LeaseTerm::Unknown => json!("unknown"),
        LeaseTerm::Never => json!("none"),
        LeaseTerm::Of(span) => json!(span),
    };
    let object = json!({
        "format": 1,
        "file": files[0],
        "files": files,
        "read-as": checked.syntax,
        "reading": format.outcome_note(),
        "notes": checked.reading_notes(),
        "sorted": checked.is_sorted,
        "lines": checked.lines,
        "other-lines": checked.skipped.other_lines,
        "model": rules.model.to_string(),
        "model-guessed": checked.guessed,
        "lease": lease,
        "clock-error": rules.clock_error,
        "log-delay": rules.log_delay,
        "searched": rules.search,
        "owners": owners.len(),
        "objects": keys.len(),
        "events": report.events,
        "ended": report.ended,
        "refused": report.refused,
        "unknown": report.unknown,
        "properties": rows,
        "not-shown": checked.not_shown(),
        "exit": exit,
    });
    format!("{object}\n")
}

fn property(checked: &Checked, row: &PropertyVerdict) -> Value {
    let example = row.opinion.example();
    let events: Vec<Value> =
        example.iter().flat_map(|example| &example.events).map(|event| cited(checked, event)).collect();
    json!({
        "property": row.property,
        "verdict": story::word(&row.opinion).to_lowercase(),
        "why": story::why(checked, row),
        "object": example.map(|example| checked.keys.name(example.key.0)),
        "events": events,
    })
}

fn cited(checked: &Checked, event: &CitedEvent) -> Value {
    let (file, line) = fencepost_history::read::place(event.stamp.line);
    json!({
        "file": checked.files[file],
        "line": line,
        "event": event.stamp.n,
        "t": event.stamp.at,
        "time": checked.time(event.stamp),
        "who": checked.owners.name(event.who.0),
        "what": story::event(event),
        "token": event.token,
    })
}
