//! The steps of `cargo xtask test`, in the order in which they run.

use crate::process::BuildRuntime;

pub struct GateStep {
    /// The name in the summary.
    pub name: &'static str,
    /// Conditions that must be met before the step can run.
    pub needs: &'static [Prerequisite],
    /// Whether `--quick` includes the step.
    pub included: Inclusion,
    pub work: StepAction,
}

pub enum Prerequisite {
    /// A component of the toolchain is installed.
    Component {
        /// A subcommand of cargo that only works with the component.
        subcommand: &'static str,
        /// The name of the component for `rustup component add`.
        component: &'static str,
    },
    /// An earlier step has shown that the workspace compiles.
    Compiled,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Inclusion {
    Always,
    /// Only without `--quick`.
    NotQuick,
}

pub enum StepAction {
    /// Check the project's own rules, in this process.
    Tidy,
    /// Install what the example programs need, because tests start them.
    Programs,
    Cargo {
        runtime: BuildRuntime,
        args: &'static [&'static str],
        /// Flags for rustdoc, in addition to those of the runtime.
        rustdoc_flags: &'static str,
        /// Whether the step runs tests. Then it fails if no test ran.
        tests: bool,
    },
}

const RUSTFMT: Prerequisite = Prerequisite::Component { subcommand: "fmt", component: "rustfmt" };
const CLIPPY: Prerequisite = Prerequisite::Component { subcommand: "clippy", component: "clippy" };

pub const STEPS: &[GateStep] = &[
    GateStep { name: "programs", needs: &[], included: Inclusion::Always, work: StepAction::Programs },
    GateStep {
        name: "format",
        needs: &[RUSTFMT],
        included: Inclusion::Always,
        work: cargo(&["fmt", "--all", "--check"]),
    },
    GateStep {
        name: "lints",
        needs: &[CLIPPY],
        included: Inclusion::Always,
        work: cargo(&["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]),
    },
    GateStep { name: "tidy", needs: &[], included: Inclusion::Always, work: StepAction::Tidy },
    GateStep {
        name: "tests",
        needs: &[],
        included: Inclusion::Always,
        work: tests(BuildRuntime::Madsim, &["test", "--workspace", "--no-fail-fast"]),
    },
    GateStep {
        name: "object stores",
        needs: &[Prerequisite::Compiled],
        included: Inclusion::NotQuick,
        work: tests(BuildRuntime::Bare, &["test", "--manifest-path", "crates/fencepost-copy/Cargo.toml"]),
    },
    GateStep {
        name: "documentation",
        needs: &[Prerequisite::Compiled],
        included: Inclusion::Always,
        work: StepAction::Cargo {
            runtime: BuildRuntime::Madsim,
            args: &["doc", "--workspace", "--no-deps"],
            rustdoc_flags: "-D warnings",
            tests: false,
        },
    },
];

const fn cargo(args: &'static [&'static str]) -> StepAction {
    StepAction::Cargo { runtime: BuildRuntime::Madsim, args, rustdoc_flags: "", tests: false }
}

const fn tests(runtime: BuildRuntime, args: &'static [&'static str]) -> StepAction {
    StepAction::Cargo { runtime, args, rustdoc_flags: "", tests: true }
}

impl GateStep {
    /// The command that one would type for this step, without its environment variables.
    pub fn title(&self) -> String {
        match &self.work {
            StepAction::Tidy => "cargo xtask tidy".into(),
            StepAction::Programs => "cargo xtask programs".into(),
            StepAction::Cargo { runtime: BuildRuntime::Madsim, args, .. } => {
                format!("cargo {}", args.join(" "))
            }
            StepAction::Cargo { runtime: BuildRuntime::Bare, args, .. } => {
                format!("cargo {} (without madsim)", args.join(" "))
            }
        }
    }
}
