//! Keeps the segments between clients and Redis servers, so that stories can show their commands and replies.

use super::super::tcp::{Passage, Tap};
use super::calls::CallLog;
use fencepost_model::{Event, EventKind, Instant, ProcessId, TraceEvent};
use fencepost_sim::{LinkId, ReplyTo, ServerContext};
use fencepost_wire::transcript::{Summary, Transcripts};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

pub(super) struct Traffic {
    calls: Rc<CallLog>,
    servers: usize,
    segments: RefCell<Vec<SentSegment>>,
    /// The contents of each [`TraceEvent::Command`] of a recorded run.
    recorded: RefCell<Vec<Recorded>>,
}

#[derive(Clone, Copy)]
struct SentSegment {
    source: ProcessId,
    route: Passage,
    at: Instant,
    calls_before: usize,
}

struct Recorded {
    number: usize,
    /// `None` for the arrival of a segment.
    bytes: Option<Vec<u8>>,
}

impl Traffic {
    pub fn new(calls: Rc<CallLog>, servers: usize) -> Traffic {
        Traffic { calls, servers, segments: RefCell::default(), recorded: RefCell::default() }
    }

    /// The request for a command that ends in the segment with this number.
    pub fn request(&self, world: &ServerContext<'_>, number: usize, words: &[Vec<u8>]) -> ReplyTo {
        let SentSegment { source, route, at, calls_before } = self.segments.borrow()[number];
        world.request_over(route.link, source, self.calls.call_of(source, calls_before, words), at)
    }

    /// Records an event without its texts. The reader makes hash maps, which would change those of the client.
    fn record(&self, world: &mut ServerContext<'_>, number: usize, bytes: Option<&[u8]>) {
        let SentSegment { source, route, at, .. } = self.segments.borrow()[number];
        let took = bytes.is_none().then(|| world.true_time().since(at));
        world.report_command(|| {
            self.recorded.borrow_mut().push(Recorded { number, bytes: bytes.map(<[u8]>::to_vec) });
            let (name, text) = Default::default();
            TraceEvent::Command { source, target: route.target, kind: route.label, name, text, took }
        });
    }

    /// Fills in the texts of the recorded events.
    pub fn transcribe(&self, history: &mut [Event]) {
        let events = history.iter_mut().filter_map(|event| match &mut event.kind {
            EventKind::Trace(TraceEvent::Command { name, text, .. }) => Some((name, text)),
            _ => None,
        });
        let mut transcripts = Transcripts::<LinkId>::default();
        let mut last_requests = BTreeMap::<LinkId, Arc<str>>::new();
        let mut summaries = BTreeMap::<usize, Summary>::new();
        for ((name, text), Recorded { number, bytes }) in events.zip(self.recorded.take()) {
            let SentSegment { source, route: Passage { link, .. }, .. } = self.segments.borrow()[number];
            if let Some(bytes) = bytes {
                let last_request = last_requests.entry(link).or_default();
                let summary = if source.index() < self.servers {
                    Summary::of_replies(&transcripts.server_sent(link, &bytes), &bytes, last_request)
                } else {
                    let summary = Summary::of(&transcripts.client_sent(link, &bytes), &bytes);
                    last_request.clone_from(&summary.name);
                    summary
                };
                summaries.insert(number, summary);
            }
            Summary { name: *name, text: *text } = summaries[&number].clone();
        }
    }
}

impl Tap for Traffic {
    fn leaves(&self, world: &mut ServerContext<'_>, route: Passage, bytes: &[u8]) -> usize {
        let number = self.segments.borrow().len();
        let (source, at) = (world.me(), world.true_time());
        self.segments.borrow_mut().push(SentSegment { source, route, at, calls_before: self.calls.count() });
        self.record(world, number, Some(bytes));
        number
    }

    fn arrives(&self, world: &mut ServerContext<'_>, number: usize) {
        self.record(world, number, None);
    }
}
