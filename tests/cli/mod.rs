//! Tests the command line, its input, and the workflows that it writes.

mod bad_input;
mod commands;
mod follows;
mod inputs;
mod job_workflow;
mod output;
#[cfg(unix)]
mod output_files;
pub mod scenario_workflow;
#[cfg(unix)]
mod second_attempts;
pub mod stopping;
#[cfg(unix)]
mod user_files;
pub mod workflows;
