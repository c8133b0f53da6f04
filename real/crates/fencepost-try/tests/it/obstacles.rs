//! Tests the error messages for programs that cannot be tested.

use crate::command;
use crate::harness::Test;

/// Returns the error message and the hint that explain why this shell script cannot be tested.
fn describe(script: &str) -> (String, String) {
    let test = Test::on_model(command(&["bash", "-c", script], None));
    let reason = test.try_search(None).expect("the runs succeed").expect_err("the script cannot be tested");
    reason.obstacle.explain(reason.trouble.as_ref())
}

#[test]
#[ignore = "needs tracing, redis-server, etcd"]
fn a_program_that_cannot_be_tested_gets_a_reason_and_advice() {
    let connect = "exec 3<>/dev/tcp/127.0.0.1/6379;";
    for (script, message, help) in [
        (
            "echo no such module; exit 3",
            "w1 ended with code 3 although it ran alone and without a fault: no such module",
            "by itself",
        ),
        (
            "exec 3<>/dev/tcp/127.0.0.1/2379; echo hello >&3; read -r <&3",
            "w1 ended with code 1",
            "--etcd 2379",
        ),
        ("redis-cli -s /run/redis.sock ping", "w1 ended with code 1", "Unix socket /run/redis.sock"),
        ("echo done", "no work was seen", "--effect REGEX"),
        (&format!("{connect} printf 'PING\r\n' >&3; read -r <&3"), "no work was seen", "--effect REGEX"),
        (
            &format!(r"{connect} printf '\x16\x03\x01\x02\x00' >&3; sleep 5"),
            "no work was seen",
            "switch TLS off",
        ),
        (
            &format!("{connect} printf 'SENTINEL MASTERS\r\n' >&3; read -r <&3"),
            "no work was seen",
            "--sentinel",
        ),
        ("while [ $EPOCHSECONDS -gt 0 ]; do :; done", "does not end", "--effect"),
    ] {
        let (text, advice) = describe(script);
        assert!(text.contains(message), "{script}: {text}");
        assert!(advice.contains(help), "{script}: {advice}");
    }
}
