//! Runs the example services, which are workspaces of their own.

use crate::support::{CommandOutput, ROOT, command_in};

#[test]
#[ignore = "needs --long"]
fn long_sweep_of_the_openraft_example() {
    let args =
        "test --release --manifest-path sims/examples/openraft/Cargo.toml --target-dir target/openraft";
    CommandOutput::of(&mut command_in(ROOT, "cargo", args)).expect(0, &["2 passed"]);
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_of_the_multi_paxos_example() {
    let project = crate::support::TempProject::new();
    let args = "run --release --manifest-path sims/examples/multi-paxos/Cargo.toml --target-dir target/openraft -- verify --first --out";
    let text = CommandOutput::of(command_in(ROOT, "cargo", args).arg(project.path("out")))
        .expect(1, &["multi-paxos kept its guarantees"]);
    assert!(text.matches("\nFAILED").count() >= 13, "{text}");
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_of_the_rslock_example() {
    let args = "test --manifest-path sims/examples/rslock/Cargo.toml --target-dir target/openraft";
    CommandOutput::of(&mut command_in(ROOT, "cargo", args)).expect(0, &["1 passed"]);
}
