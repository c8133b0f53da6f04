//! Finds the longest harmless pause where the end of a lease cannot be seen.

use super::Search;
use super::follow_ups::USUAL_WAITING;
use crate::fault::InjectedFault;
use crate::schedule::{Overlap, Schedule, Variant};
use fencepost_model::Span;
use std::collections::BTreeSet;
use std::io;

/// The search for the margin of a lease that cannot be seen begins here, and ends at this ratio.
const SHORTEST_PAUSE: Span = Span::from_millis(10);
const PRECISION: f64 = 1.02;

impl Search<'_, '_> {
    /// Bisects the pause of each finding that has no margin yet.
    pub(super) fn find_margins(&mut self) -> io::Result<()> {
        let all = self.findings.sorted().into_iter();
        let unknown = all.filter(|it| it.cause().is_some() && it.needs_delay && it.margin.is_none());
        // In real time, each try would take as long as its pause.
        let unknown = unknown.filter(|it| {
            !self.options.subject.setup.is_real_time && it.schedules.iter().any(|it| it.overlap().is_some())
        });
        for finding in unknown.cloned().collect::<Vec<_>>() {
            let Some(mut shortest) = finding.shortest_delay else { continue };
            let (mut safe, mut places) = (None, BTreeSet::new());
            let overlaps = finding.schedules.iter().filter_map(Schedule::overlap);
            for overlap in overlaps.filter(|it| places.insert((&it.place, it.variant == Variant::Waiting))) {
                let mut harmful = safe.unwrap_or(shortest);
                if safe.is_some() && !self.is_harmful(overlap, harmful, &mut shortest)? {
                    continue;
                }
                // A short delay is the time after which a waiter got in, so the margin is probably close to it.
                let mut guess = (harmful < USUAL_WAITING).then(|| harmful.as_millis() / 8 * 7);
                let safe = safe.insert(SHORTEST_PAUSE);
                while harmful.0 as f64 > safe.0 as f64 * PRECISION
                    && harmful.saturating_sub(*safe) > SHORTEST_PAUSE
                {
                    let middle = ((harmful.as_millis() * safe.as_millis()) as f64).sqrt() as u64 + 1;
                    let length = Span::from_millis(guess.take().unwrap_or(middle));
                    *(if self.is_harmful(overlap, length, &mut shortest)? {
                        &mut harmful
                    } else {
                        &mut *safe
                    }) = length;
                }
            }
            if let Some(known) = self.findings.get_mut(&finding.name) {
                (known.margin, known.shortest_delay) = (safe, Some(shortest));
            }
        }
        Ok(())
    }

    /// Whether a pause of this length does damage. A run that fails counts as damage, to err on the safe side.
    /// `shortest` is lowered to the time for which the copy really stood still, which includes the other's work.
    fn is_harmful(&mut self, overlap: &Overlap, length: Span, shortest: &mut Span) -> io::Result<bool> {
        let schedule =
            Schedule::Overlap(Overlap { fault: Some(InjectedFault::Pause(length)), ..overlap.clone() });
        let Some(run) = self.run_one(schedule)? else { return Ok(true) };
        let has_damage = self.judge(&run)?.has_damage();
        *shortest = run.delay().filter(|_| has_damage).map_or(*shortest, |(_, delay)| delay.min(*shortest));
        Ok(has_damage)
    }
}
