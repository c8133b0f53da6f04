//! Tests `fencepost verify` on real programs.

use super::toy;
use crate::support::{ROOT, TempProject, is_long};

/// The effort of a search in the gate, or with `cargo xtask test --long`.
fn effort(gate: f64, long: f64) -> f64 {
    if is_long() { long } else { gate }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_race_between_simultaneous_acquires_is_a_finding() {
    toy("checks-too-early", "").run("verify case --first").expect(1, &["exclusive-belief"]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_sound_service_passes_only_after_enough_runs() {
    let project = toy("none", "");
    project.run("verify systems/toy.toml --effort 0.025").expect(2, &["no run reached"]);
    project.run("verify case").expect(0, &["Assumed", "PASSED"]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_server_that_crashes_is_a_finding() {
    toy("server-crashes", "").run("verify case --first").expect(1, &["well-behaved", "ended with code 1"]);
    let accepting = toy("server-crashes", "");
    let keys =
        ["no-fault", "after-fault"].map(|it| format!("accept.'server-ends/{it}' = 'known'\n")).concat();
    accepting.write("systems/toy.toml", super::system_file("server-crashes") + &keys);
    accepting.run("verify case --effort 0.3").expect(2, &["by an accepted failure"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn the_locks_on_tokio_keep_their_promises() {
    let project = TempProject::new();
    for name in ON_TOKIO {
        let file = std::fs::read_to_string(format!("{ROOT}/{name}")).unwrap();
        project.write(name, file);
    }
    // The client is already built with the tests.
    let copy = format!(
        "test -d rust/bin || install -D '{}' rust/bin/system_client",
        env!("CARGO_BIN_EXE_tokio-client")
    );
    project.write("systems/rust/install.sh", copy);
    ON_TOKIO.iter().for_each(|file| verify_on_tokio(&project, file, "--effort 0.1"));
}

/// Declares a test for each quarter of the sweep of each system, so that none takes much more than ten minutes.
macro_rules! long_sweeps_on_tokio {
    ($($system:ident: $file:expr,)+) => {$(
        mod $system {
            long_sweeps_on_tokio!($file => part_1: 1, part_2: 2, part_3: 3, part_4: 4);
        }
    )+};
    ($file:expr => $($name:ident: $part:literal),+) => {$(
        #[test]
        #[ignore = "needs --long, tracing, redis-server"]
        fn $name() {
            super::verify_part_on_tokio($file, $part);
        }
    )+};
}

long_sweeps_on_tokio! {
    long_sweep_on_tokio_with_redis: super::ON_TOKIO[0],
    long_sweep_on_tokio_with_sentinel: super::ON_TOKIO[1],
    long_sweep_on_tokio_with_redlock: super::ON_TOKIO[2],
}

const ON_TOKIO: [&str; 3] =
    ["systems/tokio-redis.toml", "systems/tokio-sentinel.toml", "systems/tokio-redlock.toml"];

/// Uses the system's own build of its client.
fn verify_part_on_tokio(file: &str, part: u8) {
    let options = format!("--effort 5 --partition {part}/4 --out part");
    verify_on_tokio(&TempProject::new(), &format!("{ROOT}/{file}"), &options);
}

fn verify_on_tokio(project: &TempProject, file: &str, options: &str) {
    let output = project.run(&format!("verify {file} {options} --format json"));
    let answer: serde_json::Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    assert!(answer["broken"][0].is_null() && answer["coverage"]["reached"][0].is_string(), "{answer}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_client_that_goes_back_to_a_replaced_leader_is_a_finding() {
    let verify = |bug: &str| {
        let project = TempProject::new();
        let command =
            |role: &str| format!("'python3 -S failover.py {role} {{hosts}} {{replica-1}} {{ttl-ms}} {bug}'");
        let [primary, standby, client] = ["primary", "standby", "client"].map(command);
        project.write("systems/failover.py", include_str!("failover.py"));
        project.write(
            "systems/failover.toml",
            format!(
                "format = 1\nservers = 1\nleader = 'leading'\nserver = {primary}\nclient = {client}\n\
                 [others.replica]\nservers = 1\nserver = {standby}\n"
            ),
        );
        project.run(&format!("verify systems/failover.toml --first --effort {}", effort(0.2, 1.0)))
    };
    verify("keeps-address").expect(1, &["exclusive-belief", "node-1"]);
    let (code, words) = if crate::support::is_long() { (0, "PASSED") } else { (2, super::TOO_FEW_RUNS) };
    verify("none").expect(code, &[words]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_system_is_blamed_only_for_the_faults_that_its_file_tolerates() {
    let verify = |bug: &str, faults: &str, in_gate: f64| {
        let project = toy(bug, "");
        let promises = format!("promises = ['exclusive-belief', 'fencing']\ntolerates = [{faults}]");
        project.write("systems/toy.toml", super::system_file(bug) + &promises);
        project.run(&format!("verify case --first --effort {}", effort(in_gate, 0.5)))
    };
    verify("no-sync", "'power-cut'", 0.2).expect(1, &["power"]);
    verify("no-sync", "'kill', 'partition'", 0.2).expect(2, &[super::TOO_FEW_RUNS, "guarantees of its file"]);
    verify("none", "'power-cut', 'jump'", 0.5).expect(2, &[super::TOO_FEW_RUNS]);
    verify("wall-clock", "'jump'", 0.5).expect(1, &["exclusive-belief"]);
}
