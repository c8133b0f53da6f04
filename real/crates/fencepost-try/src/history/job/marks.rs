//! Classifies the events of a worker: the marks that it leaves, and the effects among them.

use crate::history::items::{LINES, call_item, is_made};
use crate::record::{Happening, RunEvent, Step};
use fencepost_model::Instant;
use fencepost_wire::{Fact, Statement, StatementKind, Verb, shape};
use std::collections::{BTreeMap, BTreeSet};

/// Something that cannot be taken back: a line of `--effect`, a call to the outside, or a row that a tick adds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effect {
    /// The index of the event.
    pub index: usize,
    pub attempt: usize,
    pub at: Instant,
    /// The name of the call or the table, or [`LINES`].
    pub kind: String,
    /// The job or tick that a line names; `None` if it names none.
    pub job: Option<String>,
}

/// Whether a step changed data, took a lock or called the outside.
pub fn is_change(step: &Step) -> bool {
    let changes = |fact: &Fact| {
        matches!(fact, Fact::Wrote { .. } | Fact::Called(_) | Fact::Granted { is_row: false, .. })
    };
    step.keys.iter().any(|key| key.is_written) || step.facts.iter().any(changes)
}

/// The name of a change or a printed line without its values; `None` for other events. A poll that finds nothing
/// leaves no mark, so the mark of the same statement shows that it has found a job.
pub fn mark(event: &RunEvent) -> Option<String> {
    match &event.what {
        Happening::Step(step) if is_change(step) => Some(match step.statement.kind {
            StatementKind::Commit => {
                [&step.statement.name].into_iter().chain(&step.statement.objects).cloned().collect()
            }
            _ => step.statement.name.clone(),
        }),
        Happening::Printed { .. } => Some(LINES.to_owned()),
        Happening::Logged { line } => Some(format!("prints {}", shape(line))),
        _ => None,
    }
}

/// The calls of stored functions in the open transaction of each connection. Their writes show only at the commit.
#[derive(Default)]
pub struct OpenCalls(BTreeMap<usize, Vec<Statement>>);

impl OpenCalls {
    /// Takes the next step of a copy. A commit that has written gets the names of its calls as its objects.
    pub fn follow(&mut self, step: &mut Step) {
        if !step.facts.iter().any(|fact| matches!(fact, Fact::Committed | Fact::RolledBack)) {
            if step.is_function_call() {
                self.0.entry(step.connection).or_default().push(step.statement.clone());
            }
        } else if let Some(calls) = self.0.remove(&step.connection)
            && step.statement.kind == StatementKind::Commit
            && is_change(step)
        {
            step.statement.text += &format!(" of: {}", calls[0].text);
            step.statement.objects = calls.into_iter().map(|call| call.name).collect();
        }
    }
}

/// The tables and keys that a step wrote, by their shape.
pub fn written(step: &Step) -> impl Iterator<Item = String> {
    let keys = step.keys.iter().filter(|key| key.is_written).map(|key| shape(&key.name));
    keys.chain(step.facts.iter().filter_map(|fact| match fact {
        Fact::Wrote { object, .. } => Some(object.clone()),
        _ => None,
    }))
}

/// Whether a statement adds to its table or key each time that it succeeds.
pub fn is_addition(step: &Step) -> bool {
    step.statement.verb == Verb::Add
}

/// Whether an event is of a kind that can be an effect.
pub fn may_be_effect(event: &RunEvent) -> bool {
    let is_lasting = |step: &Step| is_change(step) && (step.server.is_none() || is_addition(step));
    matches!(event.what, Happening::Printed { .. }) || event.step().is_some_and(is_lasting)
}

/// The effects among these events. Additions count only if they go to one of the tables or keys in `growing`.
/// The same call with the same idempotency key is one call.
pub fn effects(events: &[RunEvent], growing: &BTreeSet<String>) -> Vec<Effect> {
    let (mut effects, mut keys) = (Vec::new(), BTreeSet::new());
    for (index, event) in events.iter().enumerate() {
        let effect = |kind, job| Effect { index, attempt: event.attempt, at: event.at, kind, job };
        match &event.what {
            Happening::Printed { job, .. } => effects.push(effect(LINES.to_owned(), job.clone())),
            Happening::Step(step) => {
                for fact in &step.facts {
                    if let Fact::Called(call) = fact
                        && is_made(call)
                        && call.key.as_ref().is_none_or(|key| keys.insert((call_item(call).name, key)))
                    {
                        effects.push(effect(call_item(call).name, None));
                    }
                }
                let added = written(step).filter(|object| growing.contains(object) && is_addition(step));
                effects.extend(added.map(|object| effect(object, None)));
            }
            _ => {}
        }
    }
    effects
}

/// The text of a statement or a line. Of a line, the time and the level that a logger puts in front are left out.
pub fn quote(event: &RunEvent) -> String {
    match &event.what {
        Happening::Printed { line, .. } | Happening::Logged { line } => {
            line.rsplit_once("] ").filter(|it| it.1.len() > 5).map_or(line.as_str(), |it| it.1).to_owned()
        }
        Happening::Step(step) => step.statement.text.clone(),
        _ => String::new(),
    }
}
