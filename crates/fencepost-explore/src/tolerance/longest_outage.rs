//! Measures the longest outage, so that it depends neither on idle periods nor on the runs that were drawn.
//!
//! A rival that sleeps through an idle period may notice late that the lock is free. So the longest outages of the search
//! are run again with every poll. With renewals, a fault can also make a late renewal start the lease again. Its start
//! and its end are then moved for as long as that prolongs the outage.

use super::faults::{duration, origin, resize, size_of};
use super::outage_leads::OutageRun;
use super::runner::Runner;
use super::sizes::Sizes;
use crate::search::SearchRun;
use fencepost_model::{EndOfRun, Placement, Plan, Span};
use fencepost_sim::RunBuffers;
use std::cmp::Reverse;
use std::sync::Arc;

/// The steps of the simulator that the runs with every poll may take, at the default effort.
const STEPS: u64 = 150_000;
/// A fault is moved by the lease, divided by each of these in turn.
const MOVES: [u64; 4] = [4, 8, 16, 32];
/// The number of runs whose faults are moved.
const MOVED_RUNS: usize = 3;
/// An outage counts as longer than another if it exceeds that by a part of this size.
const PRECISION: u64 = 100;

struct OutageSearch<'r, 'a> {
    runner: &'r Runner<'a>,
    buffers: RunBuffers,
    steps_left: u64,
}

/// `None` if no run had a grant. The plan of the result skips idle time.
pub(super) fn longest_outage(runner: &Runner<'_>) -> Result<Option<OutageRun>, String> {
    // An outage after a fault of the servers only shows how long that fault lasts.
    // No table shows the outage of a pair.
    if runner.is_sampled || runner.target.scenario.hits_servers() || runner.faults.measured.is_some() {
        return Ok(runner.outages.runs().next().cloned());
    }
    let mut search =
        OutageSearch { runner, buffers: RunBuffers::default(), steps_left: STEPS * runner.effort };
    let mut all = search.confirmed()?;
    if runner.has_renewals() {
        for lead in runner.outages.runs().skip(all.len()).take(MOVED_RUNS.saturating_sub(all.len())) {
            all.extend(search.with_every_poll(&lead.plan)?);
        }
        all.sort_by_key(|run| Reverse(run.length));
        for run in all.iter_mut().take(MOVED_RUNS) {
            *run = search.prolonged(run.clone())?;
        }
    }
    // Real servers end a session up to seconds later than their models do, so a run with every poll would be too kind.
    if runner.target.variant.features().keep_alive {
        all.extend(runner.outages.runs().next().cloned());
    }
    Ok(all.into_iter().min_by_key(|run| Reverse(run.length)))
}

impl OutageSearch<'_, '_> {
    /// Repeats the leads until no other can be longer. One for which no steps are left counts as it is.
    fn confirmed(&mut self) -> Result<Vec<OutageRun>, String> {
        let mut all: Vec<OutageRun> = Vec::new();
        for lead in self.runner.outages.runs() {
            if all.iter().any(|known| !is_longer(lead, known)) {
                break;
            }
            all.push(self.with_every_poll(&lead.plan)?.unwrap_or_else(|| lead.clone()));
        }
        Ok(all)
    }

    fn prolonged(&mut self, mut best: OutageRun) -> Result<OutageRun, String> {
        for divisor in MOVES {
            let distance = Span(self.runner.target.lease().0 / divisor);
            while let Some(longer) = self.longer_nearby(&best, distance)? {
                best = longer;
            }
        }
        Ok(best)
    }

    /// The first run with a longer outage, among those whose last fault begins or ends at this distance.
    fn longer_nearby(&mut self, best: &OutageRun, distance: Span) -> Result<Option<OutageRun>, String> {
        let by = distance.0 as i64;
        for (start, size) in [(0, by), (0, -by), (by, 0), (-by, 0)] {
            let Some(plan) = self.moved(&best.plan, start, size) else { continue };
            let run = self.with_every_poll(&Arc::new(plan))?;
            if let Some(longer) = run.filter(|run| is_longer(run, best)) {
                return Ok(Some(longer));
            }
        }
        Ok(None)
    }

    /// The plan with its last fault later and longer by so many nanoseconds. `None` if the scenario has no such fault.
    fn moved(&self, plan: &Plan, later: i64, longer: i64) -> Option<Plan> {
        let faults = &self.runner.faults;
        let mut plan = plan.clone();
        plan.length += Span(later.max(longer).unsigned_abs());
        let fault = plan.faults.last_mut()?;
        if later != 0 {
            let Placement::At(time) = &mut fault.place else { return None };
            time.0 = time.0.checked_add_signed(later)?;
            return faults.can_move(origin(fault)).then_some(plan);
        }
        let (least, most) =
            faults.range_of(fault, Sizes::Written).filter(|_| duration(&fault.what) > Span::ZERO)?;
        let size = size_of(&fault.what)?;
        let new_size = size.saturating_add_signed(longer).clamp(least, most);
        resize(&mut fault.what, new_size);
        (new_size != size).then_some(plan)
    }

    /// The outage of this plan without its idle periods; `None` if too few steps are left.
    fn with_every_poll(&mut self, plan: &Arc<Plan>) -> Result<Option<OutageRun>, String> {
        if self.steps_left == 0 || self.runner.is_over() {
            return Ok(None);
        }
        let mut exact = Plan::clone(plan);
        exact.workload.skips_idle = false;
        exact.budget.steps = self.steps_left;
        let how = SearchRun { early_tail: true, outline: None };
        let run = self.runner.target.for_search(&mut self.buffers, &Arc::new(exact), how)?;
        self.steps_left = self.steps_left.saturating_sub(run.steps);
        let outage = OutageRun { length: run.judgement.longest_outage, plan: plan.clone() };
        Ok((run.end == EndOfRun::Complete).then_some(outage))
    }
}

fn is_longer(one: &OutageRun, other: &OutageRun) -> bool {
    one.length.0 > other.length.0 + other.length.0 / PRECISION
}
