//! Checks a lock's settings against the pauses, outages and clocks of its user, and tries changes that would help.
//!
//! This crate prints nothing and reads no clock.

pub mod advise;
mod compat;
pub mod job;
pub mod remedies;
#[cfg(test)]
mod testing;
