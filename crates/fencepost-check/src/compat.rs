//! The names that methods had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(deprecated, reason = "the old names refer to each other")]

use crate::EventSource;
use crate::{Judge, LockState, Promises, Rules};
use fencepost_model::EventKind;
use fencepost_model::{Instant, LockId, NodeId, OpTag, Roster, Span, TenureId};

impl Judge {
    #[deprecated = "use `with_measures`"]
    pub fn measuring(self) -> Judge {
        self.with_measures()
    }
}

impl Rules {
    #[deprecated = "use `calm_tail_length`"]
    pub fn tail(&self) -> Span {
        self.calm_tail_length()
    }
}

impl<T: Default> Promises<T> {
    #[deprecated = "use `nodes_promising`"]
    pub fn standing(&self) -> usize {
        self.nodes_promising()
    }

    #[deprecated = "use `nodes_with_state`"]
    pub fn keepers(&self) -> usize {
        self.nodes_with_state()
    }
}

impl LockState {
    #[deprecated = "use `roster`"]
    pub fn cast(&self) -> &Roster {
        self.roster()
    }

    #[deprecated = "use `calm_tail_start`"]
    pub const fn tail(&self) -> Option<Instant> {
        self.calm_tail_start()
    }

    #[deprecated = "use `on_some_node`"]
    pub fn kept(&self, lock: LockId) -> &[TenureId] {
        self.on_some_node(lock)
    }

    #[deprecated = "use `on_enough_nodes`"]
    pub fn present(&self, lock: LockId) -> &[TenureId] {
        self.on_enough_nodes(lock)
    }

    #[deprecated = "use `operation_behind`"]
    pub fn cause_at(&self, node: NodeId) -> Option<OpTag> {
        self.operation_behind(node)
    }

    #[deprecated = "use `tenure_of_guard`"]
    pub fn guarded(&self, tag: OpTag) -> Option<TenureId> {
        self.tenure_of_guard(tag)
    }

    #[deprecated = "use `longest_pause_past_deadline`"]
    pub fn stopped_past_deadline(&self, tenure: TenureId) -> Span {
        self.longest_pause_past_deadline(tenure)
    }
}

/// The source of an event, without the distinction between calls and other events of an owner.
#[deprecated = "use `EventSource`"]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Teller {
    Client,
    Store,
    Tenure,
    Resource,
    World,
}

impl Teller {
    pub const ALL: [Teller; 5] =
        [Teller::Client, Teller::Store, Teller::Tenure, Teller::Resource, Teller::World];

    pub const fn of(event: &EventKind) -> Option<Teller> {
        match EventSource::of(event) {
            Some(source) => Some(Teller::of_source(source)),
            None => None,
        }
    }

    pub(crate) const fn of_source(source: EventSource) -> Teller {
        match source {
            EventSource::Call | EventSource::Owner => Teller::Client,
            EventSource::Store => Teller::Store,
            EventSource::Tenure => Teller::Tenure,
            EventSource::Resource => Teller::Resource,
            EventSource::World => Teller::World,
        }
    }
}
