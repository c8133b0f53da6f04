//! The simulated world. Its parts (machines, clients, network, faults, observer) own their state and know
//! nothing of each other. [`WorldState`] holds and coordinates them.
//!
//! | file | contents |
//! | --- | --- |
//! | `queue.rs` | the queue of scheduled steps |
//! | `state.rs`, `buffers.rs` | the parts of the world, and how events and timers reach them |
//! | `streams.rs`, `links.rs`, `datagrams.rs` | the path of a message from one process to another |
//! | `lifecycle.rs`, `syncs.rs` | how processes die and start again; disk syncs |
//! | `std_use.rs`, `service_grants.rs`, `server_reports.rs` | the clocks and logs of ordinary Rust; the grants, logs and states that servers report |

mod budget;
mod buffers;
mod datagrams;
mod idle;
mod lifecycle;
mod links;
mod queue;
mod server_reports;
mod service_grants;
mod state;
mod std_use;
mod streams;
mod syncs;

pub(crate) use buffers::WorldBuffers;
pub(crate) use queue::{Queue, ScheduledStep};
pub(crate) use service_grants::TTL;
pub(crate) use state::{Notification, WorldState};
