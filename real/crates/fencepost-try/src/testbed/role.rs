//! The parts that programs play on a testbed.

use fencepost_findings::troubles::Actor;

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
    /// A worker or scheduler beside the services.
    Worker(usize),
    /// The command of `--session`.
    Session,
}

/// The copy for whose attempt a program works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    pub copy: usize,
    /// Whether the work is a job that the request has left behind.
    pub is_job: bool,
}

impl Role {
    pub(super) const fn is_worker(self) -> bool {
        matches!(self, Role::Worker(_))
    }

    pub(super) const fn actor(self) -> Actor {
        match self {
            Role::Copy(_) => Actor::Program,
            Role::Sender(_) => Actor::Sender,
            Role::Command => Actor::Command,
            Role::Mock => Actor::Mock,
            Role::Store(_) => Actor::Store,
            Role::Worker(_) => Actor::Worker,
            Role::Session => Actor::Session,
        }
    }
}
