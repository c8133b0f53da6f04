//! Tests stored runs, and the reports for people, CI and monitoring.

mod browser;
pub mod ci;
mod figures;
mod monitoring;
mod one_result;
mod pictures;
mod pull_requests;
mod store;
mod suites;
