//! The changes to a program that can keep a second holder from the data. `compare` tries them.

use crate::{Adjustment, Variant, Vocabulary};
use fencepost_model::property_name::{FENCING, NO_LOST_UPDATE};
use fencepost_model::{Alternative, Assumption, ClaimContext, Gate, WorkloadPlan};

/// The end of the name of a lock whose resource checks fencing tokens.
#[doc(hidden)]
pub const FENCED: &str = "-fenced";

pub(crate) const SAME_TRANSACTION_HELP: &str = "this gate needs the lock of a database session, such as `postgres-advisory`, without a standby and without `commit`";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cure {
    SameTransaction,
    Fence,
    VersionCheck,
}

impl Cure {
    /// The cures that use what the lock already has come first.
    pub const ALL: [Cure; 3] = [Cure::SameTransaction, Cure::Fence, Cure::VersionCheck];

    pub const fn gate(self) -> Gate {
        match self {
            Cure::SameTransaction => Gate::SameTransaction,
            Cure::Fence => Gate::Token,
            Cure::VersionCheck => Gate::IfVersion,
        }
    }

    pub fn of_gate(gate: Gate) -> Option<Cure> {
        Cure::ALL.into_iter().find(|cure| cure.gate() == gate)
    }

    /// The end of the name of a lock that has this cure.
    pub const fn suffix(self) -> &'static str {
        match self {
            Cure::SameTransaction => "-in-transaction",
            Cure::Fence => FENCED,
            Cure::VersionCheck => "-versioned",
        }
    }

    /// Splits a name such as `raft-fenced` into the lock and its cure.
    pub fn split(name: &str) -> (&str, Option<Cure>) {
        let split =
            Cure::ALL.into_iter().find_map(|cure| Some((name.strip_suffix(cure.suffix())?, Some(cure))));
        split.unwrap_or((name, None))
    }

    /// Whether the lock can have this cure without another setting.
    pub fn fits(self, lock: &Variant) -> bool {
        match self {
            _ if lock.is_semaphore() || lock.gate == self.gate() => false,
            Cure::SameTransaction => lock.can_share_transaction(),
            Cure::Fence => lock.has_tokens(),
            Cure::VersionCheck => true,
        }
    }

    /// The lock with this cure in place of its gate; `None` if it cannot have it, or has it already.
    pub fn applied_to(self, lock: &Variant, vocabulary: &Vocabulary) -> Option<Variant> {
        let prepared = match self {
            Cure::Fence => lock.adjusted(Adjustment::Tokens, vocabulary)?,
            _ => lock.clone(),
        };
        let name = format!("{}{}", Cure::split(&lock.name).0, self.suffix());
        self.fits(&prepared).then_some(Variant { name, gate: self.gate(), ..prepared })
    }
}

#[doc(hidden)]
impl Variant {
    /// Whether the data sheet promises that no second holder loses an update, whatever the faults are.
    pub fn promises_safe_data(&self) -> bool {
        let workload = self.workload(&WorkloadPlan::default());
        let context = ClaimContext { settings: &self.settings, gate: self.gate, workload: &workload };
        // A holder's own write that arrives twice is not about the lock.
        let assumes_nothing =
            |all: &Alternative| all.iter().all(|it| it.assumption == Assumption::NoLossOrDuplicate);
        let claims = self.descriptor.claims_for(&context);
        let promises = |property| {
            claims.iter().any(|it| it.property == property && it.alternatives.iter().any(assumes_nothing))
        };
        !self.is_planted() && promises(NO_LOST_UPDATE) && (!self.gate.needs_tokens() || promises(FENCING))
    }

    /// Whether the lock's one server can keep the data too. Its data sheet then promises more with that gate.
    pub(crate) fn can_share_transaction(&self) -> bool {
        let usual = Variant::with_defaults(&self.name, &self.descriptor);
        let promises = |gate| Variant { gate, ..usual.clone() }.promises_safe_data();
        promises(Gate::SameTransaction)
            && !promises(Gate::None)
            && self.server_count() == 1
            && self.commit.is_at_once()
    }
}
