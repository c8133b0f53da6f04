//! The names that methods had in release db900f8. `fencepost::compat` has the old names of types and functions.

use crate::SweepReport;
use crate::detection::DetectionResults;
use crate::page::DataSheets;
use fencepost_sweep::RunEvent;

impl SweepReport {
    #[deprecated = "use `handle_event`"]
    pub fn hear(&mut self, event: &RunEvent) -> String {
        self.handle_event(event)
    }
}

impl DataSheets {
    #[deprecated = "set `detection`"]
    pub fn with_teeth(mut self, detection: DetectionResults) -> DataSheets {
        self.detection = Some(detection);
        self
    }

    #[deprecated = "use `detection`"]
    pub fn teeth(&self) -> Option<&DetectionResults> {
        self.detection.as_ref()
    }
}
