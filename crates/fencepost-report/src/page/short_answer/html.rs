//! The short answer at the top of a page.

use super::assumed::MISTAKES;
use super::lock_table::{COMPARISON, Evidence, LockCell};
use super::{Code, Comparison, ShortAnswer, charts};
use crate::formatting::{counted, with_units_joined};
use crate::grid::short::{OUTAGE, ShortCell};
use crate::grid::words::Tone;
use crate::page::commands::Commands;
use crate::page::format::{heading, sentence};
use crate::page::section::{anchor_of_case, class};
use crate::recipe::INTERFACES;
use fencepost_explore::grid::GridTable;
use fencepost_sweep::store::quoted;
use maud::{Html, html};

/// The number of columns that a phone can still show. Further locks get further tables.
const LOCKS_PER_TABLE: usize = 4;
const MARGINS_DIFFER: &str = "These margins are for damaged data, and those above for mutual exclusion. They come from \
    different runs, so they can differ slightly. The outage here is the longest under all faults at the clients.";

impl ShortAnswer<'_> {
    /// The sentences that follow the headline.
    pub(in crate::page) fn opening(&self) -> Html {
        html! {
            @if let Some(simulated) = self.what_was_simulated() { p.simulated { (sentence(&simulated)) } }
            @for paragraph in self.verdict.iter().flat_map(|it| it.reason.lines()) { p.verdict { (sentence(paragraph)) } }
            @for remark in &self.remarks { p.verdict.open { (sentence(remark)) } }
        }
    }

    /// A comparison of locks shows its table, and folds the rest away.
    pub(in crate::page) fn html(&self, commands: Commands<'_>) -> Html {
        let folder = commands.stored("");
        let lost_server = html! { @if let Some(job) = self.job { (charts::lost_server(job, &folder)) } };
        let Some(locks) = &self.locks else {
            return html! { div #answer { (self.details(&folder, &lost_server)) } };
        };
        let folded =
            |title: &str, body: Html| html! { details.section { summary { h2 { (title) } } div { (body) } } };
        html! { div #answer {
            (locks.html(self.table, &self.assumptions()))
            (folded("Why the locks differ, in charts and runs", html! {
                div.charts { (charts::safe_ranges(&locks.table)) (lost_server) }
                (locks.causes(commands))
            }))
            (folded("Damage to the data, its fixes, and the code to write", html! {
                p { (MARGINS_DIFFER) }
                (self.details(&folder, &html! {}))
            }))
        } }
    }

    fn details(&self, folder: &str, lost_server: &Html) -> Html {
        html! {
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
        }
    }

    /// The assumptions that decide a cell. All settings follow further down.
    fn assumptions(&self) -> Vec<String> {
        let holders = self.settings_about(&["holders"]).map(|it| format!("Assumed: {it}."));
        [self.meaning_of_safe(), holders].into_iter().flatten().collect()
    }

    fn html_table(&self) -> Html {
        let grid = &self.grid;
        html! { table.short #harms {
            caption { a.address href="#harms" { (self.question) } }
            thead { tr {
                th scope="col" { "lock" }
                @for (family, _) in &grid.columns { th scope="col" title=(family.meaning()) { (family.label()) } }
                th scope="col" { (OUTAGE) }
            } }
            tbody {
                @for (row, label) in grid.labels.iter().enumerate() { tr {
                    th scope="row" { (label) }
                    @for (family, cells) in &grid.columns { (fault_cell(self.table, family.label(), &cells[row])) }
                    td data-label=(OUTAGE) { (with_units_joined(&grid.outage_text(row), "\u{a0}")) }
                } }
                @if !self.measured.is_empty() {
                    tr { th scope="row" { "you have measured" } @for ((family, _), size) in grid.columns.iter().zip(&self.measured) { td data-label=(family.label()) { (size) } } td { "-" } }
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
                    tr { th.question scope="rowgroup" colspan=(locks.len() + 1) { (group.heading) } }
                    @for row in &group.rows { tr {
                        th scope="row" { (row.label) @if let Some(note) = &row.note { small { (note) } } }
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
                "Click a red cell to see why. " (sentence(&self.table.key().unwrap_or_default())) " "
                (sentence(&assumptions.join(" "))) " The cost is measured while no other client wants the lock."
            }
            @for shared in &self.shared { p { (sentence(shared)) } }
        }
    }

    fn causes(&self, commands: Commands<'_>) -> Html {
        html! { ul.causes { @for it in &self.differences {
            li { (it.text) " " code { "fencepost replay " (quoted(&commands.stored(&it.run))) } }
        } } }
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
