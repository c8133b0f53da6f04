//! Report section: the duration of an acquire, also with faults and with many contenders.

use super::repeat::lock_heading;
use crate::page::ReportContext;
use crate::page::contest::{Contest, Contestant};
use crate::page::cost::quantile;
use crate::page::loaded_run::RunMeasurements;
use crate::page::plot::{Curve, Panel, PlotAxis};
use maud::{Markup, PreEscaped, html};

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let contest = &report.contest;
    if contest.is_empty() {
        return None;
    }
    Some(html! {
        p {
            "The share of clients that got the lock within a time. The time includes waiting for other clients that "
            "hold it. Solid lines: without faults. Dashed lines: during a fault. Clients that never got the lock are "
            "left out."
        }
        div.panels { @for (lock, members) in contest.by_lock() { (curves(contest, lock, &members)) } }
        (contention_scenarios(contest))
    })
}

fn curves(contest: &Contest<'_>, lock: &str, members: &[&Contestant<'_>]) -> Markup {
    let calm = contest.calm.unwrap_or_default();
    let mut curves = Vec::new();
    for (series, one) in members.iter().enumerate() {
        let calm = contest.runs(one, calm).flat_map(|run| &run.waits).map(|wait| wait.took_us).collect();
        let waits = contest.runs_with_faults(one).flat_map(|run| &run.waits).filter(|wait| wait.under_fault);
        let stressed = waits.map(|wait| wait.took_us).collect();
        for (is_dashed, took) in [(false, calm), (true, stressed)] {
            curves.push(Curve { series, is_dashed, points: cumulative(took), ..Curve::default() });
        }
    }
    let name = format!("{lock}: share of clients that got the lock within a time");
    let x = PlotAxis::times(500.0, 2e7);
    figure(lock, members, &Panel::new(name, x, "wait for the lock", PlotAxis::shares(), curves))
}

/// Wraps a plot in a figure with the names of its curves.
pub fn figure(lock: &str, members: &[&Contestant<'_>], panel: &Panel) -> Markup {
    html! {
        figure.panel {
            figcaption {
                strong { (lock) }
                ul.key { @for (series, one) in members.iter().enumerate() {
                    li { span class={ "swatch bs" (series % 4) } {} (one.name) }
                } }
            }
            (PreEscaped(panel.draw()))
        }
    }
}

/// Returns the cumulative distribution in 200 steps, so that the page stays small.
fn cumulative(mut took: Vec<u32>) -> Vec<(f64, f64)> {
    took.sort_unstable();
    let Some(first) = took.first().copied() else { return Vec::new() };
    let at = |step: usize| {
        let index = (took.len() * step).div_ceil(200).clamp(1, took.len()) - 1;
        (f64::from(took[index]), step as f64 / 200.0)
    };
    let mut points = vec![(f64::from(first), 0.0)];
    points.extend((1..=200).map(at));
    points.dedup();
    points
}

/// Plots waiting time and throughput against the number of contenders.
fn contention_scenarios(contest: &Contest<'_>) -> Markup {
    let scenarios: Vec<&str> = contest.contention_scenarios().collect();
    if scenarios.len() < 2 {
        return html! {};
    }
    let (wait, rates) = (PlotAxis::times(500.0, 2e7), PlotAxis::log(1.0, 1_000.0, |at| format!("{at}/s")));
    html! {
        h3 { "With many clients" }
        p {
            "The median wait, without faults. A curve ends where fewer than half of the clients got the lock in the \
             run."
        }
        (crowd_panels(contest, &scenarios, &wait, "median wait", median))
        p { "How often the lock was granted per second to all clients together:" }
        (crowd_panels(contest, &scenarios, &rates, "grants per second", rate))
        (served(contest, &scenarios))
    }
}

/// Computes the y value of one point in a plot, from all runs with the same number of clients.
type Height = fn(&[&RunMeasurements]) -> Option<f64>;

/// The median waiting time in microseconds. `None` if fewer than half of the acquires were granted.
fn median(runs: &[&RunMeasurements]) -> Option<f64> {
    let mut took: Vec<u32> = runs.iter().flat_map(|run| &run.waits).map(|wait| wait.took_us).collect();
    took.sort_unstable();
    let never: u64 = runs.iter().map(|run| run.never_served()).sum();
    took.extend(std::iter::repeat_n(u32::MAX, never as usize));
    quantile(&took, 50).filter(|median| *median < u32::MAX).map(f64::from)
}

/// Grants per second of simulated time.
fn rate(runs: &[&RunMeasurements]) -> Option<f64> {
    let grants: usize = runs.iter().map(|run| run.waits.len()).sum();
    let micros: u64 = runs.iter().map(|run| run.measures.until_us).sum();
    (grants > 0 && micros > 0).then(|| grants as f64 * 1e6 / micros as f64)
}

/// Draws one plot per lock: the metric that `height` computes, against the number of clients.
fn crowd_panels(
    contest: &Contest<'_>,
    scenarios: &[&str],
    y: &PlotAxis,
    about: &str,
    height: Height,
) -> Markup {
    let curve = |(series, one): (usize, &&Contestant<'_>)| {
        let point = |scenario: &&str| {
            let runs: Vec<&RunMeasurements> = contest.runs(one, scenario).collect();
            Some((f64::from(runs.first()?.measures.owners), height(&runs)?))
        };
        let mut points: Vec<(f64, f64)> = scenarios.iter().filter_map(point).collect();
        points.sort_by(|left, right| left.0.total_cmp(&right.0));
        Curve { series, has_dots: true, points, ..Curve::default() }
    };
    let panel = |lock: &str, members: &[&Contestant<'_>]| {
        let name = format!("{lock}: {about} against the number of clients");
        let x = PlotAxis::log(0.8, 14_000.0, |at| at.to_string());
        let curves = members.iter().enumerate().map(curve).collect();
        figure(lock, members, &Panel::new(name, x, "clients", y.clone(), curves))
    };
    html! { div.panels { @for (lock, members) in contest.by_lock() { (panel(lock, &members)) } } }
}

/// Shows throughput and the share of owners that ever got the lock, for each number of contenders.
fn served(contest: &Contest<'_>, scenarios: &[&str]) -> Markup {
    let owners = |scenario| {
        Some(contest.configurations().flat_map(|one| contest.runs(one, scenario)).next()?.measures.owners)
    };
    let mut columns: Vec<(u32, &str)> = scenarios.iter().filter_map(|id| Some((owners(id)?, *id))).collect();
    columns.sort_unstable();
    html! {
        details {
            summary { "Grants per second, and the share of clients that ever got the lock" }
            div.scroll { table.grid {
                thead { tr { th scope="col" { "lock" } @for (owners, _) in &columns { th scope="col" { (owners) } } } }
                tbody { @for one in contest.configurations() { tr {
                    (lock_heading(one))
                    @for (_, scenario) in &columns { td { (throughput(contest, one, scenario)) } }
                } } }
            } }
        }
    }
}

fn throughput(contest: &Contest<'_>, one: &Contestant<'_>, scenario: &str) -> String {
    let (mut grants, mut micros, mut served, mut owners) = (0, 0, 0, 0);
    for run in contest.runs(one, scenario) {
        grants += run.waits.len() as u64;
        micros += run.measures.until_us;
        served += run.by_owner.iter().filter(|grants| **grants > 0).count() as u64;
        owners += run.by_owner.len() as u64;
    }
    match micros {
        0 => "–".to_owned(),
        _ => {
            let rate = grants as f64 * 1e6 / micros as f64;
            format!("{rate:.0}/s, {}", crate::page::format::share(served, owners))
        }
    }
}
