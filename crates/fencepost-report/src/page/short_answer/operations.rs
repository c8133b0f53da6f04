//! The operations that break a lock, and the safe way to do each.

use super::picks::recommended;
use crate::formatting::{distinct, list};
use crate::page::format::heading;
use fencepost_job::{JobAnswer, JobKind, OperationEffect, OperationResult, RowAnswer};
use fencepost_sweep::store::quoted;
use maud::{Html, html};

pub(super) const OF_THE_BEST: &str = "Which operations break the recommended lock, and what is the safe way?";
const SPARES_DATA: &str = "None strikes the data.";
const STRIKES_DATA: &str = "Failovers, restores and empty disks strike the data too.";

fn scope(row: &RowAnswer) -> &'static str {
    if row.operations.iter().any(|it| it.strikes_data) { STRIKES_DATA } else { SPARES_DATA }
}

fn safe_way(result: &OperationResult) -> &str {
    match (&result.safe_way, result.effect) {
        (Some(way), _) => way,
        (None, OperationEffect::NoHarm | OperationEffect::Unclear) => "",
        (None, _) => "no safe way was found",
    }
}

fn harmful(row: &RowAnswer) -> impl Iterator<Item = &OperationResult> + Clone {
    row.operations.iter().filter(|it| it.effect != OperationEffect::NoHarm)
}

/// One row for the operations that share a safe way, labelled with the worst that they did.
pub(super) fn rows(row: &RowAnswer, kind: JobKind) -> Vec<(&'static str, String)> {
    let is_borne =
        |it: &OperationResult| kind == JobKind::Repeatable && it.effect == OperationEffect::TwoHolders;
    let harmful = |row| harmful(row).filter(|it| !is_borne(it));
    let of_way = |way: &str| {
        let alike = harmful(row).filter(|it| safe_way(it) == way);
        let (worst, names) = (alike.clone().map(|it| it.effect).min()?, list(alike.map(|it| &it.name)));
        Some((worst.word(), if way.is_empty() { names } else { format!("{names}: {way}") }))
    };
    distinct(harmful(row).map(safe_way)).into_iter().filter_map(of_way).collect()
}

/// The [`rows`] of each recommended lock. In a comparison, they are labelled with its name.
pub(super) fn of_recommended(job: &JobAnswer) -> Vec<(String, String)> {
    let of_row = |index: usize| {
        let (row, all) = (&job.rows[index], rows(&job.rows[index], job.kind).into_iter());
        if !job.compares_locks {
            return all.map(|(effect, ways)| (effect.to_owned(), ways)).collect();
        }
        let lines = all.map(|(effect, ways)| format!("{effect} after {ways}")).chain(all_clear(row));
        Vec::from_iter(super::limits::labelled(&row.name, lines.collect()))
    };
    recommended(job).into_iter().flat_map(of_row).collect()
}

/// A sentence in place of the rows, if there are none; `None` if there are, or if no operation was tried.
pub(super) fn all_clear(row: &RowAnswer) -> Option<String> {
    let count = row.operations.len();
    (count > 0 && harmful(row).next().is_none())
        .then(|| format!("None of {count} operations, such as a restore of the lock's server, broke it."))
}

/// A table for each lock. `folder` is that of the stored run.
pub(super) fn html(rows: &[RowAnswer], folder: &str) -> Html {
    let tried = Vec::from_iter(rows.iter().filter(|row| !row.operations.is_empty()));
    html! {
        @if !tried.is_empty() {
            (heading("operations", "Operations, lock by lock"))
            p.note {
                "Each operation strikes while a client holds the lock, in a few runs. Those that a model does not offer are left out."
            }
        }
        @for row in tried {
            details {
                summary { (row.name) ": " (row.operations.len() - harmful(row).count()) " of " (row.operations.len()) " did no harm" }
                p.note { (scope(row)) }
            dl.words {
                    @for result in &row.operations {
                        dt { (result.name) }
                        dd { (entry(folder, &row.name, result)) }
                    }
                }
            }
        }
    }
}

fn entry(folder: &str, row: &str, result: &OperationResult) -> Html {
    html! {
        (result.effect.word())
        @if result.effect != OperationEffect::NoHarm {
            " (" code { "fencepost replay " (quoted(&format!("{folder}{}@{}", result.file(row), result.seed))) } ")"
            @if result.safe_way.is_some() { ". Safe way: " } @else if !safe_way(result).is_empty() { "; " }
            (safe_way(result))
        }
    }
}
