//! Takes a lock out of its scenario.

use crate::{Catalogue, Refused};
use fencepost_scenario::{Scenario, Variant, parse};

/// A scenario that has only this variant, and no fault.
pub fn alone(catalogue: &Catalogue, variant: &Variant) -> Result<Scenario, Refused> {
    let vocabulary = catalogue.vocabulary();
    Ok(parse(
        "lock",
        &variant.name,
        &format!("title = \"A lock\"\n{}", variant.to_table(&vocabulary)),
        &vocabulary,
    )?)
}
