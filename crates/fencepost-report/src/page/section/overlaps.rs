//! Report section: how long two owners held the lock at once, and writes by outdated owners.

use super::repeat::lock_heading;
use crate::page::ReportContext;
use crate::page::contest::Contestant;
use crate::page::cost::quantile;
use crate::page::format::{headings, thousands, time};
use crate::page::loaded_run::RunMeasurements;
use crate::page::plot::range;
use maud::{Html, html};

/// Selects from a run the durations of either its overlapping beliefs or its overlapping grants, in
/// microseconds.
type Lengths = fn(&RunMeasurements) -> &[u64];

/// Length of the logarithmic axis in powers of ten, from 0.1 ms to 100 s.
const DECADES: f64 = 6.0;

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let contest = &report.contest;
    if contest.contestants.iter().all(|one| contest.runs_with_faults(one).next().is_none()) {
        return None;
    }
    let kinds: [(&str, Lengths); 2] = [
        ("Two clients thought that they held it", |run| &run.measures.belief_overlaps_us),
        ("The service gave it to two clients", |run| &run.measures.grant_overlaps_us),
    ];
    let stale: Vec<(&str, u64)> = contest
        .contestants
        .iter()
        .map(|one| (one.name, contest.runs_with_faults(one).map(|run| run.measures.stale_writes).sum()))
        .filter(|(_, writes)| *writes > 0)
        .collect();
    Some(html! {
        p {
            "How long two clients held the lock at the same time, in the random runs with faults. The bar reaches from "
            "the 10th to the 90th percentile, on a logarithmic scale from 0.1 ms to 100 s."
        }
        @for (title, of) in kinds {
            @let rows = contest.contestants.iter().filter_map(|one| lengths(report, one, of)).collect::<Vec<_>>();
            h3 { (title) }
            @if rows.is_empty() { p { "Not in the measured runs." } }
            @else {
                div.scroll { table {
                    thead { tr {
                        (headings(&["lock", "times", "median"]))
                        th.plot scope="col" { "0.1 ms to 100 s" } th scope="col" { "longest" }
                    } }
                    tbody { @for row in rows { (row) } }
                } }
            }
        }
        h3 { "Delayed writes" }
        @if stale.is_empty() { p { "None were accepted in the measured runs." } }
        @else {
            p { "Writes that were accepted from a client that had lost the lock, after the next holder had read or "
                "written. A store that checks tokens refuses them." }
            div.scroll { table.narrow {
                thead { tr { (headings(&["lock", "delayed writes"])) } }
                tbody { @for (name, writes) in stale { tr { th scope="row" { (name) } td { (thousands(writes)) } } } }
            } }
        }
    })
}

fn lengths(report: &ReportContext<'_>, one: &Contestant<'_>, of: Lengths) -> Option<Html> {
    let mut lengths: Vec<u64> = report.contest.runs_with_faults(one).flat_map(of).copied().collect();
    lengths.sort_unstable();
    let at = |percent: usize| quantile(&lengths, percent);
    let position = |us: u64| (us.max(100) as f64 / 100.0).log10() / DECADES;
    let (low, middle, high, most) = (at(10)?, at(50)?, at(90)?, *lengths.last()?);
    Some(html! { tr {
        (lock_heading(one))
        td { (thousands(lengths.len() as u64)) }
        td { (time(middle)) }
        td.plot { (Html::from_already_escaped(range("length of overlaps", position(low), position(middle), position(high)))) }
        td { (time(most)) }
    } })
}
