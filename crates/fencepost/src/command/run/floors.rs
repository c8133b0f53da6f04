//! Updates the floors in scenario files with the figures of a run.

use super::expectations::edit_file;
use crate::output::print_stderr;
use fencepost_jobfile::toml_keys;
use fencepost_scenario::{Accept, Figure, Scenario};
use fencepost_sweep::store::{Comparison, FigureTrend, StoredRow};
use fencepost_sweep::{Catalogue, Refused};

struct NewFloor {
    variant: String,
    figure: Figure,
    limit: u64,
}

/// Moves the floors that the scenario has, or writes all into an empty `[floor]`. Updates `rows` to match.
pub(super) fn accept(
    catalogue: &Catalogue,
    scenario: &Scenario,
    rows: &mut [StoredRow],
    (accept, comparison): (Accept, Option<&Comparison>),
) -> Result<(), Refused> {
    let new = Vec::from_iter(rows.iter().flat_map(|row| new_floors(scenario, row, accept, comparison)));
    if new.is_empty() {
        return Ok(());
    }
    let edit = |text: &str| {
        let mut document = text.parse().ok()?;
        for NewFloor { variant, figure, limit } in &new {
            let is_shared = scenario.own_variants().len() == 1 && !scenario.floors.has_table_for(variant);
            let table = if is_shared { vec!["floor"] } else { vec!["variant", variant, "floor"] };
            let path = Vec::from_iter(table.into_iter().chain([figure.word()]).map(str::to_owned));
            toml_keys::set(&mut document, &path, Some(figure.to_toml(*limit)))?;
        }
        Some(document.to_string())
    };
    let is_applied = |changed: &Scenario| {
        new.iter().all(|it| {
            changed.floors.of(&it.variant).get(&it.figure).is_some_and(|floor| floor.limit == it.limit)
        })
    };
    let changed = edit_file(catalogue, rows, "[floor]", edit, is_applied)?;
    for floors in new.chunk_by(|one, next| one.variant == next.variant) {
        let entry = |it: &NewFloor| format!("{} = {}", it.figure.word(), it.figure.written(it.limit));
        let entries = Vec::from_iter(floors.iter().map(entry)).join(", ");
        print_stderr(&format!("Accepted {}: floors of {}: {entries}\n", scenario.path, floors[0].variant));
    }
    rows.iter_mut().for_each(|row| row.accept_floors(changed.floors.of(&row.head.variant)));
    Ok(())
}

fn new_floors(
    scenario: &Scenario,
    row: &StoredRow,
    accept: Accept,
    comparison: Option<&Comparison>,
) -> Vec<NewFloor> {
    let (variant, floors) = (&row.head.variant, &row.head.expect.floors);
    let is_asked =
        |figure: &Figure| floors.contains_key(figure) || floors.is_empty() && scenario.floors.are_requested();
    let figures = Vec::from_iter(Figure::all().filter(is_asked));
    if figures.is_empty() || scenario.own_variants().iter().all(|it| it.name != *variant) {
        return Vec::new();
    }
    if !row.has_all_seeds() {
        print_stderr(&format!(
            "note: the floors of {}/{variant} stay, because not all its seeds were run\n",
            row.of.called
        ));
        return Vec::new();
    }
    let has_got_worse = |figure: Figure| {
        comparison.into_iter().flat_map(Comparison::figures).any(|(of, change)| {
            (&of.scenario, &of.variant, change.figure, change.trend)
                == (&scenario.id, variant, figure, FigureTrend::Worse)
        })
    };
    let new_floor = |figure: Figure| {
        // A floor of no job at all would excuse the next run too, so only the file's author can write it.
        let value = row.figures.value(figure).filter(|value| figure.is_time() || *value > 0)?;
        let old = floors.get(&figure).map(|it| it.limit);
        let limit = match accept == Accept::Weaker && has_got_worse(figure) {
            true => figure.other_floor_for(value, old),
            false => figure.accepted(old, value, accept)?,
        };
        Some(NewFloor { variant: variant.clone(), figure, limit })
    };
    figures.into_iter().filter_map(new_floor).collect()
}
