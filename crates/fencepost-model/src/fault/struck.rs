//! The machines that a fault hit in one run, after words such as `leader` were resolved.

use crate::{Assumption, ProcessId, Span};

/// The processes that a fault hit, and what it does to their communication.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Struck {
    /// In ascending order.
    pub processes: Vec<ProcessId>,
    /// The other side of a partition, in ascending order; `None` for all other processes.
    pub others: Option<Vec<ProcessId>>,
    pub impairment: Impairment,
    /// The longest time for which a message or a sync that the fault has slowed down can outlast it.
    pub lingers: Span,
    /// The assumption that the fault has broken for the rest of the run, unless the lock says that it tolerates this.
    pub exceeds: Option<Assumption>,
}

/// The way in which a fault keeps running processes from doing their part, until it is healed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Impairment {
    /// It does not, or other events tell of it, such as a death or a pause.
    #[default]
    None,
    /// Their messages, disks or background tasks are slow or unreliable.
    Slow,
    /// No message passes between the two sides.
    Cut,
    /// Messages pass between the two sides only in one direction, or only at times.
    PartlyCut,
}

impl Struck {
    pub fn new(processes: Vec<ProcessId>, others: Option<Vec<ProcessId>>, impairment: Impairment) -> Struck {
        debug_assert!(processes.is_sorted() && others.iter().all(|others| others.is_sorted()));
        Struck { processes, others, impairment, lingers: Span::ZERO, exceeds: None }
    }

    pub fn hits(&self, process: ProcessId) -> bool {
        self.processes.binary_search(&process).is_ok()
    }

    /// Whether the fault hit `near`, and `far` is on the other side.
    pub fn faces(&self, near: ProcessId, far: ProcessId) -> bool {
        let is_other = |others: &Vec<ProcessId>| others.binary_search(&far).is_ok();
        near != far && self.hits(near) && self.others.as_ref().map_or_else(|| !self.hits(far), is_other)
    }
}

impl std::hash::Hash for Struck {
    /// Hashes nothing: it follows from the plan and the earlier events, so it adds no information to a run's digest.
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}
