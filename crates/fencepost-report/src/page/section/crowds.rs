//! Report section: the locks with 1 to 10,000 clients.

use crate::crowds::{capacity, ended, failed};
use crate::page::ReportContext;
use crate::page::format::{headings, sentence, thousands, time, time_cell};
use crate::page::plot::{COLOURS, Curve, Panel, PlotAxis};
use fencepost_check::measure::ContentionMetrics;
use fencepost_model::Span;
use fencepost_sweep::CrowdSeries;
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let crowds = &report.loaded.crowds;
    (!crowds.is_empty()).then(|| html! {
        @for all in crowds.chunk_by(|one, next| one.scenario == next.scenario) { (of_scenario(all)) }
        p.note { "Each point is one simulated run. Messages and disks take time, but servers have no limit of processor \
             time, so a real server may be overloaded earlier. Waits count only acquires that were granted, and \
             renewals of a session only if a holder is told of them. The time before the first election is \
             left out. A lock with a queue may grant nothing to a large crowd, because each turn comes just as \
             its client gives up." }
    })
}

fn of_scenario(all: &[CrowdSeries]) -> Html {
    let (first, span) = (&all[0], |span: Span| time(span.0 / 1_000));
    html! {
        p {
            "The scenario " code { (first.scenario) } ", without faults. Each client works under the lock for up to "
            (span(first.longest_hold)) ", pauses for up to " (span(first.longest_think)) ", and gives up after waiting for "
            (span(first.patience)) "."
        }
        ul { @for one in all { li { strong { (one.variant) } ": " (sentence(&capacity(one))) "." } } }
        @for group in all.chunks(COLOURS) { (panels(group)) }
        @for one in all { details open[all.len() == 1] { summary { "The figures of " (one.variant) } (table(one)) } }
    }
}

fn per_second(count: u64, metrics: &ContentionMetrics) -> f64 {
    count as f64 * 1e6 / metrics.observed.max(1) as f64
}

fn panels(group: &[CrowdSeries]) -> Html {
    let powers = |from: i32, to: i32| {
        PlotAxis::log(0.8 * 10_f64.powi(from), 1.4 * 10_f64.powi(to), |at| at.to_string())
    };
    let panel = |name: &str, y: PlotAxis, height: fn(&ContentionMetrics) -> Option<f64>| {
        let curve = |(series, one): (usize, &CrowdSeries)| {
            let points =
                one.points.iter().filter_map(|(clients, it)| Some((*clients as f64, height(it)?))).collect();
            Curve { series, has_dots: true, points, ..Curve::default() }
        };
        let curves = group.iter().enumerate().map(curve).collect();
        let plot = Panel::new(name.to_owned(), powers(0, 4), "clients", y, curves);
        html! { figure.panel { figcaption { strong { (name) } } (Html::from_already_escaped(plot.draw())) } }
    };
    html! {
        ul.key { @for (series, one) in group.iter().enumerate() { li { span class={ "swatch bs" (series) } {} (one.variant) } } }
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

fn table(series: &CrowdSeries) -> Html {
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
