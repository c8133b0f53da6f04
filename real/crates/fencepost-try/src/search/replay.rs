//! Runs only the schedule that `--replay` names.

use super::Search;
use super::follow_ups::follow_ups;
use crate::record::RunRecord;
use crate::schedule::Schedule;
use fencepost_findings::obstacles::Failure;
use std::io;

impl Search<'_, '_> {
    /// Looks for the name among the usual runs, the planned schedules and their follow-ups.
    pub(super) fn replay(
        &mut self,
        name: &str,
        mut planned: Vec<Schedule>,
        usual: Vec<RunRecord>,
    ) -> io::Result<()> {
        if let Some(serial) = usual.into_iter().find(|run| run.schedule.to_string() == name) {
            self.findings.replayed = Some(serial);
            return Ok(());
        }
        let is_planned = planned.iter().any(|schedule| schedule.named(name).is_some());
        let is_origin = |it: &&Schedule| {
            !is_planned
                && name.starts_with(&format!("{it}:"))
                && it.fault().is_none_or(|_| {
                    [":third", ":retry", ":first", ":last"].iter().any(|end| name.ends_with(end))
                })
        };
        if let Some(origin) = planned.iter().filter(is_origin).max_by_key(|it| it.to_string().len()).cloned()
        {
            planned.extend(
                self.run_one(origin)?.iter().flat_map(|run| follow_ups(run, &self.findings.references)),
            );
        }
        let schedule = planned.iter().find_map(|schedule| schedule.named(name));
        self.replay_schedule(schedule.ok_or(Failure::NoSuchRun { name: name.to_owned(), known: Vec::new() })?)
    }

    pub(super) fn replay_schedule(&mut self, schedule: Schedule) -> io::Result<()> {
        self.findings.planned = 1;
        if schedule.hits_waiter() {
            self.add_third_copy()?;
        }
        match self.run_one(schedule)? {
            Some(run) => {
                self.add(&run)?;
                self.findings.replayed = Some(run);
            }
            None => self.findings.missed += 1,
        }
        Ok(())
    }
}
