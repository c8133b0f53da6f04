//! The rules by which a recorded history is judged.

use super::Model;
use fencepost_model::Span;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseTerm {
    /// The lease is not known. If an owner falls silent and another one takes over, the verdict is
    /// unclear.
    Unknown,
    /// Tenures never expire.
    Never,
    /// A tenure expires this long after its last acquire or extension was called.
    Of(Span),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistoryRules {
    pub model: Model,
    pub lease: LeaseTerm,
    /// Largest difference between two clocks. `None` if events happened in the order of the lines.
    pub clock_error: Option<Span>,
    /// Whether the event order is reliable enough to tell if two owners thought they held the lock at once.
    /// This needs a single recorder or a known clock error.
    pub order_shows_beliefs: bool,
    /// The longest time from the end of a call to its line. It counts for calls whose start was not logged. With
    /// `None`, such a line may be late by any time.
    pub log_delay: Option<Span>,
    /// Whether owners use the lock until they log its end, whatever their lease is. An overlap that ends with
    /// such a line then breaks `exclusive-belief`, also without `order_shows_beliefs`.
    pub trusts_logged_ends: bool,
    /// The step limit of the search for a linearization. If it is reached, the verdict is *unclear*.
    pub max_search_steps: u64,
    /// Whether to search for a linearization when the fast one-pass check cannot decide. This keeps the whole
    /// history in memory.
    pub search: bool,
}

impl HistoryRules {
    /// The default rules for a model: the lease is unknown, and events happened in the order of the lines.
    pub const fn of(model: Model) -> HistoryRules {
        HistoryRules {
            model,
            lease: LeaseTerm::Unknown,
            clock_error: None,
            order_shows_beliefs: false,
            log_delay: None,
            trusts_logged_ends: false,
            max_search_steps: 5_000_000,
            search: false,
        }
    }

    pub(super) fn error(&self) -> i64 {
        self.clock_error.map_or(0, nanos)
    }

    pub(super) fn delay(&self) -> i64 {
        self.log_delay.map_or(i64::MAX, nanos)
    }

    pub(super) fn judges_beliefs(&self) -> bool {
        self.order_shows_beliefs || self.trusts_logged_ends
    }
}

pub(super) fn nanos(span: Span) -> i64 {
    i64::try_from(span.as_nanos()).unwrap_or(i64::MAX)
}
