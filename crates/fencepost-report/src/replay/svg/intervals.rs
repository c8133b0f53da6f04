//! Collects the intervals to draw: grants, beliefs and outages.

use super::svg_writer::Hatching;
use crate::replay::fault_text;
use crate::replay::focus::Focus;
use crate::replay::lost_grants::is_lost_early;
use crate::replay::mark::Lane;
use crate::replay::recorded_run::RecordedRun;
use fencepost_check::{BeliefPeriod, PromisePeriod};
use fencepost_model::{EventKind, MachineId, ProcessId, ShownAs, Struck, TenureId, WorldEvent};

/// The stopped process or the fault behind an outage. It is used to match the outage's end to its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Process(ProcessId),
    Fault(usize),
}

#[derive(Clone, Debug)]
pub(super) struct Outage {
    pub lane: Lane,
    pub kind: Hatching,
    cause: Cause,
    pub from: usize,
    pub until: Option<usize>,
    pub what: String,
}

/// All grants, beliefs and outages to draw.
#[derive(Default)]
pub(super) struct Intervals {
    /// Each grant with the column in which its bar is drawn. Simultaneous grants get different columns.
    pub promises: Vec<(i64, PromisePeriod)>,
    /// Each belief with the lane of its owner.
    pub beliefs: Vec<(usize, BeliefPeriod)>,
    pub outages: Vec<Outage>,
    /// The largest number of simultaneous grants.
    pub columns: i64,
}

impl Intervals {
    pub fn of(run: &RecordedRun<'_>, focus: &Focus, every_event: bool) -> Intervals {
        let mut intervals = Intervals::default();
        for (index, event) in run.history.iter().enumerate() {
            if let EventKind::World(world) = &event.kind {
                intervals.world(index, world, run, focus);
            }
        }
        let is_drawn = |tenure: &TenureId| every_event || focus.tenures.contains(tenure);
        intervals.place_promises(focus.timeline.promises.iter().filter(|promise| is_drawn(&promise.tenure)));
        let beliefs = focus.timeline.beliefs.iter().filter(|belief| is_drawn(&belief.tenure));
        intervals.beliefs = beliefs.filter_map(|it| Some((focus.position(it.owner)?, it.clone()))).collect();
        intervals.remove_covered_pauses(run);
        intervals
    }

    /// Removes process pauses that only result from suspending the machine, so that the outage is drawn once.
    fn remove_covered_pauses(&mut self, run: &RecordedRun<'_>) {
        let at = |outage: &Outage| run.history[outage.from].at;
        let wider: Vec<(Lane, Hatching, _)> = self.outages.iter().map(|s| (s.lane, s.kind, at(s))).collect();
        self.outages.retain(|outage| {
            let is_covered = wider.contains(&(outage.lane, Hatching::SUSPENDED, at(outage)));
            !(outage.kind == Hatching::PAUSED && is_covered)
        });
    }

    /// Assigns each grant's bar to the first column that is free at its start, so that bars never overlap.
    fn place_promises<'a>(&mut self, promises: impl Iterator<Item = &'a PromisePeriod>) {
        let mut free_from: Vec<usize> = Vec::new();
        for promise in promises {
            let end = if is_lost_early(promise) { promise.ended } else { promise.gone.map(|(gone, _)| gone) };
            let column = free_from.iter().position(|from| *from < promise.from).unwrap_or(free_from.len());
            free_from.resize(free_from.len().max(column + 1), 0);
            free_from[column] = end.unwrap_or(usize::MAX);
            self.promises.push((column as i64, promise.clone()));
        }
        self.columns = free_from.len() as i64;
    }

    fn world(&mut self, index: usize, event: &WorldEvent, run: &RecordedRun<'_>, focus: &Focus) {
        let mut begin = |process: Option<ProcessId>, kind, state: &str| {
            let Some(process) = process else { return };
            for lane in focus.lanes_of(process, run.roster) {
                let (cause, what) =
                    (Cause::Process(process), format!("{} {state}", run.roster.process(process)));
                self.outages.push(Outage { lane, kind, cause, from: index, until: None, what });
            }
        };
        let on = |machine: &MachineId| run.process_on(*machine);
        match event {
            WorldEvent::Paused { process } => begin(Some(*process), Hatching::PAUSED, "is paused"),
            WorldEvent::Suspended { machine } => begin(on(machine), Hatching::SUSPENDED, "is suspended"),
            WorldEvent::Killed { process } => begin(Some(*process), Hatching::DOWN, "is dead"),
            WorldEvent::PowerLost { machine } => begin(on(machine), Hatching::DOWN, "has no power"),
            WorldEvent::Resumed { process } => {
                self.end(index, &[Hatching::PAUSED], Cause::Process(*process));
            }
            WorldEvent::Woken { machine } => on(machine)
                .into_iter()
                .for_each(|process| self.end(index, &[Hatching::SUSPENDED], Cause::Process(process))),
            WorldEvent::Started { process, .. } => {
                let all = [Hatching::DOWN, Hatching::PAUSED, Hatching::SUSPENDED];
                self.end(index, &all, Cause::Process(*process));
            }
            WorldEvent::Fired { fault, struck, .. } => self.cut(index, fault.index(), struck, run, focus),
            WorldEvent::Healed { fault } => {
                self.end(index, &[Hatching::CUT], Cause::Fault(fault.index()));
            }
            WorldEvent::CalmTail => {
                let cut = self.outages.iter_mut();
                let cut = cut.filter(|outage| outage.kind == Hatching::CUT && outage.until.is_none());
                cut.for_each(|outage| outage.until = Some(index));
            }
            _ => {}
        }
    }

    fn end(&mut self, index: usize, kinds: &[Hatching], cause: Cause) {
        let open = self.outages.iter_mut().filter(|outage| outage.until.is_none() && outage.cause == cause);
        open.filter(|outage| kinds.contains(&outage.kind)).for_each(|outage| outage.until = Some(index));
    }

    /// Records a network or disk fault as an outage in the lanes of its target, and of the peer if it has
    /// one.
    fn cut(&mut self, index: usize, fault: usize, struck: &Struck, run: &RecordedRun<'_>, focus: &Focus) {
        let cause = Cause::Fault(fault);
        let fault = &run.faults[fault].what;
        if fault.facts().shown_as != ShownAs::Band {
            return;
        }
        let peers = struck.others.iter().flatten().filter(|_| fault.peer().is_some());
        let lanes = struck.processes.iter().chain(peers).flat_map(|end| focus.lanes_of(*end, run.roster));
        for lane in crate::formatting::distinct(lanes) {
            let (kind, what) = (Hatching::CUT, fault_text::as_struck(fault, struck, run.roster));
            self.outages.push(Outage { lane, kind, cause, from: index, until: None, what });
        }
    }
}
