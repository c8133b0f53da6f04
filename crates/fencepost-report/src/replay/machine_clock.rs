//! Reconstructs the clocks of a machine from the events of a run.

use fencepost_model::{Event, EventKind, Instant, MachineId, Roster, WorldEvent};
use fencepost_sim::{EPOCH, MachineClock};

pub(super) struct ReplayedClock {
    machine: MachineId,
    clock: MachineClock,
    has_power: bool,
    /// The current rate error in parts per million.
    pub ppm: i32,
    pub is_suspended: bool,
}

impl ReplayedClock {
    pub fn new(roster: &Roster, machine: MachineId) -> ReplayedClock {
        let entry = &roster.machines[machine.index()];
        let clock = MachineClock::new(0, entry.wall_offset, entry.ppm);
        ReplayedClock { machine, clock, has_power: true, ppm: entry.ppm, is_suspended: false }
    }

    /// Applies the next event of the run. Returns whether it changed a clock of this machine.
    pub fn apply(&mut self, roster: &Roster, event: &Event) -> bool {
        let EventKind::World(world) = &event.kind else { return false };
        match *world {
            WorldEvent::Stepped { machine, by } if machine == self.machine => self.clock.step(by),
            WorldEvent::RateChanged { machine, ppm } if machine == self.machine => {
                self.ppm = ppm;
                self.clock.set_rate(event.at, ppm);
            }
            WorldEvent::Suspended { machine } if machine == self.machine => {
                self.is_suspended = true;
                self.clock.suspend(event.at);
            }
            WorldEvent::Woken { machine } if machine == self.machine => {
                self.is_suspended = false;
                self.clock.wake(event.at);
            }
            WorldEvent::PowerLost { machine } if machine == self.machine => self.has_power = false,
            WorldEvent::Started { process, .. }
                if !self.has_power && roster.machine_of(process) == self.machine =>
            {
                (self.has_power, self.is_suspended) = (true, false);
                self.clock.reboot(event.at);
            }
            _ => return false,
        }
        true
    }

    /// The readings of the wall clock and the monotonic clock, in nanoseconds since the start of the run.
    pub fn readings(&self, at: Instant) -> (i64, i64) {
        (self.clock.wall(at).0 - EPOCH, i64::try_from(self.clock.mono(at).0).unwrap_or(i64::MAX))
    }
}
