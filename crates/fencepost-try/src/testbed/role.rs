//! The parts that programs play on a testbed.

use fencepost_report::program::troubles::Actor;

/// The job of a program on the testbed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Copy(usize),
    /// The user's command that sends a request to this copy.
    Sender(usize),
    /// The command of `--before` or `--after`.
    Command,
    Mock,
    /// The command of this `--store`.
    Store(usize),
}

impl Role {
    pub(super) const fn actor(self) -> Actor {
        match self {
            Role::Copy(_) => Actor::Program,
            Role::Sender(_) => Actor::Sender,
            Role::Command => Actor::Command,
            Role::Mock => Actor::Mock,
            Role::Store(_) => Actor::Store,
        }
    }
}
