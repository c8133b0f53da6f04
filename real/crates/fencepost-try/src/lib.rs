//! Runs unmodified programs, in any language, against real servers and injects faults. The programs
//! run in virtual time, or in real time on machines where they cannot be traced.
#![cfg(unix)]
pub mod contention;
pub mod database;
pub mod fault;
pub mod footprint;
pub mod history;
pub mod judge;
pub mod library;
pub mod output_lines;
pub mod parallel;
pub mod plan;
mod program_output;
mod program_socket;
pub mod record;
pub mod saved;
pub mod schedule;
mod scratch;
pub mod seal;
pub mod search;
pub mod session;
pub mod setup;
pub mod store;
mod story;
pub mod survey;
pub mod testbed;
pub mod words;
pub mod worker;
