//! `no-skipped-job`: each job that was due is done, each call that was claimed is made, and work that must not be
//! interrupted keeps its lock.
//!
//! No lock claims this property. It shows the price of the cures that never do a job twice.

use super::{EventSource, Property, RunEnd};
use crate::state::Boundary;
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    Access, BeliefEnd, ClientEvent, EndOfRun, Event, EventKind, Evidence, Instant, LeaseFlaw, Roster,
    TenureId, UnclearReason, UseCase, property_name,
};
use std::collections::{BTreeMap, BTreeSet};

/// Checks that no scheduled job and no claimed call is left out.
#[derive(Default)]
pub struct NoSkippedJob {
    /// The jobs that the resource has recorded, each with its tenure and its time.
    recorded: BTreeMap<u64, (TenureId, Instant)>,
    /// The jobs that the provider has done.
    called: BTreeSet<u64>,
}

impl Property for NoSkippedJob {
    fn name(&self) -> &'static str {
        property_name::NO_SKIPPED_JOB
    }

    fn offered(&self, _: &Rules, roster: &Roster) -> bool {
        matches!(roster.use_case, Some(UseCase::Tick | UseCase::ClaimFirst | UseCase::Uninterrupted))
    }

    fn subscribes_to(&self, source: EventSource, roster: &Roster) -> bool {
        match roster.use_case {
            Some(UseCase::Uninterrupted) => matches!(source, EventSource::Owner | EventSource::Tenure),
            _ => source == EventSource::Resource,
        }
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if state.roster().use_case == Some(UseCase::Uninterrupted) {
            return check_interruption(event, state, findings);
        }
        match event.accepted() {
            Some((.., Access::Charge { job, .. })) => _ = self.called.insert(job),
            Some((_, tenure, _, access)) => {
                self.recorded.extend(access.completed_from().map(|job| (job, (tenure, event.at))));
            }
            None => {}
        }
    }

    fn finish(&mut self, end: &RunEnd, state: &LockState, findings: &mut Findings) {
        if end.how == EndOfRun::OutOfBudget {
            return findings.unclear(UnclearReason::TailCutShort);
        }
        if state.roster().use_case == Some(UseCase::Tick) {
            let missed = missed_job(end, state, |job| self.recorded.contains_key(&job));
            return missed.into_iter().for_each(|evidence| findings.violated(state, evidence, &[]));
        }
        for (&job, &(tenure, due)) in self.recorded.iter().filter(|(job, _)| !self.called.contains(job)) {
            match state.tenure(tenure).is_some_and(|it| it.belief.is_open()) {
                true => findings.unclear(UnclearReason::TailCutShort),
                false => findings.violated(state, Evidence::MissedJob { job, due }, &[tenure]),
            }
        }
    }
}

/// Reports a holder that gives up its lock, or whose grant ends while it works.
fn check_interruption(event: &Event, state: &LockState, findings: &mut Findings) {
    let is_held = |id: TenureId| state.tenure(id).is_some_and(|tenure| tenure.belief.is_open());
    let id = match (&event.kind, state.changes().grant) {
        (
            EventKind::Client(ClientEvent::BeliefEnded {
                tenure,
                why: BeliefEnd::Lost | BeliefEnd::DeadlinePassed,
            }),
            _,
        ) => *tenure,
        (_, Some((id, Boundary::End))) if is_held(id) => id,
        _ => return,
    };
    let Some(tenure) = state.tenure(id) else { return };
    let since = tenure.belief.since.unwrap_or(event.at);
    let flaw = LeaseFlaw::EndedEarly;
    let evidence = Evidence::Lease { lock: tenure.lock, tenure: id, owner: tenure.owner(), flaw, since };
    findings.violated(state, evidence, &[id]);
}

/// The first scheduled job that was due, and has not run.
pub(super) fn missed_job(end: &RunEnd, state: &LockState, has_run: impl Fn(u64) -> bool) -> Option<Evidence> {
    let period = state.rules().period.0;
    // Do not report the last scheduled job as missed. On a slow clock it may only become due after
    // owners have stopped starting new work.
    let jobs = (state.calm_tail_start().unwrap_or(end.at).0 / period).saturating_sub(1);
    let job = (0..jobs).find(|job| !has_run(*job))?;
    Some(Evidence::MissedJob { job, due: Instant((job + 1) * period) })
}
