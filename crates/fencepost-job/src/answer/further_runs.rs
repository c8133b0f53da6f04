//! The runs that follow the table: mixed faults, operations, and other settings.

use super::{JobAnswer, RowAnswer};
use crate::kind::JobKind;
use crate::margins::table::SearchedJob;
use crate::margins::what_if::Tolerated;
use crate::mistake::MistakeResult;
use crate::mixed::MixedFaults;
use crate::operations::OperationResult;
use crate::request::Wanted;
use crate::rows::JobRow;
use crate::trials::widening::Widener;
use fencepost_explore::grid::FaultFamily;
use fencepost_sweep::{OutputFolder, Refused, each_in_parallel};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Clone, Copy)]
enum Task {
    Mix,
    Operate,
    Widen(FaultFamily),
    CurePair,
    ShortenOutage,
    MakeSafe(FaultFamily),
}

impl JobAnswer {
    /// `on_progress` gets the numbers of finished tasks and of all.
    pub(crate) fn add_further_runs(
        &mut self,
        job: &SearchedJob<'_>,
        wanted: Wanted,
        on_progress: &(dyn Fn(u64, u64) + Sync),
    ) {
        let mut all = Vec::new();
        for (index, (row, answer)) in job.rows.iter().zip(&self.rows).enumerate() {
            // Each run of a real system takes seconds.
            if !row.lock.kind.is_real() && !self.is_halted(row) && !job.what_if.stop.is_raised() {
                all.extend(tasks(answer, row.kind(), wanted).into_iter().map(|task| (index, task)));
            }
        }
        let (done, shared) = (AtomicU64::new(0), Mutex::new(&mut self.rows));
        let lock = || shared.lock().expect("no thread panics while it stores a result");
        each_in_parallel(&all, job.threads, |&(index, task)| {
            let widener = Widener { job, row: &job.rows[index] };
            match task {
                Task::Mix => {
                    let mixed = MixedFaults::of(job.what_if, widener.row);
                    lock()[index].mixed = mixed;
                }
                Task::Operate => {
                    let operations = OperationResult::of_all(job.what_if, widener.row);
                    lock()[index].operations = operations;
                }
                Task::Widen(family) => {
                    let restoring =
                        Vec::from_iter(lock()[index].headroom.iter().filter_map(|it| it.restored.clone()));
                    let widening = widener.widening(family, restoring);
                    lock()[index].widenings.extend(widening);
                }
                Task::MakeSafe(family) => {
                    let setting = widener.safe_setting(family);
                    lock()[index].safe_settings.extend(setting);
                }
                Task::CurePair => {
                    let answer = lock()[index].clone();
                    let cure = widener.pair_cure(&answer.weak_pairs()[0], answer.harm_of_pairs());
                    lock()[index].pair_cure = cure;
                }
                Task::ShortenOutage => {
                    let shorter = widener.shorter_outage();
                    lock()[index].shorter_outage = shorter;
                }
            }
            on_progress(done.fetch_add(1, Ordering::Relaxed) + 1, all.len() as u64);
        });
        for row in &mut self.rows {
            row.widenings.sort_by_key(|it| it.faults);
            row.safe_settings.sort_by_key(|it| it.faults);
        }
        let mut named = job.rows.iter().filter(|row| !row.lock.kind.is_real() && !self.is_halted(row));
        let mistaken = named.find_map(|row| Some((row, MistakeResult::stated_by(row)?)));
        self.mistake = mistaken.and_then(|(row, mistake)| MistakeResult::of(job.what_if, row, mistake));
        self.omits_trials = wanted < Wanted::Everything;
    }

    fn is_halted(&self, row: &JobRow) -> bool {
        self.bug_searches.iter().any(|it| it.is_halted && it.lock == row.lock.descriptor.name)
    }

    /// A bug in any row belongs to its lock.
    pub(crate) fn add_bugs_of_mixed_faults(
        &mut self,
        job: &SearchedJob<'_>,
        folder: OutputFolder<'_>,
    ) -> Result<(), Refused> {
        for (row, answer) in job.rows.iter().zip(&mut self.rows) {
            let search = self
                .bug_searches
                .iter_mut()
                .find(|it| it.lock == row.lock.descriptor.name && it.bug.is_none());
            if let Some((search, found)) = search.zip(answer.mixed.as_mut().and_then(|it| it.found.take())) {
                search.bug = Some(found.save(&search.lock, folder)?);
            }
        }
        Ok(())
    }
}

fn tasks(answer: &RowAnswer, kind: JobKind, wanted: Wanted) -> Vec<Task> {
    let mut tasks = Vec::from_iter(answer.limits.is_safe().then_some(Task::Mix));
    if answer.cure_of.is_none() {
        // No switch keeps a lease from ending while its holder is paused, or its clock is slow.
        let families = [
            FaultFamily::Crash,
            FaultFamily::Partition,
            FaultFamily::Skew,
            FaultFamily::Eviction,
            FaultFamily::Other,
        ];
        let red = answer
            .two_holders
            .iter()
            .filter(|it| needs_fault(&it.tolerated) && families.contains(&it.faults));
        tasks.extend(red.map(|it| Task::MakeSafe(it.faults)));
        tasks.extend((!answer.weak_pairs().is_empty()).then_some(Task::CurePair));
    }
    if wanted < Wanted::Everything {
        return tasks;
    }
    // Without a check at the data, numbers that defeat each other would do harm in every run.
    tasks.extend((answer.contradictions.is_empty() || answer.limits.is_safe()).then_some(Task::Operate));
    if answer.cure_of.is_none() && answer.contradictions.is_empty() {
        let columns = answer.limits.of_data().filter(|it| it.faults.has_key() && !it.faults.is_pair());
        tasks.extend(columns.filter(|it| needs_fault(&it.tolerated)).map(|it| Task::Widen(it.faults)));
        tasks.extend((kind != JobKind::Tick).then_some(Task::ShortenOutage));
    }
    tasks
}

fn needs_fault(tolerated: &Tolerated) -> bool {
    matches!(tolerated, Tolerated::Margin(margin) if margin.fault.is_some())
}
