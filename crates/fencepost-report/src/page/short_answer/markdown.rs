//! The short answer at the top of a summary or a decision record.

use super::lock_table::COMPARISON;
use super::{Code, Comparison, Part, ShortAnswer};
use crate::formatting::{inline_code, markdown_sentence as text};
use crate::grid::short::OUTAGE;

impl ShortAnswer<'_> {
    /// Everything below the headline. `level` has the marks of its headings, such as `##`.
    pub(in crate::page) fn markdown(&self, level: &str) -> String {
        let reason = self.verdict.iter().flat_map(|it| it.reason.lines());
        let mut all = Vec::from_iter(reason.chain(self.remarks.iter().map(String::as_str)).map(text));
        all.extend(self.markdown_tables(level));
        all.extend(self.markdown_code(level));
        all.extend(self.parts.iter().flat_map(|part| part.markdown(level)));
        all.extend([format!("{level} Settings"), self.markdown_settings()]);
        all.join("\n\n") + "\n\n"
    }

    pub(super) fn markdown_settings(&self) -> String {
        format!("{}\n\n{}", text(&self.about_job().join(" ")), two_columns(self.settings().into_iter()))
            .trim_start()
            .to_owned()
    }

    /// The table about the locks, if there is one, and the table of faults. Each has a heading.
    pub(super) fn markdown_tables(&self, level: &str) -> Vec<String> {
        let mut all = Vec::new();
        if let Some(locks) = &self.locks {
            all.extend([format!("{level} {COMPARISON}"), lock_table(locks)]);
            let causes =
                locks.differences.iter().map(|it| format!("- {} ({})", text(&it.text), inline_code(&it.run)));
            all.extend([Vec::from_iter(causes).join("\n"), text(&locks.shared.join(" "))]);
        }
        all.extend([format!("{level} {}", self.question), self.markdown_table(), text(&self.keys.join(" "))]);
        all.extend(self.meaning_of_safe().map(|it| text(&it)));
        all
    }

    pub(super) fn markdown_code(&self, level: &str) -> Vec<String> {
        let blocks = |Code { heading, recipes, notes, .. }: &Code| {
            let (store, code) = &recipes[0];
            let heading = format!("{level} {heading}, for {}", store.word());
            [heading, format!("```python\n{code}```")]
                .into_iter()
                .chain(Vec::from_iter(notes.iter().map(|it| text(it))))
        };
        self.code.iter().flat_map(blocks).collect()
    }

    fn markdown_table(&self) -> String {
        let grid = &self.grid;
        let headings = grid.columns.iter().map(|(family, _)| family.label());
        let mut lines = vec![row(["lock"].into_iter().chain(headings).chain([OUTAGE]))];
        lines.push(format!("|{}", " --- |".repeat(grid.columns.len() + 2)));
        for (index, label) in grid.labels.iter().enumerate() {
            let cells = grid.columns.iter().map(|(_, cells)| &*cells[index].text);
            lines.push(row([label.trim()].into_iter().chain(cells).chain([&*grid.outage_text(index)])));
        }
        let measured = ["you have measured"].into_iter().chain(self.measured.iter().map(String::as_str));
        lines.extend((!self.measured.is_empty()).then(|| row(measured.chain(["-"]))));
        lines.join("\n")
    }
}

impl Part {
    pub(super) fn markdown(&self, level: &str) -> [String; 2] {
        let rows = self.rows.iter().map(|(label, it)| (&**label, it.clone()));
        [format!("{level} {}", self.heading), two_columns(rows)]
    }
}

fn lock_table(Comparison { table, .. }: &Comparison<'_>) -> String {
    let mut lines = vec![row([""].into_iter().chain(table.locks.iter().map(|lock| &*lock.name)))];
    lines.push(format!("|{}", " --- |".repeat(table.locks.len() + 1)));
    for group in &table.groups {
        let empty = std::iter::repeat_n("", table.locks.len());
        lines.push(row([group.heading].into_iter().chain(empty)));
        for line in &group.rows {
            let note = line.note.map(|note| format!(" ({note})")).unwrap_or_default();
            let label = format!("… {}{note}", line.label);
            lines.push(row([&*label].into_iter().chain(line.cells.iter().map(|cell| &*cell.text))));
        }
    }
    lines.join("\n")
}

fn row<'a>(cells: impl IntoIterator<Item = &'a str>) -> String {
    format!("| {} |", Vec::from_iter(cells.into_iter().map(text)).join(" | "))
}

fn two_columns<'a>(rows: impl Iterator<Item = (&'a str, String)>) -> String {
    rows.fold("| | |\n| --- | --- |".to_owned(), |table, (label, it)| {
        format!("{table}\n{}", row([label, &it]))
    })
}
