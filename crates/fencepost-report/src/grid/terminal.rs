//! The grid in a terminal.

use super::short::{OUTAGE, ShortGrid};
use super::words::{self, Tone};
use super::{margin, settings};
use crate::formatting::list;
use crate::paint::{BAD, GOOD, HEAD, MUTED, UNCLEAR, next_commands, paint};
use crate::width::{TEXT, two_columns, wrapped};
use anstyle::Style;
use fencepost_explore::grid::{Grid, GridLock, GridTable};
use fencepost_sweep::store::quoted;

/// The number of spaces between columns.
const GAP: usize = 2;

/// The length at which the name of a lock is broken if room is short.
const NAME_WIDTH: usize = 15;

/// The lines of one column's heading or cell.
type Lines = Vec<(String, Style)>;

/// Draws every table with the legend. Columns that do not fit into `width` continue below.
pub fn terminal(grid: &Grid, width: usize) -> String {
    let tables: Vec<&GridTable> = grid.tables.iter().collect();
    let mut text = wrapped("", "", "What broke, and in how many of the random runs:", TEXT);
    text.extend(tables.iter().map(|table| of_table(table, width)));
    text += &format!("\n{}", two_columns("", &words::legend(&tables)));
    text.extend(words::notes(&tables).iter().map(|note| wrapped("", "  ", note, TEXT)));
    text
}

/// The command that tells the story of the worst failure; empty if nothing broke.
pub fn next_command(grid: &Grid) -> String {
    let Some((.., failure)) = words::first_failure(&grid.tables.iter().collect::<Vec<_>>()) else {
        return String::new();
    };
    next_commands(5, [format!("fencepost replay {}", quoted(&failure.case))].into_iter())
        + "         Every failure has such a story: SCENARIO/LOCK@WORD, or @margin.\n"
}

fn of_table(table: &GridTable, width: usize) -> String {
    // A scenario without faults needs no column if each of its cells would read `no harm`.
    let is_control = |index: &usize| {
        let mut cells = table.locks.iter().map(|lock| lock.cells[*index].as_ref());
        table.columns[*index].faults.is_empty()
            && table.columns.iter().any(|column| !column.faults.is_empty())
            && cells.all(|cell| cell.is_some_and(words::is_unharmed))
    };
    let (controls, shown): (Vec<usize>, Vec<usize>) = (0..table.columns.len()).partition(is_control);
    let columns = |shown: &[usize], is_narrow| {
        Vec::from_iter(shown.iter().map(|index| column(table, *index, is_narrow)))
    };
    let fits = |shown: &[usize], is_narrow| {
        needed([names(table, None, is_narrow)].iter().chain(&columns(shown, is_narrow))) <= width
    };
    let (mut text, mut is_shortened) = (format!("\n{}", settings::lines(table)), false);
    for (heading, group) in words::groups(table, shown.clone(), fits(&shown, true)) {
        let is_narrow = !fits(&group, false);
        is_shortened |=
            group.iter().any(|it| column(table, *it, is_narrow)[1..] != column(table, *it, false)[1..]);
        let mut block = vec![names(table, heading, is_narrow)];
        for column in columns(&group, is_narrow) {
            if needed(block.iter().chain([&column])) > width && block.len() > 1 {
                text += &draw(&block);
                block.truncate(1);
            }
            block.push(column);
        }
        text += &draw(&block);
    }
    if is_shortened {
        text += "\nBeside data and fencing, only the page has room for milder harms.\n";
    }
    if !controls.is_empty() {
        let ids = list(controls.iter().map(|index| &table.columns[*index].scenario.id));
        text += &wrapped("", "  ", &format!("No lock came to harm in {ids}."), TEXT);
    }
    text
}

/// Draws the short grid with a column for each lock. If that would be split and rows would not, each lock gets a row.
/// A grid that is still being filled always has columns, because its cells grow.
pub(crate) fn short_terminal(grid: &ShortGrid<'_>, width: usize) -> String {
    let names = grid.labels.iter().map(|label| vec![(label.clone(), Style::new())]);
    let mut block = vec![Vec::from_iter([Lines::new()].into_iter().chain(names))];
    for (family, cells) in &grid.columns {
        let cells = cells.iter().map(|cell| vec![(cell.text.clone(), style(cell.tone))]);
        block.push([vec![(family.label().to_owned(), HEAD)]].into_iter().chain(cells).collect());
    }
    let outages = (0..grid.locks.len()).map(|row| vec![(grid.outage_text(row), Style::new())]);
    block.push([vec![(OUTAGE.to_owned(), HEAD)]].into_iter().chain(outages).collect());
    let line = |column: &Vec<Lines>| {
        let mut cells = column.iter().map(|lines| lines.first().cloned().unwrap_or_default());
        let label = cells.next().expect("a column has a heading");
        TableLine::Cells(label, cells.map(|(text, style)| (text.trim_start().to_owned(), style)).collect())
    };
    let lines = Vec::from_iter(block.iter().map(line));
    let is_split = blocks(&column_widths(&lines), width).len() > 1;
    if is_split && !grid.is_running && needed(block.iter()) <= width {
        return draw(&block);
    }
    format!("\n{}", lock_columns(&lines, width))
}

/// A line of a table with a column for each lock.
pub(crate) enum TableLine {
    /// A label, and a painted cell for each lock.
    Cells((String, Style), Vec<(String, Style)>),
    /// Painted text, which does not count for the widths of the columns.
    Text(String),
}

/// Draws a table with a column for each lock. Columns that do not fit into `width` continue below.
pub(crate) fn lock_columns(lines: &[TableLine], width: usize) -> String {
    let widths = column_widths(lines);
    let draw_line = |line: &TableLine, block: &[usize]| match line {
        TableLine::Text(text) => format!("{text}\n"),
        TableLine::Cells(label, cells) => {
            let padded = |column: &usize| {
                let (text, style) = if *column == 0 { label } else { &cells[column - 1] };
                paint(*style, text) + &" ".repeat(widths[*column] - text.chars().count())
            };
            format!("{}\n", String::from_iter(block.iter().map(padded)).trim_end())
        }
    };
    let draw_block = |block: &Vec<usize>| String::from_iter(lines.iter().map(|line| draw_line(line, block)));
    Vec::from_iter(blocks(&widths, width).iter().map(draw_block)).join("\n")
}

/// The width of each column with its gap. The first is that of the labels.
fn column_widths(lines: &[TableLine]) -> Vec<usize> {
    let rows = lines.iter().filter_map(|line| match line {
        TableLine::Cells(label, cells) => Some(Vec::from_iter([label].into_iter().chain(cells))),
        TableLine::Text(_) => None,
    });
    let rows = Vec::from_iter(rows);
    let width_of =
        |column: usize| rows.iter().map(|row| row[column].0.chars().count() + GAP).max().unwrap_or(0);
    (0..rows[0].len()).map(width_of).collect()
}

/// Divides the columns into blocks that fit into `width`. Each block begins with the labels.
fn blocks(widths: &[usize], width: usize) -> Vec<Vec<usize>> {
    let mut blocks = vec![vec![0]];
    for column in 1..widths.len() {
        let last = blocks.last_mut().expect("there is a first block");
        let needed = last.iter().map(|it| widths[*it]).sum::<usize>() + widths[column] - GAP;
        match needed > width && last.len() > 1 {
            true => blocks.push(vec![0, column]),
            false => last.push(column),
        }
    }
    blocks
}

pub(crate) const fn style(tone: Tone) -> Style {
    match tone {
        Tone::Good => GOOD,
        Tone::Bad => BAD,
        Tone::Warning => UNCLEAR,
        Tone::Neutral => MUTED,
    }
}

/// The width of these columns side by side.
fn needed<'a>(columns: impl Iterator<Item = &'a Vec<Lines>>) -> usize {
    columns.map(|column| width_of(column) + GAP).sum::<usize>() - GAP
}

/// The first column. Each lock has two rows: its name, and the label of its outages.
fn names(table: &GridTable, heading: Option<&str>, is_narrow: bool) -> Vec<Lines> {
    let mut column = vec![Lines::from_iter(heading.map(|heading| (heading.to_owned(), HEAD)))];
    for (row, lock) in table.locks.iter().enumerate() {
        column.push(broken_at_hyphens(
            &lock.name,
            if is_narrow { NAME_WIDTH } else { usize::MAX },
            Style::new(),
        ));
        column.push(Lines::from_iter(shows_outages(table, row).then(|| (format!("  {OUTAGE}"), MUTED))));
    }
    column
}

/// Whether a line of outages follows this row. Variants of one lock share that line if theirs are equal.
fn shows_outages(table: &GridTable, row: usize) -> bool {
    let outages =
        |lock: &GridLock| Vec::from_iter(lock.cells.iter().map(|cell| margin::outage(cell.as_ref()?)));
    let (lock, next) = (&table.locks[row], table.locks.get(row + 1));
    outages(lock).iter().any(Option::is_some)
        && next.is_none_or(|next| next.head.lock != lock.head.lock || outages(next) != outages(lock))
}

fn broken_at_hyphens(name: &str, room: usize, style: Style) -> Lines {
    let mut lines = Lines::new();
    for part in name.split_inclusive('-') {
        match lines.last_mut().filter(|(line, _)| line.chars().count() + part.chars().count() <= room) {
            Some((line, _)) => line.push_str(part),
            None => lines.push((part.to_owned(), style)),
        }
    }
    lines
}

/// The heading and the cells of a column. If `is_narrow`, a long heading is broken at its hyphens, and a cell
/// with damaged data or wrong tokens leaves out its milder harms.
fn column(table: &GridTable, index: usize, is_narrow: bool) -> Vec<Lines> {
    let mut column: Vec<Lines> = vec![vec![(words::runs(table, index), MUTED)]];
    for (row, cell) in table.locks.iter().map(|lock| lock.cells[index].as_ref()).enumerate() {
        let mut words = words::cell(cell);
        if is_narrow && words[0].1 == Tone::Bad {
            words.retain(|(_, tone)| *tone != Tone::Warning);
        }
        let margin = cell.and_then(margin::short).into_iter().chain(cell.and_then(margin::times));
        let mut lines = Lines::from_iter(words.into_iter().map(|(word, tone)| (word, style(tone))));
        // The margin is that of the worst harm, so it stands below that.
        lines.splice(1..1, margin.map(|text| (text, Style::new())));
        column.push(lines);
        let outage = cell.and_then(margin::outage).filter(|_| shows_outages(table, row));
        column.push(Lines::from_iter(outage.map(|text| (text, MUTED))));
    }
    let room = if is_narrow { width_of(&column) } else { usize::MAX };
    column[0].splice(..0, broken_at_hyphens(&table.columns[index].scenario.id, room, HEAD));
    column
}

fn width_of(column: &[Lines]) -> usize {
    column.iter().flatten().map(|(text, _)| text.chars().count()).max().unwrap_or(0)
}

/// Draws columns side by side. Headings end on the same line, and cells begin on the same line.
fn draw(columns: &[Vec<Lines>]) -> String {
    let widths: Vec<usize> = columns.iter().map(|column| width_of(column) + GAP).collect();
    let mut text = "\n".to_owned();
    for row in 0..columns[0].len() {
        let height = columns.iter().map(|column| column[row].len()).max().unwrap_or(0);
        for line in 0..height {
            let mut drawn = String::new();
            for (column, width) in columns.iter().zip(&widths) {
                let above = if row == 0 { height - column[row].len() } else { 0 };
                let entry = line.checked_sub(above).and_then(|line| column[row].get(line));
                drawn.extend(entry.map(|(word, style)| paint(*style, word)));
                drawn += &" ".repeat(width - entry.map_or(0, |(word, _)| word.chars().count()));
            }
            text += &format!("{}\n", drawn.trim_end());
        }
    }
    text
}
