//! The short answer at the top of a page.

use super::{Code, ShortAnswer};
use crate::formatting::with_units_joined;
use crate::grid::short::{OUTAGE, QUESTION};
use crate::page::format::sentence;
use crate::page::section::{anchor, class};
use maud::{Markup, html};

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
            (self.html_table())
            p.note { @for key in &self.keys { (sentence(key)) br; } }
            @if let Some(code) = &self.code { (code.html()) }
            @for part in &self.parts {
                h3 { (part.heading) }
                dl.words { @for (label, text) in &part.rows { dt { (label) } dd { (sentence(&with_units_joined(text, "\u{a0}"))) } } }
            }
            (super::operations::html(self.rows))
            h3 { "Settings" }
            table.settings { tbody { @for (topic, fact) in self.settings() {
                tr { th scope="row" { (topic) } td { (fact.strip_prefix(topic).unwrap_or(&fact).trim_start()) } }
            } } }
        } }
    }

    fn html_table(&self) -> Markup {
        let grid = &self.grid;
        html! { table.short {
            caption { (QUESTION) }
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

impl Code {
    fn html(&self) -> Markup {
        html! {
            h3 { (Code::HEADING) }
            @for (index, (store, code)) in self.recipes.iter().enumerate() {
                details open[index == 0] {
                    summary { "For " (store.word()) }
                    pre { (code) }
                    p.note { (sentence(store.meaning())) }
                }
            }
            @for note in &self.notes { p { (sentence(note)) } }
        }
    }
}
