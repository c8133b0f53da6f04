//! One line for each scenario: what goes wrong, the damage, and what prevents it.

use super::ScenarioTexts;
use super::damage::{worst, worst_of};
use super::result::status_note;
use crate::grid::words::some_of;
use crate::paint::{HEAD, paint};
use crate::width::{TEXT, wrapped};
use fencepost_sweep::Row;

/// Widths of the first two columns.
const TITLE_WIDTH: usize = 40;
const DAMAGE_WIDTH: usize = 19;

pub(super) fn header() -> String {
    let line =
        format!("{:<TITLE_WIDTH$}{:<DAMAGE_WIDTH$}{}", "What goes wrong", "Damage", "What prevents it");
    format!("{}\n", paint(HEAD, line))
}

/// Summarises the results of all variants of one scenario in one line.
pub(super) fn line(texts: Option<&ScenarioTexts>, rows: &[Row]) -> String {
    let title = texts.map_or(rows[0].scenario.as_str(), |texts| &texts.title);
    let damage = worst_of(rows).map_or("none found", |damage| damage.words);
    let blank = " ".repeat(TITLE_WIDTH + DAMAGE_WIDTH);
    let (above, title) = match title.chars().count() < TITLE_WIDTH {
        true => (String::new(), title),
        false => (wrapped("", "  ", title, TEXT), ""),
    };
    let first = format!("{title:<TITLE_WIDTH$}{:<DAMAGE_WIDTH$}", format!("{damage} "));
    let status = rows.iter().map(|row| row.status).max().unwrap_or_default();
    let cure = texts.map_or("", |texts| &texts.cure);
    let cure = if cure.is_empty() { spared(rows) } else { cure.to_owned() };
    match status_note(status) {
        None => above + &wrapped(&first, &blank, &cure, TEXT),
        Some(note) => format!("{above}{first}{note}\n"),
    }
}

/// Names the locks whose runs lack the scenario's worst damage. Empty if there is no damage, or only one lock.
fn spared(rows: &[Row]) -> String {
    let Some(damage) = worst_of(rows).filter(|_| rows.len() > 1) else { return String::new() };
    let (harmed, spared): (Vec<&Row>, Vec<&Row>) =
        rows.iter().partition(|row| worst(row).is_some_and(|own| own.words == damage.words));
    let names = |rows: &[&Row]| some_of(rows.iter().map(|row| &row.variant));
    match spared.len() {
        0 => format!("none of the {} locks", rows.len()),
        count if count > 2 * harmed.len() => format!("not seen except with {}", names(&harmed)),
        _ => format!("not seen with {}", names(&spared)),
    }
}
