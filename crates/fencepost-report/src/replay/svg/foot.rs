//! Draws the part below the lanes: the legend, the verdicts, and notes on omissions.

use super::columns::{BAR, MARGIN};
use super::diagram_layout::DiagramLayout;
use super::intervals::DisruptionKind;
use super::operation;
use super::svg_writer::{Anchor, Letters, SvgWriter};
use super::text::{SMALL, wrap};
use crate::formatting::counted;
use crate::sentence;
use fencepost_model::{
    Access, EventKind, Evidence, ResourceEvent, Verdict, Violation, WorldEvent, property_name,
};

const SAY: Letters = Letters::new("say", 12);
const BAD: Letters = Letters::bold("badhead", 12);
const MUTED: Letters = Letters::new("mute", SMALL);
/// Line height in pixels.
const LINE: i64 = 17;

/// Draws everything below the lanes and returns the bottom edge.
pub(super) fn foot(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) -> i64 {
    let mut y = legend(svg, layout, layout.scale.bottom + 22) + 28;
    if let Some(elsewhere) = layout.run.elsewhere {
        for text in elsewhere.said {
            y = say(svg, layout, y, SAY, text);
        }
        return y;
    }
    for report in &layout.run.judgement.properties {
        for violation in report.verdict.violations() {
            let plain = property_name::plain_description(report.property);
            let head = format!("✗ {} {} ({plain})", violation.at.in_seconds(), report.property);
            let message = sentence::violation(report.property, violation, layout.run.cast);
            y = say(svg, layout, y, BAD, &head);
            y = say(svg, layout, y, SAY, &message);
            y = say(svg, layout, y, SAY, &sentence::standing(&violation.standing)) + 8;
        }
    }
    for report in &layout.run.judgement.properties {
        if let Verdict::Unclear(why) = &report.verdict {
            y = say(
                svg,
                layout,
                y,
                SAY,
                &format!("? {} is unclear: {}", report.property, sentence::why(why)),
            );
        }
    }
    let held = layout.run.judgement.properties.iter();
    let held = held.filter(|report| matches!(report.verdict, Verdict::Holds));
    let held: Vec<&str> = held.map(|report| report.property).collect();
    if !held.is_empty() {
        y = say(svg, layout, y, SAY, &format!("✓ held in this run: {}", held.join(", "))) + 8;
    }
    for note in notes(layout) {
        y = say(svg, layout, y, MUTED, &note);
    }
    y
}

fn say(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, y: i64, letters: Letters, text: &str) -> i64 {
    // Wrap bold text at a narrower width, because wrapping measures with the regular font.
    let room = (layout.sheet.width - 2 * MARGIN) * if letters.bold { 85 } else { 100 } / 100;
    let lines = wrap(text, letters.size, room);
    for (place, line) in (0..).zip(&lines) {
        svg.text(MARGIN, y + place * LINE, letters, Anchor::Start, line);
    }
    y + lines.len() as i64 * LINE
}

/// An entry of the legend.
struct Key {
    draw: fn(&mut SvgWriter, i64, i64),
    words: &'static str,
}

/// Draws a legend for the symbols in use. Returns the position of its last line.
pub(super) fn legend(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, top: i64) -> i64 {
    let (mut x, mut y) = (MARGIN, top);
    for key in keys(layout) {
        let wide = 26 + MUTED.width(key.words) + 18;
        if x + wide > layout.sheet.width - MARGIN && x > MARGIN {
            (x, y) = (MARGIN, y + 20);
        }
        (key.draw)(svg, x, y);
        svg.text(x + 26, y, MUTED, Anchor::Start, key.words);
        x += wide;
    }
    y
}

/// Returns the legend entries for the symbols in the picture.
fn keys(layout: &DiagramLayout<'_>) -> Vec<Key> {
    let held = &layout.held;
    let mut keys = Vec::new();
    let mut key = |is_there: bool, draw, words| {
        if is_there {
            keys.push(Key { draw, words });
        }
    };
    let bar: fn(&mut SvgWriter, i64, i64) =
        |svg, x, y| svg.rect((x + 6, y - 6, BAR, 12), "class=\"belief\"", "");
    let has_bars = !held.promises.is_empty() || !held.beliefs.is_empty();
    key(has_bars, bar, "holds the lock");
    key(
        held.promises.iter().any(|(_, promise)| super::intervals::is_owed(promise)),
        |svg, x, y| svg.rect((x + 6, y - 6, BAR, 12), "class=\"owed\"", ""),
        "promised, but lost by the store",
    );
    let has_deadline = held.beliefs.iter().any(|(_, belief)| belief.deadline.is_some())
        || held.promises.iter().any(|(_, promise)| promise.ended.is_some());
    key(
        has_deadline,
        |svg, x, y| svg.path(&format!("M{x} {y}h20"), "class=\"deadline\"", ""),
        "lease or deadline ends",
    );
    for (kind, _, words) in DisruptionKind::ALL {
        let draw: fn(&mut SvgWriter, i64, i64) = match kind {
            DisruptionKind::Paused => |svg, x, y| hatched(svg, x, y, "pause"),
            DisruptionKind::Suspended => |svg, x, y| hatched(svg, x, y, "suspend"),
            DisruptionKind::Down => |svg, x, y| hatched(svg, x, y, "down"),
            DisruptionKind::Cut => |svg, x, y| hatched(svg, x, y, "cut"),
        };
        key(held.stops.iter().any(|stop| stop.kind == kind), draw, words);
    }
    let has = |wanted: fn(&EventKind) -> bool| {
        layout.rows.iter().filter_map(|row| row.event).any(|index| wanted(&layout.run.history[index].kind))
    };
    let turned = has(|kind| {
        matches!(kind, EventKind::World(WorldEvent::Stepped { .. } | WorldEvent::RateChanged { .. }))
    });
    let diamond: fn(&mut SvgWriter, i64, i64) =
        |svg, x, y| svg.path(&format!("M{} {}l7 7 -7 7 -7 -7z", x + 10, y - 7), "class=\"step\"", "");
    key(turned, diamond, "a clock is changed");
    at_the_resource(layout, &mut key, has);
    keys
}

fn at_the_resource(
    layout: &DiagramLayout<'_>,
    key: &mut impl FnMut(bool, fn(&mut SvgWriter, i64, i64), &'static str),
    has: impl Fn(fn(&EventKind) -> bool) -> bool,
) {
    let reads = has(|kind| {
        matches!(kind, EventKind::Resource(ResourceEvent::Decided { access: Access::Read { .. }, .. }))
    });
    let writes = has(|kind| {
        matches!(kind, EventKind::Resource(ResourceEvent::Decided { access: Access::Write { .. }, .. }))
    });
    let staged = has(|kind| {
        matches!(kind, EventKind::Resource(ResourceEvent::Decided { access: Access::Stage { .. }, .. }))
    });
    let commits = has(|kind| {
        matches!(kind, EventKind::Resource(ResourceEvent::Decided { access: Access::Commit { .. }, .. }))
    });
    let charges = has(|kind| {
        matches!(kind, EventKind::Resource(ResourceEvent::Decided { access: Access::Charge { .. }, .. }))
    });
    let refused =
        has(|kind| matches!(kind, EventKind::Resource(ResourceEvent::Decided { accepted: false, .. })));
    key(reads, |svg, x, y| svg.circle((x + 10, y), 4, "class=\"read\"", ""), "read");
    key(writes, |svg, x, y| svg.circle((x + 10, y), 5, "class=\"write\"", ""), "write");
    key(staged, |svg, x, y| operation::staged(svg, (x + 10, y), ""), "written, not committed");
    key(commits, |svg, x, y| svg.circle((x + 10, y), 5, "class=\"write\"", ""), "committed");
    key(charges, |svg, x, y| operation::charge(svg, (x + 10, y), ""), "done by the provider");
    let door: fn(&mut SvgWriter, i64, i64) = |svg, x, y| {
        svg.path(&format!("M{} {}h10v10h-10zl10 10", x + 5, y - 5), "class=\"refused\"", "");
    };
    key(refused, door, "refused");
    let wrong = layout.rows.iter().any(|row| {
        !row.flags.is_empty()
            && row.event.is_some_and(|index| matches!(layout.run.history[index].kind, EventKind::Resource(_)))
    });
    let late: fn(&mut SvgWriter, i64, i64) =
        |svg, x, y| svg.path(&format!("M{} {}l7 7 -7 7 -7 -7z", x + 10, y - 7), "class=\"wrong\"", "");
    key(wrong, late, "accepted, but too late");
    let violations = || layout.run.judgement.properties.iter().flat_map(|report| report.verdict.violations());
    let band: fn(&mut SvgWriter, i64, i64) = |svg, x, y| svg.rect((x, y - 6, 20, 12), "class=\"band\"", "");
    let both = |violation: &Violation| matches!(violation.evidence, Evidence::Overlap { .. });
    key(violations().any(both), band, "two holders at once");
    let stuck = |violation: &Violation| {
        matches!(
            violation.evidence,
            Evidence::NoHandOver { .. }
                | Evidence::DeadHolder { .. }
                | Evidence::Blocked { .. }
                | Evidence::Orphan { .. }
                | Evidence::Circle { .. }
        )
    };
    key(violations().any(stuck), band, "stuck");
}

fn hatched(svg: &mut SvgWriter, x: i64, y: i64, pattern: &str) {
    svg.rect((x, y - 7, 20, 14), &format!("fill=\"url(#@-{pattern})\" class=\"stop\""), "");
}

/// Lists what the diagram leaves out, and explains its scale and clocks.
fn notes(layout: &DiagramLayout<'_>) -> Vec<String> {
    let (cast, choice) = (layout.run.cast, &layout.choice);
    let mut notes = Vec::new();
    if layout.rows.is_empty() {
        notes.push("nobody took the lock".to_owned());
    } else {
        let scale = "time runs down, not to scale";
        let torn =
            if layout.scale.tears.is_empty() { "" } else { "; a torn edge marks a part that was cut out" };
        notes.push(format!("{scale}{torn}"));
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
    if !choice.left_out.is_empty() {
        let names: Vec<&str> = choice.left_out.iter().map(|owner| cast.owner(*owner)).collect();
        notes.push(format!("also involved, but not shown: {}", names.join(", ")));
    }
    let others = choice.bystanders(cast);
    match others.len() {
        0 => {}
        1..=12 => notes.push(format!("not shown: {}", others.join(", "))),
        more => notes.push(format!("not shown: {}", counted(more as u64, "other owner"))),
    }
    notes
}
