//! Runs the tests of `examples/openraft`, which is a workspace of its own.

use crate::support::{CommandOutput, ROOT, command_in};

#[test]
#[ignore = "needs --long"]
fn long_sweep_of_the_openraft_example() {
    let args = "test --release --manifest-path examples/openraft/Cargo.toml --target-dir target/openraft";
    CommandOutput::of(&mut command_in(ROOT, "cargo", args)).expect(0, &["2 passed"]);
}
