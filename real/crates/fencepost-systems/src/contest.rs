//! Notes whether the clients of a run really competed. Otherwise a service that grants to everybody would pass.

use crate::conversation::Conversations;
use fencepost_model::{ProcessId, UnclearReason};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Default)]
pub(crate) struct Contest {
    has_contention: bool,
    has_hand_over: bool,
    /// The first holder of each lock.
    first_holders: BTreeMap<Arc<str>, (ProcessId, u32)>,
}

impl Contest {
    /// Looks at the clients, after one of them has got a request or has answered.
    pub fn note(&mut self, client: ProcessId, all: &Conversations) {
        let mut wanted = all.values().filter(|it| it.has_answered).flat_map(|it| it.wanted());
        // An owner is never asked for a lock that it holds.
        self.has_contention = self.has_contention || wanted.any(|lock| all.values().any(|it| it.holds(lock)));
        for (owner, lock) in all[&client].held() {
            self.has_hand_over |=
                *self.first_holders.entry(lock.clone()).or_insert((client, *owner)) != (client, *owner);
        }
    }

    /// `None` if the run has tested exclusion.
    pub fn doubt(&self) -> Option<UnclearReason> {
        match (self.has_contention, self.has_hand_over) {
            (false, _) => Some(UnclearReason::NoContention),
            (true, false) => Some(UnclearReason::NoHandOver),
            (true, true) => None,
        }
    }
}
