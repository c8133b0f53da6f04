//! Judges a program by its outcome, and searches the orders and faults that spoil it.
//!
//! A lock exists to make concurrent work look like work that is done one piece after the other. So an outcome
//! is right if the same work gives it without overlap. Locks are only used to plan pauses and to explain.

pub mod cause;
mod defects;
pub(crate) mod difference;
mod drive;
pub mod effects;
pub mod findings;
mod follow_ups;
pub mod judge;
pub mod learn;
pub mod locks;
pub mod parts;
pub mod plan;
mod pool;
pub mod reference;
pub mod report;
pub mod saved;
pub mod search;
mod serial;
mod stores;
pub mod story;
mod timers;
pub(crate) mod wording;
