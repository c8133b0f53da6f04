//! Runs unmodified programs, in any language, against real servers and injects faults. The programs
//! run in virtual time, or in real time on machines where they cannot be traced.
#![cfg(unix)]
pub mod contention;
pub mod database;
pub mod fault;
pub mod footprint;
pub mod library;
pub mod lock_search;
pub mod names;
pub mod obstacle;
pub mod outcome;
pub mod output_lines;
pub mod parallel;
mod program_output;
mod program_socket;
pub mod record;
pub mod schedule;
pub mod seal;
pub mod setup;
pub mod store;
pub mod survey;
pub mod testbed;
pub mod words;
pub mod worker;
pub mod workers;
