//! Writes a history in our own JSON Lines.

use super::{Line, LineContent, name};
use fencepost_model::{Call, Cast};
use serde_json::json;

pub(super) struct Writer<'a> {
    cast: &'a Cast,
    pub text: String,
}

impl Writer<'_> {
    pub fn new(cast: &Cast) -> Writer<'_> {
        // Declare a single clock in the header, because the simulator records all events in their true order.
        let head = "{\"history\": \"fencepost\", \"version\": 1, \"clocks\": \"one\"}\n";
        Writer { cast, text: head.to_owned() }
    }

    pub fn line(&mut self, line: &Line) {
        let op = match line.what {
            LineContent::Asks(call) => asks(call),
            LineContent::Done(call) => done(call),
            LineContent::Refused(_) => "refused",
            LineContent::Unknown(_) => "unknown",
            LineContent::Lost => "lost",
            LineContent::Granted => "granted",
            LineContent::Ended => "ended",
            LineContent::Read { .. } => "read",
            LineContent::Write { .. } => "write",
            LineContent::Charge { .. } => "charge",
        };
        let who = name(self.cast, line.who);
        let (who, lock) = (json!(who), json!(self.cast.lock(line.lock)));
        let mut text = format!("{{\"t\": {}, \"who\": {who}, \"lock\": {lock}, \"op\": \"{op}\"", line.at.0);
        let token = line.token.map(|token| format!(", \"token\": {token}"));
        let tenure = line.tenure.map(|tenure| format!(", \"tenure\": {tenure}"));
        let has_mode = matches!(
            line.what,
            LineContent::Asks(Call::Acquire) | LineContent::Done(Call::Acquire) | LineContent::Granted
        );
        let mode = (line.shared && has_mode).then(|| ", \"mode\": \"shared\"".to_owned());
        let refused = line.what.is_refused().then(|| ", \"accepted\": false".to_owned());
        text.extend([token, tenure, mode, refused].into_iter().flatten());
        self.text += &text;
        self.text += "}\n";
    }
}

fn asks(call: Call) -> &'static str {
    match call {
        Call::Acquire => "acquiring",
        Call::Extend => "extending",
        Call::Release => "releasing",
        Call::Status | Call::Enter | Call::Leave => unreachable!("no line is written of this call"),
    }
}

fn done(call: Call) -> &'static str {
    match call {
        Call::Acquire => "acquired",
        Call::Extend => "extended",
        Call::Release => "released",
        Call::Status | Call::Enter | Call::Leave => unreachable!("no line is written of this call"),
    }
}
