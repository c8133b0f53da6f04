//! Draws the events and decision points at which faults strike.

use super::TimedFault;
use super::dice::{Dice, range};
use super::frame::Frame;
use fencepost_model::TriggerEvent::{
    self, AcquireSent, Acquired, Expired, Failover, Granted, Released, WriteSent,
};
use fencepost_model::{PointKind, Span};
use fencepost_scenario::drawn::{FaultAction, TargetSpec, Timing};

/// The first occurrence of an event anywhere, or up to `longest` after it.
pub(super) fn on(event: TriggerEvent, longest: Span) -> Timing {
    Timing::On { event, owner: None, nth: 1, after: range(Span::ZERO, longest) }
}

/// The first such point anywhere.
pub(super) const fn at_point(kind: PointKind, message: Option<String>) -> Timing {
    Timing::AtPoint { kind, message, who: None, nth: 1 }
}

/// Draws a trigger that this lock has, mostly a step of the client.
pub(super) fn draw(frame: &Frame<'_>, client: &str) -> Timing {
    let Frame { dice, subject, latency, .. } = frame;
    let longest = if dice.one_in(3) { frame.size() } else { dice.percent_of(*latency, 50, 800) };
    let longest = if dice.one_in(4) { Span::ZERO } else { longest };
    let event = |event| Timing::On {
        event,
        owner: Some(format!("{client}.1")),
        nth: 1,
        after: range(Span::ZERO, longest),
    };
    let point = |kind, message| Timing::AtPoint {
        kind,
        message,
        who: Some(TargetSpec::Machine(client.to_owned())),
        nth: 1,
    };
    let trigger = match dice.between(1, 12) {
        _ if subject.is_real() => event(dice.pick(&[Acquired, Acquired, Released, WriteSent])),
        1 => point(dice.pick(&[PointKind::ClockRead, PointKind::Wake]), None),
        2 => point(PointKind::Send, Some(request(frame).to_owned())),
        3 => point(PointKind::Deliver, Some(format!("{}-reply", request(frame)))),
        4 if !subject.servers.is_empty() => at_point(PointKind::Sync, None),
        5 if subject.has_leader() => on(Failover, longest),
        _ if subject.is_service() => {
            event(dice.pick(&[AcquireSent, Acquired, Acquired, Released, WriteSent]))
        }
        _ => event(dice.pick(&[
            AcquireSent,
            AcquireSent,
            Granted,
            Granted,
            Acquired,
            Released,
            WriteSent,
            Expired,
        ])),
    };
    if frame.rehearsal.rules_out(&trigger) { event(Acquired) } else { trigger }
}

/// The messages that [`request`] draws.
pub(super) const REQUESTS: [&str; 8] =
    ["subscribe", "listen", "read", "write", "status", "acquire", "extend", "release"];

pub(super) fn request(frame: &Frame<'_>) -> &'static str {
    match frame.dice.between(1, 8) {
        1 => frame.dice.pick(&REQUESTS[..4]),
        2 | 3 if frame.asks_status => "status",
        4..=6 if frame.extends => "extend",
        _ => frame.dice.pick(&["acquire", "acquire", "extend", "release"]),
    }
}

/// Lets the faults strike together once in each turn. A turn has `stride` occurrences of the trigger.
pub(super) fn repeated(
    dice: &Dice,
    trigger: &Timing,
    stride: u64,
    turns: std::ops::Range<u64>,
    faults: &[FaultAction],
) -> Vec<TimedFault> {
    let moments = turns.map(|turn| nth(trigger.clone(), turn * stride + dice.between(1, stride)));
    moments.flat_map(|moment| faults.iter().map(move |fault| (moment.clone(), fault.clone()))).collect()
}

pub(super) fn nth(mut trigger: Timing, occurrence: u64) -> Timing {
    if let Timing::On { nth, .. } | Timing::AtPoint { nth, .. } = &mut trigger {
        *nth = occurrence as u32;
    }
    trigger
}
