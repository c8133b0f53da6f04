//! The cause of damage as data.

use crate::history::conflicts::Conflict;
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::Situation;
use fencepost_model::Span;

/// The cause of damage, with the steps that show it best.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    pub cause: Cause,
    /// The index of the event in the record; `None` if no single step is to blame.
    pub index: Option<usize>,
    /// The time from the start of a delay to the end of the lease, or of another copy's patience; `None` if
    /// neither is known to have ended.
    pub margin: Option<Span>,
    pub stale: Option<Conflict>,
    pub situation: Situation,
}

pub(super) fn blame(cause: Cause, index: Option<usize>) -> Explanation {
    Explanation { cause, index, margin: None, stale: None, situation: Situation::default() }
}
