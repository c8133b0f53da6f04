//! Collects the intervals to draw: grants, beliefs and outages.

use crate::replay::fault_text;
use crate::replay::focus::Focus;
use crate::replay::mark::Lane;
use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{
    BeliefEnd, ClientEvent, EndReason, EventKind, MachineId, NodeId, OwnerId, ProcessId, ProcessRole,
    ShownAs, Target, TenureEvent, TenureId, Token, WorldEvent,
};

/// The period for which one server granted the lock. `usize` fields are indexes into the history.
#[derive(Clone, Debug)]
pub(super) struct Promise {
    pub tenure: TenureId,
    pub node: NodeId,
    pub owner: OwnerId,
    pub token: Option<Token>,
    pub from: usize,
    /// When and why the grant's data disappeared from the store.
    pub gone: Option<(usize, EndReason)>,
    /// The index of the event at which the lease ended.
    pub ended: Option<usize>,
    pub extended: Vec<usize>,
    /// The column of the grant's bar, chosen so that simultaneous grants do not overlap.
    pub column: i64,
}

impl Promise {
    /// Whether the server lost the lock's data while the lease was still valid.
    pub fn is_owed(&self) -> bool {
        let Some((gone, reason)) = self.gone else { return false };
        let lost = matches!(
            reason,
            EndReason::Evicted
                | EndReason::LostInRestart
                | EndReason::LostInFailover
                | EndReason::RolledBack
                | EndReason::RemovedByOther
                | EndReason::Overwritten
        );
        self.ended.map_or(lost, |ended| ended > gone)
    }
}

/// An interval in which a displayed owner believes that it holds the lock.
#[derive(Clone, Debug)]
pub(super) struct Belief {
    pub tenure: TenureId,
    pub lane: usize,
    pub token: Option<Token>,
    pub from: usize,
    pub until: Option<(usize, BeliefEnd)>,
    pub deadline: Option<usize>,
    pub extended: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DisruptionKind {
    Paused,
    Suspended,
    Down,
    /// A fault affects network links or a disk.
    Cut,
}

impl DisruptionKind {
    pub const ALL: [(DisruptionKind, &'static str, &'static str); 4] = [
        (DisruptionKind::Paused, "pause", "paused"),
        (DisruptionKind::Suspended, "suspend", "suspended"),
        (DisruptionKind::Down, "down", "dead or without power"),
        (DisruptionKind::Cut, "cut", "links or disk disturbed"),
    ];

    /// The name of this outage's hatching pattern, and its text in the legend.
    pub fn words(self) -> (&'static str, &'static str) {
        let known = DisruptionKind::ALL.iter().find(|(kind, ..)| *kind == self);
        known.map_or(("pause", ""), |(_, pattern, word)| (*pattern, *word))
    }
}

/// The key that matches the end of an outage to its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Process(ProcessId),
    Fault(usize),
}

#[derive(Clone, Debug)]
pub(super) struct Disruption {
    pub lane: Lane,
    pub kind: DisruptionKind,
    cause: Cause,
    pub from: usize,
    pub until: Option<usize>,
    pub what: String,
}

/// All grants, beliefs and outages to draw.
#[derive(Default)]
pub(super) struct Intervals {
    pub promises: Vec<Promise>,
    pub beliefs: Vec<Belief>,
    pub stops: Vec<Disruption>,
    /// The largest number of simultaneous grants.
    pub columns: i64,
}

impl Intervals {
    pub fn of(run: &RecordedRun<'_>, choice: &Focus, every_event: bool) -> Intervals {
        let mut held = Intervals::default();
        for (index, event) in run.history.iter().enumerate() {
            match &event.kind {
                EventKind::Tenure(tenure) => held.tenure(index, tenure),
                EventKind::Client(client) => held.client(index, client, choice),
                EventKind::World(world) => held.world(index, world, run, choice),
                _ => {}
            }
        }
        let is_drawn = |tenure: &TenureId| every_event || choice.tenures.contains(tenure);
        held.promises.retain(|promise| is_drawn(&promise.tenure));
        held.beliefs.retain(|belief| is_drawn(&belief.tenure));
        held.columns = columns(&mut held.promises);
        held.one_stop_each(run);
        held
    }

    /// Removes pauses of processes that are suspended together with their machine.
    fn one_stop_each(&mut self, run: &RecordedRun<'_>) {
        let at = |stop: &Disruption| run.history[stop.from].at;
        let wider: Vec<(Lane, DisruptionKind, _)> =
            self.stops.iter().map(|s| (s.lane, s.kind, at(s))).collect();
        self.stops.retain(|stop| {
            let is_covered = wider.contains(&(stop.lane, DisruptionKind::Suspended, at(stop)));
            !(stop.kind == DisruptionKind::Paused && is_covered)
        });
    }

    fn tenure(&mut self, index: usize, event: &TenureEvent) {
        let at = |tenure: &TenureId, node: &NodeId| (*tenure, *node);
        match event {
            TenureEvent::Granted { tenure, node, tag, token, .. } => self.promises.push(Promise {
                tenure: *tenure,
                node: *node,
                owner: tag.owner,
                token: *token,
                from: index,
                gone: None,
                ended: None,
                extended: Vec::new(),
                column: 0,
            }),
            TenureEvent::Extended { tenure, node, .. } => {
                self.promise(at(tenure, node), |promise| promise.extended.push(index));
            }
            TenureEvent::Gone { tenure, node, reason } => {
                self.promise(at(tenure, node), |promise| {
                    promise.gone.get_or_insert((index, *reason));
                });
            }
            TenureEvent::Waits { .. } | TenureEvent::WaitsNoMore { .. } => {}
            TenureEvent::PromiseEnded { tenure, node } => {
                self.promise(at(tenure, node), |promise| promise.ended = Some(index));
            }
        }
    }

    fn promise(&mut self, of: (TenureId, NodeId), change: impl FnMut(&mut Promise)) {
        let newest = self.promises.iter_mut().rev().find(|promise| (promise.tenure, promise.node) == of);
        newest.into_iter().for_each(change);
    }

    fn client(&mut self, index: usize, event: &ClientEvent, choice: &Focus) {
        let of = |belief: &&mut Belief, tenure: &TenureId| belief.tenure == *tenure;
        let mut newest = self.beliefs.iter_mut().rev();
        match event {
            ClientEvent::BeliefStarted { tenure, tag, token, .. } => {
                let Some(lane) = choice.owners.iter().position(|owner| *owner == tag.owner) else { return };
                self.beliefs.push(Belief {
                    tenure: *tenure,
                    lane,
                    token: *token,
                    from: index,
                    until: None,
                    deadline: None,
                    extended: Vec::new(),
                });
            }
            ClientEvent::BeliefExtended { tenure, .. } => {
                newest.find(|belief| of(belief, tenure)).into_iter().for_each(|b| b.extended.push(index));
            }
            ClientEvent::DeadlineReached { tenure } => {
                newest
                    .find(|belief| of(belief, tenure))
                    .into_iter()
                    .for_each(|belief| belief.deadline = Some(index));
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                newest
                    .find(|belief| of(belief, tenure))
                    .into_iter()
                    .for_each(|belief| belief.until = Some((index, *why)));
            }
            _ => {}
        }
    }

    fn world(&mut self, index: usize, event: &WorldEvent, run: &RecordedRun<'_>, choice: &Focus) {
        let begin = |held: &mut Intervals, process: ProcessId, kind: DisruptionKind, what: String| {
            for lane in lanes_of(process, run, choice) {
                let (cause, what) = (Cause::Process(process), what.clone());
                held.stops.push(Disruption { lane, kind, cause, from: index, until: None, what });
            }
        };
        let on = |machine: &MachineId| process_on(*machine, run);
        let name = |process: ProcessId| run.cast.process(process);
        match event {
            WorldEvent::Paused { process } => {
                begin(self, *process, DisruptionKind::Paused, format!("{} is paused", name(*process)));
            }
            WorldEvent::Suspended { machine } => on(machine).into_iter().for_each(|process| {
                begin(self, process, DisruptionKind::Suspended, format!("{} is suspended", name(process)));
            }),
            WorldEvent::Killed { process } => {
                begin(self, *process, DisruptionKind::Down, format!("{} is dead", name(*process)));
            }
            WorldEvent::PowerLost { machine } => on(machine).into_iter().for_each(|process| {
                begin(self, process, DisruptionKind::Down, format!("{} has no power", name(process)));
            }),
            WorldEvent::Resumed { process } => {
                self.end(index, &[DisruptionKind::Paused], Cause::Process(*process));
            }
            WorldEvent::Woken { machine } => on(machine)
                .into_iter()
                .for_each(|process| self.end(index, &[DisruptionKind::Suspended], Cause::Process(process))),
            WorldEvent::Started { process, .. } => {
                let all = [DisruptionKind::Down, DisruptionKind::Paused, DisruptionKind::Suspended];
                self.end(index, &all, Cause::Process(*process));
            }
            WorldEvent::Fired { fault, target, .. } => self.cut(index, fault.index(), target, run, choice),
            WorldEvent::Healed { fault } => {
                self.end(index, &[DisruptionKind::Cut], Cause::Fault(fault.index()));
            }
            WorldEvent::CalmTail => {
                let cut = self.stops.iter_mut();
                let cut = cut.filter(|stop| stop.kind == DisruptionKind::Cut && stop.until.is_none());
                cut.for_each(|stop| stop.until = Some(index));
            }
            _ => {}
        }
    }

    fn end(&mut self, index: usize, kinds: &[DisruptionKind], cause: Cause) {
        let open = self.stops.iter_mut().filter(|stop| stop.until.is_none() && stop.cause == cause);
        open.filter(|stop| kinds.contains(&stop.kind)).for_each(|stop| stop.until = Some(index));
    }

    /// Adds a fault on links or a disk to the lanes at both ends.
    fn cut(&mut self, index: usize, fault: usize, target: &str, run: &RecordedRun<'_>, choice: &Focus) {
        let cause = Cause::Fault(fault);
        let fault = &run.faults[fault].what;
        if fault.facts().shown_as != ShownAs::Band {
            return;
        }
        let other = fault.peer().map(Target::word);
        let named = |name: &str| run.cast.processes.iter().position(|process| &*process.name == name);
        for end in [Some(target), other].into_iter().flatten().filter_map(named) {
            for lane in lanes_of(ProcessId(end as u32), run, choice) {
                let what = fault_text::what(fault);
                self.stops.push(Disruption {
                    lane,
                    kind: DisruptionKind::Cut,
                    cause,
                    from: index,
                    until: None,
                    what,
                });
            }
        }
    }
}

/// The lanes of a process. A client's process has one for each of its owners that are shown.
fn lanes_of(process: ProcessId, run: &RecordedRun<'_>, choice: &Focus) -> Vec<Lane> {
    match run.cast.processes[process.index()].role {
        ProcessRole::Server => vec![Lane::Service],
        ProcessRole::Resource => vec![Lane::Resource],
        ProcessRole::Client | ProcessRole::Probe => {
            let theirs =
                (0..).zip(&choice.owners).filter(|(_, owner)| run.cast.process_of(**owner) == process);
            theirs.map(|(lane, _)| Lane::Owner(lane)).collect()
        }
    }
}

pub(super) fn process_on(machine: MachineId, run: &RecordedRun<'_>) -> Option<ProcessId> {
    let on = run.cast.processes.iter().position(|process| process.machine == machine);
    on.map(|index| ProcessId(index as u32))
}

/// Assigns each grant to the first free column and returns the number of columns.
fn columns(promises: &mut [Promise]) -> i64 {
    let mut free_from: Vec<usize> = Vec::new();
    for promise in promises {
        let gone = promise.gone.map_or(usize::MAX, |(gone, _)| gone);
        let end = if promise.is_owed() { promise.ended.unwrap_or(usize::MAX) } else { gone };
        let free = free_from.iter().position(|from| *from < promise.from);
        let column = free.unwrap_or_else(|| {
            free_from.push(0);
            free_from.len() - 1
        });
        free_from[column] = end;
        promise.column = column as i64;
    }
    free_from.len() as i64
}
