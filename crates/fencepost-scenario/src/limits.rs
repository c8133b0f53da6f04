//! The limits within which random faults must stay for a lock's claims to apply.
//!
//! A claim lists alternative sets of assumptions, and a violation counts against the lock if any one set
//! held. A scenario with `within = "claims"` keeps *all* of them, so every violation in it counts.

use crate::Variant;
use fencepost_model::{Alternative, Assumption, Bound, ClaimContext, Quantity, Settings, Span, WorkloadPlan};
use std::collections::BTreeMap;

/// The strictest limit that any of the lock's claims sets for each assumption.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Limits {
    smallest: BTreeMap<Assumption, Quantity>,
    /// The smallest limit that any claim sets on the sum of pauses and message delays; `None` if no claim
    /// limits their sum.
    shared: Option<Span>,
}

impl Limits {
    /// Collects the limits from the claims that the variant's lock makes with these settings and this
    /// workload.
    pub(crate) fn of(variant: &Variant, settings: &Settings, workload: &WorkloadPlan) -> Limits {
        let context = ClaimContext { settings, gate: variant.gate, workload };
        let claims = variant.descriptor.claims_for(&context);
        let mut limits = Limits::default();
        claims.iter().flat_map(|claim| &claim.alternatives).for_each(|alternative| limits.add(alternative));
        limits
    }

    pub(crate) fn add(&mut self, alternative: &Alternative) {
        for Bound { assumption, limit } in alternative {
            let known = self.smallest.entry(*assumption).or_insert(*limit);
            *known = (*known).min(*limit);
        }
        if let Some(reserve) = shared_margin(alternative) {
            self.shared = Some(self.shared.map_or(reserve, |known| known.min(reserve)));
        }
    }

    /// The time limit of an assumption; `None` if no claim depends on it. Panics if its limit is not a
    /// duration.
    pub(crate) fn span(&self, assumption: Assumption) -> Option<Span> {
        self.smallest.get(&assumption).map(|limit| match limit {
            Quantity::Span(span) => *span,
            other => panic!("the limit of `{assumption}` is a time and not {other:?}"),
        })
    }

    pub(crate) fn ppm(&self, assumption: Assumption) -> Option<u64> {
        self.smallest.get(&assumption).map(|limit| match limit {
            Quantity::Ppm(ppm) => *ppm,
            other => panic!("the limit of `{assumption}` is in parts per million and not {other:?}"),
        })
    }

    /// Like [`span`](Limits::span), for an assumption whose limit is a count.
    pub(crate) fn times(&self, assumption: Assumption) -> Option<u64> {
        self.smallest.get(&assumption).map(|limit| match limit {
            Quantity::Times(times) => *times,
            other => panic!("the limit of `{assumption}` is a number of times and not {other:?}"),
        })
    }

    pub(crate) fn has(&self, assumption: Assumption) -> bool {
        self.smallest.contains_key(&assumption)
    }

    pub(crate) fn shared(&self) -> Option<Span> {
        self.shared
    }

    /// The longest delay of a message, from sending to processing; `None` if there is no limit.
    pub(crate) fn max_delay(&self) -> Option<Span> {
        let delay = self.span(Assumption::BoundedDelay);
        self.shared.into_iter().chain(delay).min()
    }
}

/// The limit on the sum of pauses and message delays in this set of assumptions. Their sum is limited only if
/// both have the same limit; otherwise this returns `None`.
fn shared_margin(alternative: &Alternative) -> Option<Span> {
    let limit =
        |assumption| alternative.iter().find(|bound| bound.assumption == assumption).map(|bound| bound.limit);
    match (limit(Assumption::BoundedPause)?, limit(Assumption::BoundedDelay)?) {
        (Quantity::Span(pause), Quantity::Span(delay)) if pause == delay => Some(pause),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_several_alternatives_the_smallest_limit_counts() {
        let alternative = |millis| {
            let limit = Quantity::Span(Span::from_millis(millis));
            [Assumption::BoundedPause, Assumption::BoundedDelay]
                .map(|assumption| Bound { assumption, limit })
                .to_vec()
        };
        let mut limits = Limits::default();
        [300, 100, 200].into_iter().for_each(|millis| limits.add(&alternative(millis)));
        let least = Some(Span::from_millis(100));
        assert_eq!((limits.shared(), limits.span(Assumption::BoundedPause)), (least, least));
    }
}
