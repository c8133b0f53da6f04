//! Finds the effects of a run: the steps that have changed the outcome for good.

use super::items::{LINES, call_item, is_made};
use super::roles::Roles;
use crate::record::{Happening, RunRecord, Step};
use fencepost_findings::facts::{Item, ItemKind, Role};
use fencepost_wire::{Fact, StatementKind, shape};
use std::collections::{BTreeMap, BTreeSet};

/// A commit that wrote something, a write to a Redis key, a call, a message, or a line of `--effect`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effect {
    /// The index of the event in the record.
    pub index: usize,
    pub attempt: usize,
    /// The names of the statements that wrote.
    pub statements: BTreeSet<String>,
    pub items: BTreeSet<Item>,
}

impl Effect {
    fn add(&mut self, step: &Step, item: Item) {
        self.statements.insert(step.statement.name.clone());
        self.items.insert(item);
    }
}

/// The effects of all attempts, in their order.
pub fn of(run: &RunRecord, roles: &Roles) -> Vec<Effect> {
    let (mut effects, mut open) = (Vec::<Effect>::new(), BTreeMap::<(usize, usize), Effect>::new());
    for (index, event) in run.events.iter().enumerate() {
        let (attempt, mut effect) = (event.attempt, Effect::default());
        if let Happening::Printed { .. } = event.what {
            (effect.statements, effect.items) =
                (["print".to_owned()].into(), [ItemKind::Lines.named(LINES)].into());
        }
        if let Some(step) = event.step() {
            let keys = step
                .keys
                .iter()
                .filter(|key| key.is_written)
                .map(|key| ItemKind::Keys.named(shape(&key.name)));
            keys.filter(|item| roles.of(item).0 != Role::Lock).for_each(|item| effect.add(step, item));
            let transaction = (attempt, step.connection);
            if step.statement.kind == StatementKind::Rollback {
                // After a rollback to a savepoint, the commit lists what the database says has changed.
                open.remove(&transaction);
            }
            for fact in &step.facts {
                match fact {
                    Fact::Wrote { object, .. } => {
                        let item = ItemKind::Table.named(object);
                        // The number of heartbeats depends on the time, and says nothing about the work.
                        let is_heartbeat = roles.renews(step, object)
                            && effects.iter().any(|it| it.attempt == attempt && it.items.contains(&item));
                        if !is_heartbeat {
                            open.entry(transaction).or_default().add(step, item);
                        }
                    }
                    Fact::Committed => {
                        let committed = open.remove(&transaction).unwrap_or_default();
                        effect.statements.extend(committed.statements);
                        effect.items.extend(committed.items);
                    }
                    Fact::RolledBack => drop(open.remove(&transaction)),
                    Fact::Called(call) if is_made(call) => effect.add(step, call_item(call)),
                    Fact::Published { channel, .. } => {
                        effect.add(step, ItemKind::Messages.named(shape(channel)))
                    }
                    _ => {}
                }
            }
        }
        effects.extend((!effect.items.is_empty()).then_some(Effect { index, attempt, ..effect }));
    }
    effects
}
