//! Finds the time-outs that a user's lock does not state.
//!
//! If a lone client without a fault never gets the lock at some latency, but does at a shorter one, a time-out is too
//! short for that network. To be stuck there is a limit, and no bug. The same holds for the syncs of a disk.

use crate::cause::is_liveness;
use crate::verifier::Verifier;
use crate::world::{REHEARSAL, World};
use fencepost_model::property_name::PROGRESS;
use fencepost_model::{Assumption, Exceeded, Plan, Quantity, Span, Standing, Verdict};
use fencepost_sim::RunResult;
use fencepost_sweep::run_guarded;

/// A lock that is stuck at this latency and sync has a bug.
const FAST: Span = Span::from_micros(100);
/// The parts that can be slow, in the order of [`World::calm`].
const PARTS: [&str; 2] = ["the network", "the disks"];
const NETWORK: usize = 0;

impl Verifier<'_> {
    /// Runs a plan, and puts what its slow network or disks explain outside the claims.
    pub(crate) fn run(&self, plan: &Plan, record: bool) -> Result<RunResult, String> {
        let mut run = run_guarded(self.catalogue, plan, self.runtime, record)?;
        if self.subject.is_real() || self.catalogue.is_shipped(&plan.variant.lock) {
            return Ok(run);
        }
        for report in run.judgement.properties.iter_mut().filter(|it| is_liveness(it.property)) {
            let Verdict::Violated(violations) = &mut report.verdict else { continue };
            for violation in violations {
                if self.subject.is_to_blame(report.property, &violation.standing, true)
                    && let Some(exceeded) = self.too_slow(plan)?
                {
                    violation.standing = Standing::Outside(vec![exceeded]);
                }
            }
        }
        Ok(run)
    }

    fn too_slow(&self, plan: &Plan) -> Result<Option<Exceeded>, String> {
        for (part, times) in [&plan.network.latency, &plan.disk.sync].into_iter().enumerate() {
            // Rare slow messages do not count, because a retry gets past them.
            let usual = times.quantile(u64::MAX / 4 * 3);
            if let Some(limit) = self.slowest_of(part)?.filter(|it| usual > *it) {
                let (measured, limit) = (Quantity::Span(usual), Quantity::Span(limit));
                return Ok(Some(Exceeded {
                    assumption: Assumption::TimelyAnswers,
                    measured,
                    limit,
                    by: PARTS[part].to_owned(),
                }));
            }
        }
        Ok(None)
    }

    /// The longest latency with which a lone client gets the lock; `None` if none was found.
    pub(crate) fn slowest_network(&self) -> Result<Option<Span>, String> {
        self.slowest_of(NETWORK)
    }

    fn slowest_of(&self, part: usize) -> Result<Option<Span>, String> {
        self.slowest[part].get_or_init(|| self.find_slowest(part)).clone()
    }

    /// The longest time of one part with which a lone client gets the lock, to 2 %. `None` if it always does, or never.
    fn find_slowest(&self, part: usize) -> Result<Option<Span>, String> {
        let is_stuck = |time| -> Result<bool, String> {
            let mut times = [FAST; 2];
            times[part] = time;
            let plan = World::calm(self.subject, self.alone(REHEARSAL)?, &self.vocabulary, times).plan(
                self.subject,
                &[],
                0,
            );
            Ok(run_guarded(self.catalogue, &plan, self.runtime, false)?
                .judgement
                .of(PROGRESS)
                .is_some_and(Verdict::is_violated))
        };
        let (mut works, mut fails) = (FAST, self.subject.lease().unwrap_or(Span::from_secs(1)));
        if is_stuck(works)? || !is_stuck(fails)? {
            return Ok(None);
        }
        while fails > works.millionths(1_020_000) {
            let middle = Span((u128::from(works.0) * u128::from(fails.0)).isqrt() as u64);
            *(if is_stuck(middle)? { &mut fails } else { &mut works }) = middle;
        }
        Ok(Some(works))
    }
}
