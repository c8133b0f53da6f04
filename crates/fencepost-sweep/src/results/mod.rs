//! The results of runs: their counts, and how they compare with what a scenario expects.

pub mod event;
pub mod expectation;
pub(crate) mod figures;
pub(crate) mod harm;
pub mod interval;
pub mod replayed;
pub mod tally;
