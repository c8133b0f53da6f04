//! The kinds of job that people put under a lock, each with its harm and its fixes.

use crate::fix::Fix;
use fencepost_model::Gate;
use fencepost_scenario::{Job, Variant};
use serde::{Deserialize, Serialize};

fencepost_model::named! {
    /// A kind of job. Its word is a value of `--workload`, and its meaning completes "the job".
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum JobKind, default Row {
        /// updates one existing row
        Row = "row",
        /// can be repeated, like a clean-up or a cache refill
        Repeatable = "repeatable",
        /// checks that a record is missing, and inserts it
        Create = "create",
        /// makes several writes
        Steps = "steps",
        /// calls an outside service, and records the call
        Call = "call",
        /// runs once for each tick of a schedule
        Tick = "tick",
        /// leads for a long time
        Leader = "leader",
        /// uses one of the permits of a semaphore
        Pool = "pool",
    }
}

pub struct KindFacts {
    /// The workloads of this kind, beside the one with its own word.
    workloads: &'static [&'static str],
    /// Its harm, to complete "Which faults can".
    pub harm: &'static str,
    /// The preferred one first.
    pub fixes: &'static [Fix],
}

impl JobKind {
    pub const fn facts(self) -> KindFacts {
        use Fix::*;
        let (workloads, harm, fixes): (&[&str], &str, &[Fix]) = match self {
            JobKind::Row => {
                (&["register", "flash-sale"], "damage the data", &[InTransaction, Fence, VersionCheck])
            }
            JobKind::Repeatable => (&["cache-refill"], "make two clients do the work at once", &[]),
            JobKind::Create => (&[], "insert a record twice", &[InTransaction, UniqueIndex]),
            JobKind::Steps => (
                &["transfer", "transfer-with-id", "resumable-steps"],
                "leave the job half done, or do a step twice",
                &[OneTransaction, ResumableSteps],
            ),
            JobKind::Call => (
                &["queue", "claim-call-record", "claim-first"],
                "repeat a call, or damage its record",
                &[IdempotencyKey, ClaimFirst],
            ),
            JobKind::Tick => (&["scheduler"], "make a tick run twice", &[TickKey, HoldAtLeast]),
            JobKind::Leader => (
                &[],
                "let two leaders contradict each other",
                &[InTransaction, Fence, VersionCheck, StopWhenTold],
            ),
            JobKind::Pool => (&[], "admit more clients than there are permits", &[]),
        };
        KindFacts { workloads, harm, fixes }
    }

    pub fn of_job(job: &Job, lock: &Variant) -> JobKind {
        let Some(name) = job.workload.or(lock.is_semaphore().then_some("pool")) else {
            return JobKind::Row.with_provider(lock.provider);
        };
        JobKind::of_workload(name).unwrap_or_default().with_provider(lock.provider)
    }

    /// `None` for a workload with steps of its own. It gets the fixes of `Row`, but not their code.
    pub fn of_workload(name: &str) -> Option<JobKind> {
        let mut kinds = JobKind::ALL.iter().map(|(kind, ..)| *kind);
        kinds.find(|kind| kind.word() == name || kind.facts().workloads.contains(&name))
    }

    fn with_provider(self, provider: Option<Gate>) -> JobKind {
        if self == JobKind::Row && provider.is_some() { JobKind::Call } else { self }
    }

    /// Whether a second holder can damage data. Otherwise the second holder is the harm.
    pub const fn has_data(self) -> bool {
        !matches!(self, JobKind::Repeatable | JobKind::Pool)
    }
}
