//! Faults: when they fire, what they hit, what they do, and how they end.
//!
//! | file | contents |
//! | --- | --- |
//! | `schedule.rs` | fires and ends the faults of a plan |
//! | `target.rs` | finds the machines that a fault hits, and the sides of a partition |
//! | `operation.rs` | what operators do to servers |
//! | `deployment.rs` | clients with another configuration |
//! | `trigger.rs` | faults that wait for an event |
//! | `point.rs` | faults that wait for a decision point, a place between two actions of the code |
//! | `message.rs` | faults that choose a message |
//! | `effect.rs` | when each kind of fault can begin, what it does, and how it ends |
//! | `hang.rs` | the fault that stops a single task |
//! | `place.rs` | lists the places in a run where a fault could be injected |

mod deployment;
mod effect;
mod hang;
mod message;
mod operation;
mod place;
mod point;
mod schedule;
mod target;
mod trigger;

pub use operation::WriteBlock;
pub use place::{FaultPlace, FaultPlaceKind};
pub use schedule::FaultOutcome;

use crate::network::Partition;
use crate::topology::Outline;
use fencepost_model::{Fault, Instant, MachineId, Plan, ProcessId};
use message::MessageFault;
use point::PointFaults;

/// The faults of a run.
#[derive(Default)]
pub(crate) struct Faults {
    /// The state of each fault, in the order of the plan.
    states: Vec<FaultState>,
    /// Faults that wait for an event, each with the number of occurrences left until it fires.
    triggered: Vec<(u32, u32)>,
    /// Faults that must fire before the currently running code continues.
    due: Vec<u32>,
    /// Faults that are due, but wait for somebody to hold the lock.
    awaiting_holder: Vec<u32>,
    /// `cancel` faults that are due, but wait until their target has a pending acquire.
    awaiting_acquire: Vec<u32>,
    points: PointFaults,
    messages: Vec<MessageFault>,
    /// The second kind of the message that a real program is sending, such as `release`.
    pub kind_of_command: Option<&'static str>,
    hangs: Vec<hang::Hang>,
    pub operations: operation::Operations,
    /// The places in the run so far where a fault could be injected; `None` unless the run was asked to list
    /// them.
    places: Option<Vec<FaultPlace>>,
    /// Whether `places` gets more than the requests of clients.
    lists_all_places: bool,
}

struct FaultState {
    outcome: FaultOutcome,
    /// The machines that the fault affects, while it lasts.
    hit: Vec<MachineId>,
    /// The partition of a `flap` fault, in the turns in which messages pass.
    lifted: Option<Partition>,
    /// When the fault ends, if that is known.
    until: Instant,
    /// The process whose event or decision point has set the fault off.
    origin: Option<ProcessId>,
}

impl Faults {
    pub fn begin(&mut self, lists_places: bool, outline: Option<Outline>) {
        self.lists_all_places = lists_places && outline != Some(Outline::Requests);
        self.places = lists_places.then(Vec::new);
    }

    pub fn clear(&mut self) {
        self.states.clear();
        self.hangs.clear();
        self.operations = operation::Operations::default();
        self.places = None;
        self.stop_waiting();
    }

    /// Drops all faults that have not fired yet.
    fn stop_waiting(&mut self) {
        let Faults {
            states: _,
            triggered,
            due,
            awaiting_holder,
            awaiting_acquire,
            points,
            messages,
            places: _,
            hangs: _,
            operations: _,
            kind_of_command: _,
            lists_all_places: _,
        } = self;
        triggered.clear();
        due.clear();
        awaiting_holder.clear();
        awaiting_acquire.clear();
        points.clear();
        messages.clear();
    }

    /// Whether any fault has to fire before the running code goes on.
    #[inline]
    pub fn are_due(&self) -> bool {
        !self.due.is_empty()
    }

    pub fn has_fired(&self) -> bool {
        self.states.iter().any(|state| matches!(state.outcome, FaultOutcome::Fired { .. }))
    }

    /// Removes and returns the outcomes of all faults, in the order of the plan. Called when the
    /// run is over.
    pub fn take_outcomes(&mut self) -> Vec<FaultOutcome> {
        self.states.drain(..).map(|state| state.outcome).collect()
    }

    pub fn take_places(&mut self) -> Vec<FaultPlace> {
        self.places.take().unwrap_or_default()
    }

    /// The faults that are currently active on this machine, in plan order.
    fn active<'a>(&'a self, plan: &'a Plan, machine: MachineId) -> impl Iterator<Item = &'a Fault> {
        let hits = move |(state, _): &(&FaultState, _)| state.hit.contains(&machine);
        self.states.iter().zip(&plan.faults).filter(hits).map(|(_, fault)| &fault.what)
    }

    /// Counts the suspensions of the machine that are in force.
    pub fn suspensions(&self, plan: &Plan, machine: MachineId) -> u32 {
        self.active(plan, machine).filter(|what| matches!(what, Fault::Suspend { .. })).count() as u32
    }

    /// Ends the pause faults of a process that has died, so that they do not affect it after a restart.
    pub fn forget_pauses(&mut self, plan: &Plan, machine: MachineId) {
        for (state, fault) in self.states.iter_mut().zip(&plan.faults) {
            if matches!(fault.what, Fault::Pause { .. }) {
                state.hit.retain(|hit| *hit != machine);
            }
        }
    }
}
