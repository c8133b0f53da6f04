//! An invariant that a service states over all its servers. The simulator evaluates it, because it has their states.

use super::{EventSource, Property};
use crate::{Findings, LockState};
use fencepost_model::{Event, EventKind, Evidence, Roster, StoreEvent};

/// Turns the results of one invariant into a verdict. It is not offered in a run that never checked it.
#[derive(Clone, Copy, Debug)]
pub struct Invariant {
    name: &'static str,
    was_checked: bool,
}

impl Invariant {
    pub const fn named(name: &'static str) -> Invariant {
        Invariant { name, was_checked: false }
    }
}

impl Property for Invariant {
    fn name(&self) -> &'static str {
        self.name
    }

    fn applied(&self) -> bool {
        self.was_checked
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Store
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if let EventKind::Store(StoreEvent::Invariant { node, name, failure }) = &event.kind
            && *name == self.name
        {
            self.was_checked = true;
            if let Some(failure) = failure {
                findings.violated(
                    state,
                    Evidence::Invariant { node: *node, failure: failure.to_string() },
                    &[],
                );
            }
        }
    }
}
