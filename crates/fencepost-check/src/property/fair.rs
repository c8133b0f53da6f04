//! `fair`: waiting owners get the lock in the order that the service promised.
//!
//! The order is that in which the service queued the waiters, not that in which they called, which nobody in
//! a distributed system knows. An owner that gets the lock overtakes everybody still ahead of it, or all
//! waiters if it never queued. A waiter leaves the queue when it gets the lock, gives up, or stops
//! responding.
//!
//! A writer that downgrades overtakes nobody. A read-write lock without a queue promises no order, so only
//! writer starvation is checked. A reader must not get in once a writer has waited longer than the time limit
//! for freeing a dead holder's lock.

use super::{EventSource, Property};
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    Event, EventKind, Evidence, Instant, LockId, Mode, OpTag, Roster, TenureEvent, property_name,
};

/// Checks that no waiting owner is overtaken by one that came later.
#[derive(Clone, Debug, Default)]
pub struct Fair {
    /// For each [`LockId`], the waiting acquires in queue order.
    queues: Vec<Vec<Entry>>,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    waiter: OpTag,
    since: Instant,
    /// Whether the entry may have left the queue. It then explains a grant, but nobody can overtake it.
    may_be_gone: bool,
}

impl Property for Fair {
    fn name(&self) -> &'static str {
        property_name::FAIR
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.fair || rules.features.waiting_writers
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Tenure
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        match event.kind {
            EventKind::Tenure(TenureEvent::Waits { tag, lock, .. }) => {
                self.queue_of(lock).push(Entry {
                    waiter: tag.of_attempt(),
                    since: event.at,
                    may_be_gone: false,
                });
            }
            EventKind::Tenure(TenureEvent::WaitsNoMore { tag, lock, .. }) => {
                leave(self.queue_of(lock), tag.of_attempt());
            }
            EventKind::Tenure(TenureEvent::Granted { tenure, tag, lock, mode, .. }) => {
                let queue = self.queue_of(lock);
                let place = queue.iter().position(|it| it.waiter == tag.of_attempt());
                let ahead = queue[..place.unwrap_or(queue.len())].iter().find(|it| !it.may_be_gone).copied();
                leave(queue, tag.of_attempt());
                let Some(Entry { waiter: overtaken, since, .. }) = ahead else { return };
                let starves = mode == Mode::Shared
                    && event.at.since(since) > state.rules().bounds_in_force().dead_holder;
                let mut holders = state.on_some_node(lock).iter().filter_map(|id| state.tenure(*id));
                let keeps_turn =
                    state.tenure(tenure).is_some_and(|new| holders.any(|old| old.is_other_mode_of(new)));
                if (state.rules().features.fair || starves) && !keeps_turn {
                    let evidence = Evidence::Overtaken { lock, tenure, owner: tag.owner, overtaken };
                    findings.violated(state, evidence, &[tenure]);
                }
            }
            _ => {}
        }
    }
}

/// Removes one entry of a waiter. It has several if it queued again after a lost answer, and no event says which has left.
fn leave(queue: &mut Vec<Entry>, waiter: OpTag) {
    let mut own = queue.iter_mut().filter(|it| it.waiter == waiter && !it.may_be_gone);
    match (own.next(), own.next()) {
        (Some(first), Some(_)) => first.may_be_gone = true,
        _ => queue.retain(|it| it.waiter != waiter),
    }
}

impl Fair {
    fn queue_of(&mut self, lock: LockId) -> &mut Vec<Entry> {
        if self.queues.len() <= lock.index() {
            self.queues.resize_with(lock.index() + 1, Vec::new);
        }
        &mut self.queues[lock.index()]
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, span};
    use fencepost_model::{Bounds, EndReason::Released, Evidence, Mode, Verdict, property_name::FAIR};

    fn queue() -> HistoryBuilder {
        HistoryBuilder::new().rules(|rules| rules.features.fair = true)
    }

    #[test]
    fn a_later_waiter_may_not_be_served_first() {
        let waiting = || queue().at("1s").granted("a1").at("2s").waits("b1").waits("c1").at("3s");
        let judged = waiting().gone("a1", Released).granted("c1").judged();
        let Evidence::Overtaken { tenure, overtaken, .. } = judged.violation(FAIR).evidence else {
            panic!("{judged:?}");
        };
        assert_eq!((judged.name(tenure), overtaken.owner.index()), ("c1", 1));
        waiting().gone("a1", Released).granted("b1").gone("b1", Released).granted("c1").judged().holds(FAIR);
    }

    #[test]
    fn a_newcomer_may_not_overtake_a_waiter() {
        let waiting = || queue().at("1s").granted("a1").at("2s").waits("b1").at("3s");
        assert_eq!(waiting().gone("a1", Released).granted("c1").judged().violations(FAIR).len(), 1);
        waiting().waits_no_more("b1").gone("a1", Released).granted("c1").judged().holds(FAIR);
    }

    #[test]
    fn a_waiter_that_queued_twice_may_have_withdrawn_either_entry() {
        let twice = || queue().waits("b1").waits("c1").waits("b1").waits_no_more("b1");
        twice().granted("b1").judged().holds(FAIR);
        twice().granted("c1").judged().holds(FAIR);
        assert_eq!(twice().waits_no_more("b1").granted("b1").judged().violations(FAIR).len(), 1);
    }

    /// A waiter that queues again after a broken connection keeps its new position when its old entry is
    /// removed.
    #[test]
    fn a_waiter_that_queued_twice_keeps_its_second_place() {
        let twice = || queue().granted("a1").waits("b1").waits("b1").waits("c1").waits_no_more("b1");
        twice().gone("a1", Released).granted("b1").judged().holds(FAIR);
        let judged = twice().waits_no_more("b1").gone("a1", Released).granted("b1").judged();
        assert_eq!(judged.violations(FAIR).len(), 1);
    }

    #[test]
    fn a_lock_without_a_queue_promises_no_order() {
        let judged =
            HistoryBuilder::new().granted("a1").waits("b1").gone("a1", Released).granted("c1").judged();
        assert_eq!(judged.verdict(FAIR), &Verdict::NotOffered);
    }

    #[test]
    fn a_reader_may_overtake_a_writer_only_for_a_while() {
        let bounds = Bounds { hand_over: span("1s"), dead_holder: span("5s"), orphan: span("1s") };
        let lock =
            HistoryBuilder::new().rules(|it| (it.features.waiting_writers, it.bounds) = (true, Some(bounds)));
        let reads = |at| lock.clone().waits("b1").at(at).mode(Mode::Shared).granted("c1").judged();
        reads("4s").holds(FAIR);
        assert_eq!(reads("6s").violations(FAIR).len(), 1);
    }
}
