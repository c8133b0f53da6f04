//! The name by which requests, servers and the network refer to a connection.

use std::hash::{Hash, Hasher};

/// Identifies a connection between a client and a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId {
    /// The number of connections that were opened before this one in the run.
    pub(crate) number: u32,
    pub(crate) slot: u32,
}

impl ConnectionId {
    /// The index in the connection table. It is reused after the connection has ended.
    #[inline]
    pub(crate) fn slot(self) -> usize {
        self.slot as usize
    }
}

/// Leaves out the slot, which is a storage detail and must not affect a run's digest.
impl Hash for ConnectionId {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.number.hash(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The systematic search leaves out a plan whose state has the hash of an earlier one.
    #[test]
    fn the_hash_tells_connections_apart_but_not_slots() {
        let hash = |number, slot| {
            let mut digest = fencepost_model::Digest::default();
            ConnectionId { number, slot }.hash(&mut digest);
            digest.value()
        };
        assert_ne!(hash(1, 0), hash(2, 0));
        assert_eq!(hash(1, 0), hash(1, 1));
    }
}
