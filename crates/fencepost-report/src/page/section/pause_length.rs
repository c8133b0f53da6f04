//! Report section: the share of broken runs, plotted against the length of a pause.

use super::latency::figure;
use crate::page::ReportContext;
use crate::page::contest::{Contest, Contestant, by_lock};
use crate::page::plot::{Curve, Panel, PlotAxis};
use crate::page::recommendation::DAMAGE;
use fencepost_explore::exact_interval;
use fencepost_model::{SettingValue, property_name};
use maud::{Markup, html};

/// The width of a histogram bin for pause lengths, as a multiple of the lease.
const BIN_WIDTH: f64 = 0.375;
/// The longest pause that the plot shows, as a multiple of the lease.
const LONGEST: f64 = 3.0;

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let contest = &report.contest;
    let scenario = report.loaded.compared().find(|id| has_single_pause(contest, id))?;
    // Without `with_gates`, variants that differ only in the resource's check share one curve. That suits the
    // plot of overlapping holders, because the check cannot affect overlaps.
    let rows = |properties: &'static [&'static str], with_gates: bool| -> Vec<Markup> {
        by_lock(contest.contestants.iter().filter(|one| with_gates || one.is_new_configuration))
            .into_iter()
            .filter_map(|(lock, members)| panel(contest, scenario, lock, &members, properties))
            .collect()
    };
    Some(html! {
        p {
            "In " code { (scenario) } " a holder is paused once in each run. The curves show the share of runs that "
            "failed, by the length of the pause in leases; the vertical lines are 95 % confidence intervals. Locks "
            "without a lease are left out."
        }
        h3 { "Two clients thought that they held the lock" }
        div.panels { @for panel in rows(&[property_name::EXCLUSIVE_BELIEF], false) { (panel) } }
        h3 { "Data was damaged" }
        div.panels { @for panel in rows(&DAMAGE, true) { (panel) } }
    })
}

/// Whether every run of the scenario has exactly one fault, a pause.
fn has_single_pause(contest: &Contest<'_>, scenario: &str) -> bool {
    let mut runs = contest.contestants.iter().flat_map(|one| contest.runs(one, scenario)).peekable();
    runs.peek().is_some()
        && runs.all(|run| run.measures.windows.len() == 1 && run.measures.windows[0].word == "pause")
}

/// The lease in microseconds; `None` if the lock has no setting `ttl`.
fn lease(one: &Contestant<'_>) -> Option<f64> {
    let ttl = one.head.settings.iter().find(|(name, _)| *name == "ttl");
    match ttl {
        Some((_, SettingValue::Span(span))) => Some(span.as_nanos() as f64 / 1e3),
        _ => None,
    }
}

fn panel(
    contest: &Contest<'_>,
    scenario: &str,
    lock: &str,
    members: &[&Contestant<'_>],
    properties: &[&str],
) -> Option<Markup> {
    let members: Vec<&Contestant<'_>> = members.iter().copied().filter(|one| lease(one).is_some()).collect();
    let curve = |(series, one): (usize, &&Contestant<'_>)| curve(contest, scenario, one, series, properties);
    let curves: Vec<Curve> = members.iter().enumerate().filter_map(curve).collect();
    if curves.is_empty() {
        return None;
    }
    let name = format!("{lock}: share of failed runs by the length of the pause");
    let x = PlotAxis::linear(0.0, LONGEST, &[0.0, 1.0, 2.0, 3.0], |at| at.to_string());
    Some(figure(lock, &members, &Panel::new(name, x, "pause, in leases", PlotAxis::shares(), curves)))
}

fn curve(
    contest: &Contest<'_>,
    scenario: &str,
    one: &Contestant<'_>,
    series: usize,
    properties: &[&str],
) -> Option<Curve> {
    let lease = lease(one)?;
    let mut bins = [(0u64, 0u64); (LONGEST / BIN_WIDTH) as usize];
    for run in contest.runs(one, scenario) {
        let window = &run.measures.windows[0];
        let ratio = (window.until_us - window.from_us) as f64 / lease;
        if let Some((hits, runs)) = bins.get_mut((ratio / BIN_WIDTH) as usize) {
            *runs += 1;
            *hits += u64::from(run.breaks(properties));
        }
    }
    let mut curve = Curve { series, has_dots: true, ..Curve::default() };
    for (index, (hits, runs)) in bins.iter().enumerate().filter(|(_, (_, runs))| *runs > 0) {
        // Shift the curves of one lock slightly, so that their confidence intervals do not overlap.
        let at = (index as f64 + 0.5) * BIN_WIDTH + (series % 4) as f64 * 0.03 - 0.045;
        curve.points.push((at, *hits as f64 / *runs as f64));
        curve.whiskers.push((at, exact_interval(*hits, *runs)));
    }
    Some(curve).filter(|curve| !curve.points.is_empty())
}
