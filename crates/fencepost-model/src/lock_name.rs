//! The quorum lock has two names.

/// The name under which the catalogue and stored results know the quorum lock.
pub const PAXOS: &str = "paxos";
pub const QUORUM: &str = "quorum";

/// The name under which a shipped lock is stored. Callers look for the name as given first, because a user's own
/// lock or variant may be called `quorum`.
pub fn stored(name: &str) -> &str {
    if name == QUORUM { PAXOS } else { name }
}
