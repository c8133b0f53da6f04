//! The periods in which a machine holds or grants a lock, leads, or suffers a fault.

use super::leaders;
use crate::grid::words::some_of;
use crate::replay::event_words::{end_word, with_token};
use crate::replay::fault_text;
use crate::replay::lost_grants::is_lost_early;
use crate::replay::recorded_run::RecordedRun;
use fencepost_check::Timeline;
use fencepost_model::{EventKind, FaultId, Impairment, OwnerId, ProcessId, ShownAs, Struck, WorldEvent};
use serde::Serialize;
use std::collections::BTreeMap;

/// The end of a band that lasts to the end of the run.
pub(super) const OPEN: usize = usize::MAX;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(in crate::replay) enum BandKind {
    /// The target of a partition. The text names the machines that it cannot reach.
    Cut,
    /// The other side of a partition, with the same kind of text.
    FarSide,
    /// Any other fault of links or disks.
    Disturbed,
    Paused,
    Dead,
    Leader,
    /// A leader after the next one was chosen, until it can know of that.
    OldLeader,
    Grant,
    /// A grant that still counts, although the server has lost it.
    LostGrant,
    /// A client thinks that it holds the lock.
    Hold,
    /// A client still thinks so after its deadline.
    Overdue,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::replay) struct Band {
    pub process: ProcessId,
    pub kind: BandKind,
    /// The state of the machine in a few words.
    pub text: String,
    pub from: usize,
    /// The first index at which the band is over.
    pub until: usize,
}

/// Returns the bands of a run, from back to front. Their limits are indexes into its events.
pub(super) fn bands(run: &RecordedRun<'_>, timeline: &Timeline) -> Vec<Band> {
    let mut faults = FaultBands { run, bands: Vec::new(), open: Vec::new() };
    for (index, event) in run.history.iter().enumerate() {
        if let EventKind::World(world) = &event.kind {
            faults.apply(index, world);
        }
    }
    let mut bands = faults.bands;
    bands.extend(leaders::leaders(run.history));
    let given_up =
        BTreeMap::from_iter(timeline.beliefs.iter().map(|it| (it.tenure, it.until.unwrap_or(OPEN))));
    for promise in &timeline.promises {
        let (process, owner) = (promise.node, run.roster.owner_label(promise.owner));
        let text = format!("has granted #{} to {owner}", promise.tenure.0);
        if let (Some((from, reason)), Some(&given_up)) = (promise.gone, given_up.get(&promise.tenure))
            && is_lost_early(promise)
        {
            let (text, until) =
                (format!("{text} ({})", end_word(reason)), promise.ended.unwrap_or(OPEN).min(given_up));
            bands.push(Band { process, kind: BandKind::LostGrant, text, from, until });
        }
        let until = promise.gone.map(|(gone, _)| gone).or(promise.ended).unwrap_or(OPEN);
        bands.push(Band { process, kind: BandKind::Grant, text, from: promise.from, until });
    }
    for belief in &timeline.beliefs {
        let (process, until) = (run.roster.process_of(belief.owner), belief.until.unwrap_or(OPEN));
        let lock = run.roster.lock(timeline.tenures[&belief.tenure].lock);
        let text = format!("holds #{} of {lock}{}", belief.tenure.0, with_token(belief.token));
        let deadline = belief.deadline.filter(|at| belief.extended.last().is_none_or(|last| last < at));
        let due = deadline.unwrap_or(OPEN).min(until);
        if due < until {
            let text = format!("holds #{} past its deadline", belief.tenure.0);
            bands.push(Band { process, kind: BandKind::Overdue, text, from: due, until });
        }
        bands.push(Band { process, kind: BandKind::Hold, text, from: belief.from, until: due });
    }
    bands
}

/// Matches the event that ends a band to the one that began it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    Fault(FaultId),
    Pause(ProcessId),
    Suspension(ProcessId),
    Death(ProcessId),
    Hang(OwnerId, bool),
}

struct FaultBands<'a> {
    run: &'a RecordedRun<'a>,
    bands: Vec<Band>,
    /// The bands that have not ended, each by its index.
    open: Vec<(Cause, usize)>,
}

impl FaultBands<'_> {
    fn apply(&mut self, index: usize, event: &WorldEvent) {
        let run = self.run;
        match *event {
            WorldEvent::Fired { fault, ref struck, .. } => self.fired(index, fault, struck),
            WorldEvent::Healed { fault } => self.end(index, |it| it == Cause::Fault(fault)),
            WorldEvent::CalmTail => self.end(index, |it| matches!(it, Cause::Fault(_))),
            WorldEvent::Paused { process } => {
                self.begin(index, Cause::Pause(process), (process, BandKind::Paused), "paused");
            }
            WorldEvent::Resumed { process } => self.end(index, |it| it == Cause::Pause(process)),
            WorldEvent::Suspended { machine } => {
                let Some(process) = run.process_on(machine) else { return };
                self.begin(index, Cause::Suspension(process), (process, BandKind::Paused), "suspended");
            }
            WorldEvent::Woken { machine } => {
                self.end(index, |it| Some(it) == run.process_on(machine).map(Cause::Suspension));
            }
            WorldEvent::PowerLost { machine } => {
                let Some(process) = run.process_on(machine) else { return };
                self.begin(index, Cause::Death(process), (process, BandKind::Dead), "without power");
            }
            WorldEvent::Killed { process } => {
                self.end(index, |it| match it {
                    Cause::Hang(owner, _) => run.roster.process_of(owner) == process,
                    _ => it == Cause::Pause(process),
                });
                if self.open.iter().all(|(cause, _)| *cause != Cause::Death(process)) {
                    self.begin(index, Cause::Death(process), (process, BandKind::Dead), "dead");
                }
            }
            WorldEvent::Started { process, .. } => {
                self.end(index, |it| it == Cause::Death(process) || it == Cause::Suspension(process));
            }
            WorldEvent::Hung { owner, background } => {
                let text = if background { "background task hangs" } else { "work hangs" };
                let place = (run.roster.process_of(owner), BandKind::Paused);
                self.begin(index, Cause::Hang(owner, background), place, text);
            }
            WorldEvent::Continued { owner, background } => {
                self.end(index, |it| it == Cause::Hang(owner, background));
            }
            WorldEvent::Stepped { .. } | WorldEvent::RateChanged { .. } | WorldEvent::Probing { .. } => {}
        }
    }

    fn fired(&mut self, index: usize, id: FaultId, struck: &Struck) {
        let (roster, cause) = (self.run.roster, Cause::Fault(id));
        let fault = &self.run.faults[id.index()].what;
        if fault.facts().shown_as != ShownAs::Band {
            return;
        }
        let names = |all: &[ProcessId]| some_of(all.iter().map(|process| roster.process(*process)));
        let [near, far] = match struck.impairment {
            Impairment::Cut => [
                (BandKind::Cut, struck.others.as_deref().map_or("everybody".to_owned(), names)),
                (BandKind::FarSide, names(&struck.processes)),
            ],
            _ => [(); 2].map(|()| (BandKind::Disturbed, fault_text::as_struck(fault, struck, roster))),
        };
        for (side, (kind, text)) in
            [(&struck.processes[..], near), (struck.others.as_deref().unwrap_or(&[]), far)]
        {
            side.iter().for_each(|process| self.begin(index, cause, (*process, kind), &text));
        }
    }

    fn begin(&mut self, from: usize, cause: Cause, (process, kind): (ProcessId, BandKind), text: &str) {
        self.open.push((cause, self.bands.len()));
        self.bands.push(Band { process, kind, text: text.to_owned(), from, until: OPEN });
    }

    fn end(&mut self, index: usize, ends: impl Fn(Cause) -> bool) {
        for (_, band) in self.open.extract_if(.., |(cause, _)| ends(*cause)) {
            self.bands[band].until = index;
        }
    }
}
