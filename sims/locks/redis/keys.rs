//! The names of the keys under which a lock keeps its state at the server.

use std::sync::Arc;

/// The names of a lock's keys. The projection reads grants from these keys and ignores all others.
#[derive(Clone, Copy, Debug)]
pub struct Keys {
    /// Maps the name of a lock to the key that exists while the lock is held.
    pub lock: fn(&str) -> String,
    /// Maps the name of a lock to the counter of its fencing tokens. The lock has to increment the
    /// counter before it sets its key, in the same operation.
    pub counter: fn(&str) -> String,
}

impl Keys {
    pub const SHIPPED: Keys = Keys { lock: str::to_owned, counter: |lock| format!("fence:{lock}") };

    pub(crate) fn counter_of(self, lock: &str) -> Arc<str> {
        (self.counter)(lock).into()
    }
}

impl Default for Keys {
    fn default() -> Keys {
        Keys::SHIPPED
    }
}
