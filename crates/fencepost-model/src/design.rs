//! The two facts about a lock that decide whether it survives a restart and a wrong clock.

use serde::{Deserialize, Serialize};

/// How a lock works with its settings. The table of `compare` shows it above the margins that follow from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Design {
    pub kept: Storage,
    pub lease: LeaseClock,
}

impl Design {
    /// Each change is synced before it is answered, and no wall clock decides anything.
    pub const DURABLE: Design = Design { kept: Storage::Disk, lease: LeaseClock::Elapsed };
}

crate::named! {
    /// The place in which a server keeps the lock.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Storage {
        /// a restart loses it
        Memory = "in memory",
        /// a restart loses it, and the server grants nothing until its leases are over
        MemoryWithDelay = "in memory; a restart waits",
        /// a power cut loses its last second
        LazyDisk = "on disk within 1 s",
        /// it is synced before the answer
        Disk = "on disk",
    }
}

crate::named! {
    /// The measure by which the lock of a silent holder ends.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum LeaseClock {
        /// the date of a server, which can jump
        Wall = "wall clock",
        /// the dates of the clients, which can differ
        Clients = "clients' clocks",
        /// a monotonic clock
        Elapsed = "monotonic",
        /// the lock ends with the holder's connection or process
        Session = "session",
        /// the lock never ends by itself
        None = "never expires",
    }
}
