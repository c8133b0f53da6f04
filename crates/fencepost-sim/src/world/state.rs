//! The state of the simulated world. Servers and tasks are kept outside, so that they can be given
//! access to it.

use super::budget::BudgetUse;
use super::idle::Idle;
use super::server_reports::Reports;
use super::service_grants::ServiceState;
use super::{Queue, ScheduledStep, WorldBuffers};
use crate::draws::Draws;
use crate::fault::Faults;
use crate::machine::{DeathCause, Machines, TimerAction, WakeUp};
use crate::network::{LinkLatencies, Network};
use crate::observer::{EventLog, Moment, Observer};
use crate::ordinary::StdLibrary;
use crate::owners::Clients;
use crate::packet::Message;
use crate::projection::Projection;
use crate::stated_promises::StatedPromises;
use crate::topology::Topology;
use fencepost_model::{
    BeliefEnd, Call, ClientEvent, DrawPurpose, EventKind, Finding, Instant, LockId, Mode, Mono, OpTag,
    Outcome, OwnerId, Plan, ProcessId, Roster, Slot, Span, StoreEvent, TenureId, TraceEvent,
};
use std::collections::VecDeque;
use std::sync::Arc;

/// A notification for a process: for its server, or for its tasks.
#[derive(Hash)]
pub(crate) enum Notification {
    Died(ProcessId, DeathCause),
    Started(ProcessId),
    /// The process runs again, and receives everything that waited for it.
    Resumed(ProcessId),
    /// A disk sync has completed. Holds the id that the server gave it.
    Synced(ProcessId, u32),
    Evict(ProcessId),
    /// The fault with this index is an operation on these servers.
    Operation(u32, Box<[ProcessId]>),
    /// A message from the kernel of the process's own machine.
    Local(Message),
}

/// The state of a run.
pub(crate) struct WorldState {
    pub plan: Arc<Plan>,
    pub roster: Arc<Roster>,
    pub now: Instant,
    pub queue: Queue,
    pub draws: Draws,
    pub machines: Machines,
    pub clients: Clients,
    pub network: Network,
    pub latencies: LinkLatencies,
    pub faults: Faults,
    pub observer: Observer,
    pub idle: Idle,
    /// Notifications that are due at this instant, in order.
    pub notifications: VecDeque<Notification>,
    pub budget: BudgetUse,
    pub steps: u64,
    pub in_tail: bool,
    /// See [`RunOptions::early_tail`](crate::RunOptions::early_tail).
    pub has_early_tail: bool,
    pub calm_tail_length: Span,
    /// The number of owners that have asked again after the faults.
    pub recovering: u32,
    /// The time that the last of them has for that. The run does not end before, unless all clients are done.
    pub recovery_ends: Instant,
    /// The longest that the lock waits for one answer.
    pub request_timeout: Span,
    pub has_real_programs: bool,
    /// `None` if the code under test is known to read nothing from `std`.
    pub std_library: Option<StdLibrary>,
    pub service: Option<Box<ServiceState>>,
    /// Empty unless the lock is a service.
    pub promises: StatedPromises,
    pub reports: Reports,
    /// The first reason why the run is no true simulation of the code under test.
    pub doubt: Option<String>,
    /// Whether the run ends early, because a real program has failed.
    pub is_abandoned: bool,
    /// When the final fault-free period began, or is planned to begin.
    pub tail_began: Instant,
    /// The counts of delivered messages and completed syncs when the final fault-free period began.
    pub before_tail: Option<(u64, u64)>,
    /// The jobs that have finished before the final fault-free period.
    pub jobs: u64,
    /// The jobs that have finished in that period.
    pub late_jobs: u64,
}

impl WorldState {
    /// Creates the initial state of a run, reusing the allocations of an earlier one.
    pub fn new(
        buffers: WorldBuffers,
        plan: &Arc<Plan>,
        topology: &Topology,
        log: EventLog,
        projection: Box<dyn Projection>,
    ) -> WorldState {
        let WorldBuffers { queue, mut machines, mut clients, mut network, mut faults, tenures } = buffers;
        let roster = &topology.roster;
        machines.begin(roster);
        clients.begin(roster);
        network.begin(roster.processes.len(), plan.tcp_schedule());
        faults.begin(log.lists_places(), topology.outline);
        WorldState {
            now: Instant::START,
            queue,
            draws: Draws::of(plan, topology.origins.clone()),
            machines,
            clients,
            network,
            latencies: LinkLatencies::of(plan),
            faults,
            observer: Observer::new(tenures, log, projection, &topology.rules, roster, plan),
            idle: Idle::of(&topology.rules, plan),
            notifications: VecDeque::new(),
            budget: BudgetUse::of(plan.budget),
            steps: 0,
            in_tail: false,
            has_early_tail: false,
            calm_tail_length: topology.rules.calm_tail_length(),
            recovering: 0,
            recovery_ends: Instant::START,
            request_timeout: topology.rules.request_timeout(),
            has_real_programs: topology.rules.is_real,
            std_library: None,
            service: ServiceState::of(&topology.rules, plan),
            promises: StatedPromises::default(),
            reports: Reports::default(),
            doubt: None,
            is_abandoned: false,
            tail_began: Instant::START + plan.length,
            before_tail: None,
            jobs: 0,
            late_jobs: 0,
            plan: plan.clone(),
            roster: roster.clone(),
        }
    }

    /// Returns the allocations for reuse by another run.
    pub fn into_buffers(self) -> WorldBuffers {
        let WorldState { queue, machines, clients, network, faults, observer, .. } = self;
        WorldBuffers { queue, machines, clients, network, faults, tenures: observer.tenures }
    }

    /// Draws a random number for a process, outside any operation of an owner.
    #[inline(never)]
    pub fn random_of(&mut self, process: ProcessId) -> u64 {
        let (incarnation, n) = self.machines[process].next_draw();
        self.draws.draw(DrawPurpose::Random, self.draws.origins.process(process, incarnation, 1), n)
    }

    // Reporting events.

    /// Calls `report` to emit events, then schedules the faults that those events trigger.
    #[inline(always)]
    pub fn observe<T>(&mut self, report: impl FnOnce(&mut Observer, Moment<'_>) -> T) -> T {
        let result = report(&mut self.observer, Moment { now: self.now, machines: &self.machines });
        self.check_triggers();
        result
    }

    #[inline(always)]
    fn check_triggers(&mut self) {
        if self.observer.has_triggers() {
            self.trigger_observed();
        }
    }

    #[cold]
    fn trigger_observed(&mut self) {
        self.observer.take_triggers().into_iter().for_each(|event| self.trigger_faults(event));
    }

    /// Reports an event to the observer, and schedules the faults that it triggers. Store events use
    /// `emit_store` instead.
    #[inline(always)]
    pub fn emit(&mut self, kind: EventKind) {
        self.observer.emit(Moment { now: self.now, machines: &self.machines }, kind);
        self.check_triggers();
    }

    #[inline(always)]
    pub fn emit_store(&mut self, event: StoreEvent) {
        self.observer.emit_store(Moment { now: self.now, machines: &self.machines }, event);
        self.check_triggers();
    }

    /// Records an event that is only for display, if the run is being recorded.
    #[inline]
    pub fn trace(&mut self, event: impl FnOnce() -> TraceEvent) {
        self.observer.log.trace(self.now, event);
    }

    /// Reports the leases and owners' deadlines that expire up to `until`. Each expiry is reported at its own
    /// instant, before any other step at that instant.
    #[cold]
    pub fn expire_until(&mut self, until: Instant) {
        while self.observer.next_at() <= until && self.observer.next_at() < Instant::NEVER {
            // An expiry that was just reported may have triggered a fault and so queued a step. If that step
            // is due before the next expiry, return to the main loop to run it first.
            if self.queue.next_at().is_some_and(|step| step < self.observer.next_at()) {
                return;
            }
            if let Some(at) = self.observer.expire_next(&self.machines) {
                self.now = at;
                self.trigger_observed();
            }
        }
    }

    /// Reports that an owner's call returned. After a granted acquire the owner thinks it holds the lock; a
    /// successful extend moves its deadline.
    pub fn call_returned(
        &mut self,
        tag: OpTag,
        call: Call,
        lock: LockId,
        mode: Mode,
        outcome: Outcome,
    ) -> Option<TenureId> {
        let owner = &mut self.clients.owners[tag.owner.index()];
        owner.open_call = None;
        if matches!(call, Call::Acquire | Call::Release) {
            owner.failed_at = matches!(outcome, Outcome::Refused { .. } | Outcome::Unknown).then_some(lock);
        }
        let process = owner.process;
        self.emit(EventKind::Client(ClientEvent::Returned { tag, call, lock, outcome }));
        match outcome {
            Outcome::Granted { deadline, token } => {
                let tenure = self.observer.tenures.tenure_won(tag.of_attempt());
                self.note_grant(tenure, token);
                let started =
                    ClientEvent::BeliefStarted { tenure, tag, lock, slot: Slot(0), mode, deadline, token };
                self.observe(|observer, moment| {
                    observer.start_belief(moment, process, tenure, deadline, started);
                });
                self.holder_appeared();
                Some(tenure)
            }
            Outcome::Extended { deadline } => {
                let tenure = self.observer.tenures.tenure_held(tag.of_attempt());
                self.extend_belief(tenure, deadline);
                Some(tenure)
            }
            _ => None,
        }
    }

    /// Reports that an owner was told of a later deadline.
    pub fn extend_belief(&mut self, tenure: TenureId, deadline: Option<Mono>) {
        self.observe(|observer, moment| observer.extend_belief(moment, tenure, deadline));
    }

    pub fn end_belief(&mut self, tenure: TenureId, why: BeliefEnd) {
        self.service.iter_mut().for_each(|service| service.belief_ended(tenure, why));
        self.observe(|observer, moment| observer.end_belief(moment, tenure, why));
    }

    /// Reports misbehaviour, such as a panic, in the code under test. If that code belongs to an owner, the
    /// owner's pending call is no longer expected to return.
    pub fn misbehaved(&mut self, owner: Option<OwnerId>, finding: Finding) {
        if let Some(owner) = owner {
            self.clients.owners[owner.index()].open_call = None;
        }
        self.emit(EventKind::Client(ClientEvent::Misbehaved { owner, finding }));
    }

    /// Makes all verdicts of the run unclear, for this reason.
    #[cold]
    pub fn doubt(&mut self, reason: &str) {
        self.doubt.get_or_insert_with(|| reason.to_owned());
    }

    // Timers.

    #[inline(always)]
    pub fn set_timer(&mut self, process: ProcessId, at: Mono, due: TimerAction) {
        let wake_up = self.machines.set_timer(process, at, due);
        self.schedule(wake_up);
    }

    /// Calls `Server::timer` with 0 as soon as the process runs.
    pub fn wake_program(&mut self, process: ProcessId) {
        if self.machines[process].alive {
            let now = self.machines.clock_of(process).mono(self.now);
            self.set_timer(process, now, TimerAction::Server(0));
        }
    }

    /// Makes sure that the queue has an entry for the earliest timer of the process.
    pub fn schedule_wake_up(&mut self, process: ProcessId) {
        let wake_up = self.machines.next_wake_up(process);
        self.schedule(wake_up);
    }

    #[inline(always)]
    fn schedule(&mut self, wake_up: Option<WakeUp>) {
        if let Some(WakeUp { at, process, epoch }) = wake_up {
            self.queue.push(at.max(self.now), ScheduledStep::Wake { process: process.0, epoch });
        }
    }
}
