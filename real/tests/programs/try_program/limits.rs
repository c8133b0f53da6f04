//! Tests that `fencepost try` ends with a clear sentence if a program has no bounds.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::CommandOutput;
use crate::try_program::jobs::{LOCK, job, unwrapped};

fn try_script(script: &str, options: &str) -> CommandOutput {
    unwrapped(&mut job(&format!("{LOCK}; {script}")).command(&format!("try {options} -- bash job.sh")))
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn the_time_limit_ends_even_the_first_run() {
    let endless_script = r#"ask "EVAL 'while true do end' 0""#;
    for (script, options) in [("while :; do :; done", ""), (endless_script, "--pairs")] {
        try_script(script, &format!("--for 1ms {options}")).expect(2, &["the time limit of", "ended before"]);
    }
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_script_cannot_catch_its_own_end() {
    let script = r#"ask "EVAL 'while true do pcall(function() while true do end end) end' 0"; exit 1"#;
    try_script(script, "--server model --jobs 1 --copies 1").expect(2, &["the script runs for too long"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn large_values_work_up_to_a_stated_limit() {
    let set = |bytes: usize| {
        format!(
            r"printf '*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n${bytes}\r\n' >&3; head -c {bytes} /dev/zero >&3; ask ''"
        )
    };
    try_script(&format!("{}; ask 'DEL lock'", set(6_000_000)), "--no-fault --copies 1")
        .expect(0, &["they change big"]);
    for script in [set(600_000_000), "ask 'SETRANGE big 100000000 x'".to_owned()] {
        try_script(&script, "--no-fault --copies 1").expect(254, &["is larger than 32 MiB"]);
    }
}
