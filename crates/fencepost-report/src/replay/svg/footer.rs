//! Draws the part below the lanes: the legend, the verdicts, and notes on omissions.

use super::columns::{BAR, MARGIN};
use super::diagram_layout::DiagramLayout;
use super::events::tear;
use super::intervals::Intervals;
use super::operation;
use super::svg_writer::{Anchor, Hatching, SvgWriter, TextStyle};
use super::violation_marks::period;
use crate::formatting::counted;
use crate::replay::lost_grants::is_lost_early;
use crate::sentence;
use fencepost_model::{Access, EventKind, Evidence, ResourceEvent, Verdict, WorldEvent, property_name};
use std::collections::BTreeMap;

/// Line height in pixels.
const LINE: i64 = 17;

/// Draws everything below the lanes and returns the bottom edge.
pub(super) fn footer(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) -> i64 {
    let mut y = legend(svg, layout, layout.scale.bottom + 22) + 28;
    if let Some(imported) = layout.run.imported {
        for text in imported.captions {
            y = paragraph(svg, layout, y, TextStyle::PROSE, text);
        }
        return y;
    }
    for (property, violation) in layout.run.violations() {
        let plain = property_name::plain_description(property);
        y = paragraph(
            svg,
            layout,
            y,
            TextStyle::BAD_HEADING,
            &format!("✗ {} {property} ({plain})", violation.at.in_seconds()),
        );
        let what = sentence::violation(property, violation, layout.run.roster);
        y = paragraph(svg, layout, y, TextStyle::PROSE, &what);
        y = paragraph(svg, layout, y, TextStyle::PROSE, &sentence::standing(&violation.standing)) + 8;
    }
    for (property, why) in layout.run.unclear() {
        y = paragraph(svg, layout, y, TextStyle::PROSE, &format!("? {property} is unclear: {why}"));
    }
    let held = layout.run.judged(&Verdict::Holds);
    if !held.is_empty() {
        y = paragraph(svg, layout, y, TextStyle::PROSE, &format!("✓ passed in this run: {held}")) + 8;
    }
    for note in notes(layout) {
        y = paragraph(svg, layout, y, TextStyle::MUTED, &note);
    }
    y
}

/// Writes wrapped text whose first line is at `y`. Returns the position of the next line.
pub(super) fn paragraph(
    svg: &mut SvgWriter,
    layout: &DiagramLayout<'_>,
    y: i64,
    style: TextStyle,
    text: &str,
) -> i64 {
    let lines = style.wrap(text, layout.columns.width - 2 * MARGIN);
    let line = LINE.max(style.size + 5);
    for (index, text) in (0..).zip(&lines) {
        svg.text(MARGIN, y + index * line, style, Anchor::Start, text);
    }
    y + lines.len() as i64 * line
}

/// Draws the symbol of a legend entry, given its left edge and its vertical middle.
type DrawSymbol<'a> = &'a dyn Fn(&mut SvgWriter, i64, i64);

/// Draws a legend for the symbols in use. Returns the position of its last line.
pub(super) fn legend(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, top: i64) -> i64 {
    let (mut x, mut y) = (MARGIN, top);
    let mut entry = |is_used: bool, words: &str, draw: DrawSymbol<'_>| {
        if !is_used {
            return;
        }
        let wide = 26 + TextStyle::MUTED.width(words) + 18;
        if x + wide > layout.columns.width - MARGIN && x > MARGIN {
            (x, y) = (MARGIN, y + 20);
        }
        draw(svg, x, y);
        svg.text(x + 26, y, TextStyle::MUTED, Anchor::Start, words);
        x += wide;
    };
    bar_entries(&layout.intervals, &mut entry);
    event_entries(layout, &mut entry);
    entry(!layout.scale.time_gaps.is_empty(), "time is skipped", &|svg, x, y| tear(svg, (x, y + 2), 20));
    if layout.rows.is_empty() {
        return y;
    }
    let left_out = if layout.more > 0 { " Routine events are left out." } else { "" };
    let how_to_read =
        format!("Time runs down, not to scale. Each holding of the lock has a number (#).{left_out}");
    paragraph(svg, layout, y + 20, TextStyle::MUTED, &how_to_read) - LINE
}

fn bar_entries(intervals: &Intervals, entry: &mut impl FnMut(bool, &str, DrawSymbol<'_>)) {
    let bar = |class| move |svg: &mut SvgWriter, x, y| svg.rect((x + 6, y - 6, BAR, 12), class, "");
    entry(!intervals.promises.is_empty() || !intervals.beliefs.is_empty(), "holds the lock", &bar("belief"));
    let has_owed = intervals.promises.iter().any(|(_, promise)| is_lost_early(promise));
    entry(has_owed, "guaranteed, but lost by the store", &bar("owed"));
    let has_deadline = intervals.beliefs.iter().any(|(_, belief)| belief.deadline.is_some())
        || intervals.promises.iter().any(|(_, promise)| promise.ended.is_some());
    entry(has_deadline, "lease or deadline ends", &|svg, x, y| {
        svg.path(&format!("M{x} {y}h20"), "deadline", "");
    });
    for hatching in Hatching::ALL {
        let is_used = intervals.outages.iter().any(|outage| outage.kind == hatching);
        entry(is_used, hatching.legend, &|svg, x, y| svg.hatched((x, y - 7, 20, 14), hatching, ""));
    }
}

fn event_entries(layout: &DiagramLayout<'_>, entry: &mut impl FnMut(bool, &str, DrawSymbol<'_>)) {
    let (mut has_clock_change, mut has_refusal, mut has_late, mut accesses) =
        (false, false, false, Vec::new());
    for row in &layout.rows {
        match row.kind(&layout.run) {
            Some(EventKind::World(WorldEvent::Stepped { .. } | WorldEvent::RateChanged { .. })) => {
                has_clock_change = true;
            }
            Some(EventKind::Resource(ResourceEvent::Decided { access, accepted, .. })) => {
                accesses.push(*access);
                has_refusal |= !accepted;
                has_late |= !row.flags.is_empty();
            }
            _ => {}
        }
    }
    entry(has_clock_change, "a clock is changed", &|svg, x, y| svg.diamond((x + 10, y), "step", ""));
    let meanings: BTreeMap<_, _> = accesses.iter().map(|access| (meaning(access), access)).collect();
    for ((_, words), access) in meanings {
        entry(true, words, &|svg, x, y| operation::symbol(svg, (x + 10, y), access, ""));
    }
    entry(has_refusal, "refused", &|svg, x, y| {
        svg.path(&format!("M{} {}h10v10h-10zl10 10", x + 5, y - 5), "refused", "");
    });
    entry(has_late, "accepted, but too late", &|svg, x, y| svg.diamond((x + 10, y), "wrong", ""));
    for (is_overlap, words) in [(true, "two holders at once"), (false, "stuck")] {
        let mut bands = layout.run.violations().filter(|(_, violation)| period(violation).is_some());
        let is_used = bands.any(|(_, it)| matches!(it.evidence, Evidence::Overlap { .. }) == is_overlap);
        entry(is_used, words, &|svg, x, y| svg.rect((x, y - 6, 20, 12), "band", ""));
    }
}

/// The legend entry for this kind of operation: its sort order and its label.
fn meaning(access: &Access) -> (u8, &'static str) {
    match access {
        Access::Read { .. } => (0, "read"),
        Access::Write { .. } => (1, "write"),
        Access::Stage { .. } => (2, "written, not committed"),
        Access::Commit { .. } => (3, "committed"),
        Access::Charge { .. } => (4, "done by the provider"),
    }
}

/// Lists what the diagram leaves out, and explains its scale and clocks.
fn notes(layout: &DiagramLayout<'_>) -> Vec<String> {
    let (roster, focus) = (layout.run.roster, &layout.focus);
    let mut notes = Vec::new();
    if layout.rows.is_empty() {
        notes.push("nobody took the lock".to_owned());
    }
    if layout.more > 0 {
        notes.push(format!("{} more, which --all shows", counted(layout.more as u64, "row")));
    }
    if let Some(off) = layout.other_clocks {
        let which = if layout.clocks.is_empty() { "clocks" } else { "the other clocks" };
        notes.push(match off.as_nanos() {
            0 => format!("{which} shown here are right"),
            _ if off.as_millis() == 0 => format!("{which} shown here are less than 1ms off"),
            _ => format!("{which} shown here are less than {}ms off", off.as_millis() + 1),
        });
    }
    if !focus.left_out.is_empty() {
        let names: Vec<&str> = focus.left_out.iter().map(|owner| roster.owner_label(*owner)).collect();
        notes.push(format!("also involved, but not shown: {}", names.join(", ")));
    }
    let others = focus.bystanders(roster);
    match others.len() {
        0 => {}
        1..=12 => notes.push(format!("not shown: {}", others.join(", "))),
        more => notes.push(format!("not shown: {}", counted(more as u64, "other owner"))),
    }
    notes
}
