//! The grid's search of one scenario variant.

use super::aim::{ATTEMPTS, Aim, Round, moments, remove_clients, votes};
use super::{Harm, severity};
use crate::search::{FoundViolation, SearchFindings, SearchTarget};
use fencepost_model::property_name::NO_LOST_UPDATE;
use fencepost_model::{Plan, Span};
use fencepost_sim::FaultOutcome;
use fencepost_sweep::{StandingKind, StopFlag, catch_panic};
use std::sync::Arc;

/// The search of one scenario variant.
#[derive(Default)]
pub(super) struct RowSearch {
    pub findings: SearchFindings,
    /// Whether the scenario has faults, but none has taken effect so far.
    lacks_faults: bool,
}

impl RowSearch {
    /// Makes all attempts, or those up to the first lost update. `None` if `stop` is raised meanwhile.
    pub fn run(target: &SearchTarget<'_>, stop: &StopFlag) -> Option<RowSearch> {
        let mut search = RowSearch::default();
        let aim = match catch_panic(|| Aim::of(target)) {
            Ok(aim) => aim,
            Err(message) => {
                search.findings.first_crash = Some(fencepost_sweep::Crash { seed: 0, message });
                return Some(search);
            }
        };
        search.lacks_faults = aim.has_faults();
        for round in Round::ALL {
            let background = aim.can_move().then(|| search.background(target, &aim, round)).flatten();
            for attempt in 0..ATTEMPTS {
                if stop.is_raised() {
                    return None;
                }
                let findings = &search.findings;
                if findings.has_fatal_run() || findings.breaks.iter().any(|it| it.property == NO_LOST_UPDATE)
                {
                    return Some(search);
                }
                search.count(target, aim.plan(round, attempt, background.as_ref()));
            }
        }
        Some(search)
    }

    /// The seed and the moments of the round's background whose first tenure has the fewest votes.
    pub fn background(
        &mut self,
        target: &SearchTarget<'_>,
        aim: &Aim,
        round: Round,
    ) -> Option<(usize, Vec<Span>)> {
        let run = |(seed, plan)| {
            let plan = Arc::new(plan);
            let ran = target.history(&plan);
            let history = ran.as_ref().map_or(&[][..], |result| &result.history);
            let background = (votes(history), seed, moments(history));
            self.findings.count(&plan, ran, target);
            background
        };
        aim.backgrounds(round).map(run).min().map(|(_, seed, moments)| (seed, moments))
    }

    pub fn count(&mut self, target: &SearchTarget<'_>, plan: Plan) {
        let plan = Arc::new(plan);
        let ran = target.run(&plan, false);
        let mut outcomes = ran.iter().flat_map(|result| &result.fault_outcomes);
        self.lacks_faults &= !outcomes.any(|outcome| matches!(outcome, FaultOutcome::Fired { .. }));
        self.findings.count(&plan, ran, target);
    }

    /// The violations from worst to mildest.
    pub fn sorted(&self) -> Vec<&FoundViolation> {
        let mut found: Vec<&FoundViolation> = self.findings.breaks.iter().collect();
        found.sort_by_key(|it| severity(it.property, it.standing == StandingKind::Inside));
        found
    }

    pub fn worst(&self, harm: Harm) -> Option<&FoundViolation> {
        self.sorted().into_iter().find(|found| Harm::of_property(found.property) == harm)
    }

    /// The reason why the search cannot vouch for what it did not find; `None` if it can.
    pub fn doubt(&self) -> Option<String> {
        let SearchFindings { first_crash, unclear, .. } = &self.findings;
        let crash = first_crash.as_ref().map(|crash| format!("a bug in fencepost: {}", crash.message));
        let unclear =
            unclear.as_ref().map(|(property, _)| format!("the search could not judge `{property}`"));
        crash
            .or(unclear)
            .or_else(|| self.lacks_faults.then(|| "no fault took effect in the search".to_owned()))
    }
}

/// The same violation in a run without the faults and the clients that it does not need. Two clients stay, because
/// a story in which one overtakes itself is hard to follow.
pub(super) fn trimmed(target: &SearchTarget<'_>, found: &FoundViolation) -> FoundViolation {
    let mut shortest = found.clone();
    if found.is_fatal() {
        return shortest;
    }
    let mut attempt = |edit: &dyn Fn(&mut Plan)| {
        let mut plan = (*shortest.plan).clone();
        edit(&mut plan);
        if plan == *shortest.plan || plan.clients.len() < found.plan.clients.len().min(2) {
            return;
        }
        let (plan, mut findings) = (Arc::new(plan), SearchFindings::default());
        findings.count(&plan, target.run(&plan, false), target);
        let is_same = |it: &FoundViolation| (it.property, &it.standing) == (found.property, &found.standing);
        if let Some(again) = findings.breaks.into_iter().find(is_same) {
            shortest = again;
        }
    };
    for fault in found.plan.faults.iter().rev().take(MAX_REMOVALS) {
        attempt(&|plan| plan.faults.retain(|other| other.name != fault.name));
    }
    for client in found.plan.clients.iter().rev().take(MAX_REMOVALS) {
        attempt(&|plan| remove_clients(plan, std::slice::from_ref(&client.name)));
    }
    shortest
}

/// The number of faults, and of clients, that `trimmed` tries to remove. `fencepost shrink` goes further.
const MAX_REMOVALS: usize = 16;
