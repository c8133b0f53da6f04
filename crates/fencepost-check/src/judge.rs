//! Runs the properties over the events of a run.

use crate::measure::{Measures, Meter};
use crate::property::{EventSource, Property, RunEnd, built_in_properties};
use crate::sometimes::MetConditions;
use crate::{Findings, LockState, Rules};
use fencepost_model::{Cast, EndOfRun, Event, Instant, Judgement, PropertyReport, UnclearReason, Verdict};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// Judges one run, event by event.
pub struct Judge {
    state: LockState,
    seats: Vec<PropertyState>,
    /// For each event source, the properties that look at its events.
    hearers: [PropertySet; EventSource::ALL.len()],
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

const SEATS: usize = u64::BITS as usize;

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
        assert!(properties.len() <= SEATS, "a table seats {SEATS} properties");
        let rules = rules.into();
        let seats = properties.into_iter().map(|property| PropertyState::new(property, &rules, &cast));
        let seats: Vec<PropertyState> = seats.collect();
        let hearers = EventSource::ALL.map(|source| {
            PropertySet::of(&seats, |seat| seat.judges() && seat.property.subscribes_to(source, &cast))
        });
        Judge {
            state: LockState::new(cast, rules),
            seats,
            hearers,
            seen: MetConditions::default(),
            meter: None,
        }
    }

    /// Makes the judge also collect measurements, such as how long acquires take.
    pub fn with_measures(mut self) -> Judge {
        self.meter = Some(Meter::new(self.state.cast()));
        self
    }

    /// Processes the next event. Events must be passed in order.
    pub fn observe(&mut self, event: &Event) {
        let Some(source) = EventSource::of(&event.kind) else { return };
        if let Some(meter) = &mut self.meter {
            meter.before(event, &self.state);
        }
        self.state.take(event);
        if let Some(meter) = &mut self.meter {
            meter.observe(event, &self.state);
        }
        self.seen.note(event, &self.state);
        let hearers = self.hearers[source as usize];
        if !hearers.is_empty() {
            self.ask(hearers, |property, state, findings| property.observe(event, state, findings));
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
        let judging = PropertySet::of(&self.seats, PropertyState::judges);
        self.ask(judging, |property, state, findings| property.finish(&end, state, findings));
        let measures = self.meter.map(|meter| meter.finish(&self.state));
        let judgement = Judgement {
            seen: self.seen.words(self.state.rules()),
            properties: self.seats.into_iter().map(PropertyState::into_report).collect(),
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
        let Judge { state, seats, .. } = self;
        let mut running = 0;
        while !places.is_empty() {
            let round = catch_unwind(AssertUnwindSafe(|| {
                while let Some(place) = places.take_first() {
                    let seat = &mut seats[place];
                    if seat.judges() {
                        running = place;
                        question(&mut *seat.property, state, &mut seat.findings);
                    }
                }
            }));
            if let Err(panic) = round {
                seats[running].state = State::Panicked(message_of(&*panic));
            }
        }
    }
}

impl PropertySet {
    fn of(seats: &[PropertyState], is_there: impl Fn(&PropertyState) -> bool) -> PropertySet {
        let bit = |(place, seat)| u64::from(is_there(seat)) << place;
        PropertySet(seats.iter().enumerate().map(bit).sum())
    }

    const fn is_empty(self) -> bool {
        self.0 == 0
    }

    fn take_first(&mut self) -> Option<usize> {
        if self.is_empty() {
            return None;
        }
        let place = self.0.trailing_zeros() as usize;
        self.0 &= self.0 - 1;
        Some(place)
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

    /// An excused violation must not hide a later one inside the claims.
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
