//! Runs the properties over the events of a run.

use crate::measure::{Measures, Meter};
use crate::outage::{Askers, Outages, changed_locks};
use crate::property::{EventSource, Properties, RunEnd};
use crate::sometimes::MetConditions;
use crate::waits::Waits;
use crate::{Findings, LockState, Rules};
use fencepost_model::property_name::{
    ELECTION_SAFETY, EXCLUSIVE_GRANT, LEADER_COMPLETENESS, LOG_MATCHING, STATE_MACHINE_SAFETY,
};
use fencepost_model::{
    EndOfRun, Event, EventKind, Instant, Judgement, LogChange, Roster, ServerReport, ServerReports, Span,
    StoreEvent, UnclearReason, Verdict,
};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

/// Judges one run, event by event.
pub struct Judge {
    state: LockState,
    properties: Properties,
    /// A bit mask of the properties still being checked: those that apply to the lock and whose checker has
    /// not panicked. Bit numbers are indices in `findings`.
    active: u64,
    /// Whether the measurements or any property need the low-level events about changes in a server's data.
    needs_store_events: bool,
    reported: ServerReports,
    findings: Findings,
    seen: MetConditions,
    outages: Outages,
    longest_outage: Span,
    waits: Waits,
    meter: Option<Box<Meter>>,
}

impl Judge {
    /// Creates a judge with all built-in properties.
    pub fn new(roster: Arc<Roster>, rules: impl Into<Arc<Rules>>) -> Judge {
        Judge::with(roster, rules, Properties::built_in_and(Vec::new()))
    }

    /// Creates a judge with these properties and no others. Panics if there are more than 64.
    pub fn with(
        roster: Arc<Roster>,
        rules: impl Into<Arc<Rules>>,
        properties: impl Into<Properties>,
    ) -> Judge {
        Judge::start(roster, rules.into(), properties.into())
    }

    fn start(roster: Arc<Roster>, rules: Arc<Rules>, mut properties: Properties) -> Judge {
        let (mut findings, mut active, mut needs_store_events) = (Findings::new(), 0, false);
        properties.for_each(
            #[inline(always)]
            |index, property| {
                assert!(index < 64, "at most 64 properties can be judged");
                let is_offered = rules.observes(property.name()) && property.offered(&rules, &roster);
                findings.register(property.name(), is_offered);
                active |= u64::from(is_offered) << index;
                let reads_store = is_offered && property.subscribes_to(EventSource::Store, &roster);
                needs_store_events |= reads_store && property.reads_requests();
            },
        );

        let (state, seen) = (LockState::new(roster, rules), MetConditions::default());
        let (outages, longest_outage) = (Outages::of(Askers::Healthy), Span::ZERO);
        Judge {
            state,
            properties,
            active,
            needs_store_events,
            reported: ServerReports::default(),
            findings,
            seen,
            outages,
            longest_outage,
            waits: Waits::default(),
            meter: None,
        }
    }

    /// Makes the judge also collect measurements, such as how long acquires take.
    pub fn with_measures(mut self) -> Judge {
        self.meter = Some(Box::new(Meter::new(self.state.roster())));
        self.needs_store_events = true;
        self
    }

    /// Measures only the acquires and the overruns, which is all that the search for margins reads.
    #[doc(hidden)]
    pub fn with_lean_measures(mut self) -> Judge {
        self.meter = Some(Box::new(Meter::lean(self.state.roster())));
        self
    }

    /// The state of all locks after the last event.
    pub const fn state(&self) -> &LockState {
        &self.state
    }

    /// Processes the next event. Events must be passed in order.
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            // Every request causes `Row` and `Answered` events. If nothing subscribes to them, only update
            // the state and skip the property checkers.
            EventKind::Store(store @ (StoreEvent::Row { .. } | StoreEvent::Answered { .. }))
                if !self.needs_store_events =>
            {
                self.state.take_unobserved(event, store)
            }
            _ => self.publish_guarded(event),
        }
    }

    #[inline(never)]
    fn publish_guarded(&mut self, event: &Event) {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| self.publish(event))) {
            self.continue_after(panic, &|judge, rest| {
                judge.notify(rest, EventSource::of(&event.kind), event)
            });
        }
    }

    #[inline(never)]
    fn publish(&mut self, event: &Event) {
        // Pass the event's `EventSource` as a constant, so that the compiler can specialise `publish_from`
        // for each source.
        match EventSource::of(&event.kind) {
            Some(EventSource::Call) => self.publish_from(EventSource::Call, event),
            Some(EventSource::Owner) => self.publish_from(EventSource::Owner, event),
            Some(EventSource::Store) => self.publish_from(EventSource::Store, event),
            Some(EventSource::Tenure) => self.publish_from(EventSource::Tenure, event),
            Some(EventSource::Resource) => self.publish_from(EventSource::Resource, event),
            Some(EventSource::World) => self.publish_from(EventSource::World, event),
            None => {}
        }
    }

    #[inline(always)]
    fn publish_from(&mut self, source: EventSource, event: &Event) {
        if let Some(meter) = &mut self.meter {
            meter.before(event, &self.state);
        }
        self.state.take(event);
        if let Some(meter) = &mut self.meter {
            meter.observe(event, &self.state);
        }
        self.seen.note(event, &self.state);
        match (source, &event.kind) {
            (EventSource::Tenure, _) if self.state.changes().grant.is_some() => {
                self.reported.insert(ServerReport::Holder)
            }
            (EventSource::Store, EventKind::Store(StoreEvent::Log { change, .. })) => {
                self.reported.note(*change);
                if matches!(change, LogChange::Elected { .. }) {
                    self.waits.note_election(&self.state);
                }
            }
            (EventSource::Call | EventSource::Owner, EventKind::Client(client)) => {
                self.waits.note(client, &self.state)
            }
            (EventSource::World, _) if self.state.rules().is_store_hidden => {
                self.active &= !self.findings.give_up_unobserved(self.state.rules())
            }
            _ => {}
        }
        if matches!(source, EventSource::Call | EventSource::Owner | EventSource::World) {
            let longest = &mut self.longest_outage;
            for lock in changed_locks(event, &self.state) {
                self.outages
                    .update(lock, event, &self.state, |outage| *longest = outage.lasted.max(*longest));
            }
        }
        self.notify(self.active, Some(source), event);
    }

    /// Passes an event to its subscribers among the `selected` properties.
    #[inline(always)]
    fn notify(&mut self, selected: u64, source: Option<EventSource>, event: &Event) {
        let Judge { properties, state, findings, .. } = self;
        let Some(source) = source else { return };
        properties.for_each(
            #[inline(always)]
            |index, property| {
                if property.subscribes_to(source, state.roster()) && selected >> index & 1 == 1 {
                    findings.current = index;
                    property.observe(event, state, findings);
                }
            },
        );
        findings.current = Findings::NO_PROPERTY;
    }

    pub fn finish(self, how: EndOfRun, at: Instant) -> Judgement {
        self.finish_measured(how, at).0
    }

    /// Returns the verdicts, and the measurements if they were requested. The caller must fill in the counts
    /// of messages, syncs and jobs, because no event reports them.
    pub fn finish_measured(mut self, how: EndOfRun, at: Instant) -> (Judgement, Option<Measures>) {
        self.close(how, at);
        let measures = self.meter.map(|meter| meter.finish(&self.state, self.waits.ready()));
        let longest_outage =
            self.outages.ongoing(at).map(|it| it.lasted).fold(self.longest_outage, Span::max);
        let judgement = Judgement {
            longest_outage,
            work: self.waits.finish(&self.state),
            quorum: self.state.rules().quorum,
            reported: self.reported,
            seen: self.seen.words(self.state.rules()),
            properties: self.findings.into_reports(),
        };
        (judgement, measures)
    }

    /// Ends the run like [`finish`](Judge::finish), but only returns whether every offered property holds.
    pub fn all_hold_at_end(&mut self, how: EndOfRun, at: Instant) -> bool {
        self.close(how, at);
        self.findings.all_hold()
    }

    fn close(&mut self, how: EndOfRun, at: Instant) {
        self.state.close(at);
        let end = RunEnd { how, at };
        let finish = |Judge { properties, state, findings, reported, .. }: &mut Judge, selected: u64| {
            properties.for_each(
                #[inline(always)]
                |index, property| {
                    if selected >> index & 1 == 1 {
                        findings.current = index;
                        property.finish(&end, state, findings);
                        if !property.applied()
                            || state.rules().is_service && !is_shown_by(*reported, property.name())
                        {
                            findings.overrule(Verdict::NotOffered);
                        }
                    }
                },
            );
        };
        self.guarded(self.active, &finish);
    }

    /// Runs `call` on the properties in the bit mask `selected`, and catches a panic in any of their
    /// checkers. One `catch_unwind` around all of them is much cheaper than one for each.
    fn guarded(&mut self, selected: u64, call: &dyn Fn(&mut Judge, u64)) {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| call(self, selected))) {
            self.continue_after(panic, call);
        }
    }

    /// Recovers from a panic in a property's checker: disables that property, and runs the remaining ones. A
    /// panic outside the checkers is resumed.
    #[cold]
    fn continue_after(&mut self, panic: Box<dyn Any + Send>, call: &dyn Fn(&mut Judge, u64)) {
        let panicked = self.findings.current;
        if panicked == Findings::NO_PROPERTY {
            resume_unwind(panic);
        }
        self.findings.overrule(Verdict::Unclear(UnclearReason::CheckerPanicked(message_of(&*panic))));
        self.findings.current = Findings::NO_PROPERTY;
        self.active &= !(1 << panicked);
        self.guarded(self.active >> panicked << panicked, call);
    }
}

/// Whether the servers of a service have reported enough to break this property.
fn is_shown_by(reported: ServerReports, property: &str) -> bool {
    use ServerReport::{Ack, Applied, Holder, Leader, Log, Recovered, Vote};
    let has = |report| reported.contains(report);
    match property {
        EXCLUSIVE_GRANT => has(Holder),
        ELECTION_SAFETY => has(Leader) || has(Vote) || has(Ack),
        LOG_MATCHING => has(Log),
        LEADER_COMPLETENESS => has(Applied) && (has(Log) || has(Ack)) || has(Ack) && has(Recovered),
        STATE_MACHINE_SAFETY => has(Applied),
        _ => true,
    }
}

fn message_of(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().copied();
    let text = text.or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    text.unwrap_or("no message").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history_builder::{HistoryBuilder, instant};
    use crate::property::{ExclusiveBelief, ExclusiveGrant, Property};
    use fencepost_model::{Assumption, EndReason, Quantity, Standing, property_name};

    struct Panicking {
        at_end: bool,
    }

    impl Property for Panicking {
        fn name(&self) -> &'static str {
            "clumsy"
        }

        fn observe(&mut self, event: &Event, _: &LockState, _: &mut Findings) {
            assert!(self.at_end, "stumbled over event {}", event.n);
        }

        fn finish(&mut self, end: &RunEnd, _: &LockState, _: &mut Findings) {
            panic!("stumbled at {}", end.at.in_seconds());
        }
    }

    /// A panic in one checker must not hide the violations that the others find.
    #[test]
    fn a_property_that_panics_is_unclear_and_the_others_go_on() {
        for (at_end, message) in [(false, "stumbled over event 0"), (true, "stumbled at 2.000s")] {
            let table: Vec<Box<dyn Property>> =
                vec![Box::new(ExclusiveGrant), Box::new(Panicking { at_end }), Box::new(ExclusiveBelief)];
            let history = HistoryBuilder::new().at("1s").granted("a1").granted("b1").believes("a1").at("2s");
            let judged = history.believes("b1").judged_by(EndOfRun::Complete, table);
            let why = UnclearReason::CheckerPanicked(message.to_owned());
            assert_eq!(judged.verdict("clumsy"), &Verdict::Unclear(why));
            assert_eq!(judged.violations(property_name::EXCLUSIVE_GRANT).len(), 1, "before it");
            assert_eq!(judged.violations(property_name::EXCLUSIVE_BELIEF).len(), 1, "after it");
        }
    }

    #[test]
    fn properties_are_reported_in_the_order_of_tables() {
        let judged = HistoryBuilder::new().judged();
        let reported: Vec<_> = judged.judgement.properties.iter().map(|report| report.property).collect();
        let table: Vec<_> = property_name::PROPERTIES.iter().map(|(name, _)| *name).collect();
        assert_eq!(reported, table);
    }

    /// A violation that a broken assumption excuses must not hide a later one that is the lock's fault.
    #[test]
    fn the_first_violation_of_each_standing_is_kept_and_inside_comes_first() {
        let no_eviction = (Assumption::NoEviction, Quantity::Times(0));
        let history = HistoryBuilder::new().claim(property_name::EXCLUSIVE_GRANT, &[&[no_eviction]]);
        let evicted = history.at("1s").granted("a1").gone("a1", EndReason::Evicted).at("2s").granted("b1");
        let again = evicted.gone("b1", EndReason::Evicted).at("3s").granted("c1").promise_ends("a1");
        let judged = again.promise_ends("b1").at("4s").granted("a2").at("5s").granted("b2").judged();
        let kept = judged.violations(property_name::EXCLUSIVE_GRANT);
        let at: Vec<_> = kept.iter().map(|violation| violation.at).collect();
        assert_eq!(at, [instant("4s"), instant("2s")]);
        assert_eq!(kept[0].standing, Standing::Inside);
    }

    #[test]
    fn a_property_that_subscribes_to_the_store_sees_its_rows() {
        let table: Vec<Box<dyn Property>> = vec![Box::new(Panicking { at_end: false })];
        let judged = HistoryBuilder::new().changes_row_by_itself("n1").judged_by(EndOfRun::Complete, table);
        let why = UnclearReason::CheckerPanicked("stumbled over event 0".to_owned());
        assert_eq!(judged.verdict("clumsy"), &Verdict::Unclear(why));
    }
}
