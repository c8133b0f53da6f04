//! Selects the steps that `cargo xtask test` runs.

use crate::gate::steps::StepAction;
use crate::process::BuildRuntime::{Bare, Madsim};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    /// The gate and the long sweeps.
    Long,
    /// The gate: every step, and every test but the long sweeps.
    Whole,
    /// Everything but the tests of `fencepost-copy`.
    Quick,
    /// For everyday work: no installation, no second build, no real server and no long sweep.
    Fast,
}

impl Tier {
    /// Whether the step is listed at all.
    pub fn has(self, step: &StepAction) -> bool {
        self == Tier::Long || !matches!(step, StepAction::Shipped)
    }

    /// The option that leaves this step out; `None` if the step runs.
    pub fn skips(self, step: &StepAction) -> Option<&'static str> {
        match (self, step) {
            (Tier::Quick, StepAction::Cargo(Bare, _)) => Some("--quick"),
            (
                Tier::Fast,
                StepAction::Programs
                | StepAction::ServiceLints
                | StepAction::ShellLints
                | StepAction::KnownBugs
                | StepAction::Cargo(Bare, _)
                | StepAction::Cargo(Madsim, ["doc", ..] | ["clippy", "-p" | "--manifest-path", ..]),
            ) => Some("--fast"),
            _ => None,
        }
    }

    /// The environment variable that gives sweeps more seeds; `None` in the gate.
    pub fn variable(self) -> Option<(&'static str, &'static str)> {
        (self == Tier::Long).then_some(("FENCEPOST_LONG", "1"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::steps::STEPS;

    #[test]
    fn each_tier_skips_its_own_steps() {
        let skipped = |tier: Tier| -> Vec<&str> {
            STEPS.iter().filter(|(_, step)| tier.skips(step).is_some()).map(|(name, _)| *name).collect()
        };
        assert_eq!(skipped(Tier::Whole), [""; 0]);
        assert_eq!(skipped(Tier::Quick), ["object stores"]);
        assert_eq!(
            skipped(Tier::Fast),
            [
                "programs",
                "service lints",
                "shell lints",
                "known bugs",
                "object stores",
                "minimal lints",
                "tokio lints",
                "io lints",
                "openraft lints",
                "multi-paxos lints",
                "documentation"
            ]
        );
    }
}
