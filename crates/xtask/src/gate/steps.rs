//! The steps of `cargo xtask test`, in the order in which they run.
//!
//! The gate type-checks lock projects against its own build of the library. The long sweeps use cargo for that, in
//! `target/bare`.

use super::needs::EXAMPLES;
use super::part::Part::{self, Lints, Systems, Try, Workbench};
use crate::process::BuildRuntime::{self, Bare, Madsim};

pub struct Step {
    pub part: Part,
    pub name: &'static str,
    pub action: StepAction,
    /// Whether the step runs in only one sixth.
    pub takes_turns: bool,
}

pub enum StepAction {
    /// Checks the project's own rules, in this process.
    Tidy,
    /// Installs what the example programs need. Any other step that needs them would do that too.
    Programs,
    /// Runs the linters and type checkers of the example services.
    ServiceLints,
    ShellLints,
    /// Runs plain `cargo test`.
    CargoTest,
    /// Runs the tests of the step's part that plain `cargo test` leaves out, as far as this machine can.
    OtherTests,
    OtherDocTests,
    /// Repeats a few runs on other people's packages, and compares them with the stored results.
    KnownBugs,
    /// Runs cargo with these arguments, which spaces separate. `cargo test` fails if no test ran.
    Cargo(BuildRuntime, &'static str),
}

const fn step(part: Part, name: &'static str, action: StepAction) -> Step {
    Step { part, name, action, takes_turns: false }
}

const fn step_in_turns(part: Part, name: &'static str, action: StepAction) -> Step {
    Step { part, name, action, takes_turns: true }
}

const fn lint(name: &'static str, arguments: &'static str) -> Step {
    step(Lints, name, StepAction::Cargo(Madsim, arguments))
}

pub const STEPS: &[Step] = &[
    lint("format", "fmt --all --check"),
    step(Lints, "tidy", StepAction::Tidy),
    step(Lints, "shell scripts", StepAction::ShellLints),
    // These two leave a processor idle, which meanwhile compiles the tests.
    step(Try, "programs", StepAction::Programs),
    step(Try, "example services", StepAction::ServiceLints),
    step(Workbench, "cargo test", StepAction::CargoTest),
    step(Workbench, "other tests", StepAction::OtherTests),
    step(Systems, "tests", StepAction::OtherTests),
    step(Try, "tests", StepAction::OtherTests),
    step_in_turns(Try, "known bugs", StepAction::KnownBugs),
    step_in_turns(
        Workbench,
        "object stores",
        StepAction::Cargo(Bare, "test --manifest-path crates/fencepost-copy/Cargo.toml"),
    ),
    step(Workbench, "doc tests", StepAction::OtherDocTests),
    // These come last, so that they are compiled while tests wait for servers, or for the last test of a part.
    lint("clippy", "clippy --workspace --all-targets -- -D warnings"),
    lint("clippy without `full`", "clippy -p fencepost --no-default-features -- -D warnings"),
    // Only this step builds the catalogue without the simulator.
    lint("clippy of tokio", "clippy -p fencepost-tokio --all-targets --all-features -- -D warnings"),
    lint("clippy of io", "clippy -p fencepost-io --no-default-features -- -D warnings"),
    lint(
        "clippy of openraft",
        "clippy --manifest-path sims/examples/openraft/Cargo.toml --all-targets -- -D warnings",
    ),
    // It shares the build of the other example.
    lint(
        "clippy of multi-paxos",
        "clippy --manifest-path sims/examples/multi-paxos/Cargo.toml --target-dir sims/examples/openraft/target -- -D warnings",
    ),
    lint(
        "clippy of rslock",
        "clippy --manifest-path sims/examples/rslock/Cargo.toml --target-dir sims/examples/openraft/target --all-targets -- -D warnings",
    ),
    lint(
        "clippy of peers",
        "clippy --manifest-path sims/examples/peers/Cargo.toml --target-dir sims/examples/openraft/target --workspace -- -D warnings",
    ),
    lint("documentation", "doc --workspace --no-deps"),
];

pub const SCRIPTS: [&str; 9] = [
    ".ci/run",
    "crates/xtask/src/gate/only_rust.sh",
    "real/systems/go/build.sh",
    "real/systems/libraries/build.sh",
    "real/systems/python/install.sh",
    "real/systems/servers/postgres.sh",
    "real/systems/servers/redis-cluster.sh",
    "crates/xtask/src/tools/unpack.sh",
    "real/systems/rust/install.sh",
];

/// Subcommands of cargo that need a component of the toolchain, each with its name for `rustup component add`.
pub const COMPONENTS: [(&str, &str); 2] = [("fmt", "rustfmt"), ("clippy", "clippy")];

impl StepAction {
    /// The needs of the whole step, by their names in `needs.rs`.
    pub fn needs(&self) -> &'static [&'static str] {
        match self {
            StepAction::ShellLints => &["shellcheck"],
            StepAction::Programs | StepAction::ServiceLints => &[EXAMPLES],
            StepAction::KnownBugs => &["tracing", EXAMPLES, "redis-server"],
            StepAction::Cargo(Bare, _) => &["python3"],
            _ => &[],
        }
    }

    /// The command that one would type for this step, without its environment variables.
    pub fn title(&self) -> String {
        match self {
            StepAction::Tidy => "cargo xtask tidy".into(),
            StepAction::Programs => "cargo xtask programs".into(),
            StepAction::ServiceLints => "cargo xtask programs --lint".into(),
            StepAction::ShellLints => format!("shellcheck {}", SCRIPTS.join(" ")),
            StepAction::CargoTest => "cargo test".into(),
            StepAction::OtherTests => "cargo test --workspace --tests -- --include-ignored NAMES".into(),
            StepAction::OtherDocTests => "cargo test --workspace --doc -- FOLDERS".into(),
            StepAction::KnownBugs => crate::packages::repeat_command(),
            StepAction::Cargo(Madsim, args) => format!("cargo {args}"),
            StepAction::Cargo(Bare, args) => format!("cargo {args} (without madsim)"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_part_but_the_lints_runs_its_tests() {
        let with_tests = STEPS.iter().filter(|step| matches!(step.action, StepAction::OtherTests));
        assert_eq!(Vec::from_iter(with_tests.map(|step| step.part)), Part::ALL[1..]);
    }
}
