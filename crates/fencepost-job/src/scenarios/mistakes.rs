//! The scenarios of a job that makes a mistake, and of the same job without it.

use super::times::Times;
use super::writer::{ScenarioWriter, Schedule, at, on, time};
use crate::rows::{JobRow, USUAL_WORKLOAD};
use fencepost_model::{Commit, Gate, Span, UseCase};
use fencepost_scenario::{Mistake, Variant, Vocabulary};

const SEEDS: u64 = 20;
/// A mistake needs no long work to show.
const LONGEST_WORK: Span = Span::from_secs(1);

/// The job updates one row, and makes the mistake if `is_made`.
pub(crate) fn with_mistake(row: &JobRow, mistake: Mistake, is_made: bool, vocabulary: &Vocabulary) -> String {
    let Times { lease, work, start, election, .. } = Times::of(&row.job, &row.lock);
    let work = work.min(LONGEST_WORK);
    let mut length = (start + work).saturating_mul(10) + election;
    let mut lock = Variant { provider: None, ..row.simulated() };
    let mut workload = keys! { "use": USUAL_WORKLOAD, "hold": time(work) };
    let mut faults = Vec::new();
    match mistake {
        Mistake::ReadBeforeLock if is_made => {
            _ = workload.insert("use", UseCase::ReadBeforeLock.word().into())
        }
        Mistake::ReadBeforeLock => {}
        Mistake::CommitAfterRelease => {
            lock.commit = if is_made { Commit::AfterRelease } else { Commit::BeforeRelease };
            lock.gate = Some(lock.gate).filter(|it| *it != Gate::SameTransaction).unwrap_or_default();
        }
        Mistake::WriterWithoutLock => {
            // Code that does not know the lock does not know the check either.
            lock.gate = Gate::None;
            faults.extend(is_made.then(|| at("0s", "deploy", keys! { "who": "c1", "lock-name": "none" })));
        }
        Mistake::NeverReleases => {
            length += lease.saturating_mul(6);
            workload.extend(
                keys! { "think": time(Span(length.0 / 20)), "patience": time(length), "skip-idle": true },
            );
            let hang = keys! { "who": "holder", "hold": time(length) };
            faults.extend(is_made.then(|| on(keys! { "event": "acquired" }, "hang", hang)));
        }
    }
    let mut file =
        ScenarioWriter::new(mistake.meaning(), SEEDS, &row.job, Schedule { length, workload, faults });
    file.set(keys! { "drawn-as": "mistake@0" });
    file.add_lock(&lock, None, vocabulary);
    file.into_text()
}
