//! Report section: how often the lock was granted.

use super::chart::not_measured;
use super::latency::by_clients;
use super::repeat::lock_heading;
use crate::page::ReportContext;
use crate::page::contest::{Contest, Contestant};
use crate::page::format::{headings, rounded, share, time};
use crate::page::loaded_run::RunMeasurements;
use crate::page::plot::{PlotAxis, bar};
use fencepost_explore::grid::{CellVerdict, Doubt};
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let contest = &report.contest;
    let table = contest.table?;
    if !contest.is_measured() {
        return Some(not_measured());
    }
    let first = contest.calm.unwrap_or(&table.columns[0].scenario.id);
    let runs = |one, scenario| contest.runs(one, scenario).collect::<Vec<_>>();
    let fastest = contest.contestants.iter().filter_map(|one| rate(&runs(one, first))).fold(0.0, f64::max);
    Some(html! {
        p {
            "Grants per second to all clients together, in the scenario " code { (first) } ", after the first election. The rate also depends on how "
            "long its clients work and rest. The idle time is the lock's own: somebody waited, and nobody held it."
        }
        div.scroll { table.stack {
            thead { tr { (headings(&["lock", "grants per second"])) th.plot scope="col" { "0 to " (rounded(fastest)) } (headings(&["idle for each grant"])) } }
            tbody { @for one in &contest.contestants { tr {
                @let runs = runs(one, first);
                (lock_heading(one))
                td data-label="grants per second" { (rate(&runs).map_or(NOT_MEASURED.to_owned(), rounded)) }
                td.plot { @if let Some(rate) = rate(&runs) { (Html::from_already_escaped(bar("grants per second", &[rate / fastest.max(1e-9)]))) } }
                td data-label="idle for each grant" { (idle(&runs).map_or(NOT_MEASURED.to_owned(), time)) }
            } } }
        } }
        div.panels { (by_clients(contest, "Grants per second without faults", PlotAxis::log(1.0, 1_000.0, |at| format!("{at}/s")), rate)) }
        details {
            summary { "Grants per second in each scenario" }
            div.scroll { table.grid {
                thead { tr { th scope="col" { "lock" } @for id in contest.scenarios() { th scope="col" { (id) } } } }
                tbody { @for one in &contest.contestants { tr {
                    (lock_heading(one))
                    @for id in contest.scenarios() { td { (in_scenario(contest, one, id)) } }
                } } }
            } }
        }
    })
}

const NOT_MEASURED: &str = "not measured";

/// Grants per second of simulated time since the first election; `None` without runs.
fn rate(runs: &[&RunMeasurements]) -> Option<f64> {
    let grants: usize = runs.iter().map(|run| run.waits.len()).sum();
    let micros: u64 = runs.iter().map(|run| run.measures.until_us - run.measures.ready_us).sum();
    (micros > 0).then(|| grants as f64 * 1e6 / micros as f64)
}

/// The microseconds for each grant in which somebody asked for the lock and nobody held it.
fn idle(runs: &[&RunMeasurements]) -> Option<u64> {
    let blocked: u64 = runs.iter().map(|run| run.measures.time.blocked_us).sum();
    blocked.checked_div(runs.iter().map(|run| run.waits.len() as u64).sum())
}

/// The rate, and the share of clients that ever got the lock unless all did.
fn in_scenario(contest: &Contest<'_>, one: &Contestant<'_>, scenario: &str) -> String {
    let runs: Vec<&RunMeasurements> = contest.runs(one, scenario).collect();
    let owners = || runs.iter().flat_map(|run| &run.by_owner);
    let (served, all) = (owners().filter(|grants| **grants > 0).count() as u64, owners().count() as u64);
    let cell = one.lock.cells.iter().flatten().find(|cell| contest.row(cell.row).head.scenario == scenario);
    match rate(&runs) {
        None if cell.is_some_and(|cell| cell.doubt == Some(Doubt::NoTarget)) => {
            CellVerdict::NoTarget.word().to_owned()
        }
        None => NOT_MEASURED.to_owned(),
        Some(rate) if served == all => rounded(rate),
        Some(rate) => format!("{}, to {} of the clients", rounded(rate), share(served, all)),
    }
}
