//! Buffers that successive runs on a thread reuse. Searching for a failing plan takes hundreds of thousands
//! of runs, each of which would otherwise allocate all of its tables again.

use crate::main_loop::Tasks;
use crate::memory::SmallBlocks;
use crate::world::WorldBuffers;

/// Cleared collections from earlier runs, kept for their allocations. Reusing them does not change a run's
/// result.
#[derive(Default)]
pub struct RunBuffers {
    world: WorldBuffers,
    tasks: Tasks,
    _blocks: SmallBlocks,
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
