//! Lists the places in a run where a fault could be injected. The search for failing plans uses this list: it
//! adds a fault at one of the places and runs the plan again.

use super::point::AtPoint;
use crate::world::{ScheduledStep, WorldState};
use fencepost_model::{Digest, Fault, Instant, OwnerId, PointKind, ProcessId, ProcessRole, Span};
use std::hash::Hash;

/// A place in a run where a fault could be injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultPlace {
    pub at: Instant,
    /// The iteration of the simulator's main loop in which this place occurs, from 1; 0 before the loop
    /// starts.
    pub step: u64,
    pub what: FaultPlaceKind,
    /// A digest of the simulation's state at this place. [`FaultPlace::state`] says what it covers.
    state: u64,
}

/// The kind of place at which a fault can be injected.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum FaultPlaceKind {
    /// A point between two actions of the code, such as just before a clock read. Faults select it by kind,
    /// message and process.
    Point {
        kind: PointKind,
        process: ProcessId,
        /// The owner whose operation reached this injection point, if any.
        owner: Option<OwnerId>,
        /// The name of the message that is sent or received at this injection point, if any.
        message: Option<String>,
    },
    /// The sending of a message. Faults select it by the message's name, sender and receiver.
    Sent {
        label: &'static str,
        source: ProcessId,
        target: ProcessId,
        /// Whether the message is a datagram, which may arrive twice. Otherwise it is part of a
        /// stream.
        is_datagram: bool,
        /// The time until the receiver's next timer is due; `None` if the receiver has none.
        next_timer: Option<Span>,
        /// When the message arrives if nothing stops it on the way; `None` if it is already held
        /// back or lost.
        arrives: Option<Instant>,
    },
}

impl FaultPlace {
    /// A digest of everything that decides how the run continues from here and how it is judged.
    /// This includes the earlier inputs of all processes, all events, the queue, links, disks,
    /// clocks, and the remaining effects of faults. Two runs with equal digests continue in the
    /// same way, whichever faults led there.
    ///
    /// The numbers of faults are not included, because no checker looks at them. Different states
    /// have the same digest with a probability of 2^-64. The digest is 0 unless
    /// [`FaultPlaceListing::WithStates`](crate::FaultPlaceListing::WithStates) was chosen.
    pub fn state(&self) -> u64 {
        self.state
    }
}

impl WorldState {
    /// Records the sending of a message as a place where a fault could be injected.
    #[inline]
    pub fn list_sending(
        &mut self,
        source: ProcessId,
        target: ProcessId,
        label: &'static str,
        is_datagram: bool,
    ) {
        let is_wanted = || self.faults.lists_all_places || self.machines[source].role == ProcessRole::Client;
        if self.faults.places.is_some() && !self.in_tail && is_wanted() {
            let next_timer = self.next_timer_of(target);
            let arrives = None;
            self.list_place(FaultPlaceKind::Sent { label, source, target, is_datagram, next_timer, arrives });
        }
    }

    /// Adds a message's arrival time to the fault injection place that was just recorded for its sending.
    #[inline]
    pub fn list_arrival(&mut self, at: Instant) {
        if let Some(FaultPlaceKind::Sent { arrives, .. }) =
            self.faults.places.as_mut().and_then(|places| places.last_mut()).map(|place| &mut place.what)
        {
            arrives.get_or_insert(at);
        }
    }

    /// Adds a client's clock reading to the digest of the simulation's state, because the client's next
    /// actions may depend on it.
    #[inline]
    pub fn note_reading(&mut self, process: ProcessId, reading: &impl Hash) {
        if self.observer.log.digests_states() {
            self.observer.log.note_input(&(process, reading));
        }
    }

    /// Records a place where a fault could be injected.
    pub(super) fn list_place(&mut self, what: FaultPlaceKind) {
        let is_client = |process: ProcessId| self.machines[process].role == ProcessRole::Client;
        let involves_client = match what {
            FaultPlaceKind::Point { process, owner, .. } => is_client(process) || owner.is_some(),
            FaultPlaceKind::Sent { source, target, .. } => is_client(source) || is_client(target),
        };
        let listed = self.faults.places.as_ref().map_or(0, Vec::len);
        if !self.observer.log.keeps_place(involves_client, listed) {
            return;
        }
        let mut state = 0;
        if self.observer.log.digests_states() {
            // Add the injection point itself to the state digest: two points at the same instant may differ
            // only in how far the code has got.
            self.observer.log.note_input(&what);
            state = self.state();
        }
        let place = FaultPlace { at: self.now, step: self.steps, what, state };
        if let Some(places) = &mut self.faults.places {
            places.push(place);
        }
    }

    fn next_timer_of(&mut self, process: ProcessId) -> Option<Span> {
        let at = self.machines[process].timers.next()?;
        let due = self.machines.clock_of(process).when_mono(at)?;
        Some(due.since(self.now))
    }

    fn state(&self) -> u64 {
        let mut digest = Digest::default();
        digest.fold(self.now.0);
        digest.fold(self.observer.log.inputs());
        for (at, step) in self.queue.in_order() {
            digest.fold(at.0);
            match step {
                ScheduledStep::Fire(fault) | ScheduledStep::Heal(fault) => {
                    digest.fold(u64::from(matches!(step, ScheduledStep::Fire(_))));
                    self.fault(*fault).hash(&mut digest);
                }
                other => other.hash(&mut digest),
            }
        }
        for machine in self.machines.all() {
            (&machine.clock, machine.ppm(), machine.powered).hash(&mut digest);
            machine.disk.fold_into(&mut digest);
        }
        for (_, process) in self.machines.processes() {
            let flags = (process.alive, process.has_panicked, process.starts_at_wake, process.stopped);
            (process.incarnation, flags, process.wakeups, &process.waiting).hash(&mut digest);
        }
        (&self.clients.ready, &self.notifications).hash(&mut digest);
        self.network.fold_into(&mut digest, |fault| self.fault(fault));
        self.fold_faults(&mut digest);
        digest.value()
    }

    fn fault(&self, fault: u32) -> &Fault {
        &self.plan.faults[fault as usize].what
    }

    /// Adds the remaining effects of active faults to the digest, ignoring their indices in the plan.
    fn fold_faults(&self, digest: &mut Digest) {
        self.faults.hangs.hash(digest);
        for AtPoint { fault, left, .. } in self.faults.points.iter() {
            (&self.plan.faults[*fault as usize].place, left).hash(digest);
            self.fault(*fault).hash(digest);
        }
        for (fault, left) in &self.faults.triggered {
            (&self.plan.faults[*fault as usize].place, left).hash(digest);
            self.fault(*fault).hash(digest);
        }
        for waiting in &self.faults.messages {
            (&waiting.kind, waiting.left, waiting.client, waiting.effect).hash(digest);
        }
        for fault in self.faults.awaiting_holder.iter().chain(&self.faults.awaiting_acquire) {
            self.fault(*fault).hash(digest);
        }
        for (index, state) in self.faults.states.iter().enumerate() {
            if !state.hit.is_empty() {
                (&state.hit, state.until).hash(digest);
                self.fault(index as u32).hash(digest);
            }
        }
    }
}
