//! Keys with expiry and atomic scripts, as Redis offers them.
//!
//! Locks use a server through [`KeyValue`], or through [`PubSub`] if they need publish and
//! subscribe. [`Entry`] and [`CleanUp`] are helpers that several locks share. [`KvServer`] is the
//! simulated server, and [`SimKeyValue`] connects the port to it. `replication` makes a server a
//! primary or a replica, and [`failover`] replaces a primary by a replica.

mod clean_up;
mod command;
mod durability;
mod entry;
mod failover_client;
mod port;
mod script_texts;
mod silence;

pub(crate) use clean_up::RetryLimit;
pub use clean_up::{CleanUp, Pace};
pub use command::{Answer, Command, KeyLimit, Script};
pub use durability::{Eviction, Persistence, RequiredCopies};
pub use entry::Entry;
#[doc(hidden)]
pub use failover_client::{FailoverClient, FailoverGroup};
pub use port::{KeyValue, PubSub, SubscriptionConnection, SubscriptionRequest};
#[doc(hidden)]
pub use script_texts::{LuaArgument, LuaCall, text_of, value_of};
pub(crate) use silence::Silence;

#[cfg(feature = "simulator")]
pub mod failover;
#[cfg(feature = "simulator")]
mod keyspace;
#[cfg(feature = "simulator")]
mod log;
#[cfg(feature = "simulator")]
mod redis_commands;
#[cfg(feature = "simulator")]
mod replication;
#[cfg(all(test, feature = "simulator"))]
mod script_twins;
#[cfg(feature = "simulator")]
mod server;
#[cfg(feature = "simulator")]
mod sim_port;
#[cfg(feature = "simulator")]
mod subscriptions;

#[cfg(feature = "simulator")]
pub(super) use server::{arm, next_beat};
#[cfg(feature = "simulator")]
pub(crate) use {failover_client::LOOKUP_INTERVAL, server::KvDefects};
#[cfg(feature = "simulator")]
pub use {
    keyspace::{KeyState, Keyspace},
    server::{KvServer, RespOutput},
    sim_port::{SimKeyValue, SimSubscription},
};
