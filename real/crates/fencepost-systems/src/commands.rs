//! Reads the messages between clients and servers, and tells which call each belongs to.

use fencepost_machine::StreamId;
use fencepost_model::{Call, Instant, Mono, ProcessId, Span, TraceEvent};
use fencepost_wire::transcript::{Summary, Transcripts};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The label of every message between programs.
pub(crate) const DATA: &str = "data";

/// One message between a client and a server.
#[derive(Clone)]
pub(crate) struct Command {
    kind: &'static str,
    name: Arc<str>,
    text: Arc<str>,
    /// For a reply, the time on the client's clock at which its request left.
    pub asked: Option<Mono>,
}

/// A command on its way.
pub(crate) struct SentCommand {
    pub command: Command,
    pub source: ProcessId,
    pub at: Instant,
}

impl SentCommand {
    pub fn event(&self, target: ProcessId, took: Option<Span>) -> TraceEvent {
        let Command { kind, name, text, .. } = self.command.clone();
        TraceEvent::Command { source: self.source, target, kind, name, text, took }
    }
}

/// The state of all connections, each by the client's end.
#[derive(Default)]
pub(crate) struct Commands {
    transcripts: Transcripts<StreamId>,
    requests: BTreeMap<StreamId, Requests>,
}

#[derive(Default)]
struct Requests {
    last_call: Option<Call>,
    last_name: Arc<str>,
    /// The times of the commands that have no reply yet, and of the latest one that has.
    unanswered: VecDeque<Mono>,
    answered: Option<Mono>,
}

impl Commands {
    pub fn request(&mut self, stream: StreamId, bytes: &[u8], call: Option<Call>, now: Mono) -> Command {
        let (messages, requests) =
            (self.transcripts.client_sent(stream, bytes), self.requests.entry(stream).or_default());
        requests.last_call = call;
        let count = if requests.unanswered.is_empty() { messages.len().max(1) } else { messages.len() };
        requests.unanswered.extend(std::iter::repeat_n(now, count));
        let Summary { name, text } = Summary::of(&messages, bytes);
        requests.last_name = name.clone();
        Command { kind: kinds(call)[0], name, text, asked: None }
    }

    pub fn reply(&mut self, stream: StreamId, bytes: &[u8]) -> Command {
        let (messages, requests) =
            (self.transcripts.server_sent(stream, bytes), self.requests.entry(stream).or_default());
        let count =
            if messages.is_empty() { 1 } else { messages.iter().filter(|it| it.name != "push").count() };
        requests.answered =
            requests.unanswered.drain(..count.min(requests.unanswered.len())).next().or(requests.answered);
        let Summary { name, text } = Summary::of_replies(&messages, bytes, &requests.last_name);
        Command { kind: kinds(requests.last_call)[1], name, text, asked: requests.answered }
    }

    pub fn forget_closed(&mut self, mut is_open: impl FnMut(StreamId) -> bool) {
        for closed in Vec::from_iter(self.requests.keys().copied().filter(|it| !is_open(*it))) {
            self.requests.remove(&closed);
            self.transcripts.forget(&closed);
        }
    }

    pub fn hide_passwords(&self, text: &str) -> String {
        self.transcripts.hide_passwords(text)
    }
}

/// The kinds of a call's requests and of their replies.
const fn kinds(call: Option<Call>) -> [&'static str; 2] {
    match call {
        Some(Call::Acquire | Call::Enter) => ["acquire", "acquire-reply"],
        Some(Call::Extend) => ["extend", "extend-reply"],
        Some(Call::Release | Call::Leave) => ["release", "release-reply"],
        Some(Call::Status) | None => [DATA, DATA],
    }
}
