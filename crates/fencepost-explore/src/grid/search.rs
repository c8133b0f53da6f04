//! The grid's search of one scenario variant.

use super::{Harm, severity};
use crate::fault_search::{FaultSearch, Hit, remove_clients};
use crate::search::{FoundViolation, SearchFindings, SearchTarget};
use fencepost_model::Plan;
use fencepost_sweep::{Crash, StandingKind, catch_panic};
use std::sync::Arc;

/// The result of searching one scenario variant with the sizes that its file gives.
#[derive(Default)]
pub(super) struct RowSearch {
    pub findings: SearchFindings,
    /// The attempt that did the worst harm.
    pub hit: Option<Hit>,
    /// The reason why the search cannot vouch for what it did not find; `None` if it can.
    pub doubt: Option<String>,
}

impl RowSearch {
    pub fn run(search: &mut FaultSearch<'_>) -> RowSearch {
        let hits = catch_panic(|| search.as_written()).and_then(|hits| hits);
        let mut findings = search.findings.clone();
        findings.first_crash = hits.as_ref().err().map(|message| Crash { seed: 0, message: message.clone() });
        let crash = hits.as_ref().err().map(|message| format!("a bug in fencepost: {message}"));
        let doubt = crash.or_else(|| search.doubt(None, &|_| true));
        RowSearch { findings, hit: hits.into_iter().flatten().next(), doubt }
    }

    pub fn count(&mut self, target: &SearchTarget<'_>, plan: Plan) {
        let plan = Arc::new(plan);
        self.findings.count(&plan, target.run(&plan, false), target);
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
    attempt(&|plan| plan.disk = target.plan(0).disk);
    shortest
}

/// The number of faults, and of clients, that `trimmed` tries to remove. `fencepost shrink` goes further.
const MAX_REMOVALS: usize = 16;
