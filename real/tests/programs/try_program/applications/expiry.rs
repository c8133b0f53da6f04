//! A key that expires within a run hides no damage.

use super::try_orders;

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn the_references_of_a_rate_limit_fall_into_one_window() {
    try_orders("--request 'POST /window'", "window").expect(1, &["no-lock:window"]);
    try_orders("--request 'POST /window'", "").expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_key_that_has_expired_counts_with_its_last_value() {
    // The key outlasts the first request, but not the second.
    let requests = "--request 'POST /window -H X-Count:1' --request 'POST /window -H X-Count:1 -d 0.7'";
    try_orders(requests, "window").expect(1, &["window is 1 instead of 2"]);
    try_orders(requests, "").expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3, curl"]
fn a_stale_read_of_a_key_that_no_turn_shares_is_unclear() {
    let request = "--request 'POST /window -d 0.7'";
    try_orders(request, "window").expect(2, &["window was written after a stale read, but expires too soon"]);
    try_orders(request, "").expect(0, &["Tried"]);
}
