//! The old names at the root of the crate.

use crate::{PropertyResult, RunRequest, ScenarioIndex, StopFlag, TrialResult, ViolationSignature};
use fencepost_sweep::store::Store;
use fencepost_sweep::{Catalogue, RunEvent, Selection, Summary, SweepOptions};

renamed! {
    Kept => ViolationSignature;
    Opinion => PropertyResult;
    Request => RunRequest;
    Shelf => ScenarioIndex;
    Stop => StopFlag;
    Tried => TrialResult;
}

#[deprecated = "use `sweep_and_store`"]
pub fn sweep_into(
    catalogue: &Catalogue,
    selection: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
    store: Option<&Store>,
    on_event: &mut dyn FnMut(&RunEvent),
) -> Summary {
    fencepost_sweep::sweep_and_store(catalogue, selection, options, stop, store, on_event)
}

impl TrialResult {
    #[deprecated = "use `message`"]
    pub fn told(&self) -> String {
        self.message()
    }
}
