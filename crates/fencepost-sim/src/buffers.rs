//! Buffers that successive runs on a thread reuse. Searching for a failing plan takes hundreds of thousands
//! of runs, each of which would otherwise allocate all of its tables again.

use crate::client::Clients;
use crate::fault::Faults;
use crate::machine::Machines;
use crate::memory::SmallBlocks;
use crate::network::Network;
use crate::observer::Tenures;
use crate::world::{Queue, Tasks};

/// Cleared collections from earlier runs, kept for their allocations. Reusing them does not change a run's
/// result.
#[derive(Default)]
pub struct RunBuffers {
    world: WorldBuffers,
    tasks: Tasks,
    _blocks: SmallBlocks,
}

/// The reusable allocations of a [`WorldState`](crate::world::WorldState).
#[derive(Default)]
pub(crate) struct WorldBuffers {
    pub queue: Queue,
    pub machines: Machines,
    pub clients: Clients,
    pub network: Network,
    pub faults: Faults,
    pub tenures: Tenures,
}

impl RunBuffers {
    pub(crate) fn take(&mut self) -> (WorldBuffers, Tasks) {
        (std::mem::take(&mut self.world), std::mem::take(&mut self.tasks))
    }

    /// Clears a finished run's collections and keeps them for reuse.
    pub(crate) fn put(&mut self, mut world: WorldBuffers, tasks: Tasks) {
        world.clear();
        (self.world, self.tasks) = (world, tasks);
    }
}

impl WorldBuffers {
    fn clear(&mut self) {
        let WorldBuffers { queue, machines, clients, network, faults, tenures } = self;
        queue.clear();
        machines.clear();
        clients.clear();
        network.clear();
        faults.clear();
        tenures.clear();
    }
}
