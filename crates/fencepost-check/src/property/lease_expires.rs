//! `lease-expires`: a lock that its owner no longer uses does not stay taken far beyond its lease.
//!
//! `progress` and `available` start counting anew after each fault, so a series of short faults hides a lease that
//! never ends. This property counts on through faults. It leaves out only the time in which nobody asks for the
//! lock, or most servers are down.

use super::{EventSource, Property, RunEnd};
use crate::{Findings, LockState, Rules, Tenure};
use fencepost_model::{
    Bounds, ClientEvent, Event, EventKind, Evidence, Instant, Roster, Span, TenureId, WorldEvent,
    property_name,
};

/// Checks that a lease ends although faults keep occurring.
#[derive(Default)]
pub struct LeaseExpires {
    /// The tenures that the service keeps although their owners have stopped, as of the previous event.
    unused: Vec<Unused>,
}

struct Unused {
    tenure: TenureId,
    /// When the owner died, gave the lock up, or passed its deadline.
    since: Instant,
    /// The time for which others have waited for the lock since then.
    waited: Span,
    /// The time of the previous event, and whether the time after it counts as waiting.
    last: (Instant, bool),
    /// When an acquire for the lock was last pending.
    asked: Instant,
}

impl Property for LeaseExpires {
    fn name(&self) -> &'static str {
        property_name::LEASE_EXPIRES
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.service_level.is_some_and(|level| level.has_lease())
            && rules.healthy_bounds().is_some()
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure | EventSource::World)
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if !self.unused.is_empty() {
            self.update(state, findings);
        }
        match event.kind {
            EventKind::Client(
                ClientEvent::BeliefEnded { tenure, .. } | ClientEvent::DeadlineReached { tenure },
            ) => self.watch(tenure, state),
            EventKind::World(WorldEvent::Killed { .. }) => self.watch_the_dead(state),
            _ => {
                if let Some((tenure, _)) = state.changes().present.filter(|(id, _)| is_dead(*id, state)) {
                    self.watch(tenure, state);
                }
            }
        }
    }

    fn finish(&mut self, _: &RunEnd, state: &LockState, findings: &mut Findings) {
        self.update(state, findings);
        self.unused.iter().for_each(|unused| unused.judge(state, findings));
    }
}

fn is_dead(id: TenureId, state: &LockState) -> bool {
    state.tenure(id).is_some_and(|tenure| state.death_of(tenure.attempt).is_some())
}

impl LeaseExpires {
    fn watch(&mut self, id: TenureId, state: &LockState) {
        let Some(tenure) = state.tenure(id).filter(|tenure| tenure.presence.is_there()) else { return };
        if self.unused.iter().all(|unused| unused.tenure != id) {
            let now = state.now();
            let last = (now, is_waited_for(tenure, state));
            self.unused.push(Unused { tenure: id, since: now, waited: Span::ZERO, last, asked: now });
        }
    }

    #[cold]
    fn watch_the_dead(&mut self, state: &LockState) {
        let stored = state.locks().flat_map(|lock| state.on_enough_nodes(lock));
        stored.filter(|id| is_dead(**id, state)).for_each(|id| self.watch(*id, state));
    }

    /// Judges a tenure only when it ends, so that the report has the whole duration.
    #[inline(never)]
    fn update(&mut self, state: &LockState, findings: &mut Findings) {
        self.unused.retain_mut(|unused| {
            let Some(tenure) = state.tenure(unused.tenure) else { return false };
            unused.count(tenure, state);
            let is_in_use =
                |id: &TenureId| state.tenure(*id).is_some_and(|it| it.belief.since > Some(unused.since));
            let is_extended = tenure.belief.is_open() && tenure.belief.deadline_passed_at.is_none();
            let blocks = tenure.presence.is_there()
                && !is_extended
                && !state.believed(tenure.lock).iter().any(is_in_use);
            if !blocks {
                unused.judge(state, findings);
            }
            blocks
        });
    }
}

fn is_waited_for(tenure: &Tenure, state: &LockState) -> bool {
    state.is_asked(tenure.lock) && state.health().most_servers_are_up()
}

impl Unused {
    fn count(&mut self, tenure: &Tenure, state: &LockState) {
        let (now, (before, counts)) = (state.now(), self.last);
        // A short gap between a refused acquire and its retry belongs to the wait, as in `available`.
        let half_of_either = |it: Bounds| Span(it.hand_over.min(it.dead_holder).0 / 2);
        let longest_gap = state.rules().healthy_bounds().map_or(Span::ZERO, half_of_either);
        if counts || (now.since(self.asked) <= longest_gap && state.health().most_servers_are_up()) {
            self.waited += now.since(before);
        } else if state.is_asked(tenure.lock) && self.asked < before && now.since(self.asked) > longest_gap {
            // Start anew, because the waiters of some locks time the lease themselves.
            self.waited = Span::ZERO;
        }
        if counts || state.is_asked(tenure.lock) {
            self.asked = now;
        }
        self.last = (now, is_waited_for(tenure, state));
    }

    /// Reports the tenure if others waited longer than a dead holder may stay, plus one more lease.
    fn judge(&self, state: &LockState, findings: &mut Findings) {
        let rules = state.rules();
        let (Some(level), Some(bounds), Some(tenure)) =
            (rules.features.service_level, rules.healthy_bounds(), state.tenure(self.tenure))
        else {
            return;
        };
        let limit = bounds.dead_holder + level.lease.max(rules.configured_lease) + rules.call_time;
        if self.waited <= limit + state.health().clock_error(limit) {
            return;
        }
        let (lock, owner, since, bound) = (tenure.lock, tenure.owner(), self.since, level.lease);
        let evidence = match state.death_of(tenure.attempt).is_some_and(|died| died <= since) {
            true => Evidence::DeadHolder { lock, tenure: self.tenure, owner, since, bound },
            false => Evidence::Orphan { lock, tenure: self.tenure, owner, since, bound },
        };
        findings.violated(state, evidence, &[self.tenure]);
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, instant, span};
    use fencepost_model::property_name::LEASE_EXPIRES;
    use fencepost_model::{Assumption, Bounds, EndReason, Evidence, Quantity, ServiceLevel, Span, Standing};

    /// `a` dies at 2 s with a lease of 10 s.
    fn dead_holder() -> HistoryBuilder {
        let history = HistoryBuilder::new().rules(|rules| {
            rules.features.service_level = Some(ServiceLevel::of_lease(span("10s"), Span::ZERO));
            rules.bounds =
                Some(Bounds { hand_over: span("1s"), dead_holder: span("11s"), orphan: span("1s") });
        });
        let claimed = history.claim(LEASE_EXPIRES, &[&[(Assumption::UndisturbedExpiry, Quantity::Times(0))]]);
        claimed
            .at("1s")
            .asks("a1")
            .granted("a1")
            .acquired("a1")
            .believes("a1")
            .at("2s")
            .killed("a")
            .stops_believing("a1", fencepost_model::BeliefEnd::Died)
    }

    fn restarts(history: HistoryBuilder, times: &[&str]) -> HistoryBuilder {
        times.iter().fold(history, |history, at| history.at(at).killed("n1").started("n1", 1))
    }

    #[test]
    fn faults_explain_a_lease_that_never_ends_but_do_not_hide_it() {
        let freed = |it: HistoryBuilder| it.at("40s").gone("a1", EndReason::Expired).at("50s").judged();
        let judged = freed(restarts(dead_holder().asks("b1"), &["9s", "16s", "23s", "30s"]));
        let violation = judged.violation(LEASE_EXPIRES);
        let Evidence::DeadHolder { since, bound, .. } = violation.evidence else { panic!("{violation:?}") };
        assert_eq!((since, violation.at, bound), (instant("2s"), instant("40s"), span("10s")));
        assert!(matches!(&violation.standing, Standing::Outside(it) if it[0].measured == Quantity::Times(4)));
        assert_eq!(freed(dead_holder().asks("b1")).standing(LEASE_EXPIRES), &Standing::Inside);
    }

    #[test]
    fn one_fresh_lease_is_allowed() {
        let once = restarts(dead_holder().asks("b1"), &["10s"]);
        once.at("21s").gone("a1", EndReason::Expired).at("50s").judged().holds(LEASE_EXPIRES);
    }

    #[test]
    fn time_counts_only_while_somebody_waits_and_most_servers_are_up() {
        dead_holder().at("50s").asks("b1").at("51s").judged().holds(LEASE_EXPIRES);
        let down = dead_holder().asks("b1").killed("n1").killed("n2");
        down.at("50s").started("n1", 1).at("51s").judged().holds(LEASE_EXPIRES);
        let one_down = dead_holder().asks("b1").killed("n3").at("50s").judged();
        assert!(one_down.verdict(LEASE_EXPIRES).is_violated());
    }

    #[test]
    fn a_lease_has_to_end_although_its_owner_died_before_the_answer() {
        let asked = dead_holder().gone("a1", EndReason::Expired).asks("c1");
        for dead in [asked.clone().granted("c1").killed("c"), asked.killed("c").granted("c1")] {
            let until = |at| dead.clone().asks("b1").at(at).gone("c1", EndReason::Expired).judged();
            until("12s").holds(LEASE_EXPIRES);
            assert!(until("40s").verdict(LEASE_EXPIRES).is_violated());
        }
    }
}
