//! The integration tests of the workbench, in one binary. Each module begins with what it tests;
//! `support` has the helpers.

mod audit;
mod check;
mod cli;
mod hazards;
#[path = "../sims/benches/support/heap_loop.rs"]
mod heap_loop;
mod jobs;
mod layering;
mod locks;
mod released;
mod reports;
mod search;
mod services;
mod simulator;
mod support;
mod verdicts;

use fencepost_allocator as _;
