//! Trivial locks whose verdicts are known beforehand. They make the protocol easy to learn, keep
//! tests simple, and make every property fail. `none` is no lock at all, `always` grants everybody,
//! and `never` refuses everybody.

mod fixed_answer;
mod none;

pub use none::none;

use crate::shared::owner_claims::always;
use crate::shared::system_parts::Systems;
use fencepost_model::{Claim, ClaimContext, property_name};

pub(crate) const SYSTEMS: Systems = &[none, fixed_answer::always, fixed_answer::never];

/// The trivial locks claim only `well-behaved`: their code does not panic, hang or spin.
fn claims(_context: &ClaimContext<'_>) -> Vec<Claim> {
    vec![always(property_name::WELL_BEHAVED)]
}
