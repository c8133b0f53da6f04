//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(non_upper_case_globals, non_snake_case, reason = "they stand in for renamed enum variants")]

use crate::{
    CheckResult, LockLost, Resource, ResourceReply, ResourceRequest, ResourceResult, Ticket, TransactionId,
};

impl LockLost {
    #[deprecated = "use `Notified`"]
    pub const Told: Self = Self::Notified;
}

impl CheckResult {
    #[deprecated = "use `Done`"]
    pub fn Ruled(value: ResourceResult) -> Self {
        Self::Done(value)
    }

    #[deprecated = "use `Deferred`"]
    pub const LetThrough: Self = Self::Deferred;
}

impl Resource {
    #[deprecated = "use `next_ready`"]
    pub fn next_woken(&mut self) -> Option<(Ticket, ResourceRequest, CheckResult)> {
        self.next_ready()
    }

    #[deprecated = "use `connection_closed`"]
    pub fn hang_up(&mut self, transaction: TransactionId) {
        self.connection_closed(transaction)
    }
}

impl ResourceReply {
    #[deprecated = "use `Refused`"]
    pub const Stale: Self = Self::Refused;

    #[deprecated = "use `AlreadyEnded`"]
    pub const Over: Self = Self::AlreadyEnded;
}
