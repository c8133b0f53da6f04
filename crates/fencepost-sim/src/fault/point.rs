//! Decision points: places between two actions of the code where a fault can be injected.

use super::place::FaultPlaceKind;
use crate::exchange::Wait;
use crate::machine::{TimerAction, machine_of};
use crate::world::WorldState;
use fencepost_model::{Fault, Instant, OwnerId, Placement, Point, PointKind, ProcessId};
use std::rc::Rc;

/// Faults that wait for a decision point.
#[derive(Default)]
pub(super) struct PointFaults {
    faults: Vec<AtPoint>,
    /// A bit mask of the kinds of injection point that faults are waiting for, used to skip all other points
    /// quickly.
    kinds: u8,
}

pub(super) struct AtPoint {
    pub fault: u32,
    kind: PointKind,
    who: Option<NamedTarget>,
    /// The number of matching injection points left until the fault fires.
    pub left: u32,
}

/// The process and the owner that a fault's target name resolves to. Each is `None` if none has that name.
struct NamedTarget {
    process: Option<ProcessId>,
    owner: Option<OwnerId>,
}

impl PointFaults {
    #[inline]
    pub fn wait_for(&self, kind: PointKind) -> bool {
        self.kinds & bit(kind) != 0
    }

    pub fn iter(&self) -> impl Iterator<Item = &AtPoint> {
        self.faults.iter()
    }

    pub fn clear(&mut self) {
        let PointFaults { faults, kinds } = self;
        faults.clear();
        *kinds = 0;
    }

    fn add(&mut self, fault: AtPoint) {
        self.kinds |= bit(fault.kind);
        self.faults.push(fault);
    }

    /// Counts a decision point towards each fault that it matches. Removes and returns the faults that are
    /// now due, in order.
    fn pass(&mut self, is_match: impl Fn(&AtPoint) -> bool) -> Vec<u32> {
        let mut due = Vec::new();
        self.faults.retain_mut(|waiting| {
            if is_match(waiting) {
                waiting.left -= 1;
                if waiting.left == 0 {
                    due.push(waiting.fault);
                }
            }
            waiting.left > 0
        });
        if !due.is_empty() {
            self.kinds = self.faults.iter().fold(0, |kinds, waiting| kinds | bit(waiting.kind));
        }
        due
    }
}

const fn bit(kind: PointKind) -> u8 {
    1 << kind as u8
}

impl NamedTarget {
    /// Whether the fault's target is this process or this owner.
    fn is(&self, process: ProcessId, owner: Option<OwnerId>) -> bool {
        self.process == Some(process) || (owner.is_some() && self.owner == owner)
    }
}

/// Whether a fault's injection point matches this message. A point that names no message matches all.
fn is_about(place: &Placement, message: Option<&str>) -> bool {
    let Placement::AtPoint(Point { message: wanted, .. }) = place else { return false };
    wanted.is_none() || wanted.as_deref() == message
}

impl WorldState {
    /// Whether injection points of this kind must be reported: either a fault waits for one, or the run lists
    /// all places where a fault could be injected.
    #[inline]
    pub fn watches_points(&self, kind: PointKind) -> bool {
        self.faults.points.wait_for(kind) || self.faults.lists_all_places
    }

    /// Arms a fault to fire at an injection point. `passed` is the number of matching points that have
    /// already occurred.
    pub(super) fn await_point(&mut self, fault: u32, point: &Point, passed: u32) {
        let named = |name: &str| NamedTarget {
            process: self
                .roster
                .processes
                .iter()
                .position(|it| *it.name == *name)
                .map(|it| ProcessId(it as u32)),
            owner: self.roster.owners.iter().position(|it| *it.name == *name).map(|it| OwnerId(it as u32)),
        };
        let who = point.who.as_deref().map(named);
        let left = point.nth.max(1) - passed;
        self.faults.points.add(AtPoint { fault, kind: point.kind, who, left });
    }

    /// When the process next runs: now if it is running, otherwise when the faults that stopped it are
    /// expected to end.
    #[inline]
    pub fn resumes_at(&self, process: ProcessId) -> Instant {
        if self.machines[process].stopped == 0 { self.now } else { self.end_of_stops(process) }
    }

    #[cold]
    fn end_of_stops(&self, process: ProcessId) -> Instant {
        let all = self.faults.states.iter().zip(&self.plan.faults);
        let stops =
            all.filter(|(_, fault)| matches!(fault.what, Fault::Pause { .. } | Fault::Suspend { .. }));
        let active = stops.filter(|(state, _)| state.hit.contains(&machine_of(process)));
        active.fold(self.now, |latest, (state, _)| latest.max(state.until))
    }

    /// Handles a decision point. A fault that waits for it fires here, before the code goes on.
    #[inline]
    pub fn point(
        &mut self,
        kind: PointKind,
        process: ProcessId,
        owner: Option<OwnerId>,
        message: Option<&str>,
    ) {
        if self.watches_points(kind) {
            self.point_reached(kind, process, owner, message);
        }
    }

    #[cold]
    fn point_reached(
        &mut self,
        kind: PointKind,
        process: ProcessId,
        owner: Option<OwnerId>,
        message: Option<&str>,
    ) {
        if self.in_tail {
            return;
        }
        if self.faults.lists_all_places {
            self.list_place(FaultPlaceKind::Point {
                kind,
                process,
                owner,
                message: message.map(str::to_owned),
            });
        }
        let plan = &self.plan;
        let due = self.faults.points.pass(|waiting| {
            let is_match =
                waiting.kind == kind && waiting.who.as_ref().is_none_or(|who| who.is(process, owner));
            is_match && is_about(&plan.faults[waiting.fault as usize].place, message)
        });
        for fault in due {
            self.faults.states[fault as usize].origin = Some(process);
            self.fire(fault);
        }
    }

    /// Handles the fault injection point at the end of a sleep. Returns whether the process is stopped there.
    /// If so, the sleep is extended until the process resumes.
    pub fn stops_before_waking(&mut self, process: ProcessId, wait: &Rc<Wait>) -> bool {
        if !self.watches_points(PointKind::Wake) {
            return false;
        }
        self.point(PointKind::Wake, process, None, None);
        let stops = self.machines[process].stopped > 0;
        if stops {
            let now = self.machines.clock_of(process).mono(self.now);
            self.machines[process].timers.push(now, TimerAction::Sleep(wait.clone()));
        }
        stops
    }
}
