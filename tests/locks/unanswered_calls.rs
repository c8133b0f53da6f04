//! Tests that a preset repeats a call without an answer only as often as its library does.

use crate::support::TempProject;
use fencepost_model::Span;
use serde_json::Value;

/// The longest outage in whole seconds, if the first `count` messages of a kind are lost. The lease is 10 s.
fn outage(lock: &str, kind: &str, count: u32) -> u64 {
    let project = TempProject::new();
    let mut text = format!(
        "title = 't'\nseeds = 3\nlength = '20s'\nlock = {lock}\nclients.count = 2\n\
         workload = {{ hold = '500ms', patience = '1m', last-arrives = '100ms' }}\n"
    );
    for nth in 1..=count {
        text +=
            &format!("[[fault]]\nmessage = {{ kind = '{kind}', client = 'c1', nth = {nth}, lose = true }}\n");
    }
    project.write("s.toml", text);
    let output = project.run("run s.toml --format json");
    assert_eq!(output.code, 0, "{}{}", output.stdout, output.stderr);
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let row = events.find(|it| it["event"] == "row").unwrap();
    row["tally"]["longest_outage"].as_str().unwrap().parse::<Span>().unwrap().as_millis() / 1_000
}

#[test]
fn a_key_stays_for_its_lease_once_the_library_has_given_up_its_release() {
    for (lock, tries) in [
        ("{ preset = 'redis-py', timeout = '10s' }", 1),
        ("{ preset = 'redis-py', timeout = '10s', retries = 3 }", 4),
        ("{ preset = 'python-redis-lock', expire = '10s' }", 1),
        ("{ preset = 'redisson-rlock', leaseTime = '10s' }", 1),
        ("{ preset = 'redisson-rlock', leaseTime = '10s', version = '3.0', retryAttempts = 1 }", 2),
        ("{ preset = 'redsync', WithExpiry = '10s', WithTries = 1 }", 4),
        ("{ preset = 'node-redlock', duration = '10s', retryCount = 2 }", 3),
    ] {
        assert!(outage(lock, "release", tries - 1) <= 2, "{lock}");
        assert_eq!(outage(lock, "release", tries), 9, "{lock}");
    }
    assert!(outage("'redis'", "release", 4) <= 2);
}

#[test]
fn only_some_libraries_undo_an_acquire_without_an_answer() {
    for (lock, seconds) in [
        ("{ preset = 'redis-py', timeout = '10s' }", 9..=10),
        ("{ preset = 'redsync', WithExpiry = '10s', WithTries = 1 }", 0..=0),
    ] {
        assert!(seconds.contains(&outage(lock, "acquire-reply", 1)), "{lock}");
    }
}
