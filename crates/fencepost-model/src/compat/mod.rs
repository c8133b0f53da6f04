//! The words that users typed or stored for release db900f8, and that have changed since.

pub mod json;
mod methods;

use crate::property_name::{AVAILABLE, BOUNDED_HOLD, KEEPS_RENEWING, USABLE_LEASE};

/// Pairs of an old and a current name. The caller looks for the name as given first, because a user may have
/// given the old name to something else.
#[derive(Clone, Copy, Debug)]
pub struct Renames(&'static [(&'static str, &'static str)]);

impl Renames {
    /// Returns the current name, or `name` itself if it was not renamed.
    pub fn current<'a>(&self, name: &'a str) -> &'a str {
        self.0.iter().find(|(old, _)| *old == name).map_or(name, |(_, current)| current)
    }

    /// Returns the old name, or `name` itself if it was not renamed.
    pub fn old<'a>(&self, name: &'a str) -> &'a str {
        self.0.iter().find(|(_, current)| *current == name).map_or(name, |(old, _)| old)
    }
}

/// Locks, and the variants of shipped scenarios that are named after them.
pub const LOCKS: Renames = Renames(&[("quorum", "paxos")]);

/// The ids of shipped scenarios.
pub const SCENARIOS: Renames = Renames(&[
    ("quorum-claims", "paxos-claims"),
    ("quorum-clock-rates", "paxos-clock-rates"),
    ("quorum-storm", "paxos-storm"),
    ("quorum-without-extensions", "paxos-without-extensions"),
]);

/// Keys of scenario and advice files.
pub const KEYS: Renames = Renames(&[("room", "headroom")]);

/// Terms of `fencepost explain`.
pub const TERMS: Renames = Renames(&[
    ("bare-ground", "bare-runtime"),
    ("behaviours", "kinds-of-run"),
    ("budget-spent", "limit-reached"),
    ("exhausted", "complete"),
    ("not-monotone", "margin"),
    ("not-shown-to-be-needed", "needed"),
    ("room", "headroom"),
    ("teeth", "detection"),
    ("too-strong", "inside-the-claims"),
]);

/// The old name of the flag `--runtime`.
pub const RUNTIME_FLAG: &str = "ground";

/// Pairs of a suite and the suite to which some of its scenarios have moved.
pub const MOVED_SUITES: [(&str, &str); 2] = [("classics", "variations"), ("zoo", "classics")];

/// The locks that db900f8 shipped, by their current names.
pub const FIRST_LOCKS: [&str; 9] =
    ["none", "always", "never", "redis", "redlock", "naive-quorum", "paxos", "raft", "redis-failover"];

/// The properties that were added after db900f8, and that its locks and workloads can violate.
pub const NEWER_PROPERTIES: [&str; 4] = [AVAILABLE, USABLE_LEASE, KEEPS_RENEWING, BOUNDED_HOLD];
