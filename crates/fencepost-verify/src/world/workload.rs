//! Draws what the owners of a world do, from the features of the lock.

use super::dice::percent;
use super::frame::{Frame, WorldKind};
use fencepost_model::{Span, UseCase};
use fencepost_scenario::Vocabulary;

/// Pairs of lock names. After the plain one come those that a careless key confuses: by a prefix, by case, and by
/// the 32-bit hashes of Java, CRC and FNV-1a.
const NAMES: [[&str; 2]; 6] = [
    ["orders", "stock"],
    ["job-1", "job-10"],
    ["job", "Job"],
    ["Aa", "BB"],
    ["plumless", "buckeroo"],
    ["costarring", "liquid"],
];

/// Returns the table `[workload]`.
pub(super) fn draw(frame: &Frame<'_>, vocabulary: &Vocabulary) -> String {
    let Frame { dice, kind, pace, subject, .. } = frame;
    let mut text = "[workload]\n".to_owned();
    let mut set = |key: &str, value: String| text += &format!("{key} = {value}\n");
    set("hold", frame.up_to(frame.hold));
    set("think", frame.up_to(frame.think));
    let patience = match dice.between(1, 8) {
        1 => frame.size(),
        // The lock stays wanted through the longest fault and the queue after it.
        3.. if *kind == WorldKind::Series => percent(frame.lease, 600),
        2 | 3 => dice.percent_of(*pace, 20, 100),
        _ => dice.percent_of(frame.lease, 100, 600).max(frame.size().saturating_mul(2)),
    };
    let least = if frame.is_easy() { percent(frame.lease, 25) } else { Span::ZERO };
    set("patience", at_least_a_millisecond(patience.max(least)));
    if matches!(kind, WorldKind::Crowd | WorldKind::Tiny) {
        set("per-owner", dice.between(1, 2).to_string());
    }
    if !frame.is_tame && dice.one_in(5) {
        set("obeys-deadline", "false".to_owned());
    }
    if frame.extends {
        set(
            "extend-every",
            at_least_a_millisecond(percent(
                dice.pick(&[*pace, frame.hold.min(*pace)]),
                dice.pick(&[10, 33, 50, 90, 99, 120]),
            )),
        );
    }
    if frame.asks_status {
        set("ask-status", dice.pick(&["\"30%\"", "\"100%\""]).to_owned());
    }
    if subject.features.shared && !dice.one_in(3) {
        set("readers", format!("\"{}%\"", dice.pick(&[20, 50, 80])));
    }
    if frame.has_datagrams {
        set("transport", "\"datagram\"".to_owned());
    }
    if dice.one_in(4) {
        set(dice.pick(&["locks", "takes"]), format!("{:?}", dice.pick(&NAMES)));
        // Owners that take locks in different orders deadlock with any lock.
        set("ordered", "true".to_owned());
    }
    set("use", format!("{:?}", draw_use(frame, vocabulary)));
    text
}

fn at_least_a_millisecond(time: Span) -> String {
    format!("\"{}\"", time.max(Span::from_millis(1)))
}

fn draw_use(Frame { dice, subject, .. }: &Frame<'_>, vocabulary: &Vocabulary) -> &'static str {
    let features = subject.features;
    let weight = |name: &str| match UseCase::of(name) {
        Some(UseCase::Pool) => usize::from(features.permits.is_some()),
        _ if features.permits.is_some() => 0,
        Some(UseCase::Recursive) => 6 * usize::from(features.reentrant),
        Some(UseCase::Downgrade) => 6 * usize::from(features.shared),
        // Two readers that both ask to write deadlock with any lock.
        Some(UseCase::Upgrade) => 0,
        Some(_) => 1,
        None => 8,
    };
    let all = vocabulary.workloads.iter().flat_map(|it| std::iter::repeat_n(it.name, weight(it.name)));
    dice.pick(&Vec::from_iter(all))
}
