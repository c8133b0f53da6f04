//! Writes a history in fencepost's own JSON Lines format.

use super::{ACQUIRE, GRANTED, Line, LineContent, name};
use fencepost_model::Roster;
use serde_json::json;

/// The header declares a single clock, because the simulator records all events in their true order. It names the
/// oldest version that has all fields.
pub(super) fn write(roster: &Roster, lines: &[Line]) -> String {
    let version = if lines.iter().any(|line| line.if_version.is_some()) { 2 } else { 1 };
    format!("{{\"history\": \"fencepost\", \"version\": {version}, \"clocks\": \"one\"}}\n")
        + &String::from_iter(lines.iter().map(|line| record(roster, line)))
}

fn record(roster: &Roster, line: &Line) -> String {
    let op = match line.what {
        LineContent::Asks(call) => call.begun,
        LineContent::Done(call) => call.done,
        LineContent::Refused(_) => "refused",
        LineContent::Unknown(_) => "unknown",
        LineContent::Observed(_, name) => name,
    };
    let who = name(roster, line.who);
    let (who, lock) = (json!(who), json!(roster.lock(line.lock)));
    let mut text = format!("{{\"t\": {}, \"who\": {who}, \"lock\": {lock}, \"op\": \"{op}\"", line.at.0);
    let token = line.token.map(|token| format!(", \"token\": {token}"));
    let tenure = line.tenure.map(|tenure| format!(", \"tenure\": {tenure}"));
    let has_mode = matches!(line.what, LineContent::Asks(ACQUIRE) | LineContent::Done(ACQUIRE) | GRANTED);
    let mode = (line.shared && has_mode).then(|| ", \"mode\": \"shared\"".to_owned());
    let refused = line.is_refused.then(|| ", \"accepted\": false".to_owned());
    let version = line.if_version.map(|version| format!(", \"if_version\": {version}"));
    text.extend([token, tenure, version, mode, refused].into_iter().flatten());
    text + "}\n"
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::Mode;

    #[test]
    fn only_a_shared_acquire_is_written_as_shared() {
        let text = |mode| {
            HistoryBuilder::new().mode(mode).asks("a1").granted("a1").believes("a1").acquired("a1").exported()
        };
        assert_eq!([Mode::Shared, Mode::Exclusive].map(|mode| text(mode).contains("shared")), [true, false]);
    }
}
