//! Report section: the time until the lock is held again after a crash.

use super::latency::figure;
use super::repeat::lock_heading;
use crate::page::ReportContext;
use crate::page::contest::{Contest, Contestant};
use crate::page::cost::RecoveryTimes;
use crate::page::format::{headings, share, thousands, time, time_cell};
use crate::page::plot::{Curve, Panel, PlotAxis, bar, range};
use fencepost_check::measure::{Death, TimeShares, Victim};
use maud::{Markup, PreEscaped, html};

/// The kinds of crash that each get a table of recovery times: the victim, how it dies, the table's heading,
/// and a note on the heading.
const CRASH_KINDS: [(Victim, Death, &str, &str); 5] = [
    (Victim::Holder, Death::Kill, "The holder's process is killed", "its connections close at once"),
    (Victim::Holder, Death::PowerCut, "The holder's machine loses power", "its connections stay open"),
    (Victim::Server, Death::Restart, "The server restarts", "and is back at once"),
    (Victim::Server, Death::Kill, "The server is killed", "the primary or leader, if there are several"),
    (
        Victim::Server,
        Death::PowerCut,
        "The server's machine loses power",
        "and data that is not yet on disk is lost",
    ),
];

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let contest = &report.contest;
    let tables: Vec<Markup> = CRASH_KINDS.iter().filter_map(|kind| recoveries(contest, *kind)).collect();
    if tables.is_empty() {
        return None;
    }
    Some(html! {
        p {
            "The time from a crash until the next client gets the lock. If its holder is dead, the lock stays taken "
            "until the lease ends (the "
            "setting " code { "ttl" } "). " em { "Not in time" } " means that nobody got it before "
            "the run ended, at least six seconds later."
        }
        @for table in tables { (table) }
        (availability(contest))
        (shares(contest))
    })
}

fn recoveries(
    contest: &Contest<'_>,
    (of, death, title, about): (Victim, Death, &str, &str),
) -> Option<Markup> {
    let rows: Vec<(&Contestant<'_>, RecoveryTimes)> = contest
        .configurations()
        .map(|one| (one, RecoveryTimes::of(contest, one, of, &[death])))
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
        h3 { (title) " " span.aside { (about) } }
        div.scroll { table {
            thead { tr {
                (headings(&["lock", "median"]))
                th.plot scope="col" { "up to " (time(slowest)) }
                (headings(&["10th percentile", "90th percentile", "not in time"]))
            } }
            tbody { @for (one, took) in &rows { tr {
                (lock_heading(one))
                (time_cell(took.quantile(50), "not in time"))
                td.plot {
                    (PreEscaped(range("time to the next grant", position(took.quantile(10)), position(took.quantile(50)), position(took.quantile(90)))))
                }
                (time_cell(took.quantile(10), "not in time"))
                (time_cell(took.quantile(90), "not in time"))
                td { @if took.never == 0 { "·" } @else { (thousands(took.never)) " of " (thousands(took.count())) } }
            } } }
        } }
    })
}

/// The width of one time bucket in the plot of grants around a crash.
const BUCKET_MS: i64 = 250;
/// The plot's start and end, relative to the crash.
const FROM_MS: i64 = -2_000;
const TO_MS: i64 = 8_000;

/// Plots the grants over time around the death of a server.
fn availability(contest: &Contest<'_>) -> Markup {
    let families = contest.by_lock();
    let panels: Vec<_> =
        families.iter().filter_map(|(lock, members)| around_death(contest, lock, members)).collect();
    html! {
        @if !panels.is_empty() {
            h3 { "While a server is down" }
            p { "How often the lock was granted around the crash of a server, compared with before. The server is "
                "down in the hatched area." }
            div.panels { @for panel in panels { (panel) } }
        }
    }
}

fn around_death(contest: &Contest<'_>, lock: &str, members: &[&Contestant<'_>]) -> Option<Markup> {
    let mut curves = Vec::new();
    let mut downtime: Vec<u64> = Vec::new();
    for (series, one) in members.iter().enumerate() {
        let mut slots = vec![0u64; ((TO_MS - FROM_MS) / BUCKET_MS) as usize];
        for run in contest.runs_with_faults(one) {
            // Skip runs with several crashes, whose effects on the grants would overlap.
            let [window] = &run.measures.windows[..] else { continue };
            let [recovery] = &run.measures.recoveries[..] else { continue };
            if recovery.of != Victim::Server || run.measures.until_us < recovery.at_us + TO_MS as u64 * 1_000
            {
                continue;
            }
            downtime.push((window.until_us - window.from_us) / 1_000);
            let died = (recovery.at_us / 1_000) as i64;
            for wait in &run.waits {
                let slot = (i64::from(wait.at_ms) - died - FROM_MS).div_euclid(BUCKET_MS);
                if let Some(slot) = usize::try_from(slot).ok().and_then(|slot| slots.get_mut(slot)) {
                    *slot += 1;
                }
            }
        }
        let before = (-FROM_MS / BUCKET_MS) as usize;
        let usual = slots[..before].iter().sum::<u64>() as f64 / before as f64;
        if usual > 0.0 {
            let at = |slot: usize| (FROM_MS + BUCKET_MS * slot as i64 + BUCKET_MS / 2) as f64;
            let points =
                slots.iter().enumerate().map(|(slot, grants)| (at(slot), *grants as f64 / usual)).collect();
            curves.push(Curve { series, points, ..Curve::default() });
        }
    }
    downtime.sort_unstable();
    let downtime = *downtime.get(downtime.len() / 2)?;
    let marks = [-2e3, 0.0, 2e3, 4e3, 6e3, 8e3];
    let panel = Panel {
        name: format!("{lock}: grants around the crash of a server"),
        x: PlotAxis::linear(FROM_MS as f64, TO_MS as f64, &marks, |ms| format!("{} s", ms / 1e3)),
        x_label: "since the crash",
        y: PlotAxis::linear(0.0, 1.5, &[0.0, 0.5, 1.0, 1.5], |part| format!("{:.0} %", part * 100.0)),
        shades: vec![(0.0, (downtime as f64).min(TO_MS as f64))],
        curves,
    };
    (!panel.curves.is_empty()).then(|| figure(lock, members, &panel))
}

/// Shows how much of the time the lock was held, requested but not granted, or not requested.
fn shares(contest: &Contest<'_>) -> Markup {
    html! {
        h3 { "Use of the lock under faults" }
        p {
            "The share of the time in which " span.swatch.bs0 {} "a client held the lock, " span.swatch.bs1 {} "clients waited "
            "for it but nobody held it, and nobody wanted it."
        }
        div.scroll { table {
            thead { tr {
                th scope="col" { "lock" } th.plot scope="col" { "share of the time" }
                (headings(&["held", "waited in vain", "not wanted"]))
            } }
            tbody { @for one in contest.configurations() { (time_shares_row(contest, one)) } }
        } }
    }
}

fn time_shares_row(contest: &Contest<'_>, one: &Contestant<'_>) -> Markup {
    let mut sum = TimeShares::default();
    for run in contest.runs_with_faults(one) {
        sum.held_us += run.measures.time.held_us;
        sum.free_us += run.measures.time.free_us;
        sum.blocked_us += run.measures.time.blocked_us;
    }
    let all = (sum.held_us + sum.free_us + sum.blocked_us).max(1);
    let parts = [sum.held_us as f64 / all as f64, sum.blocked_us as f64 / all as f64];
    html! { tr {
        (lock_heading(one))
        td.plot { (PreEscaped(bar("held, and waited for in vain", &parts))) }
        td { (share(sum.held_us, all)) }
        td { (share(sum.blocked_us, all)) }
        td { (share(sum.free_us, all)) }
    } }
}
