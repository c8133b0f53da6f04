//! Selects and labels the rows of a picture, one for each event.

use super::PictureOptions;
use crate::formatting::short_name;
use crate::replay::focus::Focus;
use crate::replay::lost_grants::loses_data;
use crate::replay::mark::{LONG_DELAY, Lane, Mark, Marker};
use crate::replay::recorded_run::{RecordedRun, violations_by_event};
use fencepost_model::{
    Access, ClientEvent, Event, EventKind, Evidence, Instant, OwnerId, ResourceEvent, Roster, Span,
    TenureEvent, TenureId, Violation, WorldEvent,
};
use std::mem::discriminant;

#[derive(Clone, Debug)]
pub(super) struct Row {
    pub at: Instant,
    /// The index of this row's event in the run's history. `None` for an extra row that has no event.
    pub event: Option<usize>,
    pub lane: Lane,
    pub text: String,
    /// The response of the resource.
    pub answer: Option<String>,
    /// The tenure of an operation that is sent in this row and arrives much later.
    pub departs: Option<TenureId>,
    /// Short names of the properties violated here.
    pub flags: Vec<&'static str>,
    /// Whether the worst violation rests on the event.
    pub is_proof: bool,
}

/// An operation that took long to reach the resource.
pub(super) struct DelayedOperation {
    pub owner: OwnerId,
    pub tenure: TenureId,
    pub access: Access,
    pub sent: Instant,
}

impl Row {
    fn new(at: Instant, lane: Lane, text: String) -> Row {
        Row { at, event: None, lane, text, answer: None, departs: None, flags: Vec::new(), is_proof: false }
    }

    /// The kind of the event in this row; `None` for a row without an event.
    pub fn kind<'a>(&self, run: &RecordedRun<'a>) -> Option<&'a EventKind> {
        Some(&run.history[self.event?].kind)
    }

    /// The operation that reaches the resource in this row, if it was delayed.
    pub fn delayed_operation(&self, run: &RecordedRun<'_>) -> Option<DelayedOperation> {
        let &EventKind::Resource(ResourceEvent::Decided { tag, tenure, access, sent, .. }) =
            self.kind(run)?
        else {
            return None;
        };
        (self.at.since(sent) > LONG_DELAY).then_some(DelayedOperation {
            owner: tag.owner,
            tenure,
            access,
            sent,
        })
    }

    /// Prefixes the text with the owner's name, for layouts that show it outside the owner's lane.
    pub fn name_owner(&mut self, roster: &Roster, owners: &[OwnerId]) {
        if let Lane::Owner(index) = self.lane {
            self.text = format!("{} {}", roster.owner_label(owners[index]), self.text);
        }
        // To save space, drop the resource's response unless it is a refusal or a part of the proof.
        if let Some(answer) = self.answer.take().filter(|it| self.is_proof || it.ends_with("refused")) {
            self.text += &format!(":{}{answer}", if self.is_proof { '\n' } else { ' ' });
        }
    }
}

/// Returns the rows to draw, and the number of rows that were left out.
pub(super) fn rows(run: &RecordedRun<'_>, focus: &Focus, options: &PictureOptions) -> (Vec<Row>, usize) {
    let mut rows = of_events(run, focus, options.every_event);
    rows.extend(departures(run, focus, &rows));
    rows.extend(time_limit_rows(run, &rows));
    rows.sort_by_key(|row| row.at);
    if options.rows == usize::MAX {
        return (rows, 0);
    }
    let all = rows.len();
    let is_steady = |row: &Row| row.flags.is_empty() && !row.is_proof && extends(run, row);
    let steady: Vec<bool> = rows.iter().map(is_steady).collect();
    let rows = keep(rows, |index| !is_amid_renewals(&steady, index));
    let chosen = choose_by_priority(&ranks(run, &rows), options.rows);
    let rows = keep(rows, |index| chosen[index]);
    let left_out = all - rows.len();
    (rows, left_out)
}

/// A row's priority if not all rows fit, highest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// A violation, or an event that the worst one rests on. It is drawn even if there is no room.
    Essential,
    /// A fault, the start of a belief, or a lock that a server lost.
    Cause,
    /// The end of a fault or of a lease, or a refused operation.
    Ending,
    Routine,
    /// A renewal, a routine event after the last violation, or one that another server has shown already.
    Extra,
}

fn ranks(run: &RecordedRun<'_>, rows: &[Row]) -> Vec<Rank> {
    let is_essential = |row: &Row| row.is_proof || !row.flags.is_empty();
    let last = rows.iter().rposition(is_essential).unwrap_or(rows.len());
    let mut seen = Vec::new();
    let mut is_repeat = |row: &Row| {
        let Some(EventKind::Tenure(event)) = row.kind(run) else { return false };
        let key = (discriminant(event), event.promise().map(|(tenure, _)| tenure), is_loss(event));
        let is_repeat = seen.contains(&key);
        seen.extend((!is_repeat).then_some(key));
        is_repeat
    };
    let of = |(index, row): (usize, &Row)| match (is_repeat(row), rank(run, row)) {
        _ if is_essential(row) => Rank::Essential,
        (_, Rank::Cause) if index < last => Rank::Cause,
        (false, Rank::Cause) => Rank::Routine,
        (false, rank) if index < last || rank == Rank::Ending => rank,
        _ => Rank::Extra,
    };
    rows.iter().enumerate().map(of).collect()
}

fn rank(run: &RecordedRun<'_>, row: &Row) -> Rank {
    match row.kind(run) {
        _ if row.departs.is_some() => Rank::Cause,
        _ if extends(run, row) => Rank::Extra,
        Some(EventKind::World(WorldEvent::CalmTail | WorldEvent::Healed { .. })) => Rank::Routine,
        Some(
            EventKind::World(
                WorldEvent::Resumed { .. } | WorldEvent::Woken { .. } | WorldEvent::Started { .. },
            )
            | EventKind::Tenure(TenureEvent::PromiseEnded { .. })
            | EventKind::Resource(ResourceEvent::Decided { accepted: false, .. }),
        ) => Rank::Ending,
        Some(EventKind::World(_) | EventKind::Client(ClientEvent::BeliefStarted { .. })) => Rank::Cause,
        Some(EventKind::Tenure(event))
            if is_loss(event) || row.event.is_some_and(|index| early_loss(run, index).is_some()) =>
        {
            Rank::Cause
        }
        _ => Rank::Routine,
    }
}

fn is_loss(event: &TenureEvent) -> bool {
    matches!(event, TenureEvent::Gone { reason, .. } if loses_data(*reason))
}

fn extends(run: &RecordedRun<'_>, row: &Row) -> bool {
    matches!(
        row.kind(run),
        Some(
            EventKind::Tenure(TenureEvent::Extended { .. })
                | EventKind::Client(ClientEvent::BeliefExtended { .. })
        )
    )
}

/// Whether this row can be left out because it, the two rows above and the two below are all routine lease
/// renewals.
fn is_amid_renewals(steady: &[bool], index: usize) -> bool {
    const SHOWN: usize = 2;
    let window = index.checked_sub(SHOWN).and_then(|from| steady.get(from..=index + SHOWN));
    window.is_some_and(|window| window.iter().all(|steady| *steady))
}

fn of_events(run: &RecordedRun<'_>, focus: &Focus, every_event: bool) -> Vec<Row> {
    let flags = violations_by_event(run);
    let mut rows = Vec::new();
    Marker { run: *run, focus, every_event, messages: false }.for_each_event(|index, mark, _| {
        let Some(mark) = mark.or_else(|| deadline(run, focus, index, every_event)) else { return };
        let event = &run.history[index];
        let flags = flags.get(&event.n).cloned().unwrap_or_default();
        let remark = mark.remark.map(|remark| format!(", {remark}")).unwrap_or_default();
        let (answer, text) = match mark.answer {
            Some(answer) => (Some(with_token(event, answer) + &remark), mark.text),
            None => (None, mark.text.trim_matches(['─', ' ']).to_owned() + &remark),
        };
        let early = early_loss(run, index).map(|time| format!(", {} too early", time.in_seconds()));
        let mut row = Row {
            event: Some(index),
            answer,
            flags,
            is_proof: focus.proof.contains(event),
            ..Row::new(event.at, mark.lane, text + &early.unwrap_or_default())
        };
        // A delayed operation is described in the resource's lane, where it arrives.
        if let Some(operation) = row.delayed_operation(run)
            && let Some(answer) = row.answer.take()
        {
            row.text += &format!(" of {}: {answer}", run.roster.owner_label(operation.owner));
            row.lane = Lane::Resource;
        }
        rows.push(row);
    });
    rows
}

/// Returns a "deadline passes" label if an owner goes on believing past its deadline at this event, because
/// it is paused or ignores the deadline.
fn deadline(run: &RecordedRun<'_>, focus: &Focus, index: usize, every_event: bool) -> Option<Mark> {
    let EventKind::Client(ClientEvent::DeadlineReached { tenure }) = &run.history[index].kind else {
        return None;
    };
    (every_event || focus.tenures.contains(tenure)).then_some(())?;
    let now = run.history[index].at;
    let belief = focus.timeline.believed_at(index).find(|belief| belief.tenure == *tenure)?;
    let ends_now = belief.until.is_some_and(|until| run.history[until].at == now);
    let lane = focus.lane(belief.owner)?;
    (!ends_now).then(|| Mark::new(lane, "deadline passes"))
}

/// The rest of the lease of a lock that a server dropped at this event; `None` if it dropped none early.
fn early_loss(run: &RecordedRun<'_>, index: usize) -> Option<Span> {
    let event = &run.history[index];
    let EventKind::Tenure(TenureEvent::Gone { tenure, node, .. }) = &event.kind else { return None };
    let end = EventKind::Tenure(TenureEvent::PromiseEnded { tenure: *tenure, node: *node });
    let end = run.history[index..].iter().find(|later| later.kind == end)?.at;
    (end > event.at).then(|| end.since(event.at))
}

fn with_token(event: &Event, answer: String) -> String {
    match &event.kind {
        EventKind::Resource(ResourceEvent::Decided { token: Some(token), .. }) => {
            format!("token {token}: {answer}")
        }
        _ => answer,
    }
}

/// Returns extra rows for the times at which slow operations were sent.
fn departures(run: &RecordedRun<'_>, focus: &Focus, rows: &[Row]) -> Vec<Row> {
    let began = |row: &Row| {
        let DelayedOperation { owner, tenure, access, sent } = row.delayed_operation(run)?;
        let text = format!("sends {} #{}", access.word(), tenure.0);
        Some(Row { departs: Some(tenure), ..Row::new(sent, focus.lane(owner)?, text) })
    };
    rows.iter().filter_map(began).collect()
}

/// Returns extra rows for violations at times without an event, such as an exceeded time limit.
fn time_limit_rows(run: &RecordedRun<'_>, rows: &[Row]) -> Vec<Row> {
    let mut missing: Vec<Row> = Vec::new();
    for report in &run.judgement.properties {
        let Some(violation) = report.verdict.violations().first() else { continue };
        let name = short_name(report.property);
        if rows.iter().any(|row| row.flags.contains(&name)) {
            continue;
        }
        missing.push(Row {
            flags: vec![name],
            ..Row::new(violation.at, Lane::Service, time_limit_text(violation))
        });
    }
    missing
}

fn time_limit_text(violation: &Violation) -> String {
    match &violation.evidence {
        Evidence::DeadHolder { tenure, bound, .. } | Evidence::Orphan { tenure, bound, .. } => {
            format!("still keeps #{} after {}", tenure.0, bound.in_seconds())
        }
        Evidence::NoHandOver { bound, .. }
        | Evidence::Blocked { bound, .. }
        | Evidence::Outage { bound, .. } => {
            format!("still granted nobody after {}", bound.in_seconds())
        }
        Evidence::Cycle { bound, .. } => format!("still a circle after {}", bound.in_seconds()),
        _ => "here".to_owned(),
    }
}

fn keep(rows: Vec<Row>, is_chosen: impl Fn(usize) -> bool) -> Vec<Row> {
    rows.into_iter().enumerate().filter(|(index, _)| is_chosen(*index)).map(|(_, row)| row).collect()
}

/// Chooses all essential rows, and others up to `count` in all: by rank, then by closeness to an essential row.
/// Without essential rows, earlier ones win.
fn choose_by_priority(ranks: &[Rank], count: usize) -> Vec<bool> {
    let essential: Vec<usize> = (0..ranks.len()).filter(|index| ranks[*index] == Rank::Essential).collect();
    let distance = |index: usize| essential.iter().map(|it| it.abs_diff(index)).min().unwrap_or(index);
    let mut by_priority: Vec<usize> = (0..ranks.len()).collect();
    by_priority.sort_by_key(|index| (ranks[*index], distance(*index)));
    let mut chosen = vec![false; ranks.len()];
    by_priority.iter().take(count.max(essential.len())).for_each(|index| chosen[*index] = true);
    chosen
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;
    use fencepost_model::{LockId, PropertyReport, Span};

    #[test]
    fn rows_far_from_what_is_violated_go_first() {
        let mut ranks = [Rank::Routine; 500];
        (ranks[10], ranks[300], ranks[499]) = (Rank::Essential, Rank::Essential, Rank::Cause);
        let chosen = |count| {
            let chosen = choose_by_priority(&ranks, count);
            (0..500).filter(|index| chosen[*index]).collect::<Vec<_>>()
        };
        assert_eq!(chosen(7), [9, 10, 11, 299, 300, 301, 499]);
        assert_eq!(chosen(1), [10, 300]);
    }

    #[test]
    fn only_the_first_and_last_of_many_renewals_are_kept() {
        let steady = [true, true, true, true, true, true, false, true, true];
        let amid: Vec<bool> = (0..steady.len()).map(|index| is_amid_renewals(&steady, index)).collect();
        assert_eq!(amid, [false, false, true, true, false, false, false, false, false]);
    }

    #[test]
    fn an_exceeded_time_limit_without_an_event_gets_a_row() {
        let (since, bound) = (testing::ms(20_000), Span::from_secs(20));
        let evidence = Evidence::NoHandOver { lock: LockId(0), since, bound };
        let mut run = testing::TestRun::default();
        run.judgement.properties = vec![PropertyReport {
            property: "progress",
            verdict: testing::violated(9_999, 61_000, evidence),
        }];
        let run = run.recorded();
        let (rows, _) = rows(&run, &Focus::of(&run, 6), &PictureOptions::default());
        let last = rows.last().expect("there are rows");
        assert_eq!(
            (last.text.as_str(), &last.flags[..]),
            ("still granted nobody after 20.000s", &["progress"][..])
        );
    }
}
