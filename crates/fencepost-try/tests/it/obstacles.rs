//! Tests the error messages for programs that cannot be tested.

use crate::{command, pause_search};
use fencepost_try::lock_search::obstacle::obstacle;

/// Returns the error message and the hint that explain why this shell script cannot be tested.
fn describe(script: &str) -> (String, String) {
    let search = pause_search(command(&["bash", "-c", script], None));
    let baseline = search.baseline().expect("the run without faults succeeds");
    obstacle(&baseline, "bash").expect("the script cannot be tested")
}

#[test]
fn a_program_that_cannot_be_tested_gets_a_reason_and_advice() {
    let connect = "exec 3<>/dev/tcp/127.0.0.1/6379;";
    for (script, message, help) in [
        (
            "echo no such module; exit 3",
            "w1 ended with code 3 before it took a lock: no such module",
            "by hand",
        ),
        ("exec 3<>/dev/tcp/127.0.0.1/2379", "w1 ended with code 1", "--etcd 2379"),
        ("redis-cli -s /run/redis.sock ping", "w1 ended with code 1", "Unix socket /run/redis.sock"),
        ("echo done", "did not connect to Redis on port 6379: it ended", "--redis PORT"),
        ("exec 3<>/dev/tcp/127.0.0.1/6380", "w1 ended with code 1", "--redis 6380"),
        (
            &format!("{connect} printf 'PING\r\n' >&3; read -r <&3"),
            "no key of the program looks like a lock",
            "--lock",
        ),
        (
            &format!(r"{connect} printf '\x16\x03\x01\x02\x00' >&3; sleep 5"),
            "w1 speaks TLS to Redis",
            "redis://",
        ),
        (
            &format!("{connect} printf 'SENTINEL MASTERS\r\n' >&3; read -r <&3"),
            "expects a Redis Sentinel",
            "--sentinel",
        ),
        ("while [ $EPOCHSECONDS -gt 0 ]; do :; done", "reads the clock in an endless loop", "sleep in it"),
    ] {
        let (text, advice) = describe(script);
        assert!(text.contains(message), "{script}: {text}");
        assert!(advice.contains(help), "{script}: {advice}");
    }
}
