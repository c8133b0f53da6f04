//! Replays a recorded run through [`LockState`], and notes where each promise and belief began and ended.
//! Diagrams, stories and searches look holders up here. Every `usize` in a period is an index into the events.

use super::{Boundary, LockState};
use fencepost_model::{
    BeliefEnd, ClientEvent, EndReason, Event, EventKind, Instant, LockId, NodeId, OpTag, OwnerId, Roster,
    TenureEvent, TenureId, Token,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// All holders of the locks of a finished run. The lists are ordered by the start of their periods.
#[derive(Clone, Debug, Default)]
pub struct Timeline {
    pub tenures: BTreeMap<TenureId, TenurePeriod>,
    /// The last tenure that each acquire led to.
    pub attempts: BTreeMap<OpTag, TenureId>,
    pub promises: Vec<PromisePeriod>,
    pub beliefs: Vec<BeliefPeriod>,
    /// The largest number of owners that thought at the same time that they held one lock.
    pub most_holders: usize,
}

/// The time from the first event of a tenure to its last, which may be a late write.
#[derive(Clone, Debug)]
pub struct TenurePeriod {
    pub owner: OwnerId,
    pub lock: LockId,
    pub first: Instant,
    pub last: Instant,
    /// Why the belief ended. `None` if the owner never thought that it held the lock, or still did at the end
    /// of the run.
    pub belief_end: Option<BeliefEnd>,
}

/// The period for which one node granted the lock, as that node reported it.
#[derive(Clone, Debug, Default)]
pub struct PromisePeriod {
    pub tenure: TenureId,
    pub node: NodeId,
    pub owner: OwnerId,
    pub token: Option<Token>,
    pub from: usize,
    /// When and why the node stopped storing the lock.
    pub gone: Option<(usize, EndReason)>,
    /// The index of the event at which the lease ran out.
    pub ended: Option<usize>,
    pub extended: Vec<usize>,
}

/// The period in which an owner thought that it held the lock.
#[derive(Clone, Debug, Default)]
pub struct BeliefPeriod {
    pub tenure: TenureId,
    pub owner: OwnerId,
    pub token: Option<Token>,
    pub from: usize,
    /// The index of the event that ended the belief; `None` if it lasted to the end of the run.
    pub until: Option<usize>,
    /// The index of the event at which the owner's deadline last passed.
    pub deadline: Option<usize>,
    pub extended: Vec<usize>,
}

impl BeliefPeriod {
    /// Whether the belief is open just after the event with this index.
    pub fn includes(&self, index: usize) -> bool {
        self.from <= index && self.until.is_none_or(|until| index < until)
    }
}

impl Timeline {
    /// Builds the timeline of a run. It does not depend on the lock's [`Rules`](crate::Rules).
    pub fn of(roster: &Roster, events: &[Event]) -> Timeline {
        let mut state = LockState::new(Arc::new(roster.clone()), Arc::default());
        let mut timeline = Timeline::default();
        for (index, event) in events.iter().enumerate() {
            state.take(event);
            timeline.note(index, event, &state);
        }
        timeline
    }

    /// The beliefs that are open just after the event with this index.
    pub fn believed_at(&self, index: usize) -> impl Iterator<Item = &BeliefPeriod> {
        self.beliefs.iter().filter(move |belief| belief.includes(index))
    }

    /// The promises that all nodes made for a tenure.
    pub fn promises_of(&self, tenure: TenureId) -> impl Iterator<Item = &PromisePeriod> {
        self.promises.iter().filter(move |promise| promise.tenure == tenure)
    }

    fn note(&mut self, index: usize, event: &Event, state: &LockState) -> Option<()> {
        let tenure = event.kind.tenure()?;
        let known = state.tenure(tenure)?;
        let (owner, lock, belief_end) = (known.owner(), known.lock, known.belief.end_reason);
        let first = self.tenures.get(&tenure).map_or(event.at, |period| period.first);
        self.tenures.insert(tenure, TenurePeriod { owner, lock, first, last: event.at, belief_end });
        self.most_holders = self.most_holders.max(state.believed(lock).len());
        match (&event.kind, state.changes().belief) {
            (&EventKind::Client(ClientEvent::BeliefStarted { token, .. }), Some(_)) => {
                self.attempts.insert(known.attempt, tenure);
                self.beliefs.push(BeliefPeriod { tenure, owner, token, from: index, ..Default::default() });
            }
            (EventKind::Client(event), change) => {
                let belief = self.beliefs.iter_mut().rfind(|belief| belief.tenure == tenure)?;
                match (event, change) {
                    (_, Some((_, Boundary::End))) => belief.until = Some(index),
                    (ClientEvent::BeliefExtended { .. }, _) => belief.extended.push(index),
                    (ClientEvent::DeadlineReached { .. }, _) => belief.deadline = Some(index),
                    _ => {}
                }
            }
            (&EventKind::Tenure(TenureEvent::Granted { node, token, .. }), _) => {
                self.attempts.insert(known.attempt, tenure);
                let promise = PromisePeriod { tenure, node, owner, token, from: index, ..Default::default() };
                self.promises.push(promise);
            }
            (EventKind::Tenure(event), _) => {
                let of = event.promise()?;
                let promise = self.promises.iter_mut().rfind(|it| (it.tenure, it.node) == of)?;
                match event {
                    TenureEvent::Gone { reason, .. } => {
                        promise.gone = promise.gone.or(Some((index, *reason)))
                    }
                    TenureEvent::PromiseEnded { .. } => promise.ended = Some(index),
                    _ => promise.extended.push(index),
                }
            }
            _ => {}
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history_builder::HistoryBuilder;

    #[test]
    fn an_owner_holds_one_lock_after_it_released_another() {
        let history = HistoryBuilder::new().believes("a1").lock(1).believes("a2");
        let timeline = history.stops_believing("a1", BeliefEnd::Released).timeline();
        assert_eq!([0, 1, 2].map(|index| timeline.believed_at(index).count()), [1, 2, 1]);
        assert_eq!(timeline.most_holders, 1, "each lock is counted by itself");
    }

    #[test]
    fn a_promise_outlasts_its_data() {
        let history = HistoryBuilder::new().granted("a1").extended("a1").gone("a1", EndReason::Evicted);
        let promise = &history.granted("b1").promise_ends("a1").timeline().promises[0];
        assert_eq!((promise.gone, promise.ended), (Some((2, EndReason::Evicted)), Some(4)));
        assert_eq!(promise.extended, [1]);
    }
}
