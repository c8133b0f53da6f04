//! The kinds of job that people put under a lock, each with its harm and its fixes.

use crate::changes::fixes::Fix;
use crate::rows::JobRow;
use fencepost_model::Gate;
use fencepost_sweep::Refused;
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
    /// The workloads of this kind, beside the one with its own word. All others are `Row`.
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
            JobKind::Row => (&[], "damage the data", &[InTransaction, Fence, VersionCheck]),
            JobKind::Repeatable => (&["cache-refill"], "make two clients do the work at once", &[]),
            JobKind::Create => (&[], "insert a record twice", &[InTransaction, UniqueIndex]),
            JobKind::Steps => (
                &["transfer", "resumable-steps"],
                "leave the job half done, or do a step twice",
                &[OneTransaction, ResumableSteps],
            ),
            JobKind::Call => {
                (&["claim-first"], "repeat a call, or damage its record", &[IdempotencyKey, ClaimFirst])
            }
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

    pub fn of_row(row: &JobRow) -> JobKind {
        let Some(name) = row.job.workload.or(row.lock.is_semaphore().then_some("pool")) else {
            return JobKind::Row.with_provider(row.lock.provider);
        };
        let mut kinds = JobKind::ALL.iter().map(|(kind, ..)| *kind);
        let kind = kinds.find(|kind| kind.word() == name || kind.facts().workloads.contains(&name));
        kind.unwrap_or_default().with_provider(row.lock.provider)
    }

    fn with_provider(self, provider: Option<Gate>) -> JobKind {
        if self == JobKind::Row && provider.is_some() { JobKind::Call } else { self }
    }

    /// Whether a second holder can damage data. Otherwise the second holder is the harm.
    pub const fn has_data(self) -> bool {
        !matches!(self, JobKind::Repeatable | JobKind::Pool)
    }
}

/// Refuses a kind of job that one of these locks cannot do.
pub(crate) fn check_kinds(rows: &[JobRow]) -> Result<(), Refused> {
    let differs = |row: &&JobRow| row.kind().has_data() != rows[0].kind().has_data();
    if let Some(other) = rows.iter().find(differs) {
        let message = format!("`{}` and `{}` cannot do the same job", rows[0].lock.name, other.lock.name);
        return Err(Refused::bad(message, "compare a semaphore only with other semaphores"));
    }
    rows.iter().try_for_each(|row| {
        let Some((why, help)) = misfit(row) else { return Ok(()) };
        let (name, workload) = (&row.lock.name, row.job.workload.unwrap_or("row"));
        Err(Refused::bad(format!("`{name}` cannot run the workload `{workload}`: {why}"), help))
    })
}

/// The reason and the help; `None` if the row can do its job.
fn misfit(row: &JobRow) -> Option<(&'static str, &'static str)> {
    let (kind, lock) = (row.kind(), row.simulated());
    let is_renewed = lock.renewal().is_some() || lock.features().keep_alive;
    Some(match kind {
        JobKind::Pool if !lock.is_semaphore() => {
            ("it is not a semaphore", "`fencepost list locks` shows the semaphores")
        }
        _ if lock.is_semaphore() && kind != JobKind::Pool => (
            "a semaphore admits several holders",
            "use the workload `pool`, or name the mutex of the same store",
        ),
        JobKind::Leader if lock.lease().is_some() && !is_renewed => (
            "its lease is not renewed, so no leader lasts",
            "add `--renew`, or name a lock that renews its lease",
        ),
        JobKind::Steps if lock.gate == Gate::SameTransaction => (
            "only single writes are simulated in the lock's own transaction",
            "write `gate = \"if-version\"` and `commit = \"before-release\"`",
        ),
        _ => (lock.misfit(row.use_case())?.1, "remove that key, or take the lock without its fix"),
    })
}
