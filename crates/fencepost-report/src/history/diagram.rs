//! Draws timelines of who held the lock in a recorded history's counter-examples, as `fencepost replay` does.

use super::{Checked, story};
use crate::HistoryDiagram;
use crate::formatting::distinct;
use fencepost_history::{
    Action, CitedEvent, CounterExample, HistoryOwnerId, HistoryVerdict, Phase, PropertyVerdict, ViolationKind,
};
use fencepost_model::{
    Access, BeliefEnd, ClientEvent, Event, EventKind, Evidence, Instant, Judgement, LockId, Mode, NodeId,
    OpTag, OwnerId, ProcessId, ProcessRole, PropertyReport, ResourceEvent, Roster, Site, Slot, Standing,
    TenureEvent, TenureId, Token, Verdict, Violation,
};

const LOCK: LockId = LockId(0);
const SERVICE: NodeId = ProcessId(0);

/// A counter-example from a recorded history, converted to simulator events so that it can be drawn.
struct ConvertedRun {
    roster: Roster,
    judgement: Judgement,
    history: Vec<Event>,
    positions: Vec<String>,
}

impl ConvertedRun {
    fn diagram(&self) -> HistoryDiagram<'_> {
        let ConvertedRun { roster, judgement, history, positions } = self;
        HistoryDiagram { title: "", subtitle: "", roster, judgement, history, positions, captions: &[] }
    }
}

/// Draws a counter-example as text. `None` if it is not about who held the lock.
pub(super) fn lanes(checked: &Checked, row: &PropertyVerdict, width: usize) -> Option<String> {
    Some(convert_example(checked, row)?.diagram().lanes(width))
}

/// Draws an SVG timeline of the first counter-example that is about who held the lock, preferring violations
/// to unclear results. `None` if there is no such counter-example.
pub fn svg(checked: &Checked) -> Option<String> {
    let rows = &checked.report.rows;
    let broken = rows.iter().filter(|row| matches!(row.opinion, HistoryVerdict::Violated(_)));
    let unclear = rows.iter().filter(|row| matches!(row.opinion, HistoryVerdict::Unclear(_)));
    let (row, run) = broken.chain(unclear).find_map(|row| Some((row, convert_example(checked, row)?)))?;
    let captions = [format!("{} {}: {}", row.property, story::word(&row.opinion), story::why(checked, row))];
    let title = &checked.title();
    let subtitle = format!("model {}", checked.rules.model);
    Some(HistoryDiagram { title, subtitle: &subtitle, captions: &captions, ..run.diagram() }.svg("lanes"))
}

fn convert_example(checked: &Checked, row: &PropertyVerdict) -> Option<ConvertedRun> {
    let example = row.opinion.example()?;
    let is_relevant = matches!(
        example.story,
        ViolationKind::Overlap { .. }
            | ViolationKind::TakenAgain
            | ViolationKind::TooMany { .. }
            | ViolationKind::TokenNotLarger { .. }
            | ViolationKind::TwoTokens
            | ViolationKind::StaleWrite
    );
    is_relevant.then_some(())?;
    let owners = distinct(example.events.iter().map(|event| event.who));
    let tenures = tenures(example, &owners);
    let positions = example.events.iter().map(|event| checked.position(event.stamp.line)).collect();
    let convert = |(n, (event, tenure)): (u64, (&CitedEvent, &TenureId))| {
        Some(Event { n, at: time_of(example, n as usize), kind: event_kind(event, *tenure, &owners)? })
    };
    let history = (0..).zip(example.events.iter().zip(&tenures)).map(convert).collect::<Option<_>>()?;
    let violated = matches!(row.opinion, HistoryVerdict::Violated(_));
    let violations = violated.then(|| violation(example, &tenures, &owners)).flatten();
    let verdict = violations.map_or(Verdict::Holds, |violation| Verdict::Violated(vec![violation]));
    let properties = vec![PropertyReport { property: row.property, verdict }];
    let judgement = Judgement { properties, ..Judgement::default() };
    Some(ConvertedRun { roster: roster(checked, example, &owners), judgement, history, positions })
}

/// The time since the first event. If the history has no times, events are one second apart.
fn time_of(example: &CounterExample, index: usize) -> Instant {
    let times: Option<Vec<i64>> = example.events.iter().map(|event| event.stamp.at).collect();
    let since = times.and_then(|times| {
        let first = times.iter().min()?;
        u64::try_from(times[index].checked_sub(*first)?).ok()
    });
    Instant(since.unwrap_or(index as u64 * 1_000_000_000))
}

/// Assigns a tenure to each event of a counter-example. Every acquire or grant begins a new tenure. For a
/// stale write, tenures are numbered in reverse, because the last event belongs to the older holder.
fn tenures(example: &CounterExample, owners: &[HistoryOwnerId]) -> Vec<TenureId> {
    let is_stale_write = matches!(example.story, ViolationKind::StaleWrite);
    let mut now: Vec<Option<TenureId>> = vec![None; owners.len()];
    let mut count = 0;
    let mut new = || {
        count += 1;
        TenureId(if is_stale_write { 3_u32.saturating_sub(count) } else { count })
    };
    let each = example.events.iter().map(|event| {
        let whose = &mut now[owner_index(event.who, owners)];
        if begins_tenure(event) || whose.is_none() {
            *whose = Some(new());
        }
        whose.unwrap_or_default()
    });
    each.collect()
}

fn begins_tenure(event: &CitedEvent) -> bool {
    let grants = matches!(event.action, Action::Granted | Action::GrantedShared);
    grants || event.action.is_acquire() && event.phase == Phase::Ok
}

fn owner_index(who: HistoryOwnerId, owners: &[HistoryOwnerId]) -> usize {
    owners.iter().position(|known| *known == who).unwrap_or(0)
}

fn tag(event: &CitedEvent, tenure: TenureId, owners: &[HistoryOwnerId]) -> OpTag {
    let owner = OwnerId(owner_index(event.who, owners) as u32);
    OpTag { owner, incarnation: 1, attempt: tenure.0, op: tenure.0 }
}

/// Converts a history event to a simulator event. `None` if there is no equivalent.
fn event_kind(event: &CitedEvent, tenure: TenureId, owners: &[HistoryOwnerId]) -> Option<EventKind> {
    let (tag, token) = (tag(event, tenure, owners), event.token.map(Token));
    let shared = matches!(event.action, Action::AcquireShared | Action::GrantedShared);
    let mode = if shared { Mode::Shared } else { Mode::Exclusive };
    let (lock, slot) = (LOCK, Slot(0));
    let ended = |why| EventKind::Client(ClientEvent::BeliefEnded { tenure, why });
    Some(match (event.action, event.phase) {
        (Action::Acquire | Action::AcquireShared, Phase::Ok) => {
            let deadline = None;
            EventKind::Client(ClientEvent::BeliefStarted { tenure, tag, lock, slot, mode, deadline, token })
        }
        (Action::Release, Phase::Invoke | Phase::Ok) => ended(BeliefEnd::Released),
        (Action::Lost, _) => ended(BeliefEnd::Lost),
        (Action::Granted | Action::GrantedShared, _) => {
            let (node, promised) = (SERVICE, None);
            EventKind::Tenure(TenureEvent::Granted { tenure, node, tag, lock, slot, mode, promised, token })
        }
        (Action::Ended, _) => EventKind::Tenure(TenureEvent::PromiseEnded { tenure, node: SERVICE }),
        (Action::GuardedRead | Action::GuardedWrite | Action::Charge, phase) => {
            let access = match event.action {
                Action::GuardedRead => Access::Read { version: 0 },
                Action::Charge => Access::Charge { job: 0, number: 0 },
                _ => Access::Write { parent: 0, version: 0 },
            };
            let (sequence, accepted, sent) = (1, phase == Phase::Ok, Instant::START);
            let decided =
                ResourceEvent::Decided { tag, tenure, lock, access, token, sequence, accepted, sent };
            EventKind::Resource(decided)
        }
        _ => return None,
    })
}

/// Builds the violation to mark in the diagram. It is placed at the last grant or stale write.
fn violation(example: &CounterExample, tenures: &[TenureId], owners: &[HistoryOwnerId]) -> Option<Violation> {
    let changes = |action| matches!(action, Action::GuardedWrite | Action::Charge);
    let is_stale_write = matches!(example.story, ViolationKind::StaleWrite);
    let is_relevant = |event: &CitedEvent| begins_tenure(event) || is_stale_write && changes(event.action);
    let index = example.events.iter().rposition(is_relevant)?;
    let (first, last) = (example.events.first()?, &example.events[index]);
    let (first_tenure, last_tenure) = (tenures[0], tenures[index]);
    let owner = |event: &CitedEvent| tag(event, TenureId(0), owners).owner;
    let evidence = match example.story {
        ViolationKind::StaleWrite => Evidence::Inversion {
            site: if last.action == Action::Charge { Site::Provider } else { Site::Resource },
            lock: LOCK,
            late: tag(last, last_tenure, owners),
            older: last_tenure,
            early: tag(first, first_tenure, owners),
            newer: first_tenure,
            early_at: time_of(example, 0),
        },
        _ => Evidence::Overlap {
            lock: LOCK,
            first: first_tenure,
            first_owner: owner(first),
            second: last_tenure,
            second_owner: owner(last),
            from: time_of(example, index),
            until: None,
        },
    };
    let at = time_of(example, index);
    Some(Violation { at, event: index as u64, evidence, standing: Standing::NotClaimed })
}

fn roster(checked: &Checked, example: &CounterExample, owners: &[HistoryOwnerId]) -> Roster {
    let names: Vec<String> = owners.iter().map(|who| checked.owner(*who)).collect();
    let clients = names.iter().map(|name| (name.as_str(), ProcessRole::Client));
    let has_provider = example.events.iter().any(|event| event.action == Action::Charge);
    let sites = [Site::Resource, Site::Provider].into_iter();
    let sites = sites.filter(|site| site.is_resource() || has_provider);
    let sites = sites.map(|site| (site.name(), ProcessRole::Resource));
    let all: Vec<_> = [("service", ProcessRole::Server)].into_iter().chain(clients).chain(sites).collect();
    Roster::of_processes(&all, &[checked.key(example.key).as_str()])
}
