//! Reads when a fault fires: `at`, `every`, `on` or `at-point`.

use crate::draft::Timing;
use crate::fault_kind::message_kind;
use crate::keys::TIMING_KEYS;
use crate::section::{Section, Word};
use crate::target::Targets;
use crate::target_spec::TargetSpec;
use crate::{Diagnostics, words};
use fencepost_model::{PointKind, Span, TriggerEvent};

/// The maximum number of faults in one plan.
pub(crate) const MAX_FAULTS: u64 = 10_000;

/// Whether this kind of fault takes no time or trigger: a clock skew exists from the start, and a message
/// fault fires with its message.
fn is_implied(kind: &str) -> bool {
    matches!(kind, "skew" | "message")
}

/// Reads when a fault fires. The file must say this exactly once, or not at all if the kind of
/// fault implies it.
pub(crate) fn timing(
    section: &Section<'_>,
    kind: &str,
    length: Span,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> Option<Timing> {
    let given: Vec<&str> = TIMING_KEYS.iter().copied().filter(|key| section.get(key).is_some()).collect();
    match given[..] {
        [] if is_implied(kind) => Some(Timing::Implied),
        [] => {
            let message = format!("the fault `{kind}` does not say when");
            let help = "add one of `at = \"20s\"`, `every = { min, max }`, `on = { event = \"acquired\" }` and \
                        `at-point = { kind = \"send\" }`";
            errors.add("no-placing", section.key_span(kind), message, "when?", help);
            None
        }
        [key, ..] if is_implied(kind) => {
            let message = format!("`{kind}` takes no `{key}`");
            let label =
                if kind == "skew" { "a skew is there from the beginning" } else { "the message says when" };
            errors.add("needless-placing", section.key_span(key), message, label, format!("remove `{key}`"));
            None
        }
        ["at"] => at(section, length, errors),
        ["every"] => every(section, length, errors),
        ["on"] => on(section, targets, errors),
        ["at-point"] => at_point(section, targets, errors),
        [_, second, ..] => {
            let message = format!("a fault fires by one of {}", words::list(&given));
            errors.add("two-placings", section.key_span(second), message, "one too many", "keep one of them");
            None
        }
        [_] => unreachable!("every placing is matched above"),
    }
}

fn at(section: &Section<'_>, length: Span, errors: &mut Diagnostics) -> Option<Timing> {
    let distribution = section.distribution("at", errors)?;
    not_after(length, distribution.max(), "at", section, errors)?;
    Some(Timing::At(distribution))
}

fn every(section: &Section<'_>, length: Span, errors: &mut Diagnostics) -> Option<Timing> {
    let distribution = section.distribution("every", errors)?;
    not_after(length, distribution.min(), "every", section, errors)?;
    Some(Timing::Every(distribution))
}

/// Reports a time that is after the end of the scenario, because no fault fires then.
fn not_after(
    length: Span,
    time: Span,
    key: &str,
    section: &Section<'_>,
    errors: &mut Diagnostics,
) -> Option<()> {
    if time <= length {
        return Some(());
    }
    let label = format!("the scenario's `length` is {length}");
    let help = "fire it earlier, or raise `length`";
    errors.add("fires-too-late", section.get(key)?.span(), "this fault can fire after the end", label, help);
    None
}

fn on(section: &Section<'_>, targets: &Targets, errors: &mut Diagnostics) -> Option<Timing> {
    let on = section.section("on", errors)?;
    let event = on.required_word("event", errors);
    let event =
        event.and_then(|word| word.one_of(TriggerEvent::ALL, "unknown-event", "the events are", errors));
    let owner = on.word("owner", errors).map(|word| targets.owner(&word, errors));
    if owner.is_some() && event.is_some_and(|event| TriggerEvent::OF_SERVERS.contains(&event)) {
        errors.add(
            "no-owner",
            on.key_span("owner"),
            "this event concerns no owner",
            "it happens at a server",
            "remove `owner`",
        );
    }
    let nth = on.count("nth", errors).unwrap_or(1) as u32;
    let after = on.distribution("after", errors).unwrap_or_default();
    let owner = match owner {
        Some(known) => Some(known?),
        None => None,
    };
    Some(Timing::On { event: event?, owner, nth, after })
}

fn at_point(section: &Section<'_>, targets: &Targets, errors: &mut Diagnostics) -> Option<Timing> {
    let before = errors.len();
    let point = section.section("at-point", errors)?;
    let kind = point.required_word("kind", errors);
    let kind = kind.and_then(|word| {
        let intro = "the kinds of decision points are";
        word.one_of(PointKind::ALL, "unknown-decision-point", intro, errors)
    });
    let message = point.word("message", errors);
    let message = message.and_then(|word| point_message(kind, &word, errors));
    let who = point.word("who", errors).and_then(|word| point_who(kind, &word, targets, errors));
    let nth = point.count("nth", errors).unwrap_or(1) as u32;
    let kind = kind.filter(|_| errors.len() == before)?;
    Some(Timing::AtPoint { kind, message, who, nth })
}

fn point_message(kind: Option<PointKind>, word: &Word<'_>, errors: &mut Diagnostics) -> Option<String> {
    let known = message_kind(word, errors)?;
    if !matches!(kind, None | Some(PointKind::Send | PointKind::Deliver)) {
        let message = "this decision point has no message";
        let help = "remove `message`, or take `send` or `deliver`";
        errors.add("no-message", word.span.clone(), message, "of which message?", help);
    }
    Some(known)
}

/// Reads the process or owner that an `at-point` fault targets, and checks that the target can reach that
/// kind of point. Only clients send, read clocks and wake up, and only servers sync; both receive messages.
fn point_who(
    kind: Option<PointKind>,
    word: &Word<'_>,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> Option<TargetSpec> {
    let is_client = |who: &TargetSpec| !matches!(who, TargetSpec::Part(_)) && !who.is_resource_or_provider();
    let who = targets.point_in(word, errors)?;
    let wanted = match kind? {
        _ if matches!(
            who,
            TargetSpec::Holder | TargetSpec::All(_) | TargetSpec::Share(_) | TargetSpec::Clients
        ) =>
        {
            "a client, an owner or a machine by name"
        }
        PointKind::Send | PointKind::ClockRead if !is_client(&who) => "a client or an owner",
        PointKind::Wake if !is_client(&who) || Targets::is_owner(word.text) => {
            "the client, whose process sleeps"
        }
        PointKind::Sync if !matches!(who, TargetSpec::Part(_)) => "a server",
        _ => return Some(who),
    };
    let message = format!("{} never comes to this decision point", words::quote(word.text));
    let help = format!("name {wanted}, or leave `who` out");
    errors.add("point-elsewhere", word.span.clone(), message, "not here", help);
    None
}

impl Timing {
    /// The highest number of times that the fault can fire within `length`.
    pub(crate) fn most(&self, length: Span) -> u64 {
        match self {
            Timing::Every(gap) => length.0 / gap.min().0.max(1),
            _ => 1,
        }
    }

    /// The keyword for this timing, used in the name that seeds the fault's random draws.
    pub(crate) const fn word(&self) -> &'static str {
        match self {
            Timing::At(_) => "at",
            Timing::Every(_) => "every",
            Timing::On { .. } => "on",
            Timing::AtPoint { .. } => "at-point",
            Timing::Implied => "implied",
        }
    }
}
