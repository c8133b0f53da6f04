//! The observer has a global view that no simulated process has. It numbers all events, and turns
//! changes of rows and returns of calls into the events of grants and beliefs. It also emits an event when a
//! lease runs out or an owner's deadline passes.
//!
//! The observer's timers consume no random values, steps or sequence numbers, so observing does not change
//! the run.

mod behaviour;
mod event_digest;
mod event_log;
mod news;
mod tenures;
mod trigger;

pub(crate) use event_log::EventLog;
pub use event_log::{BranchResult, FaultPlaceListing, OUTLINE_LIMIT};
pub(crate) use tenures::Tenures;

use crate::exchange::Requester;
use crate::machine::Machines;
use crate::projection::{Projection, TenureChange};
use fencepost_check::{NodeRoles, Rules};
use fencepost_model::{
    BeliefEnd, ClientEvent, EndReason, Event, EventKind, Instant, LogChange, Mono, OwnerId, Plan, ProcessId,
    Roster, Span, StoreEvent, TenureEvent, TenureId, TriggerEvent,
};
use std::collections::BTreeMap;
use tenures::{ObserverTimer, Reading};
use trigger::trigger_of;

/// An event that can trigger a fault, and the owner that it concerns, if any.
pub(crate) type Triggered = (TriggerEvent, Option<OwnerId>);

/// The current time and the machines' clocks. The observer learns everything else from events.
#[derive(Clone, Copy)]
pub(crate) struct Moment<'a> {
    pub now: Instant,
    pub machines: &'a Machines,
}

pub(crate) struct Observer {
    pub log: EventLog,
    pub tenures: Tenures,
    projection: Box<dyn Projection>,
    /// The reasons that legitimately end a grant early. Its expiry is then no longer reported.
    rightful_ends: &'static [EndReason],
    obeys_deadline: bool,
    changes: Vec<TenureChange>,
    /// Whether any fault waits for an event.
    collects_triggers: bool,
    /// The events that may trigger a fault, collected since the last call of [`Observer::take_triggers`].
    triggers: Vec<Triggered>,
    /// The server that was elected or promoted last.
    pub leader: Option<ProcessId>,
    /// Client requests, by the ids that servers use for them. See `ServerContext::name_request`.
    named_requests: BTreeMap<(u64, u64), Requester>,
}

/// Whether this is a frequent event that owns no memory, so that calling its destructor can be skipped.
#[inline(always)]
fn is_plain_data(event: &EventKind) -> bool {
    use ClientEvent::{BeliefEnded, Invoked, Returned};
    matches!(
        event,
        EventKind::Tenure(_)
            | EventKind::Store(StoreEvent::Answered { .. })
            | EventKind::Client(Invoked { .. } | Returned { .. } | BeliefEnded { .. })
    )
}

impl Observer {
    /// Creates the observer of a run. `tenures` is reused from an earlier run, to save allocations.
    pub fn new(
        mut tenures: Tenures,
        log: EventLog,
        projection: Box<dyn Projection>,
        rules: &Rules,
        roster: &Roster,
        plan: &Plan,
    ) -> Observer {
        tenures.begin(roster.owners.len(), NodeRoles::of(rules));
        Observer {
            log,
            tenures,
            projection,
            rightful_ends: rules.rightful_ends,
            obeys_deadline: plan.workload.obeys_deadline,
            changes: Vec::new(),
            collects_triggers: false,
            triggers: Vec::new(),
            leader: None,
            named_requests: BTreeMap::new(),
        }
    }

    /// Stops deriving grants from the changes of the store, because an operation has made them meaningless.
    pub fn hide_store(&mut self) {
        self.projection = Box::new(crate::projection::NoProjection);
        self.tenures.forget_grants();
    }

    pub fn collect_triggers(&mut self, collects: bool) {
        self.collects_triggers = collects;
    }

    #[inline]
    pub fn has_triggers(&self) -> bool {
        !self.triggers.is_empty()
    }

    pub fn take_triggers(&mut self) -> Vec<Triggered> {
        std::mem::take(&mut self.triggers)
    }

    pub fn name_request(&mut self, name: (u64, u64), request: Requester) {
        self.named_requests.entry(name).or_insert(request);
    }

    pub fn request_named(&self, name: (u64, u64)) -> Option<Requester> {
        self.named_requests.get(&name).copied()
    }

    /// Numbers and logs an event; store events use `emit_store` instead. Inlined, so that the large event is
    /// built in place.
    #[inline(always)]
    pub fn emit(&mut self, moment: Moment<'_>, kind: EventKind) {
        let event = Event { n: self.log.next_number(), at: moment.now, kind };
        let is_plain = is_plain_data(&event.kind);
        self.log.publish(&event);
        if self.collects_triggers {
            self.note_trigger(&event.kind);
        }
        if is_plain {
            std::mem::forget(event);
        }
    }

    /// Numbers and logs a store's event, followed by the grants, extensions and releases that it implies.
    #[inline(always)]
    pub fn emit_store(&mut self, moment: Moment<'_>, event: StoreEvent) {
        match event {
            StoreEvent::Promoted { node } => {
                self.tenures.roles.promote(node);
                self.leader = Some(node);
            }
            StoreEvent::Log { node, change: LogChange::Elected { .. } } => self.leader = Some(node),
            _ => {}
        }
        let event = Event { n: self.log.next_number(), at: moment.now, kind: EventKind::Store(event) };
        let is_plain = is_plain_data(&event.kind);
        if let EventKind::Store(event) = &event.kind {
            let wall = move |node| moment.machines.clock_of(node).wall(moment.now);
            self.projection.project(event, &wall, &mut self.changes);
        }
        self.log.publish(&event);
        if !self.changes.is_empty() {
            self.report_changes(moment);
        }
        if self.collects_triggers {
            self.note_trigger(&event.kind);
        }
        if is_plain {
            std::mem::forget(event);
        } else if let EventKind::Store(StoreEvent::Row { key, .. }) = event.kind {
            // The key is all that a row owns, and its destructor is cheaper than that of any event.
            drop(key);
        }
    }

    #[cold]
    fn note_trigger(&mut self, kind: &EventKind) {
        if let Some(trigger) = trigger_of(kind, &self.tenures) {
            self.triggers.push(trigger);
        }
    }

    #[inline(never)]
    fn report_changes(&mut self, moment: Moment<'_>) {
        for index in 0..self.changes.len() {
            self.tenure_changed(moment, self.changes[index], self.projection.entry_of_change(index));
        }
        self.changes.clear();
    }

    pub fn tenure_changed(&mut self, moment: Moment<'_>, change: TenureChange, entry: Option<u64>) {
        let event = match change {
            TenureChange::Granted { node, created_by, lock, slot, mode, promised, token } => {
                let state = entry.unwrap_or_else(|| self.projection.state(node, created_by));
                let tenure = self.tenures.tenure_created(created_by, node, state);
                self.promise(moment, tenure, node, promised);
                TenureEvent::Granted { tenure, node, tag: created_by, lock, slot, mode, promised, token }
            }
            TenureChange::Waits { node, created_by: tag, lock } => TenureEvent::Waits { tag, lock, node },
            TenureChange::WaitsNoMore { node, created_by: tag, lock } => {
                TenureEvent::WaitsNoMore { tag, lock, node }
            }
            TenureChange::Extended { node, created_by, promised } => {
                let tenure = self.tenures.tenure_stored(created_by, node, entry);
                self.promise(moment, tenure, node, promised);
                TenureEvent::Extended { tenure, node, promised }
            }
            TenureChange::Gone { node, created_by, reason } => {
                let tenure = self.tenures.tenure_stored(created_by, node, entry);
                let may_trigger = self.collects_triggers && reason == EndReason::Expired;
                let leases = may_trigger.then(|| self.tenures.running_leases(tenure));
                self.tenures.gone(tenure, node, self.rightful_ends.contains(&reason));
                if leases.is_some_and(|before| self.tenures.running_leases(tenure) < before) {
                    self.triggers.push((TriggerEvent::Expired, Some(self.tenures.owner_of(tenure))));
                }
                TenureEvent::Gone { tenure, node, reason }
            }
        };
        self.emit(moment, EventKind::Tenure(event));
    }

    fn promise(&mut self, moment: Moment<'_>, tenure: TenureId, node: ProcessId, promised: Option<Span>) {
        let oscillator = moment.machines.clock_of(node).oscillator(moment.now);
        let until = promised.map(|span| oscillator.saturating_add(span.0));
        if let Some(timer) = self.tenures.promised(tenure, node, until) {
            self.schedule(moment, timer);
        }
    }

    /// Schedules a lease or deadline timer for when its machine's clock reaches the due time. Ignores stale
    /// timers.
    #[inline(always)]
    fn schedule(&mut self, moment: Moment<'_>, timer: ObserverTimer) {
        let Some((machine, reading)) = self.tenures.reading(timer) else { return };
        let clock = &moment.machines[machine].clock;
        let due = match reading {
            Reading::Oscillator(reading) => Some(clock.when_oscillator(reading)),
            Reading::Mono(reading) => clock.when_mono(reading),
        };
        // On a suspended machine, park the timer at `Instant::NEVER`. It is rescheduled when the machine
        // wakes up.
        self.tenures.arm(due.map_or(Instant::NEVER, |due| due.max(moment.now)), timer);
    }

    /// Schedules all timers again, because a clock has changed.
    pub fn clock_changed(&mut self, moment: Moment<'_>) {
        for timer in self.tenures.take_timers() {
            self.schedule(moment, timer);
        }
    }

    /// When the next timer is due. Its lease may have been renewed or released since it was set.
    #[inline]
    pub fn next_at(&self) -> Instant {
        self.tenures.next_at()
    }

    /// Fires the next timer, reporting an expired lease or deadline. Returns its time; `None` if the timer
    /// was stale.
    pub fn expire_next(&mut self, machines: &Machines) -> Option<Instant> {
        let (now, timer) = self.tenures.pop()?;
        self.tenures.reading(timer)?;
        let moment = Moment { now, machines };
        match timer {
            ObserverTimer::Promise { tenure, node, .. } => {
                self.tenures.promise_ran_out(tenure, node);
                self.emit(moment, EventKind::Tenure(TenureEvent::PromiseEnded { tenure, node }));
            }
            ObserverTimer::Deadline { tenure, .. } => self.deadline_reached(moment, tenure),
        }
        Some(now)
    }

    fn deadline_reached(&mut self, moment: Moment<'_>, tenure: TenureId) {
        self.emit(moment, EventKind::Client(ClientEvent::DeadlineReached { tenure }));
        self.tenures.disarm_deadline(tenure);
        if self.obeys_deadline {
            self.end_belief(moment, tenure, BeliefEnd::DeadlinePassed);
        }
    }

    /// Reports that an owner in `process` now thinks that it holds the lock: emits the event `started`, and
    /// sets a timer for the owner's deadline.
    pub fn start_belief(
        &mut self,
        moment: Moment<'_>,
        process: ProcessId,
        tenure: TenureId,
        deadline: Option<Mono>,
        started: ClientEvent,
    ) {
        let timer = self.tenures.start_belief(tenure, process, deadline);
        self.emit(moment, EventKind::Client(started));
        if let Some(timer) = timer {
            self.schedule(moment, timer);
        }
    }

    /// Reports that an owner was told of a later deadline. Ignored if the owner no longer thinks it holds the
    /// lock.
    pub fn extend_belief(&mut self, moment: Moment<'_>, tenure: TenureId, deadline: Option<Mono>) {
        if let Some(timer) = self.tenures.extended(tenure, deadline) {
            self.emit(moment, EventKind::Client(ClientEvent::BeliefExtended { tenure, deadline }));
            if let Some(timer) = timer {
                self.schedule(moment, timer);
            }
        }
    }

    /// Records that an owner no longer thinks it holds the lock. If its process is stopped, this is deferred
    /// until it resumes: code that is stopped mid-poll still runs until it yields, but must not seem to learn
    /// anything during the pause.
    pub fn end_belief(&mut self, moment: Moment<'_>, tenure: TenureId, why: BeliefEnd) {
        let Some(process) = self.tenures.belief(tenure).map(|belief| belief.process) else { return };
        if moment.machines[process].is_stopped() {
            self.tenures.end_belief_on_resume(tenure, why);
        } else {
            self.tenures.end_belief(tenure);
            self.emit(moment, EventKind::Client(ClientEvent::BeliefEnded { tenure, why }));
        }
    }

    /// Applies the `end_belief` calls that were deferred while the process was stopped. This is the first
    /// thing that happens when it resumes.
    pub fn catch_up(&mut self, moment: Moment<'_>, process: ProcessId) {
        for tenure in self.tenures.beliefs_in(process) {
            if let Some(why) = self.tenures.belief(tenure).and_then(|belief| belief.ends_on_resume) {
                self.end_belief(moment, tenure, why);
            }
        }
    }
}
