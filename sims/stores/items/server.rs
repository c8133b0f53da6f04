//! The simulated server of items.

use super::port::{Expected, ItemRequest, Swap};
use fencepost_model::{EndReason, Mono, RowChange, Span, StoreValue};
use fencepost_sim::{DeathCause, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A write takes effect when it is on the disk, so the items survive every restart.
#[derive(Default)]
pub(crate) struct ItemServer {
    items: BTreeMap<Arc<str>, Item>,
    revision: u64,
    /// Writes that wait for the sync that is under way.
    syncing: Vec<(ReplyTo, Arc<str>, Swap)>,
}

struct Item {
    value: u64,
    lives: Option<Span>,
    expires: Option<Mono>,
}

/// Starts the time of an item. It ends a moment after its time, and never before.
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
                // DynamoDB has neither expiries nor revisions, so its rows must not show any.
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
        // The monotonic clock may have started again, so every item gets its full time.
        for item in self.items.values_mut() {
            item.expires = expiry(world, item.lives);
        }
        if boot == StartKind::Again {
            world.report_up(false);
        }
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let ItemRequest { key, swap } = *body.downcast().expect("clients use the port");
        match swap {
            None => world.reply(&from, self.value(&key)),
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

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.syncing.clear();
    }
}
