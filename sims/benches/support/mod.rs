//! The benchmark workloads, shared by criterion (for times) and callgrind (for instruction counts).

pub mod contention;
pub mod heap_loop;
pub mod plans;
pub mod tiny;

use fencepost_allocator as _;
use fencepost_scenario::Scenario;
use fencepost_sweep::Catalogue;

/// The sizes of the message throughput benchmarks, as (clients, seconds of virtual time). Each run is long
/// enough to make its start-up cost negligible.
pub const SIZES: [(usize, u64); 3] = [(5, 20), (100, 4), (10_000, 1)];

/// Runs the baseline, and returns the number of delivered messages.
pub fn run_baseline(clients: usize, seconds: u64) -> u64 {
    heap_loop::run(clients, seconds * 1_000_000_000, 7).messages
}

fn parse(name: &str, text: &str, catalogue: &Catalogue) -> Scenario {
    let scenario = fencepost_scenario::parse(name, &format!("{name}.toml"), text, &catalogue.vocabulary());
    scenario.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)))
}
