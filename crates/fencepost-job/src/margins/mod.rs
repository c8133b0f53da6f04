//! Measures how large a fault a lock tolerates. Every size comes from the search in `fencepost_explore::tolerance`.
//!
//! `table.rs` searches the scenarios of a job, and `what_if.rs` a single cell. `study.rs` searches around the sizes that
//! a user has measured, and holds the result against the lock's formula.

pub(crate) mod hazard;
pub(crate) mod hazard_result;
pub(crate) mod headroom;
pub(crate) mod keeps_lock;
pub(crate) mod limits;
pub(crate) mod long_work;
pub(crate) mod other_harms;
pub(crate) mod safety;
pub(crate) mod simplified;
pub(crate) mod study;
pub(crate) mod table;
pub(crate) mod takeover;
pub(crate) mod what_if;
