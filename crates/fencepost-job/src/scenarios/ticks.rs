//! The schedule of a job that runs once for each tick.

use super::times::{Times, USUAL_LATENCY, percent};
use super::writer::time;
use crate::kind::JobKind;
use fencepost_model::Span;
use fencepost_scenario::Job;
use toml_edit::InlineTable;

/// The number of one-way messages for which a client waits before it skips its tick.
const AWAITED_MESSAGES: u64 = 10;

#[derive(Clone, Copy)]
pub(super) struct Ticks {
    pub period: Span,
    patience: Span,
}

impl Ticks {
    /// A tick ends with its lease, so that even a dead holder costs only its own tick.
    pub fn of(job: &Job, times: Times) -> Ticks {
        let answer = job.latency.unwrap_or(USUAL_LATENCY).saturating_mul(AWAITED_MESSAGES);
        // A client that waited for as long as the shortest work would get the lock next, and run the tick again.
        let patience = answer.min(percent(times.work, 5));
        Ticks { period: times.lease.max(times.struck_work) + times.start.saturating_mul(2), patience }
    }

    pub fn keys(self) -> InlineTable {
        keys! { "use": JobKind::Tick.word(), "think": time(self.period), "patience": time(self.patience) }
    }
}
