//! Tests programs that never end: job workers, schedulers and leaders.
//!
//! Their outcome is what the job does: calls, rows and printed lines. Each run injects one fault into the job, and
//! then lets the other copies take over in their own time. So no rule knows a framework, and no lease is guessed.

mod cause;
mod drive;
mod events;
mod job;
mod judge;
mod leases;
mod obstacle;
mod ownership;
mod pace;
mod plan;
pub mod results;
pub mod saved;
pub(crate) mod search;
mod session;
mod story;
mod summary;
mod ticks;
mod trial;
