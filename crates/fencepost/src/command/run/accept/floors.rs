//! Chooses the floors for the figures of a run.

use super::{Accepting, Edits};
use crate::output::print_stderr;
use fencepost_jobfile::DesignEdit;
use fencepost_scenario::{Accept, Figure, Scenario};
use fencepost_sweep::store::{Comparison, FigureTrend, StoredRow};

impl Accepting<'_> {
    /// Moves the floors that the row has, or gives it all if its scenario has an empty `[floor]`.
    pub(super) fn add_floors(&self, scenario: &Scenario, row: &StoredRow, edits: &mut Edits) {
        let (variant, floors) = (&row.head.variant, &scenario.floors);
        let is_alone = scenario.own_variants().len() == 1 && !floors.has_table_for(variant);
        let mut entries = [Vec::new(), Vec::new()];
        for (figure, limit) in new_floors(scenario, row, self.how, self.comparison) {
            let is_in_scenario = floors.is_own(variant, figure) || is_alone && floors.is_shared(figure);
            let is_in_design = row
                .head
                .design
                .as_ref()
                .is_some_and(|it| it.lines.contains_key(figure.word()) || !is_in_scenario);
            if is_in_design {
                edits.edit_design(row, DesignEdit::Floor(figure, limit));
            } else {
                let table = if is_alone { &["floor"][..] } else { &["variant", variant, "floor"] };
                edits.floors.push((table.iter().map(|key| key.to_string()).collect(), figure, limit));
            }
            entries[usize::from(is_in_design)].push(format!("{} = {}", figure.word(), figure.written(limit)));
        }
        for (entries, is_in_design) in entries.iter().zip([false, true]).filter(|(all, _)| !all.is_empty()) {
            edits.tell(row, is_in_design, &format!("floors of {variant}: {}", entries.join(", ")));
        }
    }
}

fn new_floors(
    scenario: &Scenario,
    row: &StoredRow,
    accept: Accept,
    comparison: Option<&Comparison>,
) -> Vec<(Figure, u64)> {
    let (variant, floors) = (&row.head.variant, &row.head.expect.floors);
    let has_got_worse = |figure: Figure| {
        comparison.into_iter().flat_map(Comparison::figures).any(|(of, change)| {
            (&of.scenario, &of.variant, change.figure, change.trend)
                == (&scenario.id, variant, figure, FigureTrend::Worse)
        })
    };
    let is_asked = |figure: &Figure| {
        floors.contains_key(figure)
            || scenario.floors.are_requested() && (floors.is_empty() || has_got_worse(*figure))
    };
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
    let new_floor = |figure: Figure| {
        // A floor of no job at all would excuse the next run too, so only the file's author can write it.
        let value = row.figures.value(figure).filter(|value| figure.is_time() || *value > 0)?;
        let old = floors.get(&figure).map(|it| it.limit);
        let limit = match accept == Accept::Weaker && has_got_worse(figure) {
            true => figure.other_floor_for(value, old),
            false => figure.accepted(old, value, accept)?,
        };
        Some((figure, limit))
    };
    figures.into_iter().filter_map(new_floor).collect()
}
