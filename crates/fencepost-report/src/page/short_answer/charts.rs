//! The charts of a comparison: each lock's safe range for each fault, and its outage after the loss of a server.

use super::lock_table::{LockTable, server_loss, weakest};
use crate::formatting::{as_set, decimal, with_units_joined};
use crate::grid::margin;
use fencepost_explore::grid::FaultFamily;
use fencepost_job::{JobAnswer, LARGEST_DRIFT, RowAnswer, ServerLoss, Tolerated};
use fencepost_model::Span;
use fencepost_sweep::store::quoted;
use maud::{Html, html};

/// The id of the chart of a lost server.
pub(super) const LOST_SERVER: &str = "lost-server";

/// One bar for each lock and fault. Each lock has its own scale, because its faults follow its lease.
pub(super) fn safe_ranges(table: &LockTable<'_>) -> Html {
    html! { figure.ranges #safe-ranges {
        figcaption {
            strong { "The safe range of each lock" } br;
            "A fault in the " span.bad { "striped" } " part of a bar breaks mutual exclusion. A whole bar stands for the largest "
            "fault that was tried with that lock, and the size of a crash is the time until the restart."
        }
        div.groups { @for (label, families) in &table.faults { div {
            p { (label) }
            @for lock in &table.locks {
                @let tolerated = weakest(lock, families).map(|it| &it.tolerated);
                @let (tried, scale) = match *families == [FaultFamily::Drift] {
                    true => (LARGEST_DRIFT, format!("{} %", decimal(LARGEST_DRIFT, 4))),
                    false => (largest_fault(lock).0, as_set(largest_fault(lock))),
                };
                (bar(&lock.name, &parts(tolerated, tried), tried, &format!("{} (of {scale})", margin::cell(tolerated).0)))
            }
        } } }
    } }
}

/// Each part has its class and its size. The whole bar stands for `whole`.
fn bar(name: &str, parts: &[(&str, u64)], whole: u64, figure: &str) -> Html {
    html! { div.range {
        span { (name) }
        span.bar { @for (class, size) in parts {
            span class=(class) style={ "width:" (format!("{:.1}", *size as f64 * 100.0 / whole.max(1) as f64)) "%" } {}
        } }
        span { (with_units_joined(figure, "\u{a0}")) }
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

/// One bar for each lock, with the time that the table states and the run that it is from. `folder` is that of the stored
/// run. Empty if no lock was measured.
pub(super) fn lost_server(job: &JobAnswer, folder: &str) -> Html {
    let losses = job.named().filter_map(|row| Some((&row.name, row.facts.as_ref()?.server_loss.as_ref()?)));
    let losses = Vec::from_iter(losses);
    // The longest outage that ends stays short of those that do not.
    let longest = losses.iter().filter_map(|(_, loss)| loss.downtime).max().unwrap_or(Span::from_secs(1));
    let whole = longest.0 + longest.0 / 4;
    html! { @if !losses.is_empty() { figure.ranges id=(LOST_SERVER) {
        figcaption {
            strong { "The time without a grant after a server is lost" } br;
            "Three clients compete for short work, and the worst server is lost for good. A " span.bad { "striped" }
            " bar does not end."
        }
        @for (name, loss) in losses {
            @let part = loss.downtime.map_or(("unsafe", whole), |length| ("outage", length.0));
            (bar(name, &[part], whole, &server_loss(loss).text))
            p.run { code { "fencepost replay " (quoted(&format!("{folder}{}@{}", ServerLoss::file(name), loss.seed))) } }
        }
    } } }
}
