//! Simulates clients that compete for one lock, to measure the cost of their work and the damage under many
//! faults.

use crate::margins::hazard::REPORTED_PROPERTIES;
use crate::margins::study::AdviseOptions;
use crate::scenarios::baseline::BaselineFigures;
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::{PlaceSample, broken_in};
use fencepost_model::{Access, ClientEvent, EventKind, ProcessRole, ResourceEvent, Roster};
use fencepost_scenario::{Advice, Scenario, parse};
use fencepost_sweep::{Catalogue, Refused, StopFlag};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The number of clients that compete.
pub const CROWD: u32 = 4;

/// The number of fault-free runs from which the cost is measured.
const COST_RUNS: u64 = 3;

/// The cost of using a lock when nothing goes wrong: messages, disk syncs and wasted jobs, summed over
/// several runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WorkCost {
    /// The number of jobs that clients began after getting the lock.
    pub pieces: u64,
    /// Messages that were delivered, including those to the resource.
    pub messages: u64,
    pub syncs: u64,
    /// The number of jobs that changed nothing at the resource, because another client had done them or they
    /// came too late.
    pub in_vain: u64,
}

/// The number of stress runs, each with many faults, and the properties that broke in any of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StressRuns {
    pub plans: u64,
    pub broken: BTreeSet<&'static str>,
}

pub(super) struct Contention<'a> {
    catalogue: &'a Catalogue,
    scenario: Scenario,
    variant: String,
    options: AdviseOptions,
}

impl<'a> Contention<'a> {
    /// Builds a scenario in which `count` clients, each on its own machine, compete for the lock of the
    /// advice file.
    pub fn of(
        catalogue: &'a Catalogue,
        advice: &Advice,
        calm: &BaselineFigures,
        count: u32,
        options: AdviseOptions,
    ) -> Result<Contention<'a>, Refused> {
        let text = calm.crowd_text(advice, count, &catalogue.vocabulary());
        let scenario = parse("crowd", "crowd.toml", &text, &catalogue.vocabulary())?;
        Ok(Contention { catalogue, scenario, variant: advice.variant.name.clone(), options })
    }

    fn target(&self) -> Result<SearchTarget<'_>, String> {
        SearchTarget::new(self.catalogue, &self.scenario, &self.variant, self.options.runtime)
            .map(SearchTarget::with_early_tail)
            .map_err(|refused| refused.to_string())
    }

    /// Measures the cost of the work if nothing goes wrong.
    pub fn cost(&self) -> Result<WorkCost, String> {
        let target = self.target()?;
        let mut cost = WorkCost { pieces: 0, messages: 0, syncs: 0, in_vain: 0 };
        // Skip the measurement when tests sample injection points: they only compare verdicts, and these runs
        // are slow.
        let runs = if self.options.places == PlaceSample::All { COST_RUNS } else { 0 };
        for seed in 0..runs {
            let run = target.history(&Arc::new(target.fault_free_plan(seed)))?;
            let begun = run.history.iter().filter(|event| begins(&event.kind, &run.roster)).count() as u64;
            let done = run.history.iter().filter(|event| is_done(&event.kind)).count() as u64;
            cost.pieces += begun;
            cost.messages += run.messages;
            cost.syncs += run.syncs;
            cost.in_vain += begun.saturating_sub(done);
        }
        Ok(cost)
    }

    /// Runs the stress tests: clients are paused, and their messages to the resource are lost, duplicated and
    /// delayed.
    pub fn stress_runs(&self, stop: &StopFlag) -> Result<StressRuns, String> {
        let target = self.target()?;
        let mut found = StressRuns { plans: 0, broken: BTreeSet::new() };
        for seed in (0..self.scenario.seeds).take_while(|_| !stop.is_raised()) {
            let plan = Arc::new(target.plan(seed));
            let broken = broken_in(&target, &plan, &target.run(&plan, false)?).into_keys();
            found.broken.extend(broken.filter(|property| REPORTED_PROPERTIES.contains(property)));
            found.plans += 1;
        }
        Ok(found)
    }
}

/// Whether this event is a client getting the lock and starting work. The final check that the lock is free
/// does not count.
fn begins(kind: &EventKind, roster: &Roster) -> bool {
    let EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) = kind else { return false };
    roster.processes[roster.process_of(tag.owner).index()].role == ProcessRole::Client
}

/// Whether the resource accepted a write that is visible at once, or a commit.
fn is_done(kind: &EventKind) -> bool {
    let EventKind::Resource(ResourceEvent::Decided { access, accepted: true, .. }) = kind else {
        return false;
    };
    matches!(access, Access::Write { .. } | Access::Commit { .. })
}
