//! The simulated world: machines with clocks, processes, network links, faults and an observer. It
//! runs one plan at a time, always with the same result.
//!
//! [`run()`] runs a plan. Servers of your own implement [`Server`], and form a [`Service`]. With a data sheet,
//! they form a [`SimSystem`]. A lock that uses servers that ship with fencepost needs neither. It is given to the
//! system of those servers, and states its own claims with [`SimSystem::with_descriptor`].
//!
//! ```
//! use fencepost_sim::Runtime;
//!
//! // Builds with `--cfg madsim` have both runtimes; others have only `Bare`.
//! assert!(Runtime::Bare.is_available() && Runtime::best().is_available());
//! ```
//!
//! The README lists every source of randomness, and how each one is controlled.

mod branches;
mod buffers;
mod client;
mod connection_id;
mod described;
mod draws;
mod exchange;
mod fault;
mod halted;
mod heartbeat;
mod interruption;
mod invariant;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod libc_hooks;
mod machine;
mod main_loop;
mod memory;
mod network;
mod observer;
mod ordinary;
mod owners;
mod packet;
mod panics;
mod projection;
mod real;
#[cfg(all(madsim, target_os = "linux"))]
mod real_sleep;
mod result;
mod run;
mod runtime;
mod server;
mod service;
mod stated_promises;
mod system;
mod topology;
mod waker;
mod world;

pub use halted::Halted;
#[cfg(madsim)]
#[doc(hidden)]
pub use madsim;
pub use ordinary::{EVENT_FILE, has_hidden_printing};

pub use branches::{Branch, run_branches};
pub use buffers::RunBuffers;
pub use client::{DedicatedConnection, SimEnv, SimTask, label_of};
pub use connection_id::ConnectionId;
pub use described::{WithDescriptor, WithProjection};
pub use exchange::{MessageLabel, ReplyTo};
pub use fault::{FaultOutcome, FaultPlace, FaultPlaceKind};
pub use heartbeat::Heartbeat;
pub use interruption::{INTERRUPTED, Interruption};
pub use invariant::ReportedState;
pub use machine::{DeathCause, Disk, EPOCH, MachineClock};
pub use memory::{RunAllocator, return_free_memory};
pub use network::LinkId;
#[doc(hidden)]
pub use observer::OUTLINE_LIMIT;
pub use observer::{BranchResult, FaultPlaceListing};
pub use projection::{NoProjection, Projection, TenureChange, WallClocks};
pub use result::RunResult;
pub use run::{RunOptions, run, run_on};
pub use runtime::Runtime;
pub use server::{Pid, Server, ServerContext, StartKind};
pub use service::{FixedServers, Service, ServiceSetup};
pub use stated_promises::StatedPromises;
pub use system::{ClientContext, NotStarted, RealRun, SimSystem};
pub use topology::{Outline, PROBE, RESOURCE, Topology, roster_of};
#[doc(hidden)]
pub use {fault::WriteBlock, server::Operation};
