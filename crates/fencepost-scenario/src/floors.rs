//! Reads the tables `[floor]` and `[variant.NAME.floor]` of a scenario.

use crate::section::{Section, wrong_type};
use crate::{Diagnostics, Figure, Variant, keys, variants, words};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use toml::de::DeValue;

/// No simulated lock finishes more jobs in a second.
const HIGHEST_RATE: f64 = 1e9;

/// The floors of one variant.
pub type FigureFloors = BTreeMap<Figure, FigureFloor>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FigureFloor {
    /// The worst value that passes, in the scale of [`Figure`].
    pub limit: u64,
    /// The 1-based line of the key.
    pub line: usize,
}

#[derive(Clone, Debug, Default)]
pub struct Floors {
    /// `None` if the file has no table `[floor]`.
    shared: Option<FigureFloors>,
    pub(crate) by_variant: BTreeMap<String, FigureFloors>,
}

impl Floors {
    pub(crate) fn read(top: &Section<'_>, variants: &[Variant], errors: &mut Diagnostics) -> Floors {
        let shared = top.section("floor", errors).map(|section| table(&section, errors));
        let own = |Variant { name, .. }: &Variant| {
            let section = Section::of(&keys::FIGURE_FLOOR, variants::value(top, name, "floor")?, errors)?;
            Some((name.clone(), table(&section, errors)))
        };
        Floors { shared, by_variant: variants.iter().filter_map(own).collect() }
    }

    /// A variant's own floors, and those of the file for the other figures.
    pub fn of(&self, variant: &str) -> FigureFloors {
        let tables = self.shared.iter().chain(self.by_variant.get(variant));
        tables.flatten().map(|(figure, floor)| (*figure, *floor)).collect()
    }

    /// Whether the file has an empty table `[floor]`, which asks `--accept` for all floors.
    pub fn are_requested(&self) -> bool {
        self.shared.as_ref().is_some_and(BTreeMap::is_empty)
    }

    /// Whether the table `[floor]` has this figure.
    pub fn is_shared(&self, figure: Figure) -> bool {
        self.shared.as_ref().is_some_and(|floors| floors.contains_key(&figure))
    }

    /// Whether a table of this variant alone has this figure.
    pub fn is_own(&self, variant: &str, figure: Figure) -> bool {
        self.by_variant.get(variant).is_some_and(|floors| floors.contains_key(&figure))
    }

    pub fn has_table_for(&self, variant: &str) -> bool {
        self.by_variant.get(variant).is_some_and(|floors| !floors.is_empty())
    }
}

pub(crate) fn table(section: &Section<'_>, errors: &mut Diagnostics) -> FigureFloors {
    let floor = |figure: Figure| {
        let key = figure.word();
        let limit = if figure.is_time() { section.span(key, errors)?.0 } else { rate(section, key, errors)? };
        Some((figure, FigureFloor { limit, line: words::line_at(&errors.text, section.key_span(key).start) }))
    };
    Figure::all().filter_map(floor).collect()
}

fn rate(section: &Section<'_>, key: &str, errors: &mut Diagnostics) -> Option<u64> {
    let value = section.get(key)?;
    let number: Option<f64> = match value.get_ref() {
        DeValue::Integer(number) if number.radix() == 10 => number.as_str().parse().ok(),
        DeValue::Float(number) => number.as_str().parse().ok(),
        _ => return wrong_type(key, "a number", "a number such as 20 or 0.5", value, errors),
    };
    let fitting = number.filter(|number| (0.0..=HIGHEST_RATE).contains(number));
    if fitting.is_none() {
        errors.add_out_of_range(value.span(), key, "not a rate", &format!("0 to {HIGHEST_RATE}"));
    }
    fitting.map(Figure::of_number)
}
