//! Runs the real servers and clients of a lock service in the simulator's world.
//!
//! A [`SystemFile`] names their commands, and a [`RealSystem`] is a lock of the catalogue like any other. The simulator
//! keeps time, the network, the faults, the workload and the resource. So sweeps, searches and reports do not differ.
//!
//! | file | contents |
//! | --- | --- |
//! | `file.rs`, `placeholders.rs`, `promises.rs`, `client_profile.rs` | the system file |
//! | `descriptor.rs`, `system.rs` | the system as the catalogue sees it |
//! | `install.rs`, `prepare.rs` | the work that is done once for all runs |
//! | `run.rs`, `contest.rs` | the state of one run, and what it cannot vouch for |
//! | `programs.rs`, `streams.rs` | the processes, and the connections between them |
//! | `commands.rs`, `traffic.rs` | the messages between clients and servers: their contents, and their limits |
//! | `warm_up.rs`, `calm.rs` | the time before the run, in which servers and clients get ready |
//! | `machine.rs` | passes the simulator's events to a program, and its output back |
//! | `protocol.rs`, `conversation.rs`, `lock.rs` | the client's lines of JSON, as a lock for the workload |

#![cfg(unix)]

mod calm;
mod client_profile;
mod commands;
mod contest;
mod conversation;
mod descriptor;
mod file;
mod folders;
mod install;
mod lock;
mod machine;
mod notices;
mod placeholders;
mod prepare;
mod programs;
mod promises;
mod protocol;
mod run;
mod shipped;
mod streams;
mod system;
mod traffic;
mod warm_up;

pub use file::{FileMistake, SYSTEM_FORMAT, SystemFile};
pub use shipped::SHIPPED_SYSTEMS;
pub use system::RealSystem;
