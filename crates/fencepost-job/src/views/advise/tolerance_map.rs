//! Computes a map of the tolerance for a hazard, over the values of one or two options.

use crate::changes::{SuggestedChange, TimeOption, time_options, with_changes};
use crate::margins::hazard;
use crate::margins::study::{AdviseOptions, Study};
use fencepost_model::{Hazard, Span, ToleratedAmount};
use fencepost_scenario::Advice;
use fencepost_sweep::{Catalogue, Refused, ReplayError, StopFlag};

/// The number of values to try for each option.
const VALUES: usize = 7;

#[derive(Clone, Debug)]
pub struct ToleranceMap {
    pub hazard: Hazard,
    /// The size of the hazard that the user's advice file states. Every combination of option values is
    /// simulated with it.
    pub user_amount: Option<u64>,
    /// The option that varies across the map's columns, and its values.
    pub across: (String, Vec<Span>),
    /// The option that varies down the map's rows, and its values; `None` for a map with a single row.
    pub down: Option<(String, Vec<Span>)>,
    pub cells: Vec<Vec<ToleranceCell>>,
}

/// The result for one combination of option values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ToleranceCell {
    /// The options do not allow this combination.
    Misfit,
    /// The options can be combined. Holds the tolerance from the lock's formula, and whether simulation
    /// confirmed it for the user's amount.
    Tolerated {
        /// The tolerance according to the lock's formula; `None` if the lock has no formula for this hazard.
        limit: Option<ToleratedAmount>,
        /// Whether a fault as large as the user has observed, such as their longest pause, did no harm in
        /// simulated runs; `None` if it was not simulated.
        holds: Option<bool>,
    },
}

/// Computes the map of a hazard over these options.
///
/// Fails if an option does not exist or is not a time, or if fencepost itself panics in a run.
pub fn sweep(
    catalogue: &Catalogue,
    advice: &Advice,
    (hazard, options): (Hazard, &[&str]),
    how: AdviseOptions,
    stop: &StopFlag,
) -> Result<ToleranceMap, ReplayError> {
    let study = Study::begin(catalogue, advice, how, stop)?;
    let time_options = time_options(&advice.variant);
    let find = |name: &str| {
        time_options.iter().find(|option| option.name == name).ok_or_else(|| unknown(name, &time_options))
    };
    let across = find(options[0])?;
    let down = options.get(1).map(|name| find(name)).transpose()?;
    let changes = |option: &TimeOption| {
        Vec::from_iter(
            values(option).into_iter().map(|then| SuggestedChange::of(&option.name, option.now, then)),
        )
    };
    let rows = down.map_or(vec![None], |option| changes(option).into_iter().map(Some).collect());
    let mut cells = Vec::new();
    for row in rows {
        let mut line = Vec::new();
        for change in changes(across) {
            let both = Vec::from_iter([change].into_iter().chain(row.clone()));
            let changed = with_changes(advice, &both, &study.vocabulary);
            // Treat settings that the lock rejects as an invalid combination, too.
            let study = changed.and_then(|changed| Study::begin(catalogue, &changed, how, stop).ok());
            let cell = study.map_or(Ok(ToleranceCell::Misfit), |study| cell(&study, hazard));
            line.push(cell.map_err(ReplayError::Internal)?);
        }
        cells.push(line);
    }
    let user_amount = hazard::user_amount(hazard, &advice.environment, &advice.variant);
    let with_values = |option: &TimeOption| (option.name.clone(), values(option));
    Ok(ToleranceMap { hazard, user_amount, across: with_values(across), down: down.map(with_values), cells })
}

fn unknown(name: &str, time_options: &[TimeOption]) -> Refused {
    let names: Vec<&str> = time_options.iter().map(|option| option.name.as_str()).collect();
    Refused::bad(
        format!("there is no option `{name}` that is a time"),
        format!("those that are: {}", names.join(", ")),
    )
}

/// Values to try around the option's current one. Each is 1.5 times the previous one.
fn values(option: &TimeOption) -> Vec<Span> {
    let middle = if option.now == Span::ZERO { Span::from_secs(1) } else { option.now };
    let mut value = Span(middle.0 * 8 / 27);
    let mut all = Vec::new();
    for _ in 0..VALUES {
        let shown = Span(value.0.div_ceil(1_000_000) * 1_000_000);
        all.push(if all.len() == VALUES / 2 { middle } else { shown.max(option.min).min(option.max) });
        value = Span(value.0 / 2 * 3);
    }
    all.dedup();
    all
}

fn cell(study: &Study<'_>, hazard: Hazard) -> Result<ToleranceCell, String> {
    let limit = study.formula(hazard).map(|it| it.limit);
    let Some(user_amount) = hazard::user_amount(hazard, &study.advice.environment, study.variant()) else {
        return Ok(ToleranceCell::Tolerated { limit, holds: None });
    };
    // A hazard may be simulated by several kinds of faults, and is tolerated only if all are harmless. `min`
    // computes that, because `false` is less than `true`.
    let holds = study.tolerates(hazard, user_amount)?.into_iter().flatten().min();
    Ok(ToleranceCell::Tolerated { limit, holds })
}
