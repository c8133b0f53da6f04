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

/// The benchmarks' reference loop has a fixed digest for a seed, so that results are comparable across
/// builds.
#[test]
fn the_digest_depends_only_on_the_seed() {
    let digest = |seed| run(5, 1_000_000_000, seed).digest;
    assert_eq!(digest(7), 0xb26e_d416_d645_3ff9);
    assert_ne!(digest(7), digest(8));
}
