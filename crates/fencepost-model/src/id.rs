//! Numeric ids for the parts of a run. The run's [`Roster`](crate::Roster) maps them to names.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::hash::{Hash, Hasher};

macro_rules! id {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(pub $inner);

        impl $name {
            /// The id as an index into the run's tables.
            pub const fn index(self) -> usize {
                self.0 as usize
            }
        }
    };
}

id!(
    /** A machine, with its own clocks and network links. */
    MachineId(u32)
);
id!(
    /** A process on a machine: a client, a server or the resource. Faults hit processes and machines. */
    ProcessId(u32)
);
id!(
    /** A contender for locks. Several owners may run in one client process. */
    OwnerId(u32)
);
id!(LockId(u16));
id!(
    /** The semaphore permit that a tenure holds; 0 in every other mode. Only equal slots conflict. */
    Slot(u16)
);
id!(
    /** One holding of one lock by one owner, numbered across the run in the order in which they begin. */
    TenureId(u32)
);
id!(
    /** A fault, by its index in the plan. */
    FaultId(u32)
);
id!(
    /** A fencing token. Within one lock and slot, a newer tenure has a larger token. */
    Token(u64)
);

/// The process of a server, in its role as a node that grants locks.
pub type NodeId = ProcessId;

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Identifies one operation of an owner, such as an acquire. The tag travels with the client's messages and
/// spawned tasks, but simulated code cannot read it. It tells the checker which operation changed a store,
/// even if the protocol does not carry that information.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OpTag {
    pub owner: OwnerId,
    /// Counts the restarts of the owner's process.
    pub incarnation: u16,
    /// The operation number (`op`) of the acquire that obtained the lock which this operation uses. An
    /// acquire has its own number here.
    pub attempt: u32,
    /// The operation's sequence number. It starts again at 1 whenever the owner's process restarts.
    pub op: u32,
}

/// Packs the four fields into two words for speed, because most events carry a tag.
impl Hash for OpTag {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(u64::from(self.owner.0) << 32 | u64::from(self.op));
        state.write_u64(u64::from(self.incarnation) << 32 | u64::from(self.attempt));
    }
}

impl OpTag {
    pub const fn is_acquire(&self) -> bool {
        self.attempt == self.op
    }

    /// The tag of the acquire that obtained the lock for this operation.
    pub const fn of_attempt(&self) -> OpTag {
        OpTag { op: self.attempt, ..*self }
    }
}
