//! The fixed worlds of a real system. Its runs are too slow to leave the common uses of a library to chance.

mod uses;

pub(super) use uses::all;

use super::TimedFault;
use super::dice::{percent, range};
use super::targets::{all_servers, any_server};
use crate::subject::Subject;
use fencepost_model::{Direction, Distribution, Fault, Span, TriggerEvent, WorkloadPlan};
use fencepost_scenario::drawn::{Conditions, FaultAction, TargetSpec, Timing};

const MILLISECOND: Span = Span::from_millis(1);
/// A network on which a client that never pauses is a flood.
const FAST: Span = Span::from_micros(50);
/// More calls than a client may have connections.
const MANY: u32 = 110;

/// A use of the lock with at most one kind of fault. Times of work are in percent of the lease.
#[derive(Clone)]
pub(crate) struct Routine {
    pub name: &'static str,
    lease: Span,
    pub(super) clients: u64,
    owners: u64,
    pub(super) length: Span,
    latency: Span,
    work: WorkloadPlan,
    pub(super) faults: Vec<TimedFault>,
}

impl Routine {
    /// Two patient clients that take turns.
    pub(super) fn new(name: &'static str, lease: Span, hold: u64, length: u64) -> Routine {
        let work = WorkloadPlan {
            name: "register".to_owned(),
            hold: range(percent(lease, hold - hold / 20), percent(lease, hold)),
            think: range(percent(lease, 10), percent(lease, 15)),
            patience: percent(lease, 600),
            ..WorkloadPlan::default()
        };
        Routine {
            name,
            lease,
            clients: 2,
            owners: 1,
            length: percent(lease, length),
            latency: MILLISECOND,
            work,
            faults: Vec::new(),
        }
    }

    /// Releases that cross a renewal at this age of the lock. The read and the write take the rest of that time.
    pub(super) fn releasing_at(age: Span, lease: Span) -> Routine {
        let mut routine = Routine::new("releases-at-a-renewal", lease, 1, 1_000);
        routine.work.hold = range(age - MILLISECOND.saturating_mul(4), age - MILLISECOND);
        routine
    }

    pub(super) fn waiting(mut self, time: Span) -> Routine {
        self.work.patience = time.max(MILLISECOND);
        self
    }

    fn paced(mut self, hold: Distribution, think: Distribution, length: Span) -> Routine {
        (self.work.hold, self.work.think, self.work.per_owner, self.length) =
            (hold, think, Some(MANY), length);
        self
    }

    fn doing(mut self, workload: &str) -> Routine {
        workload.clone_into(&mut self.work.name);
        self
    }

    fn cancelled(self, every: Distribution) -> Routine {
        Routine { faults: vec![(Timing::Every(every), Fault::Cancel { who: TargetSpec::AnyClient })], ..self }
    }

    /// Makes one client so much slower that a whole release of the other fits between two of its commands.
    fn with_far_client(self) -> Routine {
        let [by, hold] = [Span::from_millis(3), self.length].map(Distribution::constant);
        let delay =
            Fault::Delay { who: TargetSpec::Machine("c2".to_owned()), by, direction: Direction::Both, hold };
        Routine { latency: FAST, faults: vec![(Timing::At(Distribution::default()), delay)], ..self }
    }

    pub(super) fn thinking(mut self, share: u64) -> Routine {
        self.work.think = range(percent(self.lease, share), percent(self.lease, share + 5));
        self
    }

    pub(super) fn extending(mut self, every: Option<u64>) -> Routine {
        self.work.extend_every = every.map(|it| percent(self.lease, it).max(MILLISECOND));
        self
    }

    /// Adds a fault after the first grant, and this much time to see its effect.
    pub(super) fn struck(self, after: u64, fault: FaultAction, longer: Span) -> Routine {
        let after = Distribution::constant(percent(self.lease, after));
        let moment = Timing::On { event: TriggerEvent::Acquired, owner: None, nth: 1, after };
        Routine { faults: vec![(moment, fault)], length: self.length + longer, ..self }
    }

    pub(super) fn conditions(&self, Subject { job, .. }: &Subject) -> Conditions {
        let Routine { clients, owners, length, latency, mut work, faults, .. } = self.clone();
        if let Some(most) = job.work.filter(|most| *most < work.hold.max()) {
            work.hold = range(percent(most, 95).min(most), most);
        }
        let latency = job.latency.map_or(latency, |most| if latency == FAST { most.min(FAST) } else { most });
        let latency = range(percent(latency, 30).min(latency), latency);
        Conditions { length, clients, owners, latency, sync: None, workload: work, faults }
    }

    /// Whether its fault keeps what the system assumes.
    pub(super) fn is_tame(&self, subject: &Subject) -> bool {
        self.faults.iter().all(|(_, fault)| match subject.tolerates {
            Some(_) => subject.is_tolerated(fault.kind()),
            None => [all_servers(), any_server()].iter().all(|it| fault.target() != Some(it)),
        })
    }
}
