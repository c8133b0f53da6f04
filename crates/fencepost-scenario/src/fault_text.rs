//! Writes a planned fault back as text of a scenario file.

use crate::times::signed;

use fencepost_model::{
    Direction, Fault, FaultParameter, PacketFault, Placement, PlannedFault, Span, Split, Target,
};
use std::fmt::Write;

/// Formats a planned fault as the body of a `[[fault]]` table, with its drawn values as constants. A target
/// that does not exist in this variant keeps its original name.
pub fn write_fault(fault: &PlannedFault) -> String {
    let mut text = String::new();
    // Write no start time for a clock skew, which exists from the beginning, or for a fault that fires with
    // its message.
    let implied = matches!(fault.what, Fault::Skew { .. } | Fault::Message { .. });
    if let Some((key, timing)) = timing(&fault.place).filter(|_| !implied) {
        let _ = writeln!(text, "{key} = {timing}");
    }
    let _ = writeln!(text, "{} = {}", fault.what.word(), what(&fault.what));
    text
}

fn timing(place: &Placement) -> Option<(&'static str, String)> {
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
            table.text("kind", point.kind.word());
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
    for (key, parameter) in what.clone().parameters_mut() {
        use FaultParameter as P;
        match parameter {
            // Omit parameters that have their default value.
            P::OptionalTime(None)
            | P::Flag(false)
            | P::Direction(Direction::Both)
            | P::Split(Split::Isolate)
            | P::Name(None)
            | P::ClientName(None) => {}
            P::Machines(names) if names.is_empty() => {}
            P::Overrides(settings) if settings.is_empty() => {}
            P::Machines(names) => table.raw(key, format_args!("{names:?}")),
            P::Overrides(settings) => {
                let mut inner = Inline::default();
                settings.iter().for_each(|(name, value)| inner.raw(name, value.to_toml()));
                table.raw(key, inner.end());
            }
            P::Who(Target::Group(all)) | P::Split(Split::Between(Target::Group(all))) => {
                table.raw(key, format_args!("{:?}", Vec::from_iter(all.iter().map(Target::to_string))))
            }
            P::Who(who) | P::Split(Split::Between(who)) => table.text(key, &who.to_string()),
            P::Split(Split::Shaped(shape)) => table.text("shape", shape.word()),
            P::Time(span) | P::OptionalTime(Some(span)) | P::PacketFault(PacketFault::Delay(span)) => {
                table.raw(key, time(*span))
            }
            P::Offset(by) => table.text(key, &signed(*by)),
            P::Ppm(ppm) => table.raw(key, ppm),
            P::Rate(rate) => table.text(key, &format!("{rate}ppm")),
            P::Flag(true) => table.raw(key, true),
            P::Direction(direction) => table.text(key, direction.word()),
            P::MessageKind(name) | P::Name(Some(name)) | P::ClientName(Some(name)) => table.text(key, name),
            P::Nth(nth) => table.raw(key, nth),
            P::PacketFault(PacketFault::Lose) => table.raw("lose", true),
            P::PacketFault(PacketFault::Duplicate) => table.raw("duplicate", true),
        }
    }
    table.end()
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

    /// Adds `key = "value"`. The value is not escaped, because names and keywords never need it.
    fn text(&mut self, key: &str, value: &str) {
        self.raw(key, format_args!("\"{value}\""));
    }

    fn end(self) -> String {
        format!("{{ {} }}", self.0.join(", "))
    }
}
