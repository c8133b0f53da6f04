//! The charts of a comparison: each lock's safe range for each fault, and its grants while a server is lost.

use super::lock_table::{LockTable, TWO_HOLDERS, cost, server_loss_in_words, weakest};
use crate::formatting::{as_set, counted, with_units_joined};
use crate::grid::margin;
use crate::page::plot::{COLOURS, Curve, Panel, PlotAxis};
use fencepost_explore::grid::FaultFamily;
use fencepost_job::{JobAnswer, LARGEST_DRIFT, RowAnswer, ServerLoss, Tolerated};
use fencepost_model::Span;
use maud::{Markup, PreEscaped, html};

const GRANTS: &str = "Grants while a server is lost";

/// One bar for each lock and fault. Its length is the largest fault that was tried.
pub(super) fn safe_ranges(table: &LockTable<'_>) -> Markup {
    let longest = table.locks.iter().map(|lock| largest_fault(lock)).max().unwrap_or_default();
    html! { figure.ranges {
        figcaption {
            strong { "The safe range of each lock" } br;
            (TWO_HOLDERS) " a fault in the " span.bad { "striped" } " part of a bar. A whole bar stands for " (as_set(longest))
            ", and a crash is as long as its machine stays down."
        }
        div.groups { @for (label, families) in &table.faults { div {
            p { (label) }
            @for lock in &table.locks {
                @let tolerated = weakest(lock, families).map(|it| &it.tolerated);
                @let is_drift = *families == [FaultFamily::Drift];
                @let (tried, whole) = if is_drift { (LARGEST_DRIFT, LARGEST_DRIFT) } else { (largest_fault(lock).0, longest.0) };
                div.range {
                    span { (lock.name) }
                    span.track { @for (class, size) in parts(tolerated, tried) {
                        span class=(class) style={ "width:" (format!("{:.1}", size as f64 * 100.0 / whole.max(1) as f64)) "%" } {}
                    } }
                    span { (with_units_joined(&margin::cell(tolerated).0, "\u{a0}")) }
                }
            }
        } } }
    } }
}

fn largest_fault(lock: &RowAnswer) -> Span {
    lock.limits.columns.iter().map(|column| column.tried).max().unwrap_or_default()
}

/// The parts of a bar from left to right, each with its class and its size. Empty if no size is known to be safe or unsafe throughout.
fn parts(tolerated: Option<&Tolerated>, tried: u64) -> Vec<(&'static str, u64)> {
    match tolerated {
        Some(Tolerated::All) => vec![("safe", tried)],
        Some(Tolerated::Margin(margin)) => match margin.safe.map(|safe| safe.min(tried)) {
            None if margin.approximate => Vec::new(),
            None => vec![("unsafe", tried)],
            Some(safe) if margin.safe < margin.breaks => vec![("safe", safe), ("unsafe", tried - safe)],
            Some(safe) => vec![("unsafe", safe), ("safe", tried - safe)],
        },
        _ => Vec::new(),
    }
}

/// Empty if no lock was measured.
pub(super) fn grants(job: &JobAnswer) -> Markup {
    let losses = job.named().filter_map(|row| Some((row, row.facts.as_ref()?.server_loss.as_ref()?)));
    html! { @for losses in Vec::from_iter(losses).chunks(COLOURS) { figure.panel.grants {
        figcaption {
            strong { (GRANTS) } br;
            "Three clients compete for short work. One server is lost at 0 s, and stays down. Each curve is the mean of "
            (counted(losses[0].1.runs, "run")) ", in each of which the worst server is lost."
        }
        (PreEscaped(panel(losses).draw()))
        ul.key { @for (series, (row, _)) in losses.iter().enumerate() { li {
            span class={ "swatch bs" (series) } {} (row.name)
            @for facts in row.facts.iter().filter(|_| !job.compares_locks) {
                ": no grant " (server_loss_in_words(facts)) ". Servers; messages; time of an acquire: " (cost(facts).0)
            }
        } } }
    } } }
}

fn panel(losses: &[(&RowAnswer, &ServerLoss)]) -> Panel {
    let seconds = |time: Span| time.0 as f64 / 1e9;
    let (step, first) = (seconds(ServerLoss::STEP), -seconds(ServerLoss::BEFORE));
    let curve = |(series, (_, loss)): (usize, &(&RowAnswer, &ServerLoss))| {
        let point = |(index, count): (usize, &u64)| {
            (first + (index as f64 + 0.5) * step, *count as f64 / loss.runs as f64 / step)
        };
        Curve { series, points: loss.grants.iter().enumerate().map(point).collect(), ..Curve::default() }
    };
    let curves = Vec::from_iter(losses.iter().enumerate().map(curve));
    let last = first + losses[0].1.grants.len() as f64 * step;
    let x = PlotAxis::linear(first, last, &[-2.0, 0.0, 2.0, 4.0, 6.0, 8.0], |at| format!("{at} s"));
    // Work of 50 ms allows at most 20 grants in a second.
    let y = PlotAxis::linear(0.0, 22.0, &[0.0, 5.0, 10.0, 15.0, 20.0], |rate| format!("{rate}/s"));
    Panel { shades: vec![(0.0, last)], ..Panel::new(GRANTS.to_owned(), x, "time since the loss", y, curves) }
}
