//! Judges a run by its events, as they occur.
//!
//! A [`Judge`] is given the [`Roster`](fencepost_model::Roster) of a run and the [`Rules`] of the
//! system under test. It takes in every event once, updates the state of locks, owners and
//! machines, and passes both to each [`Property`]. At the end it returns a
//! [`Judgement`](fencepost_model::Judgement): one verdict for each property, and the `sometimes`
//! conditions that occurred.
//!
//! ```
//! use fencepost_check::{Judge, Rules};
//! use fencepost_model::{Roster, EndOfRun, Instant, Verdict, property_name};
//! use std::sync::Arc;
//!
//! let judge = Judge::new(Arc::new(Roster::default()), Rules::default());
//! let judgement = judge.finish(EndOfRun::Complete, Instant::START);
//! assert_eq!(judgement.of(property_name::EXCLUSIVE_GRANT), Some(&Verdict::Holds));
//! ```
//!
//! This crate reads no clock, no file and no randomness, and knows no particular lock, store or
//! simulator. A [`Judge`] keeps no history of its run, so a long run needs little more memory than
//! a short one.

mod assumptions;
pub mod export;
mod findings;
#[cfg(test)]
mod history_builder;
mod judge;
pub mod measure;
mod needs;
mod outage;
pub mod property;
mod rules;
mod sometimes;
mod state;
mod waits;

#[doc(hidden)]
pub use assumptions::{STOPPED_RENEWAL, UNCHECKED_RELEASE};
pub use findings::Findings;
pub use judge::Judge;
pub use needs::Needs;
pub use property::{EventSource, Properties, Property, RunEnd};
pub use rules::Rules;
pub use state::{
    Belief, BeliefPeriod, LockState, NodeIncidents, NodePromise, NodeRoles, PromisePeriod, Promises, Tenure,
    TenurePeriod, Timeline,
};
