//! Keys with expiry and atomic scripts, as Redis offers them.
//!
//! Locks use a server through [`KeyValue`], or through [`PubSub`] if they need publish and
//! subscribe. [`Entry`] and [`CleanUp`] are helpers that several locks share. [`KvServer`] is the
//! simulated server, and [`SimKeyValue`] connects the port to it. `replication` makes a server a
//! primary or a replica, and [`failover`] replaces a primary by a replica.

mod clean_up;
mod command;
mod entry;
pub mod failover;
mod keyspace;
mod log;
mod port;
mod redis_commands;
mod replication;
#[cfg(test)]
mod script_texts;
mod server;
mod subscriptions;

pub use clean_up::{CleanUp, Pace};
pub use command::{Answer, Command, KeyLimit, Script};
pub use entry::Entry;

pub use keyspace::{KeyState, Keyspace};
pub use port::{KeyValue, PubSub, SimKeyValue, SimSubscription, SubscriptionConnection};
pub use replication::RequiredCopies;
pub(super) use server::arm;
pub use server::{Eviction, KvServer, Persistence};
pub use subscriptions::SubscriptionRequest;
