//! Tests the minimal event loop that the benchmarks compare the simulator with.

use crate::heap_loop::run;

/// The benchmarks' reference loop delivers the expected number of messages. All reported ratios depend on
/// that.
#[test]
fn message_counts_are_those_of_the_workload() {
    for (clients, expected) in [(5, 101_600), (100, 1_628_000)] {
        let tally = run(clients, 60_000 * 1_000_000, 1);
        let off_by = tally.messages.abs_diff(expected);
        assert!(off_by * 200 < expected, "{clients} clients: {tally:?}, expected about {expected}");
        assert!(tally.grants > 5_000, "{clients} clients: {tally:?}");
    }
}

#[test]
fn a_key_gives_one_run() {
    assert_eq!(run(5, 1_000 * 1_000_000, 7), run(5, 1_000 * 1_000_000, 7));
    assert_ne!(run(5, 1_000 * 1_000_000, 7).digest, run(5, 1_000 * 1_000_000, 8).digest);
}
