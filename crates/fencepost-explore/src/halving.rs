//! Finds the size of a fault from which a lock breaks, by halving. The grid and `margin` both do it this way.
//!
//! A whole search at every step would be slow. So the interval is halved with the one plan that is known to fail, and
//! only the size next to its smallest failure is searched. If another plan fails there, it takes over.

use crate::search::SearchTarget;
use fencepost_model::{Plan, Quantity, Roster, Verdict, Violation};
use fencepost_sim::RunResult;
use fencepost_sweep::{StopFlag, each_in_parallel};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The number of plans that run side by side. It does not depend on the threads, so that the counts do not.
const BATCH: usize = 16;

/// The number of plans that may take over. After that, each step of the halving is a whole search.
const TAKEOVERS: usize = 12;

/// A plan that violates a property, with the violation that it shows.
#[derive(Clone, Debug)]
pub struct FailingRun {
    pub plan: Arc<Plan>,
    pub violation: Violation,
    /// Maps the numeric ids in `violation` to the names of owners, processes and locks.
    pub roster: Arc<Roster>,
}

/// The properties that broke at one value, each with the first run that broke it.
pub type Broken = BTreeMap<&'static str, FailingRun>;

/// The properties that the lock offers and this run violates.
pub fn broken_in(target: &SearchTarget<'_>, plan: &Arc<Plan>, run: &RunResult) -> Broken {
    let violated = run.judgement.properties.iter().filter_map(|report| {
        let violation = report.verdict.violations().first()?.clone();
        Some((report.property, FailingRun { plan: plan.clone(), violation, roster: run.roster.clone() }))
    });
    violated.filter(|(property, _)| target.variant.offers(property)).collect()
}

/// The plans of a search whose faults can have any size. Plans with the same index differ only in that.
pub(crate) trait SizedPlans: Sync {
    /// Sets the size, and returns the number of plans.
    fn resize(&mut self, size: u64) -> Result<usize, String>;

    fn plan(&self, index: usize) -> Plan;

    fn target(&self) -> &SearchTarget<'_>;
}

/// A size at which a run fails, and the nearest one at which the search finds nothing.
pub(crate) struct Edge {
    /// `None` if runs fail all the way to the limit.
    pub safe: Option<u64>,
    pub breaks: u64,
    pub broken: Broken,
}

/// Searches at one size after another. Every method fails if fencepost itself panics.
pub(crate) struct Halving<'a, P> {
    pub plans: P,
    /// `None` to run the plans one by one on this thread.
    threads: Option<usize>,
    stop: &'a StopFlag,
    /// The results so far, by size and index.
    results: BTreeMap<(u64, usize), Broken>,
    /// The index of the plan that failed last.
    failing: usize,
    /// The properties that some run could not judge, each with the size.
    unclear: BTreeSet<(u64, &'static str)>,
}

impl<'a, P: SizedPlans> Halving<'a, P> {
    pub fn new(plans: P, threads: Option<usize>, stop: &'a StopFlag) -> Self {
        Halving { plans, threads, stop, results: BTreeMap::new(), failing: 0, unclear: BTreeSet::new() }
    }

    pub fn runs(&self) -> u64 {
        self.results.len() as u64
    }

    /// Whether a search at this size that finds nothing leaves doubt about the property, or about any if that is `None`.
    pub fn is_unclear(&self, size: u64, property: Option<&str>) -> bool {
        self.stop.is_raised()
            || self.unclear.iter().any(|it| it.0 == size && property.is_none_or(|name| name == it.1))
    }

    /// The violations of a run at this size that breaks the property, or any if that is `None`.
    pub fn search(&mut self, size: u64, property: Option<&str>) -> Result<Option<Broken>, String> {
        self.first_failure(size, property, usize::MAX)
    }

    /// Moves from a size that breaks towards `limit`, until the search finds nothing. `between` gives a size between a
    /// smaller and a larger one, unless they are close enough. `None` if nothing breaks at `from`.
    pub fn edge(
        &mut self,
        (from, limit): (u64, u64),
        property: Option<&str>,
        between: impl Fn(u64, u64) -> Option<u64>,
    ) -> Result<Option<Edge>, String> {
        let (mut edge, mut safe) = (None, from);
        for takeovers in 0.. {
            let Some(mut broken) = self.search(safe, property)? else { break };
            let mut breaks = std::mem::replace(&mut safe, limit);
            if breaks == limit {
                return Ok(Some(Edge { safe: None, breaks, broken }));
            }
            while let Some(middle) = between(safe.min(breaks), safe.max(breaks)) {
                match self.first_failure(
                    middle,
                    property,
                    if takeovers < TAKEOVERS { 1 } else { usize::MAX },
                )? {
                    Some(found) => (breaks, broken) = (middle, found),
                    None => safe = middle,
                }
            }
            edge = Some(Edge { safe: Some(safe), breaks, broken });
        }
        Ok(edge)
    }

    /// Tries at most `most` plans, beginning with the one that failed last.
    fn first_failure(
        &mut self,
        size: u64,
        property: Option<&str>,
        most: usize,
    ) -> Result<Option<Broken>, String> {
        let count = self.plans.resize(size)?;
        let order: Vec<usize> = (0..count.min(most)).map(|step| (self.failing + step) % count).collect();
        for batch in order.chunks(self.threads.map_or(1, |_| BATCH)).take_while(|_| !self.stop.is_raised()) {
            self.run(size, batch)?;
            for index in batch {
                let broken = &self.results[&(size, *index)];
                if property.map_or(!broken.is_empty(), |name| broken.contains_key(name)) {
                    self.failing = *index;
                    return Ok(Some(broken.clone()));
                }
            }
        }
        Ok(None)
    }

    fn run(&mut self, size: u64, batch: &[usize]) -> Result<(), String> {
        let new: Vec<usize> =
            batch.iter().copied().filter(|index| !self.results.contains_key(&(size, *index))).collect();
        let (plans, target) = (&self.plans, self.plans.target());
        let run = |index: &usize| {
            let plan = Arc::new(plans.plan(*index));
            target.run(&plan, false).map(|result| (broken_in(target, &plan, &result), result.judgement))
        };
        let ran = match self.threads.filter(|_| new.len() > 1) {
            Some(threads) => each_in_parallel(&new, threads.min(new.len()), run),
            None => new.iter().map(run).collect(),
        };
        for (index, ran) in new.into_iter().zip(ran) {
            let (broken, judgement) = ran?;
            let unclear = judgement.properties.iter().filter(|it| matches!(it.verdict, Verdict::Unclear(_)));
            self.unclear.extend(unclear.map(|it| (size, it.property)));
            self.results.insert((size, index), broken);
        }
        Ok(())
    }
}

/// Converts a quantity to a plain number: nanoseconds, parts per million or a count.
pub fn amount(quantity: Quantity) -> u64 {
    match quantity {
        Quantity::Span(span) => span.0,
        Quantity::Ppm(amount) | Quantity::Times(amount) => amount,
    }
}

/// The midpoint of two values that differ by more than the resolution, rounded to a multiple of the
/// resolution if possible.
pub fn between(low: u64, high: u64, resolution: u64) -> u64 {
    let half = low + (high - low) / 2;
    let round = half - half % resolution.max(1);
    if round > low { round } else { half }
}
