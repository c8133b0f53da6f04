//! The state of one copy in a run.

use super::role::Role;
use super::spinning::Spinning;
use crate::schedule::Place;
use fencepost_model::Instant;
use fencepost_wire::http::{HttpResponse, ResponseReader};
use std::collections::BTreeMap;
use std::net::TcpStream;

/// The condition on which a copy is held.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gate {
    At(Place),
    NextWrite,
    NextAnswer,
    /// The send or the arriving answer with this number, or else the next one.
    Numbered(u64),
}

/// The thing that a held copy waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hold {
    /// A request, a commit or an answer on this connection.
    Connection(usize),
    /// The thread that is about to send.
    Thread,
    /// An answer on this connection that is about to arrive.
    Reply(usize),
}

#[derive(Default)]
pub(super) struct CopyState {
    pub spinning: Spinning,
    /// The index of the copy's latest attempt; `None` if it has had none in this run.
    pub attempt: Option<usize>,
    /// The request that the copy works on, if it is a service.
    pub request: Option<OpenRequest>,
    /// The number of times the current attempt has sent each statement, by name.
    pub counts: BTreeMap<String, u32>,
    pub gate: Option<Gate>,
    pub hold: Option<Hold>,
    /// The time of the copy's latest statement, answer or resumption.
    pub active_at: Instant,
    /// The time of the copy's latest line; `None` if it has printed none.
    pub printed_at: Option<Instant>,
    /// The copy's timers and messages wait until this time.
    pub paused_until: Instant,
    /// The program that the pause stops; `None` for the copy's own.
    pub paused: Option<Role>,
    /// The number of polls that have found work for the copy in this run.
    pub jobs: usize,
    /// The copy's traffic with the lock's servers waits until this time.
    pub silent_until: Instant,
    /// Whether all further writes of the attempt fail.
    pub is_cut_off: bool,
    /// Whether the next statement fails.
    pub fails_next: bool,
    /// The number of places that a service had reached before the attempt.
    pub earlier_places: u64,
    /// The distance of the copy's wall clock from the true time, in nanoseconds.
    pub clock_error: i64,
    pub starts: usize,
}

impl CopyState {
    /// Counts a statement with this name, and returns its position.
    pub fn count(&mut self, name: &str) -> u32 {
        let count = self.counts.entry(name.to_owned()).or_default();
        *count += 1;
        *count
    }
}

/// A request that a service has not answered yet.
#[derive(Default)]
pub(super) struct OpenRequest {
    /// The connection to the service; `None` if the user's command sends the request.
    pub stream: Option<TcpStream>,
    pub reader: ResponseReader,
    /// The responses so far, each with whether its request may write.
    pub responses: Vec<(bool, HttpResponse)>,
}

impl OpenRequest {
    /// The response that stands for all: a crash, or else the highest status of a request that may write.
    pub fn response(&self) -> Option<&HttpResponse> {
        let worst =
            self.responses.iter().max_by_key(|(may_write, it)| (it.status >= 500, *may_write, it.status));
        worst.map(|(_, response)| response)
    }
}
