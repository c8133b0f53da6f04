//! The checked content of a scenario file, from which plans are drawn.

use crate::clients::Clients;
use crate::distribution::SignedDistribution;
use crate::target_spec::TargetSpec;
use crate::world::DrawnAs;
use fencepost_model::{
    Budget, DiskPlan, Distribution, Fault, NetworkPlan, PointKind, Span, TriggerEvent, WorkloadPlan,
};
use std::collections::BTreeMap;

/// The parts of a scenario that all its variants share.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Draft {
    pub(crate) clients: Clients,
    pub(crate) network: NetworkPlan,
    pub(crate) disk: DiskPlan,
    /// The largest deviation of a clock's rate in either direction, in parts per million.
    pub(crate) drift: u32,
    /// The largest offset of a wall clock, in either direction.
    pub(crate) skew: Span,
    pub(crate) workload: WorkloadPlan,
    pub(crate) length: Span,
    pub(crate) progress_bound: Span,
    pub(crate) budget: Budget,
    pub(crate) faults: Vec<FaultDraft>,
    /// The length and the faults of each variant that has its own, by its name.
    pub(crate) own_times: BTreeMap<String, (Span, Vec<FaultDraft>)>,
    /// Whether `store` and `node` each mean only the locks that have that role.
    pub(crate) are_roles_exact: bool,
    /// The run of another scenario whose random values this one reuses; `None` if it draws its own.
    pub(crate) drawn_as: Option<DrawnAs>,
}

impl Draft {
    pub(crate) fn length_of(&self, variant: &str) -> Span {
        self.own_times.get(variant).map_or(self.length, |(length, _)| *length)
    }

    pub(crate) fn faults_of(&self, variant: &str) -> &[FaultDraft] {
        self.own_times.get(variant).map_or(&self.faults, |(_, faults)| faults)
    }
}

/// A fault as the scenario file describes it, before its random values are drawn.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct FaultDraft {
    /// The 1-based position among the faults of the file.
    pub(crate) place: usize,
    /// The name that seeds the fault's random draws. It omits the fault's position in the file, so that
    /// removing one fault does not change the values drawn for the others.
    pub(crate) identity: String,
    pub(crate) timing: Timing,
    pub(crate) what: FaultAction,
    /// The variants that get this fault; `None` for all.
    pub(crate) only: Option<Vec<String>>,
}

/// The time or event at which a fault fires, before values are drawn.
#[derive(Clone, Debug, PartialEq)]
pub enum Timing {
    At(Distribution),
    Every(Distribution),
    On {
        event: TriggerEvent,
        owner: Option<String>,
        nth: u32,
        after: Distribution,
    },
    AtPoint {
        kind: PointKind,
        message: Option<String>,
        who: Option<TargetSpec>,
        nth: u32,
    },
    /// The file gives no time, because the kind of fault implies it: a clock skew exists from the start, and
    /// a message fault fires with its message.
    Implied,
}

/// The kind of fault with its target, before values are drawn.
pub type FaultAction = Fault<TargetSpec, Distribution, SignedDistribution>;

impl FaultDraft {
    pub(crate) fn new(place: usize, timing: Timing, what: FaultAction) -> FaultDraft {
        let target = match &what {
            Fault::Message { kind, .. } => kind.as_str(),
            _ => what.target().map_or("", TargetSpec::word),
        };
        FaultDraft {
            place,
            identity: format!("{}/{target}/{}", what.word(), timing.word()),
            timing,
            what,
            only: None,
        }
    }

    pub(crate) fn is_for(&self, variant: &str) -> bool {
        self.only.as_ref().is_none_or(|names| names.iter().any(|name| name == variant))
    }

    /// Numbers the faults that have the same kind, target and timing, so that each has draws of its own.
    pub(crate) fn told_apart(mut all: Vec<FaultDraft>) -> Vec<FaultDraft> {
        let mut occurrences: BTreeMap<String, u32> = BTreeMap::new();
        for draft in &mut all {
            let occurrence = occurrences.entry(draft.identity.clone()).or_default();
            *occurrence += 1;
            draft.identity = format!("fault/{}/{occurrence}", draft.identity);
        }
        all
    }
}
