//! The state of one copy in a run.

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

/// A request that a service has not answered yet.
#[derive(Default)]
pub(super) struct OpenRequest {
    /// The connection to the service; `None` if the user's command sends the request.
    pub stream: Option<TcpStream>,
    pub reader: ResponseReader,
    /// The response with the highest status so far.
    pub response: Option<HttpResponse>,
}
