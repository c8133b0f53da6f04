//! Report section: the duration of an acquire, also with faults and with many contenders.

use super::chart::{chart, not_measured};
use crate::page::ReportContext;
use crate::page::contest::{Contest, Contestant};
use crate::page::cost::quantile;
use crate::page::loaded_run::{GrantedAcquire, RunMeasurements};
use crate::page::plot::{Curve, Panel, PlotAxis};
use maud::{Html, html};

/// The number of points of a cumulative distribution. It is small to keep the page small.
const STEPS: usize = 50;

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let contest = &report.contest;
    contest.table?;
    if !contest.is_measured() {
        return Some(not_measured());
    }
    let panel = |name: &str| {
        Panel::new(
            name.to_owned(),
            PlotAxis::times(500.0, 2e7),
            "wait for the lock",
            PlotAxis::shares(),
            Vec::new(),
        )
    };
    let calm = |one: &Contestant<'_>| match contest.calm {
        Some(calm) => cumulative(contest.runs(one, calm).flat_map(|run| &run.waits)),
        None => {
            cumulative(contest.runs_with_faults(one).flat_map(|run| &run.waits).filter(|it| !it.under_fault))
        }
    };
    let stressed = |one: &Contestant<'_>| {
        cumulative(contest.runs_with_faults(one).flat_map(|run| &run.waits).filter(|it| it.under_fault))
    };
    let without = if contest.calm.is_some() { "Without faults" } else { "Between the faults" };
    Some(html! {
        p {
            "The share of granted acquires that took at most this long. The time includes waiting for other clients that "
            "hold the lock. A curve further to the left is faster."
            @if let Some(calm) = contest.calm { " The scenario without faults is " code { (calm) } "." }
        }
        div.panels {
            (chart(contest, &panel(without), calm))
            (chart(contest, &panel("During a fault"), stressed))
            (by_clients(contest, "Median wait without faults", PlotAxis::times(500.0, 2e7), median))
        }
    })
}

fn cumulative<'a>(waits: impl Iterator<Item = &'a GrantedAcquire>) -> Curve {
    let mut took: Vec<u32> = waits.map(|wait| wait.took_us).collect();
    took.sort_unstable();
    let point =
        |step: usize| Some((f64::from(quantile(&took, step * 100 / STEPS)?), step as f64 / STEPS as f64));
    Curve { points: (0..=STEPS).filter_map(point).collect(), ..Curve::default() }
}

/// The median waiting time in microseconds. `None` if fewer than half of the acquires were granted.
fn median(runs: &[&RunMeasurements]) -> Option<f64> {
    let mut took: Vec<u32> = runs.iter().flat_map(|run| &run.waits).map(|wait| wait.took_us).collect();
    took.sort_unstable();
    let never: u64 = runs.iter().map(|run| run.never_served()).sum();
    took.extend(std::iter::repeat_n(u32::MAX, never as usize));
    quantile(&took, 50).filter(|median| *median < u32::MAX).map(f64::from)
}

/// Plots a metric of all runs with the same number of clients against that number. Empty unless several scenarios
/// differ in it.
pub(super) fn by_clients(
    contest: &Contest<'_>,
    name: &str,
    y: PlotAxis,
    metric: fn(&[&RunMeasurements]) -> Option<f64>,
) -> Html {
    let scenarios: Vec<&str> = contest.contention_scenarios().collect();
    if scenarios.len() < 2 {
        return html! {};
    }
    let x = PlotAxis::log(0.8, 14_000.0, |at| at.to_string());
    chart(contest, &Panel::new(name.to_owned(), x, "clients", y, Vec::new()), |one| {
        let point = |scenario: &&str| {
            let runs: Vec<&RunMeasurements> = contest.runs(one, scenario).collect();
            Some((f64::from(runs.first()?.measures.owners), metric(&runs)?))
        };
        let mut points: Vec<(f64, f64)> = scenarios.iter().filter_map(point).collect();
        points.sort_by(|left, right| left.0.total_cmp(&right.0));
        Curve { has_dots: true, points, ..Curve::default() }
    })
}
