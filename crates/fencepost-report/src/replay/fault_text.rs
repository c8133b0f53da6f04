//! Describes the planned faults and whether they took effect.

use crate::formatting::decimal;
use crate::grid::words::some_of;
use crate::paint::{MUTED, paint};
use fencepost_model::{
    Direction, Fault, FaultParameter, MachinePlan, PacketFault, Placement, Plan, PlannedFault, Point,
    PointKind, ProcessId, Roster, ShownAs, Span, Split, Struck, Target, TriggerEvent,
};
use fencepost_sim::FaultOutcome;

/// Summarises the faults. With `is_verbose`, also lists them and all machines whose clocks are off.
pub(super) fn summary(plan: &Plan, outcomes: &[FaultOutcome], is_verbose: bool) -> String {
    let fired = outcomes.iter().filter(|outcome| matches!(outcome, FaultOutcome::Fired { .. })).count();
    let line = match (plan.faults.len(), fired) {
        (0, _) => "no faults".to_owned(),
        (1, 1) => "1 fault".to_owned(),
        (planned, fired) => format!("{planned} faults, of which {fired} took effect"),
    };
    let mut text = format!("{}\n", paint(MUTED, line));
    if is_verbose {
        for (fault, outcome) in plan.faults.iter().zip(outcomes) {
            text += &format!("  {:<6}{}: {}\n", fault.name, described(fault), outcome_text(outcome));
        }
        let is_off = |machine: &&MachinePlan| machine.wall_offset != 0 || machine.ppm != 0;
        if !plan.machines.iter().any(|machine| is_off(&machine)) {
            text += "  all clocks are exact\n";
        }
        for machine in plan.machines.iter().filter(is_off) {
            let ahead = signed(machine.wall_offset);
            text += &format!(
                "  {:<10}{}, wall clock {ahead}, {:+} ppm\n",
                machine.name, machine.role, machine.ppm
            );
        }
    }
    text
}

pub(super) fn outcome_text(outcome: &FaultOutcome) -> String {
    match outcome {
        FaultOutcome::Fired { at, target } => format!("at {} on {target}", at.in_seconds()),
        FaultOutcome::NotFired => "did not take effect".to_owned(),
        FaultOutcome::NotOffered => "not possible with this lock".to_owned(),
    }
}

/// Describes a fault and where it is injected.
pub(crate) fn described(fault: &PlannedFault) -> String {
    let place = match &fault.place {
        Placement::At(at) => format!(" at {}", at.in_seconds()),
        Placement::On(trigger) => {
            let whose = trigger.owner.as_deref().map(|owner| format!(" of {owner}")).unwrap_or_default();
            let delay = if trigger.after == Span::ZERO { "right".to_owned() } else { seconds(trigger.after) };
            format!(
                ", {delay} after the {} {}{whose}",
                ordinal(trigger.nth.into()),
                trigger_noun(trigger.event)
            )
        }
        Placement::AtPoint(point) => format!(", just before {}", point_text(point)),
        Placement::WithMessage => String::new(),
    };
    format!("{}{place}", what(&fault.what))
}

/// Describes a fault in a few words, such as `pause holder for 3s`.
pub(crate) fn what(fault: &Fault) -> String {
    use FaultParameter as P;
    match fault {
        Fault::Cancel { who } => return format!("cancel the acquire of {who}"),
        Fault::Message { kind, nth, client, effect } => {
            let message = one_message(kind, (*nth).into(), client.as_deref());
            return match effect {
                PacketFault::Delay(by) => format!("delay {message} by {}", seconds(*by)),
                PacketFault::Lose => format!("lose {message}"),
                PacketFault::Duplicate => format!("duplicate {message}"),
            };
        }
        _ => {}
    }
    let (mut text, mut duration) = (fault.word().to_owned(), String::new());
    for (key, parameter) in fault.clone().parameters_mut() {
        let part = if key == "hold" { &mut duration } else { &mut text };
        *part += &match parameter {
            P::OptionalTime(None) if key == "slower" => ", stuck".to_owned(),
            P::OptionalTime(None) | P::Flag(false) | P::Direction(Direction::Both) => continue,
            P::Time(&mut Span::ZERO) if key == "restart-after" => continue,
            P::Who(who) => format!(" {who}"),
            P::Time(time) | P::OptionalTime(Some(time)) => {
                format!("{} {}", phrase(fault, key), seconds(*time))
            }
            P::Offset(by) => format!("{} {}", phrase(fault, key), signed(*by)),
            P::Flag(true) => phrase(fault, key),
            P::Ppm(ppm) => format!(" at {ppm:+} ppm"),
            P::Rate(rate) => format!(" of {} %", decimal(u64::from(*rate), 4)),
            P::Direction(direction) => format!(", {}", direction.meaning()),
            P::Split(Split::Isolate) => " from everybody".to_owned(),
            P::Split(Split::Between(peer)) if fault.target() == Some(peer) => " from each other".to_owned(),
            P::Split(Split::Between(peer)) => format!(" from {peer}"),
            P::Split(Split::Shaped(shape)) => format!(" in the shape {}", shape.word()),
            other @ (P::Name(_) | P::Machines(_) | P::Overrides(_)) => {
                option(key, other).map(|it| format!(", {it}")).unwrap_or_default()
            }
            P::MessageKind(_) | P::Nth(_) | P::ClientName(_) | P::PacketFault(_) => continue,
        };
    }
    text + &duration
}

/// Like [`what`], but groups and shapes are replaced by the machines that they meant in the run.
pub(super) fn as_struck(fault: &Fault, struck: &Struck, roster: &Roster) -> String {
    what(&resolved(fault, struck, roster))
}

/// Says in the past tense what a fault did.
pub(super) fn sentence(fault: &Fault, struck: &Struck, roster: &Roster) -> String {
    let who = match (fault.target(), &struck.processes[..]) {
        (Some(target), []) => target.to_string(),
        (_, all) => some_of(all.iter().map(|process| roster.process(*process))),
    };
    if let Some(story) = fault.facts().story {
        let options = Vec::from_iter(
            fault.clone().parameters_mut().into_iter().filter_map(|(key, it)| option(key, it)),
        );
        let story = story.replace("{who}", &who);
        return if options.is_empty() { story } else { format!("{story} ({})", options.join(", ")) };
    }
    let lasting = |hold: Span| format!("for {}", seconds(hold));
    let way = |direction| match direction {
        Direction::Both => "to and from",
        Direction::To => "to",
        Direction::From => "from",
    };
    let cut = |split: Split, direction| {
        if separates_all(struck) {
            return format!("cut off {who} from each other");
        }
        let others =
            if let Split::Between(others) = split { others.to_string() } else { "everybody".to_owned() };
        match direction {
            Direction::Both => format!("cut off {who} from {others}"),
            Direction::To => format!("stopped messages from {others} to {who}"),
            Direction::From => format!("stopped messages from {who} to {others}"),
        }
    };
    match resolved(fault, struck, roster) {
        Fault::Partition { split, direction, hold, .. } => {
            format!("a partition {} {}", cut(split, direction), lasting(hold))
        }
        Fault::Flap { split, direction, hold, .. } => {
            format!("a partition {}, on and off {}", cut(split, direction), lasting(hold))
        }
        Fault::Delay { by, direction, hold, .. } => {
            format!("messages {} {who} became {} late, {}", way(direction), seconds(by), lasting(hold))
        }
        Fault::Loss { direction, hold, .. }
        | Fault::Duplicate { direction, hold, .. }
        | Fault::Reorder { direction, hold, .. } => {
            format!("{} {} {who} began, {}", fault.facts().noun, way(direction), lasting(hold))
        }
        Fault::Skew { by, .. } => format!("the clock of {who} was wrong by {}", signed(by)),
        Fault::Drift { ppm, opposed: true, .. } => {
            format!("the clock of {who} began to drift by {ppm:+} ppm, and all others by {:+} ppm", -ppm)
        }
        Fault::Drift { ppm, .. } => format!("the clock of {who} began to drift by {ppm:+} ppm"),
        Fault::Stall { hold, .. } => format!("the disk of {who} stalled {}", lasting(hold)),
        Fault::DiskError { hold, .. } => format!("the disk of {who} began to fail, {}", lasting(hold)),
        Fault::Evict { .. } => format!("{who} ran out of memory"),
        Fault::Cancel { who } => format!("{who} cancelled its acquire"),
        Fault::Hang { hold, background: true, .. } => {
            format!("the lock's tasks in {who} hung {}", lasting(hold))
        }
        Fault::Hang { hold, .. } => format!("the work of {who} hung {}", lasting(hold)),
        Fault::Message { kind, nth, client, effect } => {
            let fate = match effect {
                PacketFault::Delay(by) => format!("delayed by {}", seconds(by)),
                PacketFault::Lose => "lost".to_owned(),
                PacketFault::Duplicate => "duplicated".to_owned(),
            };
            format!("{} was {fate}", one_message(&kind, nth.into(), client.as_deref()))
        }
        other => format!("a {} hit {who}", other.facts().noun),
    }
}

/// Describes a parameter of an operation; `None` if it has its default, or if other events tell of it.
fn option(key: &str, parameter: FaultParameter<'_>) -> Option<String> {
    let value = match parameter {
        _ if key == "restart-after" => return None,
        FaultParameter::Flag(is_set) => return is_set.then(|| key.to_owned()),
        FaultParameter::Name(name) => format!("`{}`", name.as_ref()?),
        FaultParameter::Machines(names) => names.join(" + "),
        FaultParameter::Overrides(all) => {
            Vec::from_iter(all.iter().map(|(name, value)| format!("{name} = {value}"))).join(", ")
        }
        other => seconds(*other.time()?),
    };
    let label = if key == "hold" { "for" } else { key };
    (!value.is_empty()).then(|| format!("{label} {value}"))
}

/// Whether a story needs a line for the fault itself. Others are told by their events, of which a skew has none.
pub(super) fn has_line(fault: &Fault) -> bool {
    fault.facts().shown_as != ShownAs::Events || matches!(fault, Fault::Skew { .. })
}

/// The time that makes a fault worse as it grows; `None` if it has no such time.
pub(crate) fn size(fault: &Fault) -> Option<Span> {
    let size = fencepost_sweep::signed_size(fault).filter(|_| !matches!(fault, Fault::Drift { .. }))?;
    Some(Span(size.unsigned_abs()))
}

/// Whether both sides of a partition are the same machines, which leaves each of them alone.
fn separates_all(struck: &Struck) -> bool {
    struck.others.as_ref() == Some(&struck.processes)
}

fn resolved(fault: &Fault, struck: &Struck, roster: &Roster) -> Fault {
    let named =
        |all: &[ProcessId]| Target::Named(some_of(all.iter().map(|process| roster.process(*process))));
    let mut fault = fault.clone();
    for (_, parameter) in fault.parameters_mut() {
        match (parameter, &struck.others) {
            (FaultParameter::Who(who), _) if struck.processes.len() > 1 => *who = named(&struck.processes),
            (FaultParameter::Split(split), _) if separates_all(struck) => {
                *split = Split::Between(Target::Named("each other".to_owned()));
            }
            (FaultParameter::Split(split), Some(others)) => {
                // No machine is cut off from itself.
                let others = Vec::from_iter(others.iter().copied().filter(|it| struck.processes != [*it]));
                *split = Split::Between(named(&others));
            }
            _ => {}
        }
    }
    fault
}

/// The words that introduce a fault's parameter in a sentence, such as "for" in "pause holder for 3s". Most
/// parameters just use their key in scenario files.
fn phrase(fault: &Fault, key: &str) -> String {
    let words = match key {
        "hold" => " for",
        "slower" => " by",
        "turn" => " in turns of",
        "restart-after" => ", starts again after",
        "background" => " in the background",
        "opposed" => ", and all other clocks the other way",
        "by" if matches!(fault, Fault::Reorder { .. }) => " by at most",
        key => return format!(" {key}"),
    };
    words.to_owned()
}

/// Describes the point at which a fault is injected, such as `c1 gets the 2nd answer to an acquire`.
fn point_text(point: &Point) -> String {
    let (who, nth) = (point.who.as_deref().unwrap_or("somebody"), ordinal(point.nth.into()));
    let message = point.message.as_deref().map_or("message".to_owned(), message_noun);
    match point.kind {
        PointKind::Send => format!("{who} sends the {nth} {message}"),
        PointKind::Deliver => format!("{who} gets the {nth} {message}"),
        PointKind::ClockRead => format!("{who} reads its clock for the {nth} time"),
        PointKind::Wake => format!("{who} wakes up for the {nth} time"),
        PointKind::Sync => format!("{who} syncs its disk for the {nth} time"),
    }
}

const fn trigger_noun(event: TriggerEvent) -> &'static str {
    match event {
        TriggerEvent::Granted => "grant",
        TriggerEvent::Acquired => "successful acquire",
        TriggerEvent::Released => "release",
        TriggerEvent::WriteSent => "write",
        TriggerEvent::AcquireSent => "request for the lock",
        TriggerEvent::Expired => "expiry",
        TriggerEvent::Failover => "failover",
        TriggerEvent::Elected => "election",
        TriggerEvent::Voted => "vote",
        TriggerEvent::Committed => "commit",
        TriggerEvent::Snapshot => "snapshot",
    }
}

fn one_message(kind: &str, nth: u64, client: Option<&str>) -> String {
    let whose = client.map(|client| format!(" of {client}")).unwrap_or_default();
    format!("the {} {}{whose}", ordinal(nth), message_noun(kind))
}

fn message_noun(kind: &str) -> String {
    match kind.strip_suffix("-reply") {
        Some(call) => format!("answer to {} {call}", if call.starts_with(['a', 'e']) { "an" } else { "a" }),
        None => format!("{kind} message"),
    }
}

fn ordinal(number: u64) -> String {
    let ending = match (number % 100, number % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    };
    format!("{number}{ending}")
}

/// Formats nanoseconds as a duration with a sign: `+3.000s`.
pub(super) fn signed(nanos: i64) -> String {
    let sign = if nanos < 0 { '-' } else { '+' };
    format!("{sign}{}", seconds(Span(nanos.unsigned_abs())))
}

/// Formats a duration with three decimals, or exactly if it is below a millisecond.
fn seconds(span: Span) -> String {
    if span.as_millis() == 0 && span != Span::ZERO { span.to_string() } else { span.in_seconds() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::Target;

    #[test]
    fn faults_read_as_sentences() {
        let who = || Target::Named("c2".to_owned());
        let hold = Span::from_secs(3);
        for (fault, expected) in [
            (Fault::Pause { who: Target::Holder, hold }, "pause holder for 3.000s"),
            (Fault::Jump { who: who(), by: -1_500_000_000 }, "jump c2 by -1.500s"),
            (Fault::Kill { who: who(), restart_after: None }, "kill c2"),
            (Fault::Stall { who: who(), slower: None, hold }, "stall c2, stuck for 3.000s"),
            (
                Fault::Loss { who: who(), rate: 12_500, direction: Direction::To, hold },
                "loss c2 of 1.25 %, only what is sent to it for 3.000s",
            ),
            (
                Fault::Partition { who: who(), split: Split::Isolate, direction: Direction::Both, hold },
                "partition c2 from everybody for 3.000s",
            ),
            (
                Fault::Message { kind: "write".to_owned(), nth: 2, client: None, effect: PacketFault::Lose },
                "lose the 2nd write message",
            ),
        ] {
            assert_eq!(what(&fault), expected);
        }
    }
}
