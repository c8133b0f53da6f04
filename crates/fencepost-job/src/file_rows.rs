//! Turns a job file into the rows of a comparison.

use crate::margins::hazard::{HazardFacts, stated_amount};
use crate::rows::JobRow;
use fencepost_explore::grid::FaultFamily;
use fencepost_model::{Hazard, Span};
use fencepost_scenario::keys::JOB_VARIANT;
use fencepost_scenario::{Job, JobLock, Vocabulary};
use fencepost_sweep::Refused;
use fencepost_sweep::job_file::overrides::PlacedLock;
use fencepost_sweep::job_file::{LoadedJob, keys};
use fencepost_sweep::store::SettingChange;
use std::collections::BTreeMap;

/// A floor or a measurement makes the faults larger, but not beyond this many leases, or else [`LONG_FAULT`].
const MOST_LEASES: u64 = 100;
const LONG_FAULT: Span = Span::from_secs(3_600);

/// One row for each lock, and a further one for each place that overrides its values.
pub(crate) fn rows(job: &LoadedJob, vocabulary: &Vocabulary) -> Result<Vec<JobRow>, Refused> {
    job.check_times()?;
    Ok(job.placed_locks().into_iter().map(|placed| row(placed, vocabulary)).collect())
}

fn row(placed: PlacedLock<'_>, vocabulary: &Vocabulary) -> JobRow {
    let JobLock { advice, margins, .. } = placed.lock();
    let lock = placed.job.variant(placed.index, vocabulary);
    let most = lock.lease().unwrap_or_default().saturating_mul(MOST_LEASES).max(LONG_FAULT);
    let sizes = margins.iter().filter_map(|it| it.least).chain(measured(placed.job).into_values());
    let job = Job { largest_fault: sizes.max().map(|size| size.min(most)), ..advice.job };
    JobRow::named(job, lock)
}

/// The largest faults under `[environment]`.
pub(crate) fn measured(job: &LoadedJob) -> BTreeMap<FaultFamily, Span> {
    let advice = &job.file.locks[0].advice;
    let size = |hazard| Some((HazardFacts::of(hazard).column?, Span(stated_amount(hazard, advice)?)));
    Hazard::ALL.iter().filter_map(|(hazard, ..)| size(*hazard)).collect()
}

/// The row of one lock if a key had its old value; `None` if the file is not valid then.
pub(crate) fn reverted(
    placed: PlacedLock<'_>,
    change: &SettingChange,
    vocabulary: &Vocabulary,
) -> Option<JobRow> {
    let own = Vec::from_iter(change.key.split('.').map(str::to_owned));
    let is_of_lock = JOB_VARIANT.key(&own[0]).is_some();
    let path = if is_of_lock { [&placed.lock().table[..], &own].concat() } else { own };
    let mut document = placed.job.text.parse().ok()?;
    keys::set(&mut document, &path, change.before.as_deref().map(str::parse).transpose().ok()?)?;
    let old = LoadedJob::of_text(vocabulary, &placed.job.path, &document.to_string()).ok()?;
    let mut row = rows(&old, vocabulary).ok()?.into_iter().nth(placed.index)?;
    row.lock.name.clone_from(&placed.lock().advice.variant.name);
    Some(row)
}
