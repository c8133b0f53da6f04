//! The rows of a comparison: the locks that the user has named, each followed by its cures.

use fencepost_scenario::{Cure, Job, Variant, Vocabulary};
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

/// Adds the cures of each lock, up to the first whose data sheet promises safe data. The runs then test that promise.
pub fn with_cures(named: &[JobRow], vocabulary: &Vocabulary) -> Vec<JobRow> {
    let mut rows: Vec<JobRow> = Vec::new();
    for row in named {
        rows.push(row.clone());
        // The most promising cure stands next to its lock.
        for mut lock in cures(&row.lock, vocabulary).into_iter().rev() {
            let known = || named.iter().chain(&rows).map(|it| &it.lock);
            if known().any(|it| it.keys(vocabulary) == lock.keys(vocabulary)) {
                continue;
            }
            while known().any(|it| it.name == lock.name) {
                lock.name += "-2";
            }
            rows.push(JobRow { job: row.job, lock, cure_of: Some(row.lock.name.clone()) });
        }
    }
    rows
}

fn cures(lock: &Variant, vocabulary: &Vocabulary) -> Vec<Variant> {
    // Each row of a real system takes minutes.
    if lock.kind.is_real() {
        return Vec::from_iter(lock.fenced(vocabulary));
    }
    let mut all: Vec<Variant> = Vec::new();
    for cure in Cure::ALL {
        if all.last().unwrap_or(lock).promises_safe_data() {
            break;
        }
        all.extend(cure.applied_to(lock, vocabulary));
    }
    all
}
