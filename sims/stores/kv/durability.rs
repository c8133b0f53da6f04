//! The settings that decide whether a key survives a restart, a lack of memory and a failover.

use fencepost_model::Span;
use fencepost_model::Storage;

words! {
    /// The data that the server keeps across a restart.
    pub enum Persistence {
        /// a restart loses every key
        None = "none",
        /// `appendonly yes` with `appendfsync everysec`: a power cut loses up to one second of writes, a kill loses nothing
        AofEverySecond = "aof-everysec",
        /// `appendonly yes` with `appendfsync always`: a restart loses nothing that was acknowledged
        AofAlways = "aof-always",
    }
}

impl Persistence {
    pub(crate) const fn storage(self) -> Storage {
        match self {
            Persistence::None => Storage::Memory,
            Persistence::AofEverySecond => Storage::LazyDisk,
            Persistence::AofAlways => Storage::Disk,
        }
    }
}

words! {
    /// The data that the server removes when it is short of memory.
    pub enum Eviction {
        /// nothing is evicted
        Never = "noeviction",
        /// a random key that has an expiry
        VolatileRandom = "volatile-random",
        /// a key that has an expiry, as in most managed services; the model picks one at random
        VolatileLru = "volatile-lru",
        /// a key that has an expiry; the model picks one at random
        VolatileLfu = "volatile-lfu",
        /// a key that has an expiry; the model picks one at random
        VolatileTtl = "volatile-ttl",
        /// a random key, even the counter of tokens
        AllKeysRandom = "allkeys-random",
        /// any key, even the counter of tokens; the model picks one at random
        AllKeysLru = "allkeys-lru",
        /// any key, even the counter of tokens; the model picks one at random
        AllKeysLfu = "allkeys-lfu",
    }
}

impl Eviction {
    /// Whether a key with or without an expiry can be evicted.
    pub(crate) const fn can_evict(self, has_expiry: bool) -> bool {
        match self {
            Eviction::Never => false,
            Eviction::AllKeysRandom | Eviction::AllKeysLru | Eviction::AllKeysLfu => true,
            _ => has_expiry,
        }
    }
}

/// The number of replicas that must acknowledge a write before it is answered, as with `WAIT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequiredCopies {
    pub replicas: usize,
    /// The time to wait for the replicas. On a time-out, the answer is
    /// [`Answer::TooFewCopies`](super::Answer::TooFewCopies), and the write is not undone.
    pub timeout: Span,
}
