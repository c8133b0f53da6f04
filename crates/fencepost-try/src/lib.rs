//! Runs unmodified programs, in any language, against real servers and injects faults. The programs
//! run in virtual time, or in real time on machines where they cannot be traced.
#![cfg(unix)]
pub mod contention;
pub mod database;
pub mod fault;
pub mod finding;

pub mod footprint;
pub mod history;
pub mod library;
pub mod locks;
pub mod log;
mod majority;
pub mod names;
pub mod obstacle;
pub mod outcome;
pub mod output_lines;
pub mod parallel;
pub mod places;
pub mod program_copy;
mod program_output;
mod program_socket;
pub mod protocol;
pub mod record;
pub mod report;
pub mod run;
pub mod schedule;
pub mod seal;
pub mod search;
pub mod setup;
pub mod store;
pub mod story;
pub mod survey;
pub mod testbed;
pub mod tolerance;
pub mod worker;
pub mod workers;
