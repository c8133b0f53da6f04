//! Tests programs in real time. Their lease is short, because the tests have to wait for its end.

use crate::{loses_update, pause_search, shell_on};
use fencepost_model::Span;
use fencepost_try::fault::{InjectedFault, PlacedFault};
use fencepost_try::lock_search::search::FaultSearch;
use std::io;
use std::net::TcpListener;

/// Increments `stock` under a lock with a lease of one second.
const SCRIPT: &str = r#"
until [ "$(ask "SET lock:stock $$ NX PX 1000")" = "+OK" ]; do sleep 0.05; done
stock=$(ask "GET stock")
sleep 0.2
ask "SET stock $((stock + 1))"
ask "DEL lock:stock"
"#;

fn in_real_time(port: u16) -> FaultSearch {
    let mut search = pause_search(shell_on(port, SCRIPT));
    (search.setup.servers[0].1, search.real_time) = (port, true);
    search
}

fn listener() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("some port is free");
    let port = listener.local_addr().expect("the listener has an address").port();
    (listener, port)
}

/// Whether a run without faults has no findings, and a run with a pause before the write loses an
/// update.
fn finds_the_lost_update() -> bool {
    let search = in_real_time(listener().1);
    let baseline = search.baseline().expect("the run without faults succeeds");
    if !baseline.judged.findings.is_empty() || baseline.locks.longest_lease() != Some(Span::from_secs(1)) {
        return false;
    }
    // Pause the holder long enough for the waiter to take the lock and finish, even on a busy machine.
    let planned =
        PlacedFault { fault: InjectedFault::Pause(Span::from_secs(6)), ..search.plan(&baseline)[0] };
    let paused = search.attempt(&baseline, &[planned]).expect("the run with faults succeeds");
    loses_update(&paused)
}

/// A pause causes a lost update in real time, too. The test retries, because timing varies on a busy machine.
#[test]
fn a_pause_loses_an_update_in_real_time() {
    assert!((0..8).any(|_| finds_the_lost_update()));
}

#[test]
fn whoever_has_the_port_is_named() {
    let (_listener, port) = listener();
    let error = in_real_time(port).baseline().expect_err("the port is taken");
    assert_eq!(error.kind(), io::ErrorKind::AddrInUse);
    let own = format!("(process {}) listens on port {port}", std::process::id());
    assert!(error.to_string().ends_with(&own), "{error}");
}
