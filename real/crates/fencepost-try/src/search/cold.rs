//! Makes sure that a result is not caused by what earlier runs have left in a service.

use super::Search;
use super::pool::Task;
use crate::judge::Verdict;
use crate::record::RunRecord;
use crate::schedule::{Schedule, Serial};
use std::io;

impl Search<'_, '_> {
    /// Repeats a run after a new reference, so that nothing which earlier runs left in a service can be its cause. With
    /// `is_cold`, it first runs from a cold start. That repeat counts unless it differs from the `warm` result, because a
    /// race may need open connections.
    pub(super) fn repeat(
        &mut self,
        schedule: &Schedule,
        warm: &Verdict,
        is_cold: bool,
    ) -> io::Result<Option<(RunRecord, Verdict)>> {
        let serial = Serial { variation: 2, ..Serial::whole(0..self.options.subject.work.len()) };
        let schedules =
            [(schedule.clone(), true), (Schedule::Serial(serial), false), (schedule.clone(), false)];
        let tasks = schedules.map(|(schedule, is_cold)| Task { schedule, is_cold, is_optional: false });
        let mut runs = Vec::new();
        for result in self.pool.run(tasks[usize::from(!is_cold)..].into(), 1, &self.profile) {
            runs.push(self.record_of(result)?);
        }
        self.findings.references.extend(runs.remove(usize::from(is_cold)).into_iter().collect());
        let mut last = None;
        for run in runs.into_iter().flatten() {
            let verdict = self.judge(&run)?;
            let is_final = verdict.has_damage() || !warm.has_damage() && verdict.symptoms == warm.symptoms;
            last = Some((run, verdict));
            if is_final {
                break;
            }
        }
        Ok(last)
    }

    /// Repeats one harmless run from a cold start, as a sample for all of them.
    pub(super) fn compare_with_cold(&mut self, schedule: Option<&Schedule>) -> io::Result<()> {
        let is_warm = self.options.subject.is_service() && !self.findings.is_cold;
        let Some(schedule) =
            schedule.filter(|_| is_warm && !self.findings.has_damage() && self.findings.is_complete())
        else {
            return Ok(());
        };
        if let Some((run, verdict)) =
            self.repeat(schedule, &Verdict::default(), true)?.filter(|it| it.1.has_damage())
        {
            self.findings.add(&run, verdict);
        }
        Ok(())
    }
}
