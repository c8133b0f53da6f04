//! Finds a lock's bugs without a scenario.
//!
//! A *world* is a scenario that is drawn from a number and the data sheet of a [`Subject`]. [`Verifier::search`] runs
//! many worlds, and [`Verifier::broken_promises`] shrinks what it has found. Results do not depend on the number of
//! threads.
//!
//! This crate prints nothing, reads no clock, and knows no particular lock.

mod batch;
mod broken;
mod cause;
mod coverage;
mod finding_name;
mod finished_run;
mod hung_holder;
mod lapse;
mod limit_cause;
mod limits;
mod search;
mod situation;
mod slowness;
mod subject;
mod tally;
mod usual;
mod verifier;
mod world;

pub use broken::BrokenPromise;
pub use cause::{FaultFamily, FindingCause};
pub use coverage::{Coverage, Excess, InsideClaims, Routines};
pub use limits::Limit;
pub use search::{Effort, SearchLimits};
pub use situation::Situation;
pub use subject::Subject;
pub use tally::Tally;
pub use usual::{CLIENT_ASSUMPTIONS, SERVICE_ASSUMPTIONS, USUAL_ASSUMPTIONS};
pub use verifier::Verifier;
