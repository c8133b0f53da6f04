//! A log that is replicated with Raft, for any state machine.
//!
//! A simulated store implements the state machine, and uses [`LogServer`] for its members and [`LogClient`]
//! for its clients. The `raft` crate runs the protocol. The simulator decides when timers fire, which
//! messages arrive, and what a power cut leaves on disk.

mod apply;
mod backlog;
mod client;
mod consensus;
mod deadlines;
mod expiry;
mod following;
mod health_checks;
mod journal;
mod leading;
mod machine;
mod membership;
mod message;
mod port;
mod promises;

mod record;
mod reports;
mod server;
mod sessions;
mod settings;
mod storage;

pub use client::{CommandOutcome, LogClient, PendingCommand};
pub use fencepost_check::property::log as properties;
pub use machine::{AppliedEntry, CommandId, StateMachine};
pub(crate) use machine::{from_snapshot, to_bytes};
pub use message::{LogAnswer, LogRequest, Proposal};
pub(crate) use port::connect;
pub use port::{Members, SimMembers};
pub(crate) use reports::FirstReports;
pub use server::LogServer;
pub(crate) use settings::ProtocolDefects;
pub use settings::{LogDefects, LogSettings, ReadMode};
