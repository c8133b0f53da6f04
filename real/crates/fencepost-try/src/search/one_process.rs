//! Sends all requests to one process, which may share variables between them.

use super::Search;
use crate::record::{Happening, RunRecord};
use crate::schedule::{Overlap, Schedule, Variant};
use std::io;

impl Search<'_, '_> {
    /// Tries these schedules, unless the process serves one request at a time at both the first and the last place.
    pub(super) fn try_one_process(&mut self, mut schedules: Vec<Schedule>) -> io::Result<()> {
        let mut overlaps = false;
        for probe in schedules.first().into_iter().chain(schedules.last()) {
            if (self.hooks.is_over)() {
                self.findings.planned += 1;
                return Ok(());
            }
            overlaps = overlaps || self.run_one(probe.clone())?.is_some_and(|run| has_overlap(&run));
        }
        schedules.retain(|it| overlaps && (self.hooks.is_own)(&it.to_string()));
        self.findings.planned += schedules.len();
        self.findings.shares_processes = overlaps;
        self.try_all(&schedules)
    }

    /// Whether this run in one process does damage with two processes too, so that it shows nothing new.
    pub(super) fn needs_no_shared_process(&mut self, run: &RunRecord) -> io::Result<bool> {
        let Some(overlap) = run.schedule.overlap().filter(|it| it.variant == Variant::OneProcess) else {
            return Ok(false);
        };
        let plain = Schedule::Overlap(Overlap { variant: Variant::Plain, ..overlap.clone() });
        if self.findings.sorted().iter().any(|it| it.cause().is_some() && it.schedules.contains(&plain)) {
            return Ok(true);
        }
        let Some(twin) = self.run_one(plain)? else { return Ok(false) };
        let verdict = self.judge(&twin)?;
        let has_damage = verdict.has_damage();
        if has_damage {
            self.findings.add(&twin, verdict);
        }
        Ok(has_damage)
    }
}

/// Whether the second request has sent a statement while the first was held.
fn has_overlap(run: &RunRecord) -> bool {
    let mut held = run.events.iter().take_while(|event| event.what != Happening::Resumed);
    held.any(|event| event.attempt > 0 && event.step().is_some())
}
