//! Tracks whether each owner believes that it holds a lock, is stopped, or is dead.

use super::focus::Focus;
use super::recorded_run::RecordedRun;
use fencepost_model::{Event, EventKind, MachineId, OwnerId, ProcessId, WorldEvent};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LaneState {
    believes: bool,
    /// The number of pauses and suspensions that currently stop this owner. It runs only at zero.
    stops: u32,
    dead: bool,
}

const DEAD: LaneState = LaneState { believes: false, stops: 0, dead: true };

impl LaneState {
    /// The symbol in the owner's column for its current state: dead, stopped, holding the lock, or idle.
    pub fn glyph(self) -> char {
        match (self.dead, self.stops > 0, self.believes) {
            (true, ..) => '×',
            (_, true, _) => '┊',
            (_, _, true) => '│',
            _ => ' ',
        }
    }

    pub fn is_stopped(self) -> bool {
        self.stops > 0
    }
}

pub(super) struct LaneStates<'a> {
    run: RecordedRun<'a>,
    focus: &'a Focus,
    every_event: bool,
    states: Vec<LaneState>,
}

impl<'a> LaneStates<'a> {
    /// Starts with every owner running and holding no lock.
    pub fn new(run: RecordedRun<'a>, focus: &'a Focus, every_event: bool) -> LaneStates<'a> {
        LaneStates { run, focus, every_event, states: vec![LaneState::default(); focus.owners.len()] }
    }

    pub fn all(&self) -> &[LaneState] {
        &self.states
    }

    /// Updates the owners' states with an event. Ignores holdings of the lock that the diagram does not show.
    pub fn step(&mut self, index: usize, event: &Event) {
        let Focus { timeline, tenures, owners, .. } = self.focus;
        let is_drawn = |tenure| self.every_event || tenures.contains(&tenure);
        match &event.kind {
            EventKind::Client(_) if event.kind.tenure().is_some_and(is_drawn) => {
                for (owner, state) in owners.iter().zip(&mut self.states) {
                    state.believes =
                        timeline.believed_at(index).any(|it| it.owner == *owner && is_drawn(it.tenure));
                }
            }
            EventKind::World(world) => self.step_world(world),
            _ => {}
        }
    }

    fn step_world(&mut self, event: &WorldEvent) {
        let roster = self.run.roster;
        let of = |process: ProcessId| move |owner: OwnerId| roster.process_of(owner) == process;
        let on =
            |machine: MachineId| move |owner: OwnerId| roster.machine_of(roster.process_of(owner)) == machine;
        let stop = |state: &mut LaneState| state.stops += 1;
        let go_on = |state: &mut LaneState| state.stops = state.stops.saturating_sub(1);
        match event {
            WorldEvent::Paused { process } => self.each(of(*process), stop),
            WorldEvent::Resumed { process } => self.each(of(*process), go_on),
            WorldEvent::Suspended { machine } => self.each(on(*machine), stop),
            WorldEvent::Woken { machine } => self.each(on(*machine), go_on),
            WorldEvent::PowerLost { machine } => self.each(on(*machine), |state| *state = DEAD),
            WorldEvent::Killed { process } => self.each(of(*process), |state| *state = DEAD),
            WorldEvent::Started { process, .. } => self.each(of(*process), |state| state.dead = false),
            _ => {}
        }
    }

    fn each(&mut self, whose: impl Fn(OwnerId) -> bool, change: impl Fn(&mut LaneState)) {
        let theirs = self.focus.owners.iter().zip(&mut self.states).filter(|(owner, _)| whose(**owner));
        theirs.for_each(|(_, state)| change(state));
    }
}
