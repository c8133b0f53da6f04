//! The page that shows locks under 1 to 10,000 contenders.

use super::document;
use super::format::{counted, headings, share, thousands, time, time_cell};
use super::plot::{Curve, Panel, PlotAxis};
use fencepost_check::measure::ContentionMetrics;
use fencepost_model::{Span, WorkloadPlan};
use fencepost_sweep::CROWDS;
use maud::{Markup, PreEscaped, html};

/// The number of curve colours, and so the maximum number of curves in one plot.
const COLOURS: usize = 4;

/// A variant, with its metrics for each number of clients.
pub struct CrowdSeries<'a> {
    pub name: &'a str,
    /// Each number of clients with its metrics. The largest numbers are missing if they would have taken too long.
    pub points: Vec<(u64, ContentionMetrics)>,
}

/// Renders a page with the waits and throughput of each variant for growing numbers of clients.
pub fn contention_page(scenario: &str, work: &WorkloadPlan, all: &[CrowdSeries<'_>]) -> String {
    let (title, span) =
        (format!("From 1 to {} clients", thousands(10_000)), |span: Span| time(span.0 / 1_000));
    let body = html! { main {
        h1 { (title) }
        p {
            "The scenario " code { (scenario) } ", without faults. Each client works under the lock for up to "
            (span(work.hold.max())) ", pauses for up to " (span(work.think.max())) ", and gives up after waiting for "
            (span(work.patience)) "."
        }
        ul { @for one in all { li { strong { (one.name) } ": " (capacity(one)) } } }
        @for group in all.chunks(COLOURS) { (panels(group)) }
        p { "Each point is one simulated run. Messages and disks take time, but servers have no limit of processor \
             time, so a real server may be overloaded earlier. Waits count only acquires that were granted, and \
             renewals of a session only if a holder is told of them. The time before the first election is \
             left out. A lock with a queue may grant nothing to a large crowd, because each turn comes just as \
             its client gives up." }
        @for one in all { details.section open[all.len() == 1] { summary { h2 { (one.name) } } (table(one)) } }
    } };
    document(&title, &body)
}

fn failed(metrics: &ContentionMetrics) -> u64 {
    metrics.timeouts + metrics.errors
}

fn ended(metrics: &ContentionMetrics) -> u64 {
    metrics.waits.count + failed(metrics)
}

fn per_second(count: u64, metrics: &ContentionMetrics) -> f64 {
    count as f64 * 1e6 / metrics.observed.max(1) as f64
}

fn capacity(series: &CrowdSeries<'_>) -> String {
    let is_served = |it: &ContentionMetrics| it.waits.count > 0 && failed(it) * 100 <= ended(it);
    let served = series.points.iter().take_while(|(_, it)| is_served(it)).count();
    let enough = series.points[..served].last().map(|(clients, _)| {
        format!("It grants at least 99 % of the acquires of {}. ", counted(*clients, "client"))
    });
    let too_many = series.points.get(served).map(|(clients, it)| {
        format!("With {}, {} fail. ", counted(*clients, "client"), share(failed(it), ended(it)))
    });
    let not_run = CROWDS
        .get(series.points.len())
        .map(|clients| format!("There was no time to run it with {} or more.", counted(*clients, "client")));
    [enough, too_many, not_run].into_iter().flatten().collect()
}

fn panels(group: &[CrowdSeries<'_>]) -> Markup {
    let powers = |from: i32, to: i32| {
        PlotAxis::log(0.8 * 10_f64.powi(from), 1.4 * 10_f64.powi(to), |at| at.to_string())
    };
    let panel = |name: &str, y: PlotAxis, height: fn(&ContentionMetrics) -> Option<f64>| {
        let curve = |(series, one): (usize, &CrowdSeries<'_>)| {
            let points =
                one.points.iter().filter_map(|(clients, it)| Some((*clients as f64, height(it)?))).collect();
            Curve { series, has_dots: true, points, ..Curve::default() }
        };
        let curves = group.iter().enumerate().map(curve).collect();
        let plot = Panel::new(name.to_owned(), powers(0, 4), "clients", y, curves);
        html! { figure.panel { figcaption { strong { (name) } } (PreEscaped(plot.draw())) } }
    };
    html! {
        ul.key { @for (series, one) in group.iter().enumerate() { li { span class={ "swatch bs" (series) } {} (one.name) } } }
        div.panels {
            (panel("Mean wait", PlotAxis::times(1e3, 1e8), |it| Some(it.waits.mean()? as f64)))
            (panel("Mean queue, with the newcomer", powers(0, 4), |it| Some(it.queue.mean()? as f64 + 1.0)))
            (panel("Acquires that time out or fail", PlotAxis::shares(), |it| (ended(it) > 0).then(|| failed(it) as f64 / ended(it) as f64)))
            (panel("Grants per second", powers(-1, 3), |it| Some(per_second(it.waits.count, it))))
            (panel("Mean hold", PlotAxis::times(1e3, 1e8), |it| Some(it.holds.mean()? as f64)))
            (panel("Share of the time in which it is held", PlotAxis::shares(), |it| Some(per_second(it.holds.sum, it) / 1e6)))
        }
    }
}

fn table(series: &CrowdSeries<'_>) -> Markup {
    let heads = [
        "clients",
        "observed",
        "grants",
        "mean wait",
        "longest wait",
        "longest queue",
        "mean hold",
        "time-outs",
        "errors",
        "renewals",
    ];
    html! { div.scroll { table.grid {
        thead { tr { (headings(&heads)) } }
        tbody { @for (clients, it) in &series.points { tr {
            th scope="row" { (thousands(*clients)) }
            td { (time(it.observed)) }
            td { (thousands(it.waits.count)) }
            (time_cell(it.waits.mean(), "no grant"))
            (time_cell(it.waits.mean().and(Some(it.waits.max)), "no grant"))
            td { (thousands(it.queue.max)) }
            (time_cell(it.holds.mean(), "no hold"))
            @for count in [it.timeouts, it.errors, it.renewals] { td { (thousands(count)) } }
        } } }
    } } }
}
