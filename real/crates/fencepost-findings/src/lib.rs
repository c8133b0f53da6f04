//! The results of `fencepost try`, as data and sentences. `fencepost-try` fills these types, and `fencepost-report` lays
//! them out.

pub mod activity;
pub mod causes;
mod cures;
pub mod facts;
pub mod faults;
pub mod figures;
pub mod jobs;
pub mod obstacles;
pub mod races;
mod report;
pub mod searched;
mod story;
pub mod survey;
mod symptoms;
pub mod troubles;
pub mod words;

pub use report::{StoryStep, TryFinding, TryReport};
