//! Runs the properties over the events of a run.

use crate::measure::{Measures, Meter};
use crate::property::{EventSource, Property, RunEnd, built_in_properties};
use crate::sometimes::MetConditions;
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    Cast, EndOfRun, Event, EventKind, Instant, Judgement, PropertyReport, StoreEvent, UnclearReason, Verdict,
};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// Judges one run, event by event.
pub struct Judge {
    state: LockState,
    checkers: Vec<PropertyState>,
    /// For each event source, the properties that look at its events.
    subscribers: [PropertySet; EventSource::ALL.len()],
    seen: MetConditions,
    meter: Option<Meter>,
}

struct PropertyState {
    property: Box<dyn Property>,
    findings: Findings,
    state: State,
}

/// A bit set of properties, used to skip those that an event does not concern.
#[derive(Clone, Copy)]
struct PropertySet(u64);

const MAX_PROPERTIES: usize = u64::BITS as usize;

enum State {
    Judging,
    NotOffered,
    Panicked(String),
}

impl Judge {
    /// Creates a judge with all built-in properties.
    pub fn new(cast: Arc<Cast>, rules: impl Into<Arc<Rules>>) -> Judge {
        Judge::with(cast, rules, built_in_properties())
    }

    /// Panics if there are more than 64 properties.
    pub fn with(cast: Arc<Cast>, rules: impl Into<Arc<Rules>>, properties: Vec<Box<dyn Property>>) -> Judge {
        assert!(properties.len() <= MAX_PROPERTIES, "at most {MAX_PROPERTIES} properties can be judged");
        let rules = rules.into();
        let checkers = properties.into_iter().map(|property| PropertyState::new(property, &rules, &cast));
        let checkers: Vec<PropertyState> = checkers.collect();
        let subscribers = EventSource::ALL.map(|source| {
            PropertySet::of(&checkers, |checker| {
                checker.judges() && checker.property.subscribes_to(source, &cast)
            })
        });
        Judge {
            state: LockState::new(cast, rules),
            checkers,
            subscribers,
            seen: MetConditions::default(),
            meter: None,
        }
    }

    /// Makes the judge also collect measurements, such as how long acquires take.
    pub fn with_measures(mut self) -> Judge {
        self.meter = Some(Meter::new(self.state.cast()));
        self
    }

    /// The state of all locks after the last event.
    pub const fn state(&self) -> &LockState {
        &self.state
    }

    /// Processes the next event. Events must be passed in order.
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            // Every request causes these two events, and usually no property subscribes to them.
            EventKind::Store(store @ (StoreEvent::Row { .. } | StoreEvent::Answered { .. }))
                if self.meter.is_none() && self.subscribers[EventSource::Store as usize].is_empty() =>
            {
                self.state.take_unobserved(event, store)
            }
            _ => self.publish(event),
        }
    }

    #[inline(never)]
    fn publish(&mut self, event: &Event) {
        let Some(source) = EventSource::of(&event.kind) else { return };
        if let Some(meter) = &mut self.meter {
            meter.before(event, &self.state);
        }
        self.state.take(event);
        if let Some(meter) = &mut self.meter {
            meter.observe(event, &self.state);
        }
        self.seen.note(event, &self.state);
        let subscribers = self.subscribers[source as usize];
        if !subscribers.is_empty() {
            self.ask(subscribers, |property, state, findings| property.observe(event, state, findings));
        }
    }

    pub fn finish(self, how: EndOfRun, at: Instant) -> Judgement {
        self.finish_measured(how, at).0
    }

    /// Returns the verdicts, and the measurements if they were requested. The caller must fill in the message
    /// and sync counts, because no event reports them.
    pub fn finish_measured(mut self, how: EndOfRun, at: Instant) -> (Judgement, Option<Measures>) {
        self.state.close(at);
        let end = RunEnd { how, at, n: self.state.event() };
        let judging = PropertySet::of(&self.checkers, PropertyState::judges);
        self.ask(judging, |property, state, findings| property.finish(&end, state, findings));
        let measures = self.meter.map(|meter| meter.finish(&self.state));
        let judgement = Judgement {
            seen: self.seen.words(self.state.rules()),
            properties: self.checkers.into_iter().map(PropertyState::into_report).collect(),
        };
        (judgement, measures)
    }

    /// Calls `question` for each selected property. A property that panics is disabled, and the others
    /// continue. One `catch_unwind` around the loop is much cheaper than one per property.
    fn ask(
        &mut self,
        mut places: PropertySet,
        mut question: impl FnMut(&mut dyn Property, &LockState, &mut Findings),
    ) {
        let (state, checkers) = (&self.state, &mut self.checkers[..]);
        while !places.is_empty() {
            let round = catch_unwind(AssertUnwindSafe(|| {
                while let Some(place) = places.first() {
                    let checker = &mut checkers[place];
                    question(&mut *checker.property, state, &mut checker.findings);
                    places.remove_first();
                }
            }));
            if let (Err(panic), Some(place)) = (round, places.first()) {
                places.remove_first();
                self.subscribers.iter_mut().for_each(|set| set.0 &= !(1 << place));
                checkers[place].state = State::Panicked(message_of(&*panic));
            }
        }
    }
}

impl PropertySet {
    fn of(checkers: &[PropertyState], is_there: impl Fn(&PropertyState) -> bool) -> PropertySet {
        let bit = |(place, checker)| u64::from(is_there(checker)) << place;
        PropertySet(checkers.iter().enumerate().map(bit).sum())
    }

    const fn is_empty(self) -> bool {
        self.0 == 0
    }

    fn first(self) -> Option<usize> {
        (!self.is_empty()).then(|| self.0.trailing_zeros() as usize)
    }

    fn remove_first(&mut self) {
        self.0 &= self.0 - 1;
    }
}

impl PropertyState {
    fn new(property: Box<dyn Property>, rules: &Rules, cast: &Cast) -> PropertyState {
        let state = if property.offered(rules, cast) { State::Judging } else { State::NotOffered };
        PropertyState { findings: Findings::new(property.name()), property, state }
    }

    const fn judges(&self) -> bool {
        matches!(self.state, State::Judging)
    }

    fn into_report(self) -> PropertyReport {
        let verdict = match self.state {
            State::Judging if !self.property.applied() => Verdict::NotOffered,
            State::Judging => self.findings.into_verdict(),
            State::NotOffered => Verdict::NotOffered,
            State::Panicked(message) => Verdict::Unclear(UnclearReason::CheckerPanicked(message)),
        };
        PropertyReport { property: self.property.name(), verdict }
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
    use fencepost_model::{Assumption, EndReason, Quantity, Standing, property_name};

    struct Clumsy {
        at_end: bool,
    }

    impl Property for Clumsy {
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
            let mut table = built_in_properties();
            table.insert(1, Box::new(Clumsy { at_end }));
            let story = HistoryBuilder::new().at("1s").granted("a1").granted("b1").believes("a1").at("2s");
            let judged = story.believes("b1").judged_by(EndOfRun::Complete, table);
            let why = UnclearReason::CheckerPanicked(message.to_owned());
            assert_eq!(judged.verdict("clumsy"), &Verdict::Unclear(why));
            assert_eq!(judged.violations(property_name::EXCLUSIVE_GRANT).len(), 1, "before it");
            assert_eq!(judged.violations(property_name::EXCLUSIVE_BELIEF).len(), 1, "after it");
        }
    }

    #[test]
    fn properties_are_told_in_the_order_of_tables() {
        let judged = HistoryBuilder::new().judged();
        let reported: Vec<_> = judged.judgement.properties.iter().map(|report| report.property).collect();
        let table: Vec<_> = property_name::PROPERTIES.iter().map(|(name, _)| *name).collect();
        assert_eq!(reported, table);
    }

    /// A violation that a broken assumption excuses must not hide a later one that is the lock's fault.
    #[test]
    fn the_first_violation_of_each_standing_is_kept_and_inside_comes_first() {
        let no_eviction = (Assumption::NoEviction, Quantity::Times(0));
        let story = HistoryBuilder::new().claim(property_name::EXCLUSIVE_GRANT, &[&[no_eviction]]);
        let evicted = story.at("1s").granted("a1").gone("a1", EndReason::Evicted).at("2s").granted("b1");
        let again = evicted.gone("b1", EndReason::Evicted).at("3s").granted("c1").promise_ends("a1");
        let judged = again.promise_ends("b1").at("4s").granted("a2").at("5s").granted("b2").judged();
        let kept = judged.violations(property_name::EXCLUSIVE_GRANT);
        let at: Vec<_> = kept.iter().map(|violation| violation.at).collect();
        assert_eq!(at, [instant("4s"), instant("2s")]);
        assert_eq!(kept[0].standing, Standing::Inside);
    }
}
