//! Runs drawn sequences of calls on real tokio and in the simulator. Both have to see the same.

mod files;
mod sockets;

use super::Trial;
use crate::support::is_long;
use fencepost::sim::Service;
use std::fmt::Debug;
use std::io;
use std::ops::Range;

fn seeds(in_gate: u64) -> Range<u64> {
    0..if is_long() { 40 * in_gate } else { in_gate }
}

fn shown(result: io::Result<impl Debug>) -> String {
    format!("{:?}", result.map_err(|error| error.kind()))
}

fn log(lines: Vec<String>) {
    lines.iter().for_each(|line| tracing::info!("{line}"));
}

/// Fails at the first line that the service logs differently.
fn compare(real: &[String], service: Service, seed: u64) {
    let simulated = Trial::of(service, "length = '2s'").messages(seed);
    for (index, line) in real.iter().enumerate() {
        assert_eq!(
            Some(line),
            simulated.get(index),
            "real and simulated, with seed {seed} after {:#?}",
            &real[..index]
        );
    }
}

/// Checks that the sequences have reached each of these results.
fn assert_reached(lines: &[String], results: &[&str]) {
    for result in results {
        assert!(lines.iter().any(|line| line.contains(result)), "no call gave {result}");
    }
}
