//! The names that methods had in release db900f8. `fencepost::compat` has the old names of types and functions.

use crate::read::{Format, ReadError, Reader, TimeRequirements};
use crate::{Action, Model};

impl Format {
    #[deprecated = "use `outcome_note`"]
    pub const fn reading(self) -> &'static str {
        self.outcome_note()
    }
}

impl<'a> Reader<'a> {
    #[deprecated = "use `require_times`"]
    pub fn demand(&mut self, clocks: TimeRequirements) {
        self.require_times(clocks)
    }

    #[deprecated = "use `guess_model`"]
    pub fn guess(&mut self) -> Result<Option<Model>, ReadError> {
        self.guess_model()
    }
}

impl Action {
    #[deprecated = "use `is_observation`"]
    pub const fn is_told(self) -> bool {
        self.is_observation()
    }
}

impl Model {
    #[deprecated = "use `has_call`"]
    pub const fn takes(self, action: Action) -> bool {
        self.has_call(action)
    }

    #[deprecated = "use `has_tenures`"]
    pub const fn knows_tenures(self) -> bool {
        self.has_tenures()
    }
}
