//! The rows of a comparison: the locks that the user has named, each followed by its cures.

use fencepost_scenario::{Job, Variant};
use fencepost_sweep::selection::named_locks;
use fencepost_sweep::{Catalogue, Refused, ScenarioIndex};

/// A lock that has taken the numbers of its job.
#[derive(Clone)]
pub struct JobRow {
    pub job: Job,
    pub lock: Variant,
    /// The named lock for which this row tries a cure; `None` if the user has named this one.
    pub cure_of: Option<String>,
}

/// Finds the locks that these words name, each once.
pub fn named_variants(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    names: &[&str],
) -> Result<Vec<Variant>, Refused> {
    let vocabulary = catalogue.vocabulary();
    let mut locks: Vec<Variant> = Vec::new();
    for name in names {
        for (_, lock) in named_locks::resolve(catalogue, index, name)?.variants() {
            match locks.iter().find(|known| known.name == lock.name) {
                None => locks.push(lock.clone()),
                Some(known) if known.keys(&vocabulary) == lock.keys(&vocabulary) => {}
                Some(_) => {
                    let message = format!("two different locks are called `{}`", lock.name);
                    return Err(Refused::bad(message, "rename the variant in its file"));
                }
            }
        }
    }
    Ok(locks)
}

impl JobRow {
    /// Whether the lock can be run beyond its table. Nothing supervises those runs, and a user's own code may end the
    /// process. A real system would take minutes.
    pub fn is_shipped_model(&self, catalogue: &Catalogue) -> bool {
        !self.lock.kind.is_real() && catalogue.is_shipped(self.lock.descriptor.name)
    }
}

/// The workload that a job names, if the runs have another one. They update one row.
pub(crate) fn untested_workload(job: &Job) -> Option<&'static str> {
    job.workload.filter(|name| *name != "register")
}

impl std::fmt::Debug for JobRow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JobRow")
            .field("job", &self.job)
            .field("lock", &self.lock.name)
            .finish_non_exhaustive()
    }
}
