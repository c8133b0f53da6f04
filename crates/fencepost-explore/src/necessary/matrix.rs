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
use crate::{StandingKind, StopFlag};
use fencepost_model::{Assumption, Claim, Distribution, Plan, PlannedFault, Span, Target};
use std::sync::Arc;

/// A clock drift larger than any lock allows for, in parts per million.
const FAR_OFF: u64 = 450_000;

/// The assumptions that each property of one lock was found to need.
#[derive(Clone, Debug, Default)]
pub struct Matrix {
    /// One entry for each property and assumption that a claim links, or that a violation was attributed to.
    pub cells: Vec<AssumptionResult>,
    /// Properties that broke inside the claims: these claims are too strong.
    pub too_strong: Vec<&'static str>,
    /// Properties that broke although the lock does not claim them.
    pub not_claimed: Vec<&'static str>,
    pub findings: SearchFindings,
    pub stopped: bool,
}

/// The result for one property and one assumption.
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
    field: &SearchTarget<'_>,
    deviations: usize,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&SearchProgress),
) -> Result<Matrix, String> {
    let mut findings = SearchFindings::default();
    let bases = bases(field);
    for base in &bases {
        let options = SystematicOptions { deviations, ..SystematicOptions::default() };
        let strategy = SystematicStrategy::new(base, options)?;
        let mut progress = SearchProgress::default();
        search(base, &strategy, SearchOptions::default(), &mut progress, stop, on_progress);
        findings.merge(progress.findings);
        far_beyond(base, &mut findings, stop)?;
        if stop.is_raised() {
            break;
        }
    }
    // Use the workload that outlasts the lease, because only it reveals a lease that ends early.
    let [.., without_end] = &bases;
    leaderless(without_end, &mut findings, stop)?;
    Ok(Matrix::of(field, findings, stop.is_raised()))
}

/// The workloads to try: as the scenario has it, work until just before the deadline, and work
/// beyond the lease. For the last one, owners either obey or ignore their deadline.
fn bases<'a>(field: &SearchTarget<'a>) -> [SearchTarget<'a>; 4] {
    let lease = field.lease();
    let reserve = field.span("reserve").unwrap_or(Span::ZERO);
    let (nearly, long) = (Span(lease.0.saturating_sub(reserve.0) * 9 / 10), Span(2 * lease.0));
    let (nearly, long) = (Distribution::constant(nearly), Distribution::constant(long));
    [
        field.with_workload(|_| {}),
        field.with_workload(|workload| workload.hold = nearly),
        field.with_workload(|workload| workload.hold = long.clone()),
        field.with_workload(|workload| (workload.hold, workload.obeys_deadline) = (long, false)),
    ]
}

/// Tries faults larger than those of an ordinary search: heavy clock drift, long replication lag, and clock
/// steps longer than a run.
fn far_beyond(
    field: &SearchTarget<'_>,
    findings: &mut SearchFindings,
    stop: &StopFlag,
) -> Result<(), String> {
    let calm = Arc::new(field.fault_free_plan(0));
    let seen = field.run(&calm, true)?;
    let sizes = [
        (Axis::DriftPpm, FAR_OFF),
        (Axis::ReplicationLag, field.lease().0 * 4),
        (Axis::JumpBy, calm.length.0 * 10),
    ];
    for (axis, size) in sizes {
        for faults in axis.placements(&calm, &seen, None, size).into_iter().take_while(|_| !stop.is_raised())
        {
            try_out(field, &calm, faults, findings);
        }
    }
    Ok(())
}

/// Tests leases that one server grants and another expires. Kills each server in turn, and at that moment
/// slows its clock and speeds up the others. The drift starts no earlier, because a slow server would not be
/// elected.
fn leaderless(
    field: &SearchTarget<'_>,
    findings: &mut SearchFindings,
    stop: &StopFlag,
) -> Result<(), String> {
    let calm = Arc::new(field.fault_free_plan(0));
    let seen = field.run(&calm, true)?;
    for killed in deaths(&seen).into_iter().take_while(|_| !stop.is_raised()) {
        let Some(Target::Named(dies)) = killed.what.target() else { continue };
        let ppm = |server| if server == dies { -(FAR_OFF as i32) } else { FAR_OFF as i32 };
        let drifts = server_machines(&calm).map(|server| drift(server, ppm(server)));
        let mut faults = numbered(1, &killed.place, drifts);
        faults.push(killed);
        try_out(field, &calm, faults, findings);
    }
    Ok(())
}

fn try_out(field: &SearchTarget<'_>, calm: &Plan, faults: Vec<PlannedFault>, findings: &mut SearchFindings) {
    let plan = Arc::new(Plan { faults, ..calm.clone() });
    findings.count(&plan, field.run(&plan, false), field);
}

impl Matrix {
    fn of(field: &SearchTarget<'_>, findings: SearchFindings, stopped: bool) -> Matrix {
        let mut matrix = Matrix { stopped, ..Matrix::default() };
        // Skip claims that also hold without any assumption.
        let rests = |claim: &&Claim| claim.alternatives.iter().all(|alternative| !alternative.is_empty());
        for claim in field.claims().iter().filter(rests) {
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
