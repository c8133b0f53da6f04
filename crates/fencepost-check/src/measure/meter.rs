//! Measures a run, event by event.

use super::contention::ContentionMeter;
use super::overlaps::Overlaps;
use super::recoveries::RecoveryTracker;
use super::shares::StateDurations;
use super::windows::FaultWindows;
use super::{GrantTaken, Measures};
use crate::LockState;
use crate::property::ExclusiveEffect;
use fencepost_model::{
    Call, Cast, ClientEvent, Event, EventKind, Instant, LockId, OpTag, Outcome, ProcessRole, Refusal,
};

#[derive(Debug)]
pub struct Meter {
    measures: Measures,
    /// For each lock, when release was called while somebody was waiting.
    released: Vec<Option<Instant>>,
    clerk: StateDurations,
    grants: Overlaps,
    beliefs: Overlaps,
    effects: ExclusiveEffect,
    recoveries: RecoveryTracker,
    windows: FaultWindows,
    contention: ContentionMeter,
}

impl Meter {
    pub fn new(cast: &Cast) -> Meter {
        let locks = cast.locks.len();
        let probes = |process: &usize| matches!(cast.processes.get(*process), Some(it) if it.role == ProcessRole::Probe);
        let owners = cast.owners.iter().filter(|owner| !probes(&owner.process.index())).count();
        Meter {
            measures: Measures { owners: owners as u32, ..Measures::default() },
            released: vec![None; locks],
            clerk: StateDurations::new(locks),
            grants: Overlaps::new(locks),
            beliefs: Overlaps::new(locks),
            effects: ExclusiveEffect::default(),
            recoveries: RecoveryTracker::default(),
            windows: FaultWindows::default(),
            contention: ContentionMeter::default(),
        }
    }

    /// Processes an event before it is applied to `scene`.
    pub fn before(&mut self, event: &Event, scene: &LockState) {
        if scene.calm_tail_start().is_none() {
            self.recoveries.before(event, scene);
        }
    }

    /// Processes an event after it was applied to `scene`. Measuring stops when the final fault-free period
    /// begins.
    pub fn observe(&mut self, event: &Event, scene: &LockState) {
        if scene.calm_tail_start().is_some() {
            return;
        }
        if let EventKind::Client(client) = &event.kind {
            self.client(client, scene);
        }
        if let Some((tenure, _)) = scene.changes().ranked {
            self.recoveries.began(tenure, scene);
        }
        self.windows.note(event, scene, &self.recoveries);
        self.clerk.note(scene);
        self.contention.note(event, scene);
        self.grants.note(scene.changes().grant, LockState::granted, scene);
        self.beliefs.note(scene.changes().belief, LockState::believed, scene);
        if self.effects.late_write(event, scene).is_some() {
            self.measures.stale_writes += 1;
        }
    }

    fn client(&mut self, event: &ClientEvent, scene: &LockState) {
        match *event {
            ClientEvent::Returned { tag, call: Call::Acquire, outcome, .. } => {
                self.returned(tag, outcome, scene);
            }
            ClientEvent::Invoked { call: Call::Release, lock, .. } => {
                let is_wanted = scene.open_acquires(lock) > 0;
                if let Some(released) = self.released.get_mut(lock.index()) {
                    *released = is_wanted.then(|| scene.now());
                }
            }
            ClientEvent::BeliefStarted { lock, .. } => self.taken_over(lock, scene),
            _ => {}
        }
    }

    fn returned(&mut self, tag: OpTag, outcome: Outcome, scene: &LockState) {
        let measures = &mut self.measures;
        match outcome {
            Outcome::Granted { .. } => {
                let Some(invoked) = scene.attempt(tag).map(|attempt| attempt.invoked) else { return };
                measures.grants.push(GrantTaken {
                    at_us: scene.now().0 / 1_000,
                    took_us: scene.now().since(invoked).0 / 1_000,
                    owner: tag.owner.0,
                    under_fault: self.windows.met_since(invoked),
                });
            }
            Outcome::Refused { reason: Refusal::TimedOut | Refusal::Cancelled } => measures.gave_up += 1,
            Outcome::Refused { .. } => measures.refused += 1,
            _ => measures.unknown += 1,
        }
    }

    fn taken_over(&mut self, lock: LockId, scene: &LockState) {
        let released = self.released.get_mut(lock.index()).and_then(Option::take);
        if let Some(released) = released {
            self.measures.hand_overs_us.push(scene.now().since(released).0 / 1_000);
        }
    }

    pub fn finish(self, scene: &LockState) -> Measures {
        let until = scene.calm_tail_start().unwrap_or_else(|| scene.now());
        Measures {
            until_us: until.0 / 1_000,
            time: self.clerk.close(until),
            grant_overlaps_us: self.grants.close(until),
            belief_overlaps_us: self.beliefs.close(until),
            recoveries: self.recoveries.close(),
            windows: self.windows.close(until),
            contention: self.contention.close(scene, until),
            ..self.measures
        }
    }
}
