//! The keys and sessions of Consul, as a state machine on a replicated log.

mod command;
mod keys;

pub use command::{
    ConsulAnswer, ConsulCommand, ConsulDeadline, ConsulFolder, ConsulKey, ConsulQuery, ConsulSessionId,
    ConsulView, KeyChange, SessionOptions,
};
pub use keys::ConsulState;
