//! Collects measurements while a run is judged: how long acquires took, how soon the lock was handed over,
//! how evenly it was shared, and what faults cost. They come from the same events as the verdicts, and are
//! only collected on request. No verdict depends on them.
//!
//! All values are integers, so the same run gives the same bytes.

mod contention;
mod fairness;
mod histogram;
mod lease_age;
mod measures;
mod meter;
mod monitored;
mod overlaps;
mod overruns;
mod recoveries;
mod shares;
#[cfg(test)]
mod tests;
mod windows;

pub use contention::ContentionMetrics;
pub use fairness::fairness_ppm;
pub use histogram::Histogram;
pub use measures::{Death, GrantTaken, Measures, Recovery, TimeShares, Victim, Window};
pub(crate) use meter::Meter;
pub use monitored::MonitoredLock;
pub use overruns::{Overrun, Overruns};
