//! Scenarios that a search builds from values, without a file.

use crate::Scenario;
use crate::clients::Clients;
pub use crate::distribution::SignedDistribution;
use crate::draft::FaultDraft;
pub use crate::draft::{FaultAction, Timing};
pub use crate::servers::Share;
pub use crate::target_spec::TargetSpec;
use fencepost_model::{Distribution, Span, WorkloadPlan};

/// All that a lock meets in a scenario. The values are not checked.
pub struct Conditions {
    pub length: Span,
    pub clients: u64,
    pub owners: u64,
    pub latency: Distribution,
    /// `None` for the default.
    pub sync: Option<Distribution>,
    pub workload: WorkloadPlan,
    pub faults: Vec<(Timing, FaultAction)>,
}

impl Conditions {
    /// Puts the locks of a scenario under these conditions. Its text does not change.
    pub fn around(self, mut scenario: Scenario) -> Scenario {
        let draft = &mut scenario.draft;
        (draft.length, draft.workload, draft.network.latency) = (self.length, self.workload, self.latency);
        draft.clients = Clients::counted(self.clients, self.owners as u32);
        crate::world::set(&mut draft.disk.sync, self.sync);
        let faults =
            (1..).zip(self.faults).map(|(place, (timing, what))| FaultDraft::new(place, timing, what));
        draft.faults = FaultDraft::told_apart(faults.collect());
        draft.own_times.clear();
        scenario
    }
}
