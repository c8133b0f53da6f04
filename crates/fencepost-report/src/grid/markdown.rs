//! The grid in Markdown, for pull requests and decision records.

use super::words::{self, Tone};
use super::{margin, settings};
use crate::formatting::{escape_markdown, inline_code};
use fencepost_explore::grid::{Grid, GridTable};
use fencepost_sweep::store::quoted;

/// The limit on the number of cells, because GitHub cuts off long comments.
const MAX_CELLS: usize = 1_000;
/// The limit on the number of commands and of notes.
const MAX_LINES: usize = 60;

/// Writes the tables with their legend, and the command for the story of each cell.
pub fn markdown(grid: &Grid) -> String {
    let mut cells = 0;
    let fits = |table: &&GridTable| {
        let is_first = cells == 0;
        cells += table.locks.len() * table.columns.len();
        is_first || cells <= MAX_CELLS
    };
    let tables: Vec<&GridTable> = grid.tables.iter().take_while(fits).collect();
    let mut text = "What broke, and in how many of the random runs:\n".to_owned();
    text.extend(tables.iter().map(|table| of_table(table)));
    text.push('\n');
    for (word, meaning) in words::legend(&tables) {
        text += &format!("- {}: {meaning}\n", inline_code(&word));
    }
    let more = grid.tables.len() - tables.len();
    let left_out = (more > 0).then(|| format!("The page has {more} more tables."));
    text += &limited(left_out.into_iter().chain(words::notes(&tables)).map(|note| escape_markdown(&note)));
    let failures =
        tables.iter().flat_map(|table| table.cells()).filter_map(|(.., cell)| cell.failures.first());
    let commands = limited(failures.map(|it| inline_code(&format!("fencepost replay {}", quoted(&it.case)))));
    if !commands.is_empty() {
        text +=
            &format!("\n<details><summary>The story of each failure</summary>\n\n{commands}\n</details>\n");
    }
    text
}

fn of_table(table: &GridTable) -> String {
    let heading = |index: usize| {
        format!(" {}<br>{} |", escape_markdown(&table.columns[index].scenario.id), words::runs(table, index))
    };
    let mut text = format!("\n{}\n", escape_markdown(&settings::sentence(table)));
    text += &format!("\n| lock |{}\n", (0..table.columns.len()).map(heading).collect::<String>());
    text += &format!("| --- |{}\n", " --- |".repeat(table.columns.len()));
    for lock in &table.locks {
        text += &format!("| {} |", escape_markdown(&lock.name));
        for (column, cell) in table.columns.iter().zip(&lock.cells) {
            let word = |(word, tone): (String, Tone)| match tone {
                Tone::Bad => format!("**{}**", escape_markdown(&word)),
                _ => escape_markdown(&word),
            };
            let lines =
                words::cell(cell.as_ref()).into_iter().map(word).chain(margin::lines(column, cell.as_ref()));
            text += &format!(" {} |", Vec::from_iter(lines).join("<br>"));
        }
        text.push('\n');
    }
    text
}

/// Writes a list of at most [`MAX_LINES`] items, and counts the rest.
fn limited(mut lines: impl Iterator<Item = String>) -> String {
    let text: String = lines.by_ref().take(MAX_LINES).map(|line| format!("- {line}\n")).collect();
    match lines.count() {
        0 => text,
        more => format!("{text}- and {more} more\n"),
    }
}
