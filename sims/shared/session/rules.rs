//! The intervals and time-outs of a client's sessions.

use fencepost_model::{Mono, Span};

/// How a client keeps its sessions alive, and when it considers them lost.
#[derive(Clone, Debug)]
pub(crate) struct SessionRules {
    /// The time for which owners may rely on the session after a renewal was sent.
    pub validity: Span,
    pub tells_deadline: bool,
    /// Whether owners are told when the session is lost.
    pub tells_loss: bool,
    /// Time after which the next renewal is due.
    pub renewal: Span,
    /// The time the client tolerates without a reply from the servers. `None` if it counts the session's
    /// lifetime from when it sent the last successful renewal instead.
    pub silence: Option<SilenceLimit>,
    /// Time-out of one attempt to close a session.
    pub call_timeout: Span,
    /// Pause after a failed attempt.
    pub retry: Span,
}

/// The time for which a client goes without a reply before it warns its owners or gives up the session.
#[derive(Clone, Debug)]
pub(crate) struct SilenceLimit {
    /// Time after which owners are told that they cannot rely on the session; `None` if they are only
    /// told of its end.
    pub warning: Option<Span>,
    /// Time without a reply after which the session is considered lost.
    pub end: Span,
    /// Interval at which the client checks whether a renewal is due.
    pub renewal_checks: Span,
    /// Interval at which the client checks whether a session is over.
    pub end_checks: Span,
}

impl SilenceLimit {
    /// Returns when a renewal that is due at `due` is actually sent: at the client's next periodic check.
    pub fn next_check(&self, due: Mono) -> Mono {
        next_tick_after(due, self.renewal_checks)
    }

    /// When a session is considered lost if its last reply arrived at `answered`.
    pub fn ends(&self, answered: Mono) -> Mono {
        next_tick_after(answered + self.end, self.end_checks)
    }
}

/// The first multiple of `every` after `at`.
const fn next_tick_after(at: Mono, every: Span) -> Mono {
    Mono((at.0 / every.0 + 1) * every.0)
}
