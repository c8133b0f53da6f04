//! Tracks whether each owner believes that it holds a lock, is stopped, or is dead.

use super::focus::{Focus, tenure_of};
use super::recorded_run::RecordedRun;
use fencepost_model::{ClientEvent, Event, EventKind, MachineId, OwnerId, ProcessId, WorldEvent};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LaneState {
    believes: bool,
    /// The number of active pauses and suspensions.
    stops: u32,
    dead: bool,
}

const DEAD: LaneState = LaneState { believes: false, stops: 0, dead: true };

impl LaneState {
    /// The symbol that shows the owner's state in rows about other participants.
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
    choice: &'a Focus,
    every_event: bool,
    states: Vec<LaneState>,
}

impl<'a> LaneStates<'a> {
    /// Starts with every owner running and holding no lock.
    pub fn new(run: RecordedRun<'a>, choice: &'a Focus, every_event: bool) -> LaneStates<'a> {
        LaneStates { run, choice, every_event, states: vec![LaneState::default(); choice.owners.len()] }
    }

    pub fn all(&self) -> &[LaneState] {
        &self.states
    }

    /// Updates the owners' states with an event. Ignores holdings of the lock that the diagram does not show.
    pub fn step(&mut self, event: &Event) {
        let is_drawn =
            tenure_of(&event.kind).is_none_or(|t| self.every_event || self.choice.tenures.contains(&t));
        match &event.kind {
            EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) if is_drawn => {
                self.each(|owner| owner == tag.owner, |stand| stand.believes = true);
            }
            EventKind::Client(ClientEvent::BeliefEnded { tenure, .. }) if is_drawn => {
                let whose = self.choice.owner_of(*tenure);
                self.each(|owner| Some(owner) == whose, |stand| stand.believes = false);
            }
            EventKind::World(world) => self.step_world(world),
            _ => {}
        }
    }

    fn step_world(&mut self, event: &WorldEvent) {
        let cast = self.run.cast;
        let of = |process: ProcessId| move |owner: OwnerId| cast.process_of(owner) == process;
        let on =
            |machine: MachineId| move |owner: OwnerId| cast.machine_of(cast.process_of(owner)) == machine;
        let stop = |stand: &mut LaneState| stand.stops += 1;
        let go_on = |stand: &mut LaneState| stand.stops = stand.stops.saturating_sub(1);
        match event {
            WorldEvent::Paused { process } => self.each(of(*process), stop),
            WorldEvent::Resumed { process } => self.each(of(*process), go_on),
            WorldEvent::Suspended { machine } => self.each(on(*machine), stop),
            WorldEvent::Woken { machine } => self.each(on(*machine), go_on),
            WorldEvent::PowerLost { machine } => self.each(on(*machine), |stand| *stand = DEAD),
            WorldEvent::Killed { process } => self.each(of(*process), |stand| *stand = DEAD),
            WorldEvent::Started { process, .. } => self.each(of(*process), |stand| stand.dead = false),
            _ => {}
        }
    }

    fn each(&mut self, whose: impl Fn(OwnerId) -> bool, change: impl Fn(&mut LaneState)) {
        let theirs = self.choice.owners.iter().zip(&mut self.states).filter(|(owner, _)| whose(**owner));
        theirs.for_each(|(_, stand)| change(stand));
    }
}
