//! Margins that the enumeration alone gets wrong. Plain runs have shown each of these harms.

use crate::support::TempProject;
use crate::support::job::{job, margin, row, safe_seconds};
use fencepost_job::JobScenario;
use fencepost_model::Span;
use fencepost_scenario::Job;
use serde_json::Value;

/// A restart of 1.3 s damages the data in 41 of 800 plain runs.
#[test]
#[ignore = "needs the gate"]
fn a_long_restart_can_end_just_before_the_work_of_a_renewing_holder() {
    let renewed = Job {
        renew: Some(Span::from_millis(400)),
        latency: Some(Span::from_millis(5)),
        ..job("2s", "4400ms")
    };
    let margin = margin(&row("redis", renewed), JobScenario::ServerCrashes);
    assert!(safe_seconds(&margin) > 1.3, "{margin:?}");
}

/// A restart of 50 ms damages the data in 7 of 4,000 plain runs.
#[test]
#[ignore = "needs the gate"]
fn one_restart_of_five_servers_can_do_harm_for_longer_than_a_round_trip() {
    let five = Job { servers: Some(5), latency: Some(Span::from_millis(5)), ..job("3s", "240ms") };
    let margin = margin(&row("redsync", five), JobScenario::ServerCrashes);
    assert!(
        margin.times == 1 && margin.safe.is_none_or(|safe| Span(safe) > Span::from_millis(50)),
        "{margin:?}"
    );
}

fn cells(text: &str) -> Vec<Value> {
    let project = TempProject::new();
    project.write("s.toml", format!("title = 'A test'\nseeds = 1\n{text}"));
    let output = project.run("run s.toml --grid --ask --no-store --format json");
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.find(|event| event["event"] == "grid").expect(&output.stderr)["cells"].as_array().unwrap().clone()
}

/// The pause begins just before the renewal at 10 s, and the cut holds that renewal up until the lease is over.
#[test]
#[ignore = "needs the gate"]
fn a_fault_is_begun_where_another_ends() {
    let cells = cells(
        "length = '90s'\nlock.preset = 'redisson-rlock'\nworkload = { hold = '40s', obeys-deadline = false }\n\
         fault = [{ at = '1s', pause = { who = 'holder', hold = '18s' } },\
         { at = '70s', partition = { who = 'holder', from = 'servers', hold = '3s' } }]",
    );
    assert_eq!(cells[0]["failures"][0]["harm"], "data", "{}", cells[0]);
}

/// A fence changes nothing about who gets the lock.
#[test]
#[ignore = "needs the gate"]
fn a_lock_and_its_fenced_row_have_two_holders_from_the_same_size() {
    let cells = cells(
        "length = '80s'\nlock.preset = 'etcd-mutex'\nvariant = { plain = {}, fenced = { gate = 'token' } }\n\
         workload = { hold = { min = '1350ms', max = '9s' }, obeys-deadline = false }\n\
         fault = [{ at = '2s', partition = { who = 'leader-side', shape = 'two-sides', hold = { min = '10ms', max = '150s' } } }]",
    );
    let safe = |cell: &Value| {
        let margins = cell["margins"].as_array().unwrap();
        margins.iter().find(|it| it["harm"] == "exclusion").unwrap()["safe"].as_f64().unwrap()
    };
    let [plain, fenced] = [safe(&cells[0]), safe(&cells[1])];
    assert!((plain / fenced - 1.0).abs() < 0.05, "{plain} and {fenced}");
}

/// Here the attack meets the late release of redsync, which breaks a promise of Redlock.
#[test]
#[ignore = "needs the gate"]
fn a_library_with_a_known_bug_still_gets_its_fix() {
    let output = TempProject::new().run("compare redsync --lease 3s --work 240ms --latency 5ms --servers 5");
    assert!(output.stdout.contains("Keep redsync, and add a version check"), "{}", output.stdout);
    assert!(output.stdout.contains("a known bug: all attempts") && output.code == 0, "{}", output.stdout);
}
