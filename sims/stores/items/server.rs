//! The simulated server of the compare-and-swap store.

use super::port::{Expected, ItemRequest, Swap};
use fencepost_model::{EndReason, Fault, FaultKind, Mono, RowChange, Span, StoreValue};
use fencepost_sim::{DeathCause, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// A key-value server with compare-and-swap. Writes take effect only once they are on disk, so items survive
/// every restart.
#[derive(Clone, Default)]
pub(crate) struct ItemServer {
    items: BTreeMap<Arc<str>, Item>,
    revision: u64,
    /// Writes that wait for the sync that is under way.
    syncing: Vec<(ReplyTo, Arc<str>, Swap)>,
}

#[derive(Clone)]
struct Item {
    value: u64,
    lives: Option<Span>,
    expires: Option<Mono>,
}

/// Schedules an item's expiry for 1 ms after its TTL, and returns that time. `None` if it has no TTL.
fn expiry(world: &mut ServerContext<'_>, lives: Option<Span>) -> Option<Mono> {
    let at = world.mono() + lives? + Span::from_millis(1);
    world.timer(at, 0);
    Some(at)
}

impl ItemServer {
    fn value(&self, key: &str) -> Option<u64> {
        self.items.get(key).map(|item| item.value)
    }

    fn matches(&self, key: &str, expected: Expected) -> bool {
        match expected {
            Expected::Anything => true,
            Expected::Absent => self.value(key).is_none(),
            Expected::Value(value) => self.value(key) == Some(value),
        }
    }

    fn swap(&mut self, world: &mut ServerContext<'_>, from: &ReplyTo, key: &Arc<str>, swap: Swap) {
        let Swap { expected, value, lives } = swap;
        let matches = self.matches(key, expected);
        self.revision += u64::from(matches);
        let change = match value {
            _ if !matches => RowChange::Attempted,
            None => {
                self.items.remove(key);
                RowChange::Removed { reason: EndReason::Deleted }
            }
            Some(value) => {
                let before =
                    self.items.insert(key.clone(), Item { value, lives, expires: expiry(world, lives) });
                // Report the revision as a fencing token only for items with a TTL. Items without one model
                // DynamoDB, which has no revisions.
                let value =
                    lives.map_or(StoreValue::Opaque(value), |_| StoreValue::Integer(self.revision as i64));
                before.map_or(RowChange::Created { value, lives }, |_| RowChange::Changed { value, lives })
            }
        };
        world.on_behalf_of(from);
        world.report_row(key, change);
        world.reply(from, matches.then_some(self.revision));
    }
}

impl Server for ItemServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        // Restart every item's TTL, because a reboot may have reset the monotonic clock.
        for item in self.items.values_mut() {
            item.expires = expiry(world, item.lives);
        }
        if boot == StartKind::Again {
            world.report_up(false);
        }
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let ItemRequest { key, swap } = *body.downcast().expect("clients send an `ItemRequest`");
        match swap {
            None => world.reply(&from, self.value(&key)),
            Some(swap) if world.turns_away(&from, swap.value.is_some() && self.value(&key).is_none()) => {}
            Some(swap) if !self.matches(&key, swap.expected) => self.swap(world, &from, &key, swap),
            Some(swap) => {
                if self.syncing.is_empty() {
                    world.sync(0);
                }
                self.syncing.push((from, key, swap));
            }
        }
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, _ticket: u32) {
        for (from, key, swap) in std::mem::take(&mut self.syncing) {
            self.swap(world, &from, &key, swap);
        }
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, _timer: u32) {
        let now = world.mono();
        self.items.retain(|key, item| {
            let lives = item.expires.is_none_or(|at| now < at);
            if !lives {
                world.report_row(key, RowChange::Removed { reason: EndReason::Expired });
            }
            lives
        });
    }

    fn offers(&self, kind: FaultKind) -> bool {
        kind.is_about_data()
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        Some(Rc::new(self.clone()))
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        match operation.what {
            Fault::DeleteLock { .. } | Fault::Flush { .. } => self.items.clear(),
            Fault::Wipe { .. } | Fault::Restore { .. } => {
                *self = operation.restored(world.me()).cloned().unwrap_or_default();
                self.revision += operation.token_raise();
                self.syncing.clear();
            }
            _ => return false,
        }
        true
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.syncing.clear();
    }
}
