//! The tables of the world that the next run reuses.

use super::Queue;
use crate::fault::Faults;
use crate::machine::Machines;
use crate::network::Network;
use crate::observer::Tenures;
use crate::owners::Clients;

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

impl WorldBuffers {
    pub fn clear(&mut self) {
        let WorldBuffers { queue, machines, clients, network, faults, tenures } = self;
        queue.clear();
        machines.clear();
        clients.clear();
        network.clear();
        faults.clear();
        tenures.clear();
    }
}
