//! Writes a planned fault back as text of a scenario file.

use crate::draw_fault::LEADER;
use crate::times::signed;
use crate::words::DIRECTIONS;
use fencepost_model::{
    Direction, Fault, PacketFault, Placement, PlannedFault, PointKind, Span, Split, Target,
};
use std::fmt::Write;

/// Formats a planned fault as the body of a `[[fault]]` table, with its drawn values as constants. A target
/// that does not exist in this variant keeps its original name.
pub fn write_fault(fault: &PlannedFault) -> String {
    let mut text = String::new();
    // Write no start time for a clock skew, which exists from the beginning, or for a fault that fires with
    // its message.
    let implied = matches!(fault.what, Fault::Skew { .. } | Fault::Message { .. });
    if let Some((key, placing)) = placing(&fault.place).filter(|_| !implied) {
        let _ = writeln!(text, "{key} = {placing}");
    }
    let _ = writeln!(text, "{} = {}", fault.what.word(), what(&fault.what));
    text
}

fn placing(place: &Placement) -> Option<(&'static str, String)> {
    match place {
        Placement::At(at) => Some(("at", time(*at))),
        Placement::On(trigger) => {
            let mut table = Inline::default();
            table.text("event", trigger.event.word());
            if let Some(owner) = &trigger.owner {
                table.text("owner", owner);
            }
            table.raw("nth", trigger.nth);
            if trigger.after > Span::ZERO {
                table.raw("after", time(trigger.after));
            }
            Some(("on", table.end()))
        }
        Placement::AtPoint(point) => {
            let mut table = Inline::default();
            let word = PointKind::ALL.iter().find(|(kind, ..)| *kind == point.kind);
            table.text("kind", word.map_or("?", |(_, word, _)| word));
            if let Some(message) = &point.message {
                table.text("message", message);
            }
            if let Some(who) = &point.who {
                table.text("who", who);
            }
            table.raw("nth", point.nth);
            Some(("at-point", table.end()))
        }
        Placement::WithMessage => None,
    }
}

fn what(what: &Fault) -> String {
    let mut table = Inline::default();
    if let Some(who) = what.target() {
        table.text("who", target(who));
    }
    match what {
        Fault::Kill { restart_after, .. } | Fault::PowerCut { restart_after, .. } => {
            table.time_if("restart-after", *restart_after);
        }
        Fault::Restart { .. } | Fault::Evict { .. } | Fault::Cancel { .. } => {}
        Fault::Pause { hold, .. } | Fault::Suspend { hold, .. } => table.raw("hold", time(*hold)),
        Fault::Hang { hold, background, .. } => {
            table.raw("hold", time(*hold));
            if *background {
                table.raw("background", "true".to_owned());
            }
        }
        Fault::Partition { split, direction, hold, .. } => {
            if let Split::Between(other) = split {
                table.text("from", target(other));
            }
            table.direction(*direction);
            table.raw("hold", time(*hold));
        }
        Fault::Delay { by, direction, hold, .. } | Fault::Reorder { by, direction, hold, .. } => {
            table.raw("by", time(*by));
            table.direction(*direction);
            table.raw("hold", time(*hold));
        }
        Fault::Loss { rate, direction, hold, .. } | Fault::Duplicate { rate, direction, hold, .. } => {
            table.text("rate", &format!("{rate}ppm"));
            table.direction(*direction);
            table.raw("hold", time(*hold));
        }
        Fault::Skew { by, .. } | Fault::Jump { by, .. } => table.text("by", &signed(*by)),
        Fault::Drift { ppm, hold, .. } => {
            table.raw("ppm", ppm);
            table.time_if("hold", *hold);
        }
        Fault::Stall { slower, hold, .. } => {
            table.time_if("slower", *slower);
            table.raw("hold", time(*hold));
        }
        Fault::Message { kind, nth, client, effect } => {
            table.text("kind", kind);
            table.raw("nth", nth);
            if let Some(client) = client {
                table.text("client", client);
            }
            match effect {
                PacketFault::Delay(by) => table.raw("delay", time(*by)),
                PacketFault::Lose => table.raw("lose", true),
                PacketFault::Duplicate => table.raw("duplicate", true),
            }
        }
    }
    table.end()
}

fn target(target: &Target) -> &str {
    match target {
        Target::Named(word) | Target::Lacking(word) => word,
        Target::Holder => "holder",
        Target::Leader => LEADER,
    }
}

fn time(span: Span) -> String {
    format!("\"{span}\"")
}

/// The entries of an inline table, each as `key = value`.
#[derive(Default)]
struct Inline(Vec<String>);

impl Inline {
    fn raw(&mut self, key: &str, value: impl std::fmt::Display) {
        self.0.push(format!("{key} = {value}"));
    }

    /// Adds a name or a word. These contain nothing that has to be escaped.
    fn text(&mut self, key: &str, value: &str) {
        self.raw(key, format_args!("\"{value}\""));
    }

    fn time_if(&mut self, key: &str, span: Option<Span>) {
        if let Some(span) = span {
            self.raw(key, time(span));
        }
    }

    fn direction(&mut self, direction: Direction) {
        if direction != Direction::default() {
            let word = DIRECTIONS.iter().find(|(_, known)| *known == direction);
            self.text("direction", word.map_or("?", |(word, _)| word));
        }
    }

    fn end(self) -> String {
        format!("{{ {} }}", self.0.join(", "))
    }
}
