//! The rows of a comparison: the locks that the user has named, each followed by its cures.

use crate::fix::Fix;
use crate::kind::JobKind;
use crate::settings::{is_set_to, span_of};
use fencepost_model::{Gate, Span, UseCase};
use fencepost_scenario::{Adjustment, JOB_WORKLOADS, Job, Variant};
use fencepost_sweep::selection::named_locks;
use fencepost_sweep::{Catalogue, Refused, ScenarioIndex};

pub(crate) const USUAL_WORKLOAD: &str = "register";
/// The lease of a lock that states none.
pub(crate) const USUAL_LEASE: Span = Span::from_secs(10);

/// A lock that has taken the numbers of its job.
#[derive(Clone)]
pub struct JobRow {
    pub job: Job,
    pub lock: Variant,
    /// The named lock for which this row tries a cure; `None` if the user has named this one.
    pub cure_of: Option<String>,
    /// The changes that lead from the named lock to this row.
    pub fixes: Vec<Fix>,
}

/// Finds the locks that these words name, each once. A service has no usual lease, so it takes that of the first other lock.
pub fn named_variants(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    names: &[&str],
) -> Result<Vec<Variant>, Refused> {
    let vocabulary = catalogue.vocabulary();
    let (mut locks, mut without_lease): (Vec<Variant>, _) = (Vec::new(), Vec::new());
    for name in names {
        for (_, lock) in named_locks::resolve(catalogue, index, name)?.variants() {
            match locks.iter().find(|known| known.name == lock.name) {
                None => {
                    let is_bare_service = lock.kind.has_opaque_client() && lock.name == *name;
                    without_lease.extend(is_bare_service.then_some(locks.len()));
                    locks.push(lock.clone());
                }
                Some(known) if known.keys(&vocabulary) == lock.keys(&vocabulary) => {}
                Some(_) => {
                    let message = format!("two different locks are called `{}`", lock.name);
                    return Err(Refused::bad(message, "rename the variant in its file"));
                }
            }
        }
    }
    let others = locks.iter().enumerate().filter(|(index, _)| !without_lease.contains(index));
    let lease = others.filter_map(|(_, lock)| lock.lease()).next().unwrap_or(USUAL_LEASE);
    for index in without_lease {
        if let Some(adjusted) = locks[index].adjusted(Adjustment::Lease(lease), &vocabulary) {
            locks[index] = adjusted;
        }
    }
    Ok(locks)
}

impl JobRow {
    pub fn named(job: Job, lock: Variant) -> JobRow {
        JobRow { job, lock, cure_of: None, fixes: Vec::new() }
    }

    pub fn kind(&self) -> JobKind {
        JobKind::of_job(&self.job, &self.lock)
    }

    /// The name of the workload in its scenarios.
    pub(crate) fn workload(&self) -> &'static str {
        match (self.kind(), self.job.workload) {
            (kind @ (JobKind::Tick | JobKind::Pool), _) => kind.word(),
            (_, None) => USUAL_WORKLOAD,
            (_, Some(name)) => JOB_WORKLOADS.iter().find(|(own, _)| *own == name).map_or(name, |(_, it)| it),
        }
    }

    pub(crate) fn use_case(&self) -> Option<UseCase> {
        UseCase::of(self.workload())
    }

    fn has_data_in_its_database(&self) -> bool {
        self.kind().has_data()
            && ["unstated", "here"].iter().any(|place| is_set_to(&self.lock, "data", *place))
    }

    /// Whether a run that loses commits of the lock's database loses the job's data too. Only a separate store can
    /// simulate a job's own transactions.
    pub(crate) fn keeps_data_with_lock(&self) -> bool {
        self.has_data_in_its_database() && self.lock.commit.is_at_once()
    }

    /// Whether a real failover can lose the job's data, be that simulated or not.
    pub(crate) fn can_lose_data_in_failover(&self) -> bool {
        self.has_data_in_its_database() && is_set_to(&self.lock, "replication", "async")
    }

    /// The lock as the job runs it: with a provider to call, a client that uses no slow grant, and the data in the
    /// lock's database if a failover can strike that.
    pub(crate) fn simulated(&self) -> Variant {
        let mut lock = self.lock.clone();
        if self.kind() == JobKind::Call {
            lock.provider.get_or_insert(Gate::None);
        }
        if span_of(&lock, "grant-timeout") == Some(Span::ZERO) {
            lock.settings.set("grant-timeout", lock.settings.span("command-timeout").into());
        }
        if self.keeps_data_with_lock() && lock.server_count() > 1 {
            lock.settings.set("data", "here".into());
        }
        lock
    }
}

/// Whether the lock excludes only the processes of one machine, because their kernel keeps it.
pub(crate) fn is_local(lock: &Variant) -> bool {
    (lock.descriptor.machines)(&lock.settings).iter().any(|machine| machine.role == "kernel")
}

impl std::fmt::Debug for JobRow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JobRow")
            .field("job", &self.job)
            .field("lock", &self.lock.name)
            .finish_non_exhaustive()
    }
}
