//! Computes by simulation which assumptions each property of a lock needs.
//!
//! Every plan with a few faults is run, with sizes far beyond what the claims allow. In addition, clocks
//! drift heavily, work outlasts the lease, and owners ignore their deadlines. Each violation is attributed to
//! the assumptions that were exceeded.

use crate::margin::{Axis, deaths, drift, numbered, server_machines};
use crate::search::{
    SearchFindings, SearchOptions, SearchProgress, SearchTarget, SystematicOptions, SystematicStrategy,
    search,
};
use crate::tolerance::placements;
use fencepost_model::{Assumption, Claim, Distribution, Plan, PlannedFault, Span, Target};
use fencepost_sweep::{StandingKind, StopFlag};
use std::sync::Arc;

/// A clock drift larger than any lock allows for, in parts per million.
const EXTREME_DRIFT_PPM: u64 = 450_000;

/// The assumptions that each property of one lock was found to need.
#[derive(Clone, Debug, Default)]
pub struct Matrix {
    /// One entry for each pair of property and assumption that appears in the lock's claims or in a
    /// violation.
    pub cells: Vec<AssumptionResult>,
    /// Properties that broke inside the claims: these claims are too strong.
    pub too_strong: Vec<&'static str>,
    /// Properties that broke although the lock does not claim them.
    pub not_claimed: Vec<&'static str>,
    pub findings: SearchFindings,
    pub stopped: bool,
}

/// The violations of one property with one assumption exceeded, and whether the lock's claim lists that
/// assumption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssumptionResult {
    pub property: &'static str,
    pub assumption: Assumption,
    /// Whether the lock lists this assumption in its claim for the property.
    pub claimed: bool,
    /// The number of runs in which the property broke and only this assumption was to blame.
    pub alone: u64,
    /// The number of runs in which this assumption was to blame together with others.
    pub together: u64,
}

impl AssumptionResult {
    /// Whether the claim relies on the assumption, although nothing has shown that it is needed.
    pub const fn is_unshown(&self) -> bool {
        self.claimed && self.alone == 0 && self.together == 0
    }
}

/// Computes which properties need which assumptions, from every plan with at most `deviations` faults.
/// Reports the progress of each search to `on_progress`.
pub fn matrix(
    target: &SearchTarget<'_>,
    deviations: usize,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&SearchProgress),
) -> Result<Matrix, String> {
    let mut findings = SearchFindings::default();
    let workloads = workloads(target);
    for base in &workloads {
        let options = SystematicOptions { deviations, ..SystematicOptions::default() };
        let strategy = SystematicStrategy::new(base, options)?;
        let mut progress = SearchProgress::default();
        search(base, &strategy, SearchOptions::default(), &mut progress, stop, on_progress);
        findings.merge(progress.findings);
        try_extreme_faults(base, &mut findings, stop)?;
        if stop.is_raised() {
            break;
        }
    }
    // Test leader changes with work that outlasts the lease, because only such work reveals a lease that ends
    // early.
    let [.., ignoring_deadline] = &workloads;
    try_leader_changes(ignoring_deadline, &mut findings, stop)?;
    Ok(Matrix::of(target, findings, stop.is_raised()))
}

/// The workloads to try: the scenario's own, work until just before the deadline, and work for twice the
/// lease. The last is tried both with owners that obey their deadline and with owners that ignore it.
fn workloads<'a>(target: &SearchTarget<'a>) -> [SearchTarget<'a>; 4] {
    let lease = target.lease();
    let reserve = target.span("reserve").unwrap_or(Span::ZERO);
    let (nearly, long) = (Span(lease.0.saturating_sub(reserve.0) * 9 / 10), Span(2 * lease.0));
    let (nearly, long) = (Distribution::constant(nearly), Distribution::constant(long));
    [
        target.with_workload(|_| {}),
        target.with_workload(|workload| workload.hold = nearly),
        target.with_workload(|workload| workload.hold = long.clone()),
        target.with_workload(|workload| (workload.hold, workload.obeys_deadline) = (long, false)),
    ]
}

/// Tries faults larger than those of an ordinary search: heavy clock drift, long replication lag, and clock
/// steps longer than a run.
fn try_extreme_faults(
    target: &SearchTarget<'_>,
    findings: &mut SearchFindings,
    stop: &StopFlag,
) -> Result<(), String> {
    let baseline = Arc::new(target.fault_free_plan(0));
    let recorded = target.run(&baseline, true)?;
    let sizes = [
        (Axis::DriftPpm, EXTREME_DRIFT_PPM),
        (Axis::ReplicationLag, target.lease().0 * 4),
        (Axis::JumpBy, baseline.length.0 * 10),
    ];
    for (axis, size) in sizes {
        for faults in
            placements(axis, &baseline, &recorded, size).into_iter().take_while(|_| !stop.is_raised())
        {
            run_with_faults(target, &baseline, faults, findings);
        }
    }
    Ok(())
}

/// Tests a lease that one leader grants and its successor expires. Kills each server in turn, and at that
/// moment slows its clock and speeds up the others' clocks. The drift starts no earlier, because a server
/// with a slow clock would not be elected leader.
fn try_leader_changes(
    target: &SearchTarget<'_>,
    findings: &mut SearchFindings,
    stop: &StopFlag,
) -> Result<(), String> {
    let baseline = Arc::new(target.fault_free_plan(0));
    let recorded = target.run(&baseline, true)?;
    for killed in deaths(&recorded).into_iter().take_while(|_| !stop.is_raised()) {
        let Some(Target::Named(victim)) = killed.what.target() else { continue };
        let ppm =
            |server| if server == victim { -(EXTREME_DRIFT_PPM as i32) } else { EXTREME_DRIFT_PPM as i32 };
        let drifts = server_machines(&baseline).map(|server| drift(server, ppm(server)));
        let mut faults = numbered(1, &killed.place, drifts);
        faults.push(killed);
        run_with_faults(target, &baseline, faults, findings);
    }
    Ok(())
}

fn run_with_faults(
    target: &SearchTarget<'_>,
    baseline: &Plan,
    faults: Vec<PlannedFault>,
    findings: &mut SearchFindings,
) {
    let plan = Arc::new(Plan { faults, ..baseline.clone() });
    findings.count(&plan, target.run(&plan, false), target);
}

impl Matrix {
    fn of(target: &SearchTarget<'_>, findings: SearchFindings, stopped: bool) -> Matrix {
        let mut matrix = Matrix { stopped, ..Matrix::default() };
        // Mark the assumptions that the claims rely on. Skip claims that also hold without any assumption.
        let has_assumptions =
            |claim: &&Claim| claim.alternatives.iter().all(|alternative| !alternative.is_empty());
        for claim in target.claims().iter().filter(has_assumptions) {
            for bound in claim.alternatives.iter().flatten() {
                matrix.cell(claim.property, bound.assumption).claimed = true;
            }
        }
        for found in &findings.breaks {
            let listed = match &found.standing {
                StandingKind::Inside => &mut matrix.too_strong,
                StandingKind::NotClaimed => &mut matrix.not_claimed,
                StandingKind::Outside(blamed) => {
                    for assumption in blamed {
                        let cell = matrix.cell(found.property, *assumption);
                        let count = if blamed.len() == 1 { &mut cell.alone } else { &mut cell.together };
                        *count += found.runs;
                    }
                    continue;
                }
            };
            if !listed.contains(&found.property) {
                listed.push(found.property);
            }
        }
        Matrix { findings, ..matrix }
    }

    fn cell(&mut self, property: &'static str, assumption: Assumption) -> &mut AssumptionResult {
        let same = |cell: &AssumptionResult| (cell.property, cell.assumption) == (property, assumption);
        let place = self.cells.iter().position(same).unwrap_or_else(|| {
            self.cells.push(AssumptionResult { property, assumption, claimed: false, alone: 0, together: 0 });
            self.cells.len() - 1
        });
        &mut self.cells[place]
    }
}
