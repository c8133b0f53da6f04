//! Draws the steps of a run as a still picture, with a line for each machine and an arrow for each message.

use super::columns::{BAR, MARGIN};
use super::svg_writer::{Anchor, Hatching, SvgWriter, TextStyle};
use super::{Picture, PictureOptions, clipped, finish};
use crate::replay::recorded_run::RecordedRun;
use crate::replay::steps::{Band, BandKind, RunSteps, Step, StepKind, StepLimits};
use fencepost_model::{Instant, ProcessId};
use fencepost_sweep::Replayed;

/// Sizes in pixels.
const TOP: i64 = 84;
const ROW: i64 = 20;
const TIMES: i64 = 70;
const LANE: i64 = 84;
const TEXTS: i64 = 560;

const LEGEND: &str = "Time runs down, not to scale. Bars: a client holds the lock, or a server has granted it. \
    Hatched: paused, dead or cut off.";

pub fn messages(replayed: &Replayed, options: &PictureOptions) -> Picture {
    let (run, title) = (RecordedRun::of(replayed), format!("Messages of {}", replayed.name()));
    let shown = RunSteps::of(&run, StepLimits::PICTURE);
    let (names, bottom) = (shown.lanes.names(run.roster), y(shown.steps.len()));
    let texts = x(names.len());
    let mut svg = SvgWriter::default();
    svg.text(MARGIN, 26, TextStyle::TITLE, Anchor::Start, &clipped(TextStyle::TITLE, &title, TEXTS));
    for (lane, name) in names.iter().enumerate() {
        let name = clipped(TextStyle::HEADING, name, LANE - 4);
        svg.text(x(lane) - BAR, TOP - 28, TextStyle::HEADING, Anchor::Start, &name);
        svg.path(&format!("M{}.5 {}V{bottom}", x(lane), TOP - 16), "guide", "");
    }
    shown.bands.iter().for_each(|it| band(&mut svg, x(shown.lanes.of_process(it.process)), it));
    for (row, step) in shown.steps.iter().enumerate() {
        let name = |process: ProcessId| run.roster.process(process);
        let text = match (step.process, step.flight) {
            (Some(source), Some((target, took))) => {
                arrow(&mut svg, &shown, row, [source, target]);
                let fate = match step.kind {
                    StepKind::Lost => ", does not arrive".to_owned(),
                    StepKind::Late => format!(", will take {}", took.in_seconds()),
                    _ => String::new(),
                };
                format!("{} → {}: {}{fate}", name(source), name(target), step.text)
            }
            (Some(process), None) => {
                svg.circle((x(shown.lanes.of_process(process)), y(row)), 4, "write", "");
                let prefix =
                    if step.kind == StepKind::Log { format!("{}: ", name(process)) } else { String::new() };
                prefix + &step.text
            }
            (None, _) => step.text.to_string(),
        };
        let (style, text) = match step.kind {
            StepKind::Violation => (TextStyle::BAD_LABEL, format!("✗ {text}")),
            StepKind::Event | StepKind::Access | StepKind::Fault => (TextStyle::LABEL, text),
            _ => (TextStyle::MUTED, text),
        };
        svg.text(MARGIN + TIMES - 14, y(row), TextStyle::TIME, Anchor::End, &step.at.in_seconds());
        svg.text(texts, y(row), style, Anchor::Start, &clipped(style, &text, TEXTS));
    }
    svg.text(MARGIN, bottom + 18, TextStyle::MUTED, Anchor::Start, LEGEND);
    let count = format!("{} of {} steps", shown.total - shown.left_out, shown.total);
    svg.text(MARGIN, bottom + 34, TextStyle::MUTED, Anchor::Start, &count);
    Picture { left_out: shown.left_out, ..finish(svg, (texts, bottom + 34 + MARGIN), &title, options) }
}

fn x(lane: usize) -> i64 {
    MARGIN + TIMES + 16 + lane as i64 * LANE
}

fn y(row: usize) -> i64 {
    TOP + row as i64 * ROW
}

fn band(svg: &mut SvgWriter, x: i64, band: &Band) {
    let area = |wide: i64| (x - wide / 2, y(band.from), wide, y(band.until) - y(band.from));
    match band.kind {
        BandKind::Grant | BandKind::Hold => svg.rect(area(BAR), "belief", &band.text),
        BandKind::Overdue | BandKind::LostGrant => svg.rect(area(BAR), "owed", &band.text),
        BandKind::Paused => svg.hatched(area(3 * BAR), Hatching::PAUSED, &band.text),
        BandKind::Dead => svg.hatched(area(3 * BAR), Hatching::DOWN, &band.text),
        BandKind::Cut | BandKind::Disturbed => svg.hatched(area(3 * BAR), Hatching::CUT, ""),
        BandKind::FarSide | BandKind::Leader | BandKind::OldLeader => {}
    }
}

/// Draws a message from the row after which it left. One that has not arrived yet ends half way.
fn arrow(svg: &mut SvgWriter, shown: &RunSteps, row: usize, ends: [ProcessId; 2]) {
    let Step { kind, at, flight, .. } = shown.steps[row];
    let [from, to] = ends.map(|process| x(shown.lanes.of_process(process)));
    let (way, half, end) = (if to < from { -1 } else { 1 }, (from + to) / 2, y(row));
    match kind {
        StepKind::Lost => svg.path(&format!("M{from} {end}H{half}m-4 -4l8 8m0 -8l-8 8"), "wrongflow", ""),
        StepKind::Late => svg.path(&format!("M{from} {end}H{half}"), "flight", ""),
        _ => {
            let sent = Instant(at.0 - flight.map_or(0, |(_, took)| took.0));
            let start = shown.steps[..row].partition_point(|step| step.at <= sent).saturating_sub(1);
            svg.path(&format!("M{from} {}L{} {end}", y(start), to - 6 * way), "flow", "");
            svg.path(&format!("M{to} {end}l{} -4v8z", -7 * way), "write", "");
        }
    }
}
