//! Marks violations: bands over the time that they last, and text in the margin.

use super::diagram_layout::DiagramLayout;
use super::row::Row;
use super::svg_writer::{Letters, SvgWriter};
use super::text::{LINE, SMALL};
use crate::formatting::short;
use crate::replay::mark::Lane;
use crate::replay::recorded_run::RecordedRun;
use crate::sentence;
use fencepost_model::{Evidence, Instant, OwnerId, Violation, property_name};

const WORDS: Letters = Letters::bold("badmark", SMALL);
/// Distance between brackets in pixels.
const BRACKET: i64 = 6;

/// The text in the margin of a row.
pub(super) fn lines(told: &RecordedRun<'_>, row: &Row) -> Vec<String> {
    let mut lines = Vec::new();
    for name in &row.flags {
        lines.push(format!("✗ {name}"));
        let lasted = violations(told)
            .filter(|(property, violation)| short(property) == *name && is_at(violation, told, row))
            .find_map(|(_, violation)| lasted(violation));
        lines.extend(lasted);
    }
    lines
}

fn violations<'t>(told: &RecordedRun<'t>) -> impl Iterator<Item = (&'static str, &'t Violation)> + use<'t> {
    let reports = told.judgement.properties.iter();
    reports
        .flat_map(|report| report.verdict.violations().iter().map(|violation| (report.property, violation)))
}

fn is_of(violation: &Violation, told: &RecordedRun<'_>, row: &Row) -> bool {
    row.event.is_some_and(|index| told.history[index].n == violation.event)
}

/// Whether a violation is shown at this row. The row may have been added for it.
fn is_at(violation: &Violation, told: &RecordedRun<'_>, row: &Row) -> bool {
    is_of(violation, told, row) || (row.event.is_none() && row.at == violation.at)
}

fn lasted(violation: &Violation) -> Option<String> {
    let (from, until) = stretch(violation)?;
    match &violation.evidence {
        Evidence::Overlap { .. } => until.map(|until| format!("for {}", until.since(from).in_seconds())),
        _ => Some(format!("since {}", from.in_seconds())),
    }
}

/// The area of a violation that lasts for some time.
struct Band {
    top: i64,
    bottom: i64,
    left: i64,
    right: i64,
    says: String,
}

fn bands(scene: &DiagramLayout<'_>) -> Vec<Band> {
    let band = |(property, violation): (&str, &Violation)| {
        let (from, until) = stretch(violation)?;
        let (left, right) = across(scene, property, violation)?;
        let row = scene.rows.iter().position(|row| is_of(violation, &scene.told, row));
        let begins = row.filter(|row| scene.rows[*row].at == from);
        let top = begins.map_or_else(|| scene.scale.at(from), |row| scene.scale.placed[row].y);
        let bottom = until.map_or(scene.scale.bottom, |until| scene.scale.at(until));
        let says = format!("{property}: {}", sentence::violation(property, violation, scene.told.cast));
        Some(Band { top, bottom: bottom.max(top + 6), left, right, says })
    };
    violations(&scene.told).filter_map(band).collect()
}

/// The start of a violation that has a duration, and its end if that came before the end of the run.
fn stretch(violation: &Violation) -> Option<(Instant, Option<Instant>)> {
    match &violation.evidence {
        Evidence::Overlap { from, until, .. } => Some((*from, *until)),
        Evidence::NoHandOver { since, .. }
        | Evidence::DeadHolder { since, .. }
        | Evidence::Blocked { since, .. }
        | Evidence::Orphan { since, .. }
        | Evidence::Circle { since, .. } => Some((*since, Some(violation.at))),
        _ => None,
    }
}

/// The left and right edge of the lanes that the violation involves.
fn across(scene: &DiagramLayout<'_>, property: &str, violation: &Violation) -> Option<(i64, i64)> {
    let lane = |owner: OwnerId| scene.choice.owners.iter().position(|known| *known == owner);
    let owners = match &violation.evidence {
        Evidence::Overlap { first_owner, second_owner, .. } if property != property_name::EXCLUSIVE_GRANT => {
            vec![lane(*first_owner)?, lane(*second_owner)?]
        }
        Evidence::Circle { owners, .. } => owners.iter().filter_map(|owner| lane(*owner)).collect(),
        _ => return Some(scene.sheet.lane(Lane::Service)),
    };
    let (first, last) = (owners.iter().min()?, owners.iter().max()?);
    Some((scene.sheet.lane(Lane::Owner(*first)).0, scene.sheet.lane(Lane::Owner(*last)).1))
}

/// Draws the bands, below everything else.
pub(super) fn under(pen: &mut SvgWriter, scene: &DiagramLayout<'_>) {
    for band in bands(scene) {
        let place = (band.left, band.top, band.right - band.left, band.bottom - band.top);
        pen.rect(place, "class=\"band\"", &band.says);
    }
}

/// Draws the margin: brackets for the first few violations that have a duration, and each row's violation
/// text.
pub(super) fn margin(pen: &mut SvgWriter, scene: &DiagramLayout<'_>) {
    if scene.sheet.is_narrow {
        for (row, placed) in scene.rows.iter().zip(&scene.scale.placed) {
            let below = placed.y + LINE * placed.lines.len() as i64;
            pen.lines(scene.sheet.text(row.lane).0, below, WORDS, &lines(&scene.told, row));
        }
        return;
    }
    let bands = bands(scene);
    for (place, band) in (0..).zip(&bands).take(3) {
        let x = scene.sheet.flags + place * BRACKET;
        let path = format!("M{} {}H{x}V{}H{}", x + 4, band.top, band.bottom, x + 4);
        pen.path(&path, "class=\"bracket\"", &band.says);
    }
    let text = scene.sheet.flags + bands.len().min(3) as i64 * BRACKET + 6;
    for (row, placed) in scene.rows.iter().zip(&scene.scale.placed) {
        pen.lines(text, placed.y, WORDS, &lines(&scene.told, row));
    }
}
