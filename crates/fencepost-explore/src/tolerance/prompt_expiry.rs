//! Moves a tenure in time until its lease ends just before a tick of the servers.
//!
//! A server that looks for expired leases only at its ticks leaves the holder up to a tick more. That does not matter
//! beside a margin of seconds, but it can be most of what is left at a deadline.

use super::candidate::Candidate;
use super::recipe::{Recipe, Rivals, Work};
use super::recording::record;
use super::runner::{Purpose, Runner};
use super::sizes::Sizes;
use super::stage::Speed;
use super::strike::at_same_step;
use super::tenure::Tenure;
use fencepost_model::Span;

/// The smallest move.
const PRECISION: Span = Span::from_millis(1);

/// A lead's fault in the tenure of a second holder, who gets the lock at a chosen time.
pub(super) struct MovedTenure {
    pub calm: Tenure,
    pub candidate: Candidate,
    /// The end of the first holder's work.
    begins: Span,
    /// The time from the fault until the servers end the lock.
    until_expiry: Span,
}

impl MovedTenure {
    /// `None` if the lead's fault cannot strike a second holder, or does not cost it the lock.
    pub fn with_prompt_expiry(
        runner: &mut Runner<'_>,
        lead: &Candidate,
        sizes: Sizes,
    ) -> Result<Option<MovedTenure>, String> {
        let workload = &runner.stage.written.workload;
        if runner.faults.has_fixed() || workload.is_scheduled() {
            return Ok(None);
        }
        let begins = runner.stage.start + workload.hold.max();
        let Some(mut best) = MovedTenure::at(runner, lead, sizes, begins)? else { return Ok(None) };

        // Each move brings the expiry nearer, until it passes a tick. The moves double until then, and halve afterwards.
        let (mut step, mut has_passed_tick) = (PRECISION, false);
        while (PRECISION..runner.target.lease()).contains(&step) {
            let moved = MovedTenure::at(runner, lead, sizes, best.begins + step)?;
            match moved.filter(|it| it.until_expiry < best.until_expiry) {
                Some(nearer) => best = nearer,
                None => has_passed_tick = true,
            }
            step = if has_passed_tick { Span(step.0 / 2) } else { step + step };
        }
        Ok(Some(best))
    }

    fn at(
        runner: &mut Runner<'_>,
        lead: &Candidate,
        sizes: Sizes,
        begins: Span,
    ) -> Result<Option<MovedTenure>, String> {
        let recipe = Recipe { speed: Speed::Fastest, work: Work::Longest, rivals: Rivals::Waiting(begins) };
        let calm = record(runner, 0, recipe)?;
        let Some(candidate) = at_same_step(runner, &calm, lead, 0, sizes) else { return Ok(None) };
        runner.run(std::slice::from_ref(&candidate), Purpose::Watch)?;
        let course = runner.known(&candidate).and_then(|outcome| outcome.courses.last()?.as_ref());
        let until_expiry = course.and_then(|course| course.until_expiry);
        Ok(until_expiry.map(|until_expiry| MovedTenure { calm, candidate, begins, until_expiry }))
    }
}
