//! The short answer at the top of a page.

use super::assumed::MISTAKES;
use super::differences::folder_of;
use super::lock_table::{COMPARISON, Evidence, LockCell};
use super::{Code, Comparison, ShortAnswer, charts};
use crate::formatting::{counted, with_units_joined};
use crate::grid::short::{OUTAGE, ShortCell};
use crate::grid::words::Tone;
use crate::page::format::{heading, sentence};
use crate::page::section::{anchor_of_case, class};
use crate::recipe::INTERFACES;
use fencepost_explore::grid::GridTable;
use fencepost_sweep::store::quoted;
use maud::{Html, html};

/// The number of columns that a phone can still show. Further locks get further tables.
const LOCKS_PER_TABLE: usize = 4;

impl ShortAnswer<'_> {
    /// The sentences that follow the headline.
    pub(in crate::page) fn opening(&self) -> Html {
        html! {
            @for paragraph in self.verdict.iter().flat_map(|it| it.reason.lines()) { p.verdict { (sentence(paragraph)) } }
            @for remark in &self.remarks { p.verdict.open { (sentence(remark)) } }
        }
    }

    pub(in crate::page) fn html(&self) -> Html {
        let folder = folder_of(self.table);
        let lost_server = html! { @if let Some(job) = self.job { (charts::lost_server(job, folder)) } };
        html! { div #answer {
            @if let Some(locks) = &self.locks {
                (locks.html(self.table, &self.assumptions()))
                div.charts { (charts::safe_ranges(&locks.table)) (lost_server) }
            }
            (self.html_table())
            p.note { @for key in self.keys.iter().chain(&self.assumptions()) { (sentence(key)) br; } }
            @for (index, code) in self.code.iter().enumerate() { (code.html(index + 1)) }
            @if !self.code.is_empty() {
                details { summary { "The types that the code names: " code { "interfaces.py" } } pre.code { (INTERFACES) } }
            }
            @for part in &self.parts {
                (heading(&id_of(part.heading), part.heading))
                dl.words { @for (label, text) in &part.rows { dt { (label) } dd { (sentence(&with_units_joined(text, "\u{a0}"))) } } }
            }
            @if self.gives_advice() { (heading("mistakes", "Which mistakes does no lock survive?")) p { (sentence(MISTAKES)) } }
            @if let Some(job) = self.job {
                @if self.locks.is_none() { div.charts { (lost_server) } }
                (super::operations::html(&job.rows, folder))
            }
            (heading("settings", "Settings"))
            @if self.job.is_some() { p { (sentence(&self.about_job().join(" "))) } }
            table.settings { tbody { @for (topic, fact) in self.settings() {
                tr { th scope="row" { (topic) } td { (fact.strip_prefix(topic).unwrap_or(&fact).trim_start()) } }
            } } }
        } }
    }

    /// The assumptions that decide a cell. All settings follow further down.
    fn assumptions(&self) -> Vec<String> {
        let numbers = self.numbers().map(|it| format!("Settings: {it}."));
        let holders = self.settings_about(&["holders"]).map(|it| format!("Assumed: {it}."));
        [numbers, holders, self.meaning_of_safe()].into_iter().flatten().collect()
    }

    fn html_table(&self) -> Html {
        let grid = &self.grid;
        html! { table.short #harms {
            caption { a.address href="#harms" { (self.question) } }
            thead { tr {
                th scope="col" { "lock" }
                @for (family, _) in &grid.columns { th scope="col" title=(family.meaning()) { (family.word()) } }
                th scope="col" { (OUTAGE) }
            } }
            tbody {
                @for (row, label) in grid.labels.iter().enumerate() { tr {
                    th scope="row" { (label) }
                    @for (family, cells) in &grid.columns { (fault_cell(self.table, family.word(), &cells[row])) }
                    td data-label=(OUTAGE) { (with_units_joined(&grid.outage_text(row), "\u{a0}")) }
                } }
                @if !self.measured.is_empty() {
                    tr { th scope="row" { "you have measured" } @for ((family, _), size) in grid.columns.iter().zip(&self.measured) { td data-label=(family.word()) { (size) } } td { "-" } }
                }
            }
        } }
    }
}

/// The words of a heading, joined by hyphens.
fn id_of(heading: &str) -> String {
    let words = heading.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    Vec::from_iter(words).join("-").to_lowercase()
}

/// The text of a cell, as a link if it has a `target`.
fn link(text: &str, tone: Tone, target: Option<String>) -> Html {
    let class = (tone != Tone::Neutral).then(|| class(tone));
    html! { a class=[class] href=[target.map(|id| format!("#{id}"))] { (with_units_joined(text, "\u{a0}")) } }
}

/// A phone has no room for the columns, and shows the `heading` in the cell.
fn fault_cell(table: &GridTable, heading: &str, cell: &ShortCell<'_>) -> Html {
    let target = cell.case.as_ref().and_then(|case| anchor_of_case(table, case));
    html! { td class={ "is-" (class(cell.tone)) } data-label=(heading) {
        (link(&cell.text, cell.tone, target))
        @if let Some(runs) = cell.survived {
            small.survived { @if cell.tone == Tone::Bad { "its safe side " } "survived " (counted(runs, "run")) }
        }
    } }
}

fn lock_cell(table: &GridTable, cell: &LockCell) -> Html {
    let target = cell.evidence.as_ref().and_then(|evidence| match evidence {
        Evidence::Run(case) => anchor_of_case(table, case),
        Evidence::ServerLoss => Some(charts::LOST_SERVER.to_owned()),
    });
    html! { td class={ "is-" (class(cell.tone)) } { (link(&cell.text, cell.tone, target)) } }
}

impl Comparison<'_> {
    /// The table for the locks from this one on, as far as they fit side by side.
    fn table_from(&self, grid: &GridTable, first: usize) -> Html {
        let locks = self.table.locks.iter().skip(first).take(LOCKS_PER_TABLE);
        html! {
            table.short.locks id=[(first == 0).then_some("locks")] {
                @if first == 0 { caption { a.address href="#locks" { (COMPARISON) } } }
                thead { tr { th scope="col" {} @for lock in locks.clone() { th scope="col" { (lock.name) } } } }
                @for group in &self.table.groups { tbody {
                    @if let Some(question) = group.question { tr { th.question scope="rowgroup" colspan=(locks.len() + 1) { (question) } } }
                    @for row in &group.rows { tr {
                        th.question[group.question.is_none()] scope="row" { (row.label) @if let Some(note) = &row.note { small { (note) } } }
                        @for cell in row.cells.iter().skip(first).take(LOCKS_PER_TABLE) { (lock_cell(grid, cell)) }
                    } }
                } }
            }
        }
    }

    fn html(&self, grid: &GridTable, assumptions: &[String]) -> Html {
        html! {
            @for first in (0..self.table.locks.len()).step_by(LOCKS_PER_TABLE) { (self.table_from(grid, first)) }
            p.note {
                "A red cell leads to its run. " (sentence(&assumptions.join(" ")))
                " The cost is that of a client without a rival."
            }
            @for shared in &self.shared { p { (sentence(shared)) } }
            ul.causes { @for it in &self.differences {
                li { (it.text) " " code { "fencepost replay " (quoted(&format!("{}{}", folder_of(grid), it.run))) } }
            } }
        }
    }
}

impl Code {
    fn html(&self, number: usize) -> Html {
        html! {
            (heading(&format!("code-{number}"), &self.heading))
            @for (index, (store, code)) in self.recipes.iter().enumerate() {
                details open[index == 0] {
                    summary { "For " (store.word()) }
                    pre.code { (self.imports[index]) (code) }
                    p.note { (sentence(store.meaning())) }
                }
            }
            @for note in &self.notes { p { (sentence(note)) } }
        }
    }
}
