//! Collects the symptoms of all runs by their cause, and decides which of them fail the test.

use super::cause::{Cause, Explanation, explain};
use super::judge::Symptom;
use super::plan::{Need, need};
use super::reference::Reference;
use crate::footprint::Touched;
use crate::names::Note;
use crate::record::RunRecord;
use crate::schedule::{Schedule, Variant};
use fencepost_model::Span;
use std::collections::{BTreeMap, BTreeSet};

/// The findings that a team has decided on.
#[derive(Clone, Debug, Default)]
pub struct Policy {
    /// The names of damage that does not fail the test. A cause alone stands for all its findings.
    pub accepted: Vec<String>,
    /// The names of notes that fail the test.
    pub forbidden: Vec<String>,
    /// Pauses shorter than this must do no damage, and longer ones may; `None` if nothing is stated.
    pub floor: Option<Span>,
}

/// A symptom with the run that shows it best.
#[derive(Clone, Debug)]
pub struct OutcomeFinding {
    /// The cause and the thing that was damaged, such as `no-lock:orders`. It contains no statement, so it
    /// survives unrelated changes of the program.
    pub name: String,
    pub symptom: Symptom,
    /// `None` for a note.
    pub explanation: Option<Explanation>,
    pub run: RunRecord,
    /// The schedules of all runs with this finding.
    pub schedules: Vec<Schedule>,
    /// The longest delay that does no damage at any place; `None` if that is not known.
    pub margin: Option<Span>,
    /// The shortest delay that did damage; `None` if no lease ran out, and no waiter gave up.
    pub shortest_delay: Option<Span>,
    /// Whether each of the runs had such a delay.
    pub needs_delay: bool,
}

/// Everything that a search has found out so far.
#[derive(Debug, Default)]
pub struct Findings {
    pub reference: Reference,
    pub policy: Policy,
    by_name: BTreeMap<String, OutcomeFinding>,
    /// Sentences about things that keep the result from being `ok`.
    pub unclear: BTreeSet<String>,
    /// The schedules that were run and judged.
    pub tried: Vec<Schedule>,
    /// The number of schedules that are planned, including those that were tried.
    pub planned: usize,
    /// The number of runs that did not get to their place.
    pub missed: usize,
    /// Whether each run starts the services anew, because they remember earlier runs.
    pub is_cold: bool,
    pub touched: Touched,
    /// The run that `--replay` has named; `None` in a search.
    pub replayed: Option<RunRecord>,
}

impl OutcomeFinding {
    pub fn new(run: &RunRecord, symptom: &Symptom, reference: &Reference) -> OutcomeFinding {
        let explanation = symptom.is_damage().then(|| explain(run, symptom, reference));
        let (note, subject) = name_of(run, symptom);
        let cause = explanation.as_ref().map(|it| it.cause);
        let margin = explanation.as_ref().and_then(|it| it.margin);
        let is_late_release = cause.is_some()
            && run.schedule.overlap().is_some_and(|it| matches!(it.variant, Variant::Third(_)));
        let needs_delay = cause == Some(Cause::LeaseRanOut) || margin.is_some() || is_late_release;
        OutcomeFinding {
            name: format!("{}:{subject}", cause.map_or(note.map_or("", Note::word), Cause::name)),
            symptom: symptom.clone(),
            margin,
            shortest_delay: run.delay().map(|(_, length)| length).filter(|_| needs_delay),
            needs_delay,
            explanation,
            run: run.clone(),
            schedules: vec![run.schedule.clone()],
        }
    }

    pub fn cause(&self) -> Option<Cause> {
        self.explanation.as_ref().map(|it| it.cause)
    }

    /// The cause, or the kind of a note.
    pub fn group(&self) -> &str {
        self.name.split(':').next().unwrap_or_default()
    }

    /// The bad luck that the finding needs. A hold that outlasts a lease is more than an order.
    pub fn need(&self) -> Need {
        let least =
            if self.needs_delay && self.margin > Some(Span::ZERO) { Need::Hiccup } else { Need::Nothing };
        need(&self.run.schedule).max(least)
    }

    fn is_named_in(&self, names: &[String]) -> bool {
        is_named_in(&self.name, names)
    }
}

/// Whether one of these names is that of a finding, or its part before the colon.
pub(crate) fn is_named_in(finding: &str, names: &[String]) -> bool {
    names.iter().any(|name| name == finding || finding.split(':').next() == Some(name))
}

/// The note for a symptom, which is `None` for damage, and the thing that it concerns.
fn name_of(run: &RunRecord, symptom: &Symptom) -> (Option<Note>, String) {
    let lock = |name: &str| fencepost_wire::shape(name);
    match symptom {
        Symptom::CheckFailed(_) => (None, "check".to_owned()),
        Symptom::WrongData(difference) | Symptom::RepeatedCall(difference) => (None, difference.name.clone()),
        Symptom::RepeatedJob(_) => (None, super::parts::LINES.to_owned()),
        Symptom::Failed { .. } => (None, "failure".to_owned()),
        Symptom::Hung(_) => (None, "hang".to_owned()),
        Symptom::Stuck(name) | Symptom::DroppedLock(name) => (None, lock(name)),
        Symptom::OtherAnswers => {
            let mut labels: Vec<String> = run.attempts.iter().map(|attempt| attempt.label()).collect();
            labels.sort();
            (Some(Note::OtherAnswers), labels.join("+"))
        }
        Symptom::MixedOrders(names) => (Some(Note::MixedOrders), names.join("+")),
        Symptom::SideWrite(name) => (Some(Note::SideWrite), name.clone()),
        Symptom::DroppedWrite(name) => (Some(Note::DroppedWrite), name.clone()),
        Symptom::StaleKeys(name) => (Some(Note::StaleKey), name.clone()),
        Symptom::RemovedForeignLock(name) => (Some(Note::RemovedLock), lock(name)),
        Symptom::RepeatedWrite => (Some(Note::RepeatedWrite), "lost-reply".to_owned()),
        Symptom::HungAfterFault => (Some(Note::NoAnswer), "after-fault".to_owned()),
    }
}

impl Policy {
    /// Whether the finding fails the test.
    pub fn fails(&self, finding: &OutcomeFinding) -> bool {
        match (finding.cause(), self.floor) {
            (None, _) => finding.is_named_in(&self.forbidden),
            (Some(_), Some(floor)) if finding.needs_delay => {
                finding.margin.is_none_or(|margin| margin < floor)
            }
            (Some(_), _) => !finding.is_named_in(&self.accepted),
        }
    }
}

impl Findings {
    pub fn new(reference: Reference, policy: Policy) -> Findings {
        Findings { reference, policy, ..Findings::default() }
    }

    pub fn add(&mut self, mut finding: OutcomeFinding) {
        // If no order does this damage, a lock in the store has prevented it until the fault.
        let needs_fault = finding.run.schedule.fault().is_some() && !self.by_name.contains_key(&finding.name);
        if finding.cause() == Some(Cause::NoLock) && needs_fault && super::stores::is_used(&finding.run) {
            finding.name = finding.name.replacen(Cause::NoLock.name(), Cause::LockLost.name(), 1);
            finding.explanation = Some(Cause::LockLost.at(None));
        }
        let Some(known) = self.by_name.get_mut(&finding.name) else {
            self.by_name.insert(finding.name.clone(), finding);
            return;
        };
        known.schedules.extend(finding.schedules);
        known.needs_delay &= finding.needs_delay;
        known.margin = known.margin.into_iter().chain(finding.margin).min();
        known.shortest_delay = known.shortest_delay.into_iter().chain(finding.shortest_delay).min();
    }

    pub fn get_mut(&mut self, name: &str) -> Option<&mut OutcomeFinding> {
        self.by_name.get_mut(name)
    }

    /// All findings: those that fail the test first, then other damage, each by the bad luck that it needs.
    pub fn sorted(&self) -> Vec<&OutcomeFinding> {
        let mut all: Vec<&OutcomeFinding> = self.by_name.values().collect();
        let position =
            |finding: &OutcomeFinding| self.tried.iter().position(|it| *it == finding.schedules[0]);
        all.sort_by_cached_key(|it| (!self.policy.fails(it), it.cause().is_none(), it.need(), position(it)));
        all
    }

    /// Whether a finding with the same cause and the same consequence for the test is known.
    pub fn has_like(&self, finding: &OutcomeFinding) -> bool {
        let is_like = |it: &OutcomeFinding| {
            it.group() == finding.group() && (self.policy.fails(it) || !self.policy.fails(finding))
        };
        self.by_name.values().any(is_like)
    }

    /// Whether a finding fails the test, and no later run can show one that needs less.
    pub fn has_leading_finding(&self) -> bool {
        let reached = self.tried.last().map_or(Need::Nothing, need);
        self.sorted().first().is_some_and(|finding| self.policy.fails(finding) && finding.need() <= reached)
    }

    pub fn has_damage(&self) -> bool {
        self.by_name.values().any(|finding| finding.cause().is_some())
    }

    /// The accepted names that no finding has.
    pub fn unused_names(&self) -> Vec<&String> {
        let is_used =
            |name: &String| self.by_name.values().any(|it| it.is_named_in(std::slice::from_ref(name)));
        self.policy.accepted.iter().filter(|name| !is_used(name)).collect()
    }

    pub fn is_complete(&self) -> bool {
        self.tried.len() + self.missed >= self.planned
    }
}
