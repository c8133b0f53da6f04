//! Joins the messages that travel together into one line of a story.

use super::WireMessage;
use std::sync::Arc;

/// The most messages that are shown.
const MAX_SHOWN: usize = 6;

/// The commands or answers in the bytes of one write.
#[derive(Clone)]
pub struct Summary {
    /// The names of the commands, or the number of bytes if they cannot be read.
    pub name: Arc<str>,
    /// Empty if they cannot be read.
    pub text: Arc<str>,
}

impl Summary {
    pub fn of(messages: &[WireMessage], bytes: &[u8]) -> Summary {
        let joined = |part: fn(&WireMessage) -> &str| {
            let more = (messages.len() > MAX_SHOWN).then_some("…");
            Vec::from_iter(messages.iter().take(MAX_SHOWN).map(part).chain(more)).join("; ")
        };
        let name = if messages.is_empty() { format!("{} bytes", bytes.len()) } else { joined(name_of) };
        Summary { name: name.into(), text: joined(|it| &it.text).into() }
    }

    /// Like [`of`](Summary::of), for a server. Answers have the name of the connection's last `request`.
    pub fn of_replies(messages: &[WireMessage], bytes: &[u8], request: &Arc<str>) -> Summary {
        let summary = Summary::of(messages, bytes);
        let has_answer = messages.iter().any(|it| it.name != "push");
        if has_answer { Summary { name: request.clone(), ..summary } } else { summary }
    }
}

/// The name of a command. That of a script includes the commands which it calls, as in `EVALSHA (GET, DEL)`.
fn name_of(WireMessage { name, text }: &WireMessage) -> &str {
    text.find(')').filter(|_| name.starts_with("eval")).map_or(name, |end| &text[..=end])
}
