//! The random values of a run, each keyed by its purpose and by the owner or process that draws it. The key
//! contains a hash of the name, not a position in the plan. So adding or removing a client does not change
//! the draws of the others.

use fencepost_model::{Cause, Digest, DrawKey, DrawPurpose, OpTag, Origin, OwnerId, Plan, ProcessId, Roster};
use std::hash::Hasher;
use std::sync::Arc;

/// The random values of a run.
pub(crate) struct Draws {
    key: DrawKey,
    /// Random values that the plan pins, sorted by the id of the draw that each replaces.
    overrides: Vec<(Cause, u64)>,
    pub origins: Arc<Origins>,
}

impl Draws {
    pub fn of(plan: &Plan, origins: Arc<Origins>) -> Draws {
        let mut overrides = plan.overrides.clone();
        overrides.sort_unstable();
        Draws { key: plan.key, overrides, origins }
    }

    /// Returns the random value that these arguments identify, unless the plan overrides it.
    #[inline(always)]
    pub fn draw(&self, purpose: DrawPurpose, origin: Origin, n: u32) -> u64 {
        if self.overrides.is_empty() {
            self.key.draw(Cause { purpose, origin, n })
        } else {
            self.draw_or_override(Cause { purpose, origin, n })
        }
    }

    #[cold]
    fn draw_or_override(&self, cause: Cause) -> u64 {
        match self.overrides.binary_search_by_key(&cause, |(cause, _)| *cause) {
            Ok(index) => self.overrides[index].1,
            Err(_) => self.key.draw(cause),
        }
    }
}

/// The hashed names of a run's owners and processes, used as keys for random draws. A hash collision is
/// harmless: the two names then share some random values.
pub(crate) struct Origins {
    owners: Vec<u32>,
    processes: Vec<u32>,
}

impl Origins {
    pub fn of(roster: &Roster) -> Origins {
        Origins {
            owners: roster.owners.iter().map(|owner| number_of(&owner.name)).collect(),
            processes: roster.processes.iter().map(|process| number_of(&process.name)).collect(),
        }
    }

    /// The key for random values drawn during this operation.
    #[inline]
    pub fn operation(&self, tag: OpTag, kind: u8) -> Origin {
        self.owner(tag.owner, tag.incarnation, tag.op, kind)
    }

    /// The key for the random values of an owner's operation, which need not have started yet.
    #[inline]
    pub fn owner(&self, owner: OwnerId, incarnation: u16, op: u32, kind: u8) -> Origin {
        Origin::Op { owner: self.owners[owner.index()], incarnation, op, kind }
    }

    /// The key for random values that a process draws outside any operation.
    #[inline]
    pub fn process(&self, process: ProcessId, incarnation: u16, kind: u8) -> Origin {
        Origin::Process { process: self.processes[process.index()], incarnation, peer: 0, kind }
    }

    /// The key for random values that a process draws for its traffic to `peer`.
    #[inline]
    pub fn between(&self, process: ProcessId, incarnation: u16, peer: ProcessId, kind: u8) -> Origin {
        let (process, peer) = (self.processes[process.index()], self.processes[peer.index()]);
        Origin::Process { process, incarnation, peer, kind }
    }
}

fn number_of(name: &str) -> u32 {
    let mut digest = Digest::default();
    digest.write(name.as_bytes());
    (digest.value() >> 32) as u32
}
