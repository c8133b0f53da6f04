//! Draws operations at the resource: requests, answers, and links between conflicting operations.

use super::columns::{BAR, FLIGHT};
use super::diagram_layout::DiagramLayout;
use super::row::{DelayedOperation, Row};
use super::scale::Placed;
use super::svg_writer::SvgWriter;
use super::text::{SMALL, width};
use super::violation_marks::is_at_event;
use crate::replay::event_words::with_token;
use crate::replay::mark::Lane;
use fencepost_model::{Access, Event, EventKind, Evidence, Instant, OpTag, ResourceEvent, Site};

pub(super) fn operations(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) {
    let delayed = layout
        .placed_rows()
        .filter_map(|(row, placed)| Some((row, placed, row.delayed_operation(&layout.run)?)));
    for (column, (row, placed, operation)) in (0..).zip(delayed) {
        delayed_arrow(svg, layout, (row, placed), column, &operation);
    }
    for (row, placed) in layout.placed_rows() {
        if let Some(EventKind::Resource(decided)) = row.kind(&layout.run) {
            arrival(svg, layout, (row, placed), decided);
        }
    }
    links(svg, layout);
}

fn arrival(
    svg: &mut SvgWriter,
    layout: &DiagramLayout<'_>,
    (row, placed): (&Row, &Placed),
    decided: &ResourceEvent,
) {
    let ResourceEvent::Decided { tag, tenure, access, token, accepted, sent, .. } = decided;
    let (x, y, is_wrong) = (layout.columns.resource, placed.y, !row.flags.is_empty());
    let owner = layout.run.roster.owner_label(tag.owner);
    let token = with_token(*token);
    let what = match access {
        Access::Read { version } => format!("read of version {version}"),
        Access::Write { parent, version } if *accepted => {
            format!("write of version {version}, made from {parent}")
        }
        Access::Stage { parent, version } if *accepted => {
            format!("write of version {version}, made from {parent}, which others see when it is committed,")
        }
        Access::Write { parent, .. } | Access::Stage { parent, .. } => {
            format!("write made from version {parent}")
        }
        Access::Commit { parent, version } => format!("commit of version {version}, made from {parent}"),
        Access::Charge { job, .. } => format!("charge at the provider, for version {job},"),
    };
    let gate = if *accepted { "taken" } else { "refused" };
    let title = format!(
        "{what} by {owner} (turn #{}{token}), sent at {}, {gate} at {}",
        tenure.0,
        sent.in_seconds(),
        row.at.in_seconds()
    );
    if let Lane::Owner(_) = row.lane {
        let from = arrow_start(layout, row, placed);
        svg.path(&format!("M{from} {y}.5H{}", x - 7), if is_wrong { "wrongflow" } else { "flow" }, &title);
        arrow_head(svg, x - 6, y, is_wrong);
    }
    match (accepted, is_wrong) {
        (false, _) => svg.path(&refused(x, y), "refused", &title),
        (true, true) => svg.diamond((x, y), "wrong", &title),
        (true, false) => symbol(svg, (x, y), access, &title),
    }
}

/// The x coordinate at which an owner's arrow to the resource starts: right after the row's text, or in the
/// phone layout right after the owner's bar.
fn arrow_start(layout: &DiagramLayout<'_>, row: &Row, placed: &Placed) -> i64 {
    match row.lane {
        Lane::Owner(index) if layout.columns.is_narrow => layout.columns.owner(index) + BAR + 3,
        lane => layout.columns.text(lane).0 + placed.lines.first().map_or(0, |line| width(line, SMALL)) + 5,
    }
}

/// Draws the symbol of an accepted operation: a ring for a read, a disc for a write or commit, a dotted ring
/// for an uncommitted write, and a square for a call to the external provider.
pub(super) fn symbol(svg: &mut SvgWriter, (x, y): (i64, i64), access: &Access, title: &str) {
    let (hollow, filled) = ("read", "write");
    match access {
        Access::Read { .. } => svg.circle((x, y), 4, hollow, title),
        Access::Write { .. } | Access::Commit { .. } => svg.circle((x, y), 5, filled, title),
        Access::Stage { .. } => {
            svg.circle((x, y), 5, hollow, title);
            svg.circle((x, y), 2, filled, "");
        }
        Access::Charge { .. } => svg.path(&format!("M{} {}h10v10h-10z", x - 5, y - 5), filled, title),
    }
}

/// The SVG path of the symbol for a refused operation: a square with a bar across.
fn refused(x: i64, y: i64) -> String {
    format!("M{} {}h10v10h-10zM{} {}l10 10", x - 5, y - 5, x - 5, y - 5)
}

/// Draws the head of an arrow that points to the right.
fn arrow_head(svg: &mut SvgWriter, x: i64, y: i64, is_wrong: bool) {
    let (size, class) = if is_wrong { (4, "wrongflow") } else { (3, "flow") };
    svg.path(&format!("M{} {}.5l{size} {size} -{size} {size}", x - size, y - size), class, "");
}

/// Draws the arrow of a delayed operation: to the right, then down to its arrival.
fn delayed_arrow(
    svg: &mut SvgWriter,
    layout: &DiagramLayout<'_>,
    (row, placed): (&Row, &Placed),
    column: i64,
    operation: &DelayedOperation,
) {
    let is_wrong = !row.flags.is_empty();
    let (x, end) = (layout.columns.flights + 6 + column.min(2) * FLIGHT, layout.columns.resource - 7);
    let lasted = row.at.since(operation.sent).in_seconds();
    let title = format!("from {}: {lasted} under way", layout.run.roster.owner_label(operation.owner));
    let is_departure = |row: &Row| row.departs == Some(operation.tenure) && row.at == operation.sent;
    // Start the arrow at the row in which the operation was sent. If its owner is not shown, there is no such
    // row, so start at the height of the send time.
    let start = match layout.placed_rows().find(|(row, _)| is_departure(row)) {
        Some((row, placed)) => format!("M{} {}.5H{x}", arrow_start(layout, row, placed), placed.y),
        None => format!("M{x} {}", layout.scale.at(operation.sent)),
    };
    svg.path(
        &format!("{start}V{}.5H{end}", placed.y),
        if is_wrong { "wrongflight" } else { "flight" },
        &title,
    );
    arrow_head(svg, end + 1, placed.y, is_wrong);
}

/// Links each late write, and each write that overwrote another, to the earlier operation.
fn links(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) {
    let mut drawn: Vec<(usize, usize)> = Vec::new();
    for (_, violation) in layout.run.violations() {
        let (earlier, tooltip) = match &violation.evidence {
            Evidence::Inversion { early, early_at, newer, .. } => {
                let tooltip = format!("an operation of the newer turn #{} came before", newer.0);
                (row_of_operation(layout, early, Some(*early_at)), tooltip)
            }
            Evidence::LostUpdate { site, first, first_tenure, .. } => {
                let tooltip = match site {
                    Site::Resource => format!(
                        "the write of turn #{} is lost: both were made from one version",
                        first_tenure.0
                    ),
                    Site::Provider => format!("done before, for turn #{}", first_tenure.0),
                };
                (row_of_operation(layout, first, None), tooltip)
            }
            _ => continue,
        };
        let late = layout.rows.iter().position(|row| is_at_event(violation, &layout.run, row));
        let (Some(earlier), Some(late)) = (earlier, late) else { continue };
        if drawn.contains(&(earlier, late)) || drawn.len() == 3 {
            continue;
        }
        let x = layout.columns.resource;
        let step = if layout.columns.is_narrow { 3 } else { 5 };
        let (bow, from) = (10 + step * drawn.len() as i64, layout.scale.placed[earlier].y);
        let to = layout.scale.placed[late].y;
        let path = format!("M{} {from}.5H{}V{to}.5H{}", x + 6, x + bow, x + 8);
        svg.path(&path, "bracket", &tooltip);
        drawn.push((earlier, late));
    }
}

/// Finds the row of an operation at the resource.
fn row_of_operation(layout: &DiagramLayout<'_>, of: &OpTag, at: Option<Instant>) -> Option<usize> {
    let is_it = |event: &Event| match &event.kind {
        EventKind::Resource(ResourceEvent::Decided { tag, access, accepted, .. }) => {
            let is_update =
                matches!(access, Access::Write { .. } | Access::Commit { .. } | Access::Charge { .. });
            tag == of && at.map_or(*accepted && is_update, |at| event.at == at)
        }
        _ => false,
    };
    layout.run.history.iter().position(is_it).and_then(|index| layout.scale.row_of(index))
}
