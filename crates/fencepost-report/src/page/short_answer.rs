//! The answer in one screen: the settings, the short grid, the lock to use, and what sets each margin.

use super::format::either;
use super::recommendation::Requirement;
use super::{DataSheets, LoadedRun, ReportContext};
use crate::grid::other_harms::{OTHER_HARMS, other_harms};
use crate::grid::short::{AT_RISK, FaultFamily, QUESTION, ShortGrid};
use crate::grid::{settings, short_terminal, words};
use crate::paint::{HEAD, next_commands, paint};
use crate::width::{TEXT, two_columns, wrapped};
use fencepost_model::Gate;
use fencepost_model::compat::LOCKS;
use fencepost_scenario::FENCED;
use fencepost_sweep::store::quoted;

pub(super) const CAUSES: &str = "What sets each margin?";
pub(super) const CHOICE: &str = "Which lock should you use?";

/// Writes the answer for the terminal, without the command for a story.
pub fn short_answer(loaded: &LoadedRun, sheets: &DataSheets, width: usize) -> String {
    let report = ReportContext::of(loaded, sheets, None);
    let Some(table) = loaded.grid.main_table() else { return String::new() };
    let (grid, line) = (ShortGrid::of(table), |text: &str| wrapped("", "  ", text, TEXT));
    let mut text = settings::lines(table);
    text += &format!("\n{}{}", paint(HEAD, QUESTION), short_terminal(&grid, width));
    text.extend(keys(&grid).into_iter().map(str::to_owned).chain(words::notes(&[table])).map(|it| line(&it)));
    for (heading, rows) in
        [(CHOICE, choices(&report)), (OTHER_HARMS, other_harms(&grid)), (CAUSES, grid.causes())]
    {
        text.extend(
            (!rows.is_empty()).then(|| format!("\n{}\n{}", paint(HEAD, heading), two_columns("", &rows))),
        );
    }
    text
}

/// The command that tells the story of the worst failure; empty if nothing broke.
pub fn story_command(loaded: &LoadedRun) -> String {
    let failure = words::first_failure(&Vec::from_iter(&loaded.grid.tables));
    next_commands(5, failure.map(|(.., it)| format!("fencepost replay {}", quoted(&it.case))).into_iter())
}

/// The words of the short grid that need a key.
pub(super) fn keys(grid: &ShortGrid<'_>) -> Vec<&'static str> {
    let is_fenced = grid.locks.iter().any(|lock| Gate::of(&lock.head.gate).is_some_and(Gate::needs_tokens));
    let has_late_writes = grid.columns.iter().any(|(family, _)| *family == FaultFamily::LateWrite);
    let mut cells = grid.columns.iter().flat_map(|(_, cells)| cells);
    let keys = [
        (
            has_late_writes,
            "In a partition, the holder still reaches the data. With a late write it is cut off from the data too, \
             and TCP delivers the write afterwards.",
        ),
        (
            is_fenced,
            "Fenced: two can still hold the lock, but the database refuses the older token. \
             Reads have to store the token too, or updates are still lost.",
        ),
        (
            cells.any(|cell| cell.text == AT_RISK),
            "At risk: no run damaged the data, but the lock failed in a way that nothing guards against.",
        ),
    ];
    keys.into_iter().filter_map(|(is_needed, key)| is_needed.then_some(key)).collect()
}

/// The lock to use and its products, each after its purpose. Empty unless several locks are compared.
pub(super) fn choices(report: &ReportContext<'_>) -> Vec<(&'static str, String)> {
    let purposes =
        [("to protect data", Requirement::Correctness), ("for efficiency", Requirement::Efficiency)];
    let choice = |(purpose, requirement): (&'static str, Requirement)| {
        let text = match report.picks(requirement).first() {
            None => format!("none of these: {}", requirement.why_none(&report.records)),
            Some(pick) => {
                // A preset is a product already, and a variant of a file may be unlike any.
                let is_plain = LOCKS.current(pick.name.trim_end_matches(FENCED)) == pick.lock.head.lock;
                let products = (is_plain && !pick.libraries.is_empty())
                    .then(|| format!(", as in {}", either(pick.libraries)));
                let is_open = requirement == Requirement::Correctness && pick.gate().is_none();
                let warning =
                    if is_open { ". It has no fencing, so a longer fault can still damage data" } else { "" };
                format!("{}{}{warning}", pick.name, products.unwrap_or_default())
            }
        };
        (purpose, text)
    };
    purposes.into_iter().filter(|_| report.compared().is_some()).map(choice).collect()
}
