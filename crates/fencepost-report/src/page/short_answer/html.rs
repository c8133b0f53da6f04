//! The short answer at the top of a page.

use super::assumed::MISTAKES;
use super::lock_table::COMPARISON;
use super::{Code, Comparison, ShortAnswer, charts};
use crate::formatting::counted;
use crate::formatting::with_units_joined;
use crate::grid::short::OUTAGE;
use crate::page::format::sentence;
use crate::page::section::{anchor, class};
use maud::{Markup, html};

/// The number of columns that a phone can still show. Further locks get further tables.
const LOCKS_PER_TABLE: usize = 4;

impl ShortAnswer<'_> {
    /// The sentences that follow the headline.
    pub(in crate::page) fn opening(&self) -> Markup {
        html! {
            @for verdict in self.verdict.iter().filter(|it| !it.reason.is_empty()) { p.verdict { (sentence(&verdict.reason)) } }
            @for remark in &self.remarks { p.verdict.open { (sentence(remark)) } }
        }
    }

    pub(in crate::page) fn html(&self) -> Markup {
        html! { div #answer {
            @if let Some(locks) = &self.locks {
                (locks.html())
                div.charts { (charts::safe_ranges(&locks.table)) @if let Some(job) = self.job { (charts::grants(job)) } }
            }
            (self.html_table())
            p.note { @for key in &self.keys { (sentence(key)) br; } }
            @for code in &self.code { (code.html()) }
            @for part in &self.parts {
                h3 { (part.heading) }
                dl.words { @for (label, text) in &part.rows { dt { (label) } dd { (sentence(&with_units_joined(text, "\u{a0}"))) } } }
            }
            @if self.gives_advice() { h3 { "Which mistakes does no lock survive?" } p { (sentence(MISTAKES)) } }
            @if let Some(job) = self.job {
                @if self.locks.is_none() { (charts::grants(job)) }
                (super::operations::html(&job.rows))
            }
            h3 { "Settings" }
            @if self.job.is_some() { p { (sentence(&self.about_job().join(" "))) } }
            table.settings { tbody { @for (topic, fact) in self.settings() {
                tr { th scope="row" { (topic) } td { (fact.strip_prefix(topic).unwrap_or(&fact).trim_start()) } }
            } } }
        } }
    }

    fn html_table(&self) -> Markup {
        let grid = &self.grid;
        html! { table.short {
            caption { (self.question) }
            thead { tr {
                th scope="col" { "lock" }
                @for (family, _) in &grid.columns { th scope="col" title=(family.meaning()) { (family.word()) } }
                th scope="col" { (OUTAGE) }
            } }
            tbody {
                @for (row, label) in grid.labels.iter().enumerate() { tr {
                    th scope="row" { (label) }
                    @for cell in grid.columns.iter().map(|(_, cells)| &cells[row]) {
                        td class={ "is-" (class(cell.tone)) } {
                            a class=(class(cell.tone)) href=[cell.worst.map(|it| format!("#{}", anchor(it)))] { (cell.text) }
                            @if let Some(runs) = cell.survived { small.survived { "survived " (counted(runs, "run")) } }
                        }
                    }
                    td { (with_units_joined(&grid.outage_text(row), "\u{a0}")) }
                } }
                @if !self.measured.is_empty() {
                    tr { th scope="row" { "you have measured" } @for size in &self.measured { td { (size) } } td { "-" } }
                }
            }
        } }
    }
}

impl Comparison<'_> {
    /// The table for the locks from this one on, as far as they fit side by side.
    fn table_from(&self, first: usize) -> Markup {
        let locks = self.table.locks.iter().skip(first).take(LOCKS_PER_TABLE);
        html! {
            table.short.locks {
                @if first == 0 { caption { (COMPARISON) } }
                thead { tr { th scope="col" {} @for lock in locks { th scope="col" { (lock.name) } } } }
                tbody { @for row in &self.table.rows { tr {
                    th scope="row" { (row.whole_label()) }
                    @for (cell, tone) in row.cells.iter().skip(first).take(LOCKS_PER_TABLE) {
                        td class={ "is-" (class(*tone)) } { (with_units_joined(cell, "\u{a0}")) }
                    }
                } } }
            }
        }
    }

    fn html(&self) -> Markup {
        html! {
            @for first in (0..self.table.locks.len()).step_by(LOCKS_PER_TABLE) { (self.table_from(first)) }
            p.note { "Messages are those of one acquire and its release. The time is that of an acquire without a rival." }
            ul.causes { @for it in &self.differences { li { (it.text) " " code { (it.run) } } } }
            @if !self.differences.is_empty() {
                p.note { "To see a run, give it to " code { "fencepost replay" } " in the folder of this report." }
            }
            @for shared in &self.shared { p { (sentence(shared)) } }
        }
    }
}

impl Code {
    fn html(&self) -> Markup {
        html! {
            h3 { (self.heading) }
            @for (index, (store, code)) in self.recipes.iter().enumerate() {
                details open[index == 0] {
                    summary { "For " (store.word()) }
                    pre { (code) }
                    p.note { (sentence(store.meaning())) }
                }
            }
            @if let Some(note) = self.note { p { (sentence(note)) } }
        }
    }
}
