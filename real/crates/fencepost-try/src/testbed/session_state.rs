//! Holds what a testbed knows about the session that it serves.

use fencepost_wire::http::{Exchange, Tokens};
use std::collections::VecDeque;

#[derive(Default)]
pub(super) struct SessionState {
    /// The requests of the session's command that the service has not got yet, each with its connection.
    pub inbox: VecDeque<(usize, Exchange)>,
    /// Whether the timers of that command are stopped.
    pub is_waiting: bool,
    /// The response to a request of a session so far; `None` in a run.
    pub response_bytes: Option<Vec<u8>>,
    pub tokens: Tokens,
    /// Whether the last snapshot has the present data.
    pub is_copied: bool,
}
