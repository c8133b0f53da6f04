//! A run as a list of steps on one lane for each machine. The stepper and the diagram of messages draw it.

mod bands;
mod excerpt;
mod lanes;
mod leaders;
#[cfg(test)]
mod tests;
mod words;

pub(super) use bands::{Band, BandKind};
pub(crate) use excerpt::StepLimits;
pub(super) use lanes::MachineLanes;

use super::focus::Focus;
use super::mark::LONG_DELAY;
use super::recorded_run::RecordedRun;
use crate::sentence;
use fencepost_model::{Event, EventKind, Instant, ProcessId, Span, TraceEvent, Violation};
use serde::Serialize;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A longer log line is cut after this many characters.
const MAX_LINE: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum StepKind {
    /// A message arrives.
    Message,
    /// A message leaves, and will take long.
    Late,
    /// A message leaves, and does not arrive before the run ends.
    Lost,
    Log,
    /// A routine event, such as a call or a renewal.
    Detail,
    /// Stands for minor steps that were left out.
    Gap,
    Event,
    /// An operation at the resource.
    Access,
    Fault,
    Violation,
}

#[derive(Clone, Debug)]
pub(super) struct Step {
    /// The index of the last event that has happened at this step.
    pub event: usize,
    pub at: Instant,
    pub kind: StepKind,
    /// The place of the step, or the sender of a message; `None` if it concerns several machines.
    pub process: Option<ProcessId>,
    /// A sentence, a log line or the label of a message.
    pub text: Cow<'static, str>,
    /// The receiver of a message, and the time that the message takes.
    pub flight: Option<(ProcessId, Span)>,
    /// Whether the worst violation rests on this step, or is this step.
    pub is_proof: bool,
}

impl Step {
    fn new(event: usize, at: Instant, kind: StepKind, text: impl Into<Cow<'static, str>>) -> Step {
        Step { event, at, kind, process: None, text: text.into(), flight: None, is_proof: false }
    }

    fn is_main(&self) -> bool {
        self.is_proof
            || matches!(self.kind, StepKind::Event | StepKind::Access | StepKind::Fault | StepKind::Violation)
    }
}

pub(super) struct RunSteps {
    pub steps: Vec<Step>,
    /// The number of steps of the whole run.
    pub total: usize,
    pub left_out: usize,
    pub lanes: MachineLanes,
    /// The bands that last for at least one step. Their limits are indexes into `steps`.
    pub bands: Vec<Band>,
}

impl RunSteps {
    pub fn of(run: &RecordedRun<'_>, limits: StepLimits) -> RunSteps {
        let focus = Focus::of(run, lanes::MAX_CLIENTS);
        let mut all = steps_of_events(run, &focus);
        let worst = run.main_violation().map(|(_, violation)| violation);
        for (property, violation) in run.violations() {
            let is_proof = worst.is_some_and(|worst| std::ptr::eq(worst, violation));
            let step = Step { is_proof, ..violation_step(run, property, violation) };
            // The worst of the violations of one event comes first, directly after its cause.
            let place = all.partition_point(|it| {
                (it.event, it.at, is_proof && it.kind == step.kind) <= (step.event, step.at, false)
            });
            all.insert(place, step);
        }
        let total = all.len();
        let steps = excerpt::excerpt(all, limits);
        let left_out = total - steps.iter().filter(|step| step.kind != StepKind::Gap).count();
        let lanes = MachineLanes::of(run.roster, &focus.owners, &steps);
        let mut shown = RunSteps { steps, total, left_out, lanes, bands: Vec::new() };
        let in_steps =
            |band: Band| Band { from: shown.step_of(band.from), until: shown.step_of(band.until), ..band };
        let bands = bands::bands(run, &focus.timeline).into_iter().map(in_steps);
        shown.bands = bands.filter(|it| it.from < it.until && shown.lanes.has_own(it.process)).collect();
        shown
    }

    /// The index of the first step at which the event with this index has happened.
    pub fn step_of(&self, event: usize) -> usize {
        self.steps.partition_point(|step| step.event < event)
    }
}

fn steps_of_events(run: &RecordedRun<'_>, focus: &Focus) -> Vec<Step> {
    let mut arrivals = arrivals(run.history);
    let step = |(index, event): (usize, &Event)| match &event.kind {
        EventKind::Trace(trace) => trace_step(run, (index, event.at), trace, &mut arrivals),
        _ => {
            let (kind, process, text) = words::describe(run, focus, event)?;
            let is_proof = focus.proof.contains(event);
            let kind = if kind == StepKind::Event && !is_proof && !focus.follows(event) {
                StepKind::Detail
            } else {
                kind
            };
            Some(Step { process, is_proof, ..Step::new(index, event.at, kind, text) })
        }
    };
    run.history.iter().enumerate().filter_map(step).collect()
}

/// The times at which messages arrive, latest first, by sender, receiver, label and time of sending.
type Arrivals = BTreeMap<(Instant, ProcessId, ProcessId, &'static str), Vec<Instant>>;

fn arrivals(history: &[Event]) -> Arrivals {
    let mut arrivals = Arrivals::new();
    for event in history.iter().rev() {
        if let EventKind::Trace(TraceEvent::Delivered { source, target, label, sent }) = event.kind {
            arrivals.entry((sent, source, target, label)).or_default().push(event.at);
        }
    }
    arrivals
}

/// A message has a step when it arrives. It has one when it leaves only if it will be late or never arrive.
fn trace_step(
    run: &RecordedRun<'_>,
    (index, at): (usize, Instant),
    trace: &TraceEvent,
    arrivals: &mut Arrivals,
) -> Option<Step> {
    let contents = |index: usize, label: &'static str, has_arrived: bool| match run
        .history
        .get(index)
        .map(|it| &it.kind)
    {
        Some(EventKind::Trace(TraceEvent::Command { kind, text, took, .. }))
            if took.is_some() == has_arrived =>
        {
            if text.is_empty() {
                Cow::from(*kind)
            } else {
                text.to_string().into()
            }
        }
        _ => label.into(),
    };
    let (kind, process, text, flight): (_, _, Cow<'static, str>, _) = match *trace {
        TraceEvent::Delivered { source, target, label, sent } => {
            (StepKind::Message, source, contents(index + 1, label, true), Some((target, at.since(sent))))
        }
        TraceEvent::Sent { source, target, label } => {
            let arrival = arrivals.get_mut(&(at, source, target, label)).and_then(Vec::pop);
            let label = contents(index.wrapping_sub(1), label, false);
            match arrival.map(|arrival| arrival.since(at)) {
                None => (StepKind::Lost, source, label, Some((target, Span::ZERO))),
                Some(took) if took > LONG_DELAY => (StepKind::Late, source, label, Some((target, took))),
                Some(_) => return None,
            }
        }
        TraceEvent::HeldUp { .. } | TraceEvent::Command { .. } => return None,
        TraceEvent::File { process, ref what } => (
            StepKind::Event,
            process,
            format!("{} {}", run.roster.process(process), crate::width::one_line(what)).into(),
            None,
        ),
        TraceEvent::LeadsAtFirst { process } => (StepKind::Event, process, "leads at the start".into(), None),
        TraceEvent::Broken { at: process, peer, how } => {
            let [name, peer] = [process, peer].map(|it| run.roster.process(it));
            (StepKind::Detail, process, format!("{name} loses its connection to {peer}: {how}").into(), None)
        }
        TraceEvent::Printed { process, ref line } => {
            let end = line.char_indices().nth(MAX_LINE).map(|(end, _)| end);
            let line = end.map_or_else(|| line.to_string(), |end| format!("{}…", &line[..end]));
            (StepKind::Log, process, line.into(), None)
        }
    };
    Some(Step { process: Some(process), flight, ..Step::new(index, at, kind, text) })
}

/// Places a violation after the event that showed it. An exceeded time limit may be earlier than that event.
fn violation_step(run: &RecordedRun<'_>, property: &str, violation: &Violation) -> Step {
    let by_number = run.history.partition_point(|event| event.n <= violation.event);
    let happened = by_number.min(run.history.partition_point(|event| event.at <= violation.at));
    let at = run.history.get(happened).map_or(violation.at, |next| violation.at.min(next.at));
    let text = format!("{property}: {}", sentence::violation(property, violation, run.roster));
    Step::new(happened.saturating_sub(1), at, StepKind::Violation, text.replace('`', ""))
}
