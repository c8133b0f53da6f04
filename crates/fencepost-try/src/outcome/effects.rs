//! Finds the effects of an attempt: the steps that have changed the outcome for good.

use super::locks::KnownLocks;
use super::parts;
use crate::record::{Happening, KeyUse, KeyValue, RunRecord};
use fencepost_wire::{Fact, StatementKind, shape};
use std::collections::{BTreeMap, BTreeSet};

/// A commit that wrote something, a write to a Redis key, a call to the outside, or a line of `--effect`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effect {
    /// The index of the event in the record.
    pub index: usize,
    /// The names of the statements that wrote.
    pub statements: BTreeSet<String>,
    /// The names of the parts of the outcome that they wrote.
    pub parts: BTreeSet<String>,
}

/// The effects of an attempt, in their order.
pub fn of(run: &RunRecord, attempt: usize, locks: &KnownLocks) -> Vec<Effect> {
    let (mut effects, mut open) = (Vec::<Effect>::new(), BTreeMap::<usize, Effect>::new());
    for (index, event) in run.events.iter().enumerate().filter(|(_, event)| event.attempt == attempt) {
        let single =
            |statement: &str, parts| Effect { index, statements: [statement.to_owned()].into(), parts };
        let step = match &event.what {
            Happening::Step(step) => step,
            Happening::Printed { .. } => {
                effects.push(single("print", [parts::LINES.to_owned()].into()));
                continue;
            }
            _ => continue,
        };
        let name = &step.statement.name;
        let keys: BTreeSet<_> =
            step.keys.iter().filter(|key| is_data_write(key, locks)).map(|key| shape(&key.name)).collect();
        effects.extend((!keys.is_empty()).then(|| single(name, keys)));
        if step.statement.kind == StatementKind::Rollback {
            // After a rollback to a savepoint, the commit lists what the database says has changed.
            open.remove(&step.connection);
        }
        for fact in &step.facts {
            match fact {
                // The number of heartbeats depends on the time, and says nothing about the work.
                Fact::Wrote { object, .. }
                    if locks.renews(step, object) && effects.iter().any(|it| it.parts.contains(object)) => {}
                Fact::Wrote { object, .. } => {
                    let effect = open.entry(step.connection).or_default();
                    effect.statements.insert(name.clone());
                    effect.parts.insert(object.clone());
                }
                Fact::Committed => {
                    effects.extend(open.remove(&step.connection).map(|it| Effect { index, ..it }))
                }
                Fact::RolledBack => drop(open.remove(&step.connection)),
                Fact::Called(call) => effects.push(single(name, [parts::call_name(call)].into())),
                _ => {}
            }
        }
    }
    effects
}

fn is_data_write(key: &KeyUse, locks: &KnownLocks) -> bool {
    let lasts = |value: &Option<KeyValue>| {
        value.as_ref().is_some_and(|it| it.expires.is_none() || locks.counts_expiring)
    };
    key.is_written && (lasts(&key.before) || lasts(&key.after)) && !locks.is_key(&key.name)
}
