//! The short answer at the top of a summary or a decision record.

use super::{Code, ShortAnswer};
use crate::formatting::markdown_sentence as text;
use crate::grid::short::{OUTAGE, QUESTION};

impl ShortAnswer<'_> {
    /// Everything below the headline. `level` has the marks of its headings, such as `##`.
    pub(in crate::page) fn markdown(&self, level: &str) -> String {
        let reason = self.verdict.iter().map(|it| &it.reason).filter(|it| !it.is_empty());
        let mut all = Vec::from_iter(reason.chain(&self.remarks).map(|it| text(it)));
        all.extend([format!("{level} {QUESTION}"), self.markdown_table(), text(&self.keys.join(" "))]);
        if let Some(Code { recipes, notes }) = &self.code {
            let (store, code) = recipes[0];
            all.push(format!("{level} {}, for {}", Code::HEADING, store.word()));
            all.extend([format!("```sql\n{code}```"), text(&notes.join(" "))]);
        }
        for part in &self.parts {
            all.push(format!("{level} {}", part.heading));
            all.push(two_columns(part.rows.iter().map(|(label, it)| (&**label, it.clone()))));
        }
        all.extend([format!("{level} Settings"), two_columns(self.settings().into_iter())]);
        all.join("\n\n") + "\n\n"
    }

    fn markdown_table(&self) -> String {
        let grid = &self.grid;
        let headings = grid.columns.iter().map(|(family, _)| family.word());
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

fn row<'a>(cells: impl IntoIterator<Item = &'a str>) -> String {
    format!("| {} |", Vec::from_iter(cells.into_iter().map(text)).join(" | "))
}

fn two_columns<'a>(rows: impl Iterator<Item = (&'a str, String)>) -> String {
    rows.fold("| | |\n| --- | --- |".to_owned(), |table, (label, it)| {
        format!("{table}\n{}", row([label, &it]))
    })
}
