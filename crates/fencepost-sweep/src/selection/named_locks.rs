//! Finds the locks that a word on the command line names, for the commands that need no scenario.

use super::{RunRequest, Selection};
use crate::{Catalogue, Refused, ScenarioIndex};
use fencepost_scenario::usual_names::{nearest_model, other_names};
use fencepost_scenario::{Variant, own_name};

pub use crate::lone_lock::alone;

/// Finds a lock, a row of the grid, a preset or a real system by its name, or else the variants of scenarios.
pub fn resolve(catalogue: &Catalogue, index: &ScenarioIndex, what: &str) -> Result<Selection, Refused> {
    let selected = |variant: Variant| {
        Ok(Selection::of(alone(catalogue, &variant)?, &variant.name).expect("the scenario has this variant"))
    };
    if let Some(variant) = variant_named(catalogue, what) {
        return selected(variant);
    }
    let is_word = !what.contains(['/', '\\', '.']) && index.sources().iter().all(|source| source.id != what);
    Selection::resolve(catalogue, index, &RunRequest::of(&[what])).or_else(|refused| match refused {
        Refused::Bad { .. } if is_word => match variant_named(catalogue, &own_name(what)) {
            Some(variant) => selected(variant),
            None => Err(unknown(catalogue, &own_name(what))),
        },
        other => Err(other),
    })
}

fn unknown(catalogue: &Catalogue, name: &str) -> Refused {
    match nearest_model(name) {
        Some(help) => Refused::bad(format!("`{name}` has no model of its own"), help),
        None => catalogue.unknown_lock("lock, preset or scenario", name, other_names()),
    }
}

/// `None` unless the word names a lock by itself, or is the path of a system file.
pub fn variant_named(catalogue: &Catalogue, what: &str) -> Option<Variant> {
    catalogue.vocabulary().variant_named(if catalogue.is_real(what) {
        catalogue.lock_name(what)
    } else {
        what
    })
}
