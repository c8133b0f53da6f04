//! Numbers the events of a run, adds them to its digest, and passes each one to the judge as it
//! occurs. It only keeps a history if the run is recorded for people.

use super::behaviour::Behaviour;
use super::event_digest::EventDigest;
use super::news::News;
use fencepost_check::Judge;
use fencepost_model::{
    Digest, EndOfRun, Event, EventKind, Instant, OwnerId, SimulationRules, Span, TraceEvent, WorldEvent,
};
use std::hash::{Hash, Hasher};

/// Whether a run lists the places where a fault could be injected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FaultPlaceListing {
    #[default]
    Off,
    Listed,
    /// Also records a digest of the simulation's state at each place. The run then takes several times as
    /// long.
    WithStates,
}

/// The result of a branch, identical to that of running its plan from the start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BranchResult {
    /// The digest of the run, for comparison with a run of the same plan from its start; `None` unless the
    /// branch is cross-checked.
    pub digest: Option<u64>,
    pub ended_at: Instant,
    pub fingerprint: u64,
    pub smallest_gap: Option<Span>,
    /// Whether every property holds or is not offered. If not, the plan must be rerun separately to get the
    /// details.
    pub all_hold: bool,
}

/// The number of places after each news that an outline lists for servers.
const PLACES_AFTER_NEWS: u32 = 96;
/// The number of places, and of changes of grants, at which an outline is full.
pub const OUTLINE_LIMIT: usize = 500_000;

pub(crate) struct EventLog {
    judge: Option<Box<Judge>>,
    history: Option<Vec<Event>>,
    digest: EventDigest,
    /// Whether to compute the digest of the run's events. It is only skipped in a run that continues from a
    /// snapshot and is not cross-checked.
    pub needs_digest: bool,
    /// A digest of all events and process inputs, used to recognise equivalent states. It ignores the indices
    /// of faults. Only maintained with `FaultPlaceListing::WithStates`.
    inputs: Digest,
    places: FaultPlaceListing,
    /// A summary of what happened in the run, without times. Only collected for searches that compare runs.
    behaviour: Option<Behaviour>,
    count: u64,
    /// Whether the run is recorded or lists the places where a fault could be injected.
    is_detailed: bool,
    /// `None` unless the run skips idle time or keeps an outline.
    news: Option<News>,
    is_outline: bool,
    places_since_news: u32,
}

impl EventLog {
    /// Keeps a history only if `record` is set. Without a judge, events are only counted and
    /// digested.
    pub fn new(judge: Option<Box<Judge>>, record: bool) -> EventLog {
        EventLog {
            judge,
            history: record.then(Vec::new),
            digest: EventDigest::default(),
            needs_digest: true,
            inputs: Digest::default(),
            places: FaultPlaceListing::Off,
            behaviour: None,
            count: 0,
            is_detailed: record,
            news: None,
            is_outline: false,
            places_since_news: 0,
        }
    }

    pub fn following_news(self, rules: SimulationRules) -> EventLog {
        EventLog { news: Some(News::under(rules)), ..self }
    }

    /// See [`Topology::outlined`](crate::Topology::outlined).
    pub fn outlining(self, rules: SimulationRules) -> EventLog {
        EventLog { history: Some(Vec::new()), is_outline: true, ..self.following_news(rules) }
    }

    pub fn last_news(&self) -> Instant {
        self.news.as_ref().map_or(Instant::NEVER, |news| news.last)
    }

    /// Whether the last news was the renewal of a holder's lock.
    pub fn is_steady(&self) -> bool {
        self.news.as_ref().is_some_and(|news| news.is_steady)
    }

    pub fn steady_renewals(&self) -> u64 {
        self.news.as_ref().map_or(0, |news| news.steady_renewals)
    }

    /// Counts a change as news, although no event shows it.
    pub fn note_news(&mut self, at: Instant) {
        if let Some(news) = &mut self.news {
            news.last = at;
            news.is_steady = false;
        }
    }

    pub fn last_fault(&self) -> Instant {
        self.news.as_ref().map_or(Instant::NEVER, |news| news.last_fault)
    }

    /// The owners that work under a lock. Empty unless the log follows the news.
    pub fn holders(&self) -> &[OwnerId] {
        self.news.as_ref().map_or(&[], |news| &news.holders)
    }

    /// Whether a place is kept, after this many others.
    pub fn keeps_place(&mut self, involves_client: bool, listed: usize) -> bool {
        self.places_since_news = self.places_since_news.saturating_add(1);
        let is_wanted = involves_client || self.places_since_news <= PLACES_AFTER_NEWS;
        !self.is_outline || is_wanted && listed < OUTLINE_LIMIT
    }

    /// If `compares` is set, makes the log also collect a summary of the run, for comparison with other runs.
    pub fn comparing(mut self, compares: bool) -> EventLog {
        self.behaviour = compares.then(Behaviour::default);
        self
    }

    /// Sets whether the run lists the places where a fault could be injected.
    pub fn listing(self, places: FaultPlaceListing) -> EventLog {
        EventLog { places, is_detailed: self.is_detailed || places != FaultPlaceListing::Off, ..self }
    }

    #[inline]
    pub fn next_number(&mut self) -> u64 {
        self.count += 1;
        self.count - 1
    }

    /// Adds an event to the digest, and passes it to the judge.
    #[inline(always)]
    pub fn publish(&mut self, event: &Event) {
        if self.needs_digest {
            self.digest = self.digest.with(event);
        }

        if let Some(judge) = &mut self.judge {
            judge.observe(event);
            if let Some(behaviour) = &mut self.behaviour {
                behaviour.observe(&event.kind, judge.state());
            }
        }
        if self.news.is_some() {
            self.follow_news(event);
        }
        if self.is_detailed && !self.is_outline {
            self.keep_details(event);
        }
    }

    #[inline(never)]
    fn follow_news(&mut self, event: &Event) {
        let is_news = self.news.as_mut().is_some_and(|news| news.observe(event));
        if is_news {
            self.places_since_news = 0;
        }
        if let Some(outline) = self.history.as_mut().filter(|_| self.is_outline) {
            let changes_grant = matches!(event.kind, EventKind::Tenure(_));
            if (is_news || changes_grant) && outline.len() < OUTLINE_LIMIT {
                outline.push(event.clone());
            }
        }
    }

    #[inline]
    pub fn is_detailed(&self) -> bool {
        self.is_detailed
    }

    #[cold]
    fn keep_details(&mut self, event: &Event) {
        if self.digests_states() {
            let names_fault =
                matches!(event.kind, EventKind::World(WorldEvent::Fired { .. } | WorldEvent::Healed { .. }));
            if !names_fault {
                self.inputs.fold(event.at.0);
                event.kind.hash(&mut self.inputs);
            }
        }
        if let Some(history) = &mut self.history {
            history.push(event.clone());
        }
    }

    pub fn lists_places(&self) -> bool {
        self.places != FaultPlaceListing::Off
    }

    #[inline]
    pub fn digests_states(&self) -> bool {
        self.places == FaultPlaceListing::WithStates
    }

    /// Records an event that is only for display. It is not judged or digested and does not renumber other
    /// events, so recording does not change the run.
    #[inline]
    pub fn trace(&mut self, at: Instant, event: impl FnOnce() -> TraceEvent) {
        if self.is_detailed && !self.is_outline {
            self.record_trace(at, event());
        }
    }

    #[cold]
    fn record_trace(&mut self, at: Instant, event: TraceEvent) {
        if let Some(history) = &mut self.history {
            history.push(Event { n: self.count, at, kind: EventKind::Trace(event) });
        }
    }

    /// Adds a word that describes a simulation step to the run's digest. This makes the digest cover messages
    /// too, for which there are no checked events.
    #[inline]
    pub fn fold(&mut self, word: u64) {
        self.digest.fold(word);
        if self.digests_states() {
            self.inputs.fold(word);
        }
    }

    /// Adds a process's input to the digest that identifies equivalent states. The run's main digest is not
    /// affected.
    pub fn note_input(&mut self, input: &impl Hash) {
        input.hash(&mut self.inputs);
    }

    /// The digest of all events and process inputs so far. Only maintained with
    /// `FaultPlaceListing::WithStates`.
    pub fn inputs(&self) -> u64 {
        self.inputs.value()
    }

    /// Judges a finished branch: a run that was continued from a snapshot with one more fault. This is
    /// cheaper than collecting a full result.
    pub fn conclude_branch(&mut self, end: EndOfRun, ended_at: Instant) -> BranchResult {
        let (fingerprint, smallest_gap) = self.behaviour.take().unwrap_or_default().into_parts();
        let all_hold = self.judge.as_mut().is_some_and(|judge| judge.all_hold_at_end(end, ended_at));
        let digest = self.needs_digest.then(|| self.digest.finish());
        BranchResult { digest, ended_at, fingerprint, smallest_gap, all_hold }
    }

    pub fn into_parts(self) -> (Option<Box<Judge>>, Vec<Event>, u64, u64, Option<Behaviour>) {
        (self.judge, self.history.unwrap_or_default(), self.digest.finish(), self.count, self.behaviour)
    }
}
