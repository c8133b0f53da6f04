//! Report section: the time until the lock is held again after a crash.

use super::chart::{chart, not_measured};
use super::repeat::lock_heading;
use crate::page::ReportContext;
use crate::page::contest::{Contest, Contestant};
use crate::page::cost::{CountedFrom, Crashes, MIN_REMAINING_US, RecoveryTimes, is_crash};
use crate::page::format::{headings, share, thousands, time};
use crate::page::loaded_run::RunMeasurements;
use crate::page::plot::{Curve, Panel, PlotAxis, bar, range};
use fencepost_check::measure::{Death, TimeShares, Victim, Window};
use maud::{Html, html};

/// A kind of crash that gets a table of recovery times.
struct CrashKind {
    crashes: Crashes,
    deaths: &'static [Death],
    title: &'static str,
    note: &'static str,
}

const CRASH_KINDS: [CrashKind; 6] = [
    CrashKind {
        crashes: Crashes::Holder,
        deaths: &[Death::Kill],
        title: "The holder's process is killed",
        note: "its connections close at once",
    },
    CrashKind {
        crashes: Crashes::Holder,
        deaths: &[Death::PowerCut],
        title: "The holder's machine loses power",
        note: "its connections stay open",
    },
    CrashKind {
        crashes: Crashes::OneServer,
        deaths: &[Death::Restart],
        title: "One server restarts",
        note: "and is back at once",
    },
    CrashKind {
        crashes: Crashes::OneServer,
        deaths: &[Death::Kill],
        title: "One server is killed",
        note: "the primary or leader, if there are several",
    },
    CrashKind {
        crashes: Crashes::OneServer,
        deaths: &[Death::PowerCut],
        title: "One server's machine loses power",
        note: "and data that is not yet on disk is lost",
    },
    CrashKind {
        crashes: Crashes::SeveralServers,
        deaths: &[Death::Restart, Death::Kill, Death::PowerCut],
        title: "Several servers are down at once",
        note: "for any of these causes",
    },
];

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let contest = &report.contest;
    let columns = &contest.table?.columns;
    if !columns.iter().flat_map(|column| &column.faults).any(|fault| is_crash(fault)) {
        return Some(html! { p { "Not tried: no scenario has a crash." } });
    }
    if !contest.is_measured() {
        return Some(not_measured());
    }
    let tables: Vec<Html> = CRASH_KINDS.iter().filter_map(|kind| recoveries(contest, kind)).collect();
    Some(html! {
        @if tables.is_empty() {
            p {
                "Not measured. It takes a scenario that has only crashes, of a holder or a server, and goes on for "
                (time(MIN_REMAINING_US)) " after one."
            }
        } @else {
            p {
                "The time until the next client gets the lock. The scenario decides how long a server is down, so a lock "
                "that waits for it is timed from its return. A dead holder's lock stays taken until its lease ends. "
                em { "Not in time" } " means that nobody got the lock before the run ended, at least "
                (time(MIN_REMAINING_US)) " later."
            }
        }
        @for table in tables { (table) }
        div.panels { (around_crash(contest)) }
        details { summary { "Use of the lock under faults" } (shares(contest)) }
    })
}

fn recoveries(contest: &Contest<'_>, kind: &CrashKind) -> Option<Html> {
    let rows: Vec<(&Contestant<'_>, RecoveryTimes)> = contest
        .contestants
        .iter()
        .map(|one| (one, RecoveryTimes::of(contest, one, kind.crashes, kind.deaths)))
        .filter(|(_, recoveries)| recoveries.count() > 0)
        .collect();
    if rows.is_empty() {
        return None;
    }
    // Use a square-root scale, so that tenths of a second stay visible next to ten seconds.
    let slow = rows.iter().filter_map(|(_, one)| one.quantile(90).or(one.took_us.last().copied()));
    let slowest = slow.max().unwrap_or(1);
    let position = |us: Option<u64>| us.map_or(1.0, |us| (us as f64 / slowest.max(1) as f64).sqrt());
    Some(html! {
        h3 { (kind.title) " " span.aside { (kind.note) } }
        div.scroll { table.stack {
            thead { tr {
                (headings(&["lock", "timed from", "median"]))
                th.plot scope="col" { "up to " (time(slowest)) }
                (headings(&["10th percentile", "90th percentile", "not in time"]))
            } }
            tbody { @for (one, took) in &rows { tr {
                (lock_heading(one))
                td data-label="timed from" { @match took.from { CountedFrom::Crash => "the crash", CountedFrom::Return => "the server's return" } }
                (percentile("median", took.quantile(50)))
                td.plot {
                    (Html::from_already_escaped(range("time to the next grant", position(took.quantile(10)), position(took.quantile(50)), position(took.quantile(90)))))
                }
                (percentile("10th percentile", took.quantile(10)))
                (percentile("90th percentile", took.quantile(90)))
                td data-label="not in time" { (thousands(took.never)) " of " (thousands(took.count())) }
            } } }
        } }
    })
}

fn percentile(label: &str, us: Option<u64>) -> Html {
    html! { td class=[us.is_none().then_some("never")] data-label=(label) { (us.map_or("not in time".to_owned(), time)) } }
}

/// The width of one time bucket in the plot of grants around a crash.
const BUCKET_MS: i64 = 250;
/// The plot's start and end, relative to the crash.
const FROM_MS: i64 = -2_000;
const TO_MS: i64 = 8_000;

/// Plots the grants over time around the crash of a server. Empty unless there are runs with only that one fault.
fn around_crash(contest: &Contest<'_>) -> Html {
    let runs = contest.contestants.iter().flat_map(|one| contest.runs_with_faults(one));
    let mut downtimes: Vec<u64> =
        runs.filter_map(single_crash).map(|it| (it.until_us - it.from_us) / 1_000).collect();
    downtimes.sort_unstable();
    let Some(downtime) = downtimes.get(downtimes.len() / 2) else { return html! {} };
    let marks = [-2e3, 0.0, 2e3, 4e3, 6e3, 8e3];
    let panel = Panel {
        name: "Grants around a server's crash, compared with before".to_owned(),
        x: PlotAxis::linear(FROM_MS as f64, TO_MS as f64, &marks, |ms| format!("{} s", ms / 1e3)),
        x_label: "since the crash; hatched: the median downtime",
        y: PlotAxis::linear(0.0, 1.5, &[0.0, 0.5, 1.0, 1.5], |part| format!("{:.0} %", part * 100.0)),
        shades: vec![(0.0, (*downtime as f64).min(TO_MS as f64))],
        curves: Vec::new(),
    };
    chart(contest, &panel, |one| Curve { points: grants_around_crash(contest, one), ..Curve::default() })
}

/// The crash of a server, if it is the run's only fault and the run goes on to the end of the plot.
fn single_crash(run: &RunMeasurements) -> Option<&Window> {
    let ([window], [recovery]) = (&run.measures.windows[..], &run.measures.recoveries[..]) else {
        return None;
    };
    let is_covered = run.measures.until_us >= recovery.at_us + TO_MS as u64 * 1_000;
    (recovery.of == Victim::Server && is_covered).then_some(window)
}

fn grants_around_crash(contest: &Contest<'_>, one: &Contestant<'_>) -> Vec<(f64, f64)> {
    let mut slots = vec![0u64; ((TO_MS - FROM_MS) / BUCKET_MS) as usize];
    for run in contest.runs_with_faults(one) {
        let Some(crash) = single_crash(run) else { continue };
        for wait in &run.waits {
            let slot =
                (i64::from(wait.at_ms) - (crash.from_us / 1_000) as i64 - FROM_MS).div_euclid(BUCKET_MS);
            if let Some(slot) = usize::try_from(slot).ok().and_then(|slot| slots.get_mut(slot)) {
                *slot += 1;
            }
        }
    }
    let before = (-FROM_MS / BUCKET_MS) as usize;
    let usual = slots[..before].iter().sum::<u64>() as f64 / before as f64;
    let at = |slot: usize| (FROM_MS + BUCKET_MS * slot as i64 + BUCKET_MS / 2) as f64;
    let points = slots.iter().enumerate().map(|(slot, grants)| (at(slot), *grants as f64 / usual));
    points.filter(|_| usual > 0.0).collect()
}

/// Shows how much of the time the lock was held, requested but not granted, or not requested.
fn shares(contest: &Contest<'_>) -> Html {
    html! {
        p {
            "The share of the time in which " span.swatch.bs0 {} "a client held the lock, " span.swatch.bs1 {} "clients waited "
            "for it but nobody held it, and nobody wanted it."
        }
        div.scroll { table {
            thead { tr {
                th scope="col" { "lock" } th.plot scope="col" { "share of the time" }
                (headings(&["held", "waited in vain", "not wanted"]))
            } }
            tbody { @for one in &contest.contestants { (time_shares_row(contest, one)) } }
        } }
    }
}

fn time_shares_row(contest: &Contest<'_>, one: &Contestant<'_>) -> Html {
    let mut sum = TimeShares::default();
    for run in contest.runs_with_faults(one) {
        sum.held_us += run.measures.time.held_us;
        sum.free_us += run.measures.time.free_us;
        sum.blocked_us += run.measures.time.blocked_us;
    }
    let all = sum.held_us + sum.free_us + sum.blocked_us;
    let parts = [sum.held_us, sum.blocked_us].map(|part| part as f64 / all.max(1) as f64);
    html! { tr {
        (lock_heading(one))
        td.plot { (Html::from_already_escaped(bar("held, and waited for in vain", &parts))) }
        td { (share(sum.held_us, all)) }
        td { (share(sum.blocked_us, all)) }
        td { (share(sum.free_us, all)) }
    } }
}
