//! The steps of `cargo xtask test`, in the order in which they run.
//!
//! Plain `cargo test` comes first. All other tests share its build, and run from one queue.
//!
//! The gate type-checks lock projects against its own build of the library. The long sweeps use cargo for that, in
//! `target/bare`.

use crate::process::BuildRuntime::{self, Bare, Madsim};

pub enum StepAction {
    /// Checks the project's own rules, in this process.
    Tidy,
    /// Installs what the example programs need, because tests start them.
    Programs,
    /// Runs the linters and type checkers of the example services.
    ServiceLints,
    ShellLints,
    /// Runs plain `cargo test`.
    Workbench,
    /// Runs the tests of the other crates and of real programs, as far as this machine can.
    OtherTests,
    OtherDocTests,
    /// Repeats a few runs on other people's packages, and compares them with the stored results.
    KnownBugs,
    /// Runs every suite, model and preset at its defaults. Only `--long` has this step.
    Shipped,
    /// Runs cargo with these arguments. `cargo test` fails if no test ran.
    Cargo(BuildRuntime, &'static [&'static str]),
}

/// Each step with its name in the summary. Clippy comes late, so that its work fills the idle time of the steps before it.
pub const STEPS: &[(&str, StepAction)] = &[
    ("cargo test", StepAction::Workbench),
    ("programs", StepAction::Programs),
    ("service lints", StepAction::ServiceLints),
    ("shell lints", StepAction::ShellLints),
    ("format", StepAction::Cargo(Madsim, &["fmt", "--all", "--check"])),
    ("tidy", StepAction::Tidy),
    ("other tests", StepAction::OtherTests),
    ("known bugs", StepAction::KnownBugs),
    (
        "object stores",
        StepAction::Cargo(Bare, &["test", "--manifest-path", "crates/fencepost-copy/Cargo.toml"]),
    ),
    ("doc tests", StepAction::OtherDocTests),
    ("lints", StepAction::Cargo(Madsim, &["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"])),
    (
        "minimal lints",
        StepAction::Cargo(
            Madsim,
            &["clippy", "-p", "fencepost", "--no-default-features", "--", "-D", "warnings"],
        ),
    ),
    // Only this step builds the catalogue without the simulator.
    (
        "tokio lints",
        StepAction::Cargo(
            Madsim,
            &["clippy", "-p", "fencepost-tokio", "--all-targets", "--all-features", "--", "-D", "warnings"],
        ),
    ),
    (
        "io lints",
        StepAction::Cargo(
            Madsim,
            &["clippy", "-p", "fencepost-io", "--no-default-features", "--", "-D", "warnings"],
        ),
    ),
    (
        "openraft lints",
        StepAction::Cargo(
            Madsim,
            &[
                "clippy",
                "--manifest-path",
                "examples/openraft/Cargo.toml",
                "--all-targets",
                "--",
                "-D",
                "warnings",
            ],
        ),
    ),
    // It shares the build of the other example.
    (
        "multi-paxos lints",
        StepAction::Cargo(
            Madsim,
            &[
                "clippy",
                "--manifest-path",
                "examples/multi-paxos/Cargo.toml",
                "--target-dir",
                "examples/openraft/target",
                "--",
                "-D",
                "warnings",
            ],
        ),
    ),
    ("shipped", StepAction::Shipped),
    ("documentation", StepAction::Cargo(Madsim, &["doc", "--workspace", "--no-deps"])),
];

pub const SCRIPTS: [&str; 9] = [
    ".ci/run",
    "crates/xtask/src/gate/only_rust.sh",
    "systems/go/build.sh",
    "systems/libraries/build.sh",
    "systems/python/install.sh",
    "systems/servers/postgres.sh",
    "systems/servers/redis-cluster.sh",
    "crates/xtask/src/tools/unpack.sh",
    "systems/rust/install.sh",
];

/// Subcommands of cargo that need a component of the toolchain, each with its name for `rustup component add`.
pub const COMPONENTS: [(&str, &str); 2] = [("fmt", "rustfmt"), ("clippy", "clippy")];

impl StepAction {
    /// The needs of the whole step, by their names in `needs.rs`.
    pub fn needs(&self) -> &'static [&'static str] {
        match self {
            StepAction::ShellLints => &["shellcheck"],
            StepAction::ServiceLints => &["examples"],
            StepAction::KnownBugs => &["tracing", "examples", "redis-server"],
            StepAction::Cargo(Bare, _) => &["python3"],
            _ => &[],
        }
    }

    /// The command that one would type for this step, without its environment variables.
    pub fn title(&self) -> String {
        match self {
            StepAction::Tidy => "cargo xtask tidy".into(),
            StepAction::Shipped => "cargo xtask shipped".into(),
            StepAction::Programs => "cargo xtask programs".into(),
            StepAction::ServiceLints => "cargo xtask programs --lint".into(),
            StepAction::ShellLints => format!("shellcheck {}", SCRIPTS.join(" ")),
            StepAction::Workbench => "cargo test".into(),
            StepAction::OtherTests => "cargo test --workspace --tests -- --include-ignored NAMES".into(),
            StepAction::OtherDocTests => "cargo test --workspace --doc -- FOLDERS".into(),
            StepAction::KnownBugs => crate::packages::repeat_command(),
            StepAction::Cargo(Madsim, args) => format!("cargo {}", args.join(" ")),
            StepAction::Cargo(Bare, args) => format!("cargo {} (without madsim)", args.join(" ")),
        }
    }
}
