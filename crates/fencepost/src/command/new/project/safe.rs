//! Tests the lock under simulated faults. A failing test prints what happened in one failing run.

use {{crate}}::system;

/// Draws clients, work and faults, and fails if your lock breaks a promise. This is a tenth of the work of
/// `cargo run -- verify`.
#[test]
fn it_keeps_its_promises() {
    fencepost::verify("{{name}}", system()).setting("ttl", "2s").effort(0.1).assert_held();
}

/// Runs every file in `scenarios`, also the regressions that `verify` keeps there.
#[test]
fn its_scenarios_are_as_expected() {
    fencepost::scenario("scenarios").variant("{{name}}", system()).assert_expected();
}
