//! Measures by how much a holder outlasts its lock. No rival has to be there, so this shows how near a run came to harm.

use crate::LockState;
use crate::state::{Boundary, Tenure};
use fencepost_model::{Event, Instant, Span};

/// Something that a holder did after its lock had expired, or was lost or released.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Overrun {
    pub at: Instant,
    /// The time since the lock ended.
    pub length: Span,
}

/// The first overrun of each kind in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Overruns {
    /// A holder stopped thinking that it had the lock.
    pub belief: Option<Overrun>,
    /// The resource accepted a write.
    pub write: Option<Overrun>,
}

impl Overruns {
    pub(super) fn note(&mut self, event: &Event, state: &LockState) {
        let overrun = |tenure| Overrun::of(state.tenure(tenure)?, event.at);
        if let Some((tenure, Boundary::End)) = state.changes().belief {
            self.belief = self.belief.or_else(|| overrun(tenure));
        }
        if let Some((_, tenure, _, access)) = event.accepted()
            && access.is_write()
        {
            self.write = self.write.or_else(|| overrun(tenure));
        }
    }
}

impl Overrun {
    /// `None` if the store still keeps the lock for this tenure, or has never said that it does.
    fn of(tenure: &Tenure, at: Instant) -> Option<Overrun> {
        let since = tenure.lapsed.into_iter().chain(tenure.vanished).min()?;
        Some(Overrun { at, length: at.since(since) })
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::{BeliefEnd, Span};

    fn overruns(lease_ends: bool) -> [Option<Span>; 2] {
        let history = HistoryBuilder::new().asks("a1").granted("a1").believes("a1").at("1s");
        let history = if lease_ends { history.promise_ends("a1") } else { history };
        let history = history.at("3s").writes("a1", 0).at("4s").stops_believing("a1", BeliefEnd::Released);
        let overruns = history.measured().overruns;
        [overruns.write, overruns.belief].map(|overrun| overrun.map(|it| it.length))
    }

    #[test]
    fn an_overrun_counts_from_the_end_of_the_lease() {
        assert_eq!(overruns(true), [Some(Span::from_secs(2)), Some(Span::from_secs(3))]);
        assert_eq!(overruns(false), [None, None]);
    }
}
