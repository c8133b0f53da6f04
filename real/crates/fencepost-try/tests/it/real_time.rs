//! Tests programs in real time. Their lease is short, because the tests have to wait for its end.

use crate::harness::{Test, loses_update};
use crate::shell_on;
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

fn in_real_time(port: u16) -> Test {
    let mut test = Test::on_model(shell_on(port, SCRIPT));
    (test.setup.servers[0].1, test.setup.is_real_time) = (port, true);
    test
}

fn listener() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("some port is free");
    let port = listener.local_addr().expect("the listener has an address").port();
    (listener, port)
}

fn free_port() -> u16 {
    listener().1
}

/// A pause causes a lost update in real time, too. The test retries, because timing varies on a busy machine.
#[test]
#[ignore = "needs tracing"]
fn a_pause_loses_an_update_in_real_time() {
    // The pause is long enough for the waiter to take the lock and finish, even on a busy machine.
    assert!((0..8).any(|_| loses_update(&in_real_time(free_port()).replay("w1:5:pause:6s"))));
}

#[test]
#[ignore = "needs --long, tracing"]
fn long_sweep_a_search_in_real_time_finds_the_pause() {
    assert!((0..3).any(|_| loses_update(&in_real_time(free_port()).search())));
}

#[test]
#[ignore = "needs tracing"]
fn whoever_has_the_port_is_named() {
    let (_listener, port) = listener();
    let error = in_real_time(port).try_search(None).expect_err("the port is taken");
    assert_eq!(error.kind(), io::ErrorKind::AddrInUse);
    let own = format!("(process {}) listens on port {port}", std::process::id());
    assert!(error.to_string().ends_with(&own), "{error}");
}
