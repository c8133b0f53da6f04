//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

use crate::views::advise::tolerance_map::ToleranceCell;
use fencepost_explore::tolerance::amount;
use fencepost_model::ToleratedAmount;

impl ToleranceCell {
    #[deprecated = "match on `ToleranceCell::Tolerated`"]
    pub fn amount(self) -> Option<u64> {
        match self {
            ToleranceCell::Tolerated { limit: Some(ToleratedAmount::UpTo(limit)), .. } => Some(amount(limit)),
            _ => None,
        }
    }
}
