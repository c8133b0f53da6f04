//! Tells the causes of broken promises apart: by what was seen, and by the families of faults that it took.

use fencepost_explore::ViolationSignature;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::{Evidence, Fault, Finding, Plan, Verdict, Violation};
use fencepost_sim::{FaultOutcome, RunResult};
use fencepost_sweep::store::is_safety;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Faults that usually expose the same bugs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultFamily {
    Crash,
    /// Anything is late or lost.
    Timing,
    Clock,
    /// Stored data is lost or damaged without a crash being enough.
    Storage,
    Cancel,
}

impl FaultFamily {
    pub(crate) const fn of(fault: &Fault) -> FaultFamily {
        use fencepost_model::FaultKind::*;
        match fault.kind() {
            Kill | PowerCut | Restart | fencepost_model::any_operation_kind!() => FaultFamily::Crash,
            Pause | Suspend | Hang | Stall | Partition | Flap | Delay | Loss | Duplicate | Reorder
            | Message => FaultFamily::Timing,
            Skew | Jump | Drift => FaultFamily::Clock,
            Evict | DiskError | Corrupt | Wipe => FaultFamily::Storage,
            Cancel => FaultFamily::Cancel,
        }
    }
}

/// All that tells two findings about one property apart.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FindingCause {
    /// The observed failure, such as `dead-holder` or the place of a panic.
    pub symptom: String,
    /// The faults that struck before it.
    pub faults: BTreeSet<FaultFamily>,
    /// The name by which a system file accepts the finding; empty unless the lock is real.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
}

impl FindingCause {
    pub(crate) fn of(signature: &ViolationSignature, plan: &Plan, run: &RunResult) -> FindingCause {
        let until = signature.violation(run).map_or(run.ended_at, |it| it.at);
        let all = plan.faults.iter().zip(&run.fault_outcomes);
        let struck =
            all.filter(|(_, outcome)| matches!(outcome, FaultOutcome::Fired { at, .. } if *at <= until));
        FindingCause {
            symptom: symptom_in(run, signature),
            name: String::new(),
            faults: struck.map(|(it, _)| FaultFamily::of(&it.what)).collect(),
        }
    }

    /// Whether a shrunk run with the `other` faults may need them for the same reason.
    pub fn has_faults_like(&self, other: &FindingCause) -> bool {
        self.faults == other.faults || !self.faults.is_disjoint(&other.faults)
    }
}

/// A lock that is stuck because its code has failed must not hide one that is stuck by itself.
pub(crate) fn symptom_in(run: &RunResult, signature: &ViolationSignature) -> String {
    let has_failed = run.judgement.of(WELL_BEHAVED).is_some_and(Verdict::is_violated);
    [signature.symptom(), if has_failed && is_liveness(signature.property) { " after a failure" } else { "" }]
        .concat()
}

/// Whether the property says that something happens in time.
pub(crate) fn is_liveness(property: &str) -> bool {
    !is_safety(property) && property != WELL_BEHAVED
}

pub(crate) fn is_flood(violation: &Violation) -> bool {
    matches!(violation.evidence, Evidence::Misbehaviour { finding: Finding::Flooded(_), .. })
}
