//! Selects the steps and tests that `cargo xtask test` runs.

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

/// The beginning of the names of tests that only [`Tier::Long`] runs.
const LONG_SWEEP: &str = "long_sweep_";

/// The integration test binaries of the fast tier. The others start real programs or servers.
const FAST_BINARIES: [&str; 4] = ["main", "conformance", "history", "scenario"];

/// The modules and tests in `tests/` that the fast tier leaves out.
const SLOW_TESTS: &[&str] = &[
    // They run real programs.
    "try_program::aborted::",
    "try_program::libraries::",
    "reports::monitoring::a_real_program_is_measured",
    "real_systems::",
    "locks::own_locks::the_lock_of_the_template_runs_on_a_real_redis",
    "try_program::saved_tests::",
    "try_program::jobs::",
    "try_program::limits::",
    "try_program::locks::",
    "try_program::parts::",
    "try_program::seal::",
    "try_program::stores::",
    "try_program::services::",
    "try_program::tables::",
    "try_program::workers::",
    "cli::workflows::",
    // They make long sweeps or searches.
    "locks::between_faults::compare_finds_each_bug_and_nothing_else",
    "verdicts::blame::every_planted_bug_is_blamed_on_the_lock",
    "locks::claims::inside_its_claims_nothing_breaks",
    "cli::output::the_output_is_the_same_on_any_number_of_threads",
    "verdicts::detection::shipped_scenarios_violate_exactly_what_they_expect",
    "verdicts::detection::the_classics_blame_the_right_assumption",
    "search::detection_cost::",
    "simulator::determinism::a_seed_gives_the_same_run_after_another_one",
    "simulator::determinism::both_runtimes_give_the_same_run",
    "simulator::faults::fault_outcomes_match_the_history_in_every_shipped_scenario",
    // They wait for a time limit.
    "locks::crashing_locks::a_hang_is_reported",
    "locks::crashing_locks::a_plan_that_hangs_is_named",
];

impl Tier {
    /// The option that leaves this step out; `None` if the step runs.
    pub fn skips(self, step: &StepAction) -> Option<&'static str> {
        match (self, step) {
            (Tier::Quick, StepAction::Cargo(Bare, _)) => Some("--quick"),
            (
                Tier::Fast,
                StepAction::Programs
                | StepAction::ServiceLints
                | StepAction::KnownBugs
                | StepAction::Cargo(Bare, _)
                | StepAction::Cargo(Madsim, ["doc", ..] | ["clippy", "-p", ..]),
            ) => Some("--fast"),
            _ => None,
        }
    }

    /// The environment of the tests. One thread more than there are processors fills the time in which a test waits.
    pub fn variables(self) -> Vec<(&'static str, String)> {
        let threads = std::thread::available_parallelism().map_or(1, usize::from) + 1;
        let threads = std::env::var("RUST_TEST_THREADS").unwrap_or_else(|_| threads.to_string());
        let long = (self == Tier::Long).then(|| ("FENCEPOST_LONG", "1".to_owned()));
        long.into_iter().chain([("RUST_TEST_THREADS", threads)]).collect()
    }

    /// Returns the arguments for cargo in this tier. Every tier selects the whole workspace, because other
    /// packages would mean other features of the dependencies, and so another build.
    pub fn arguments(self, args: &[&'static str]) -> Vec<&'static str> {
        let mut args = args.to_vec();
        if self == Tier::Long || !args.starts_with(&["test", "--workspace"]) {
            return args;
        }
        if self == Tier::Fast {
            args.extend(["--lib", "--bins"]);
            args.extend(FAST_BINARIES.iter().flat_map(|binary| ["--test", binary]));
        }
        args.extend(["--", "--skip", LONG_SWEEP]);
        args.extend(SLOW_TESTS.iter().filter(|_| self == Tier::Fast).flat_map(|test| ["--skip", test]));
        args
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
                "minimal lints",
                "tokio lints",
                "known bugs",
                "object stores",
                "documentation"
            ]
        );
    }

    #[test]
    fn only_the_long_tier_filters_no_test() {
        let tests = ["test", "--workspace"];
        assert_eq!(Tier::Long.arguments(&tests), tests);
        assert_eq!(Tier::Whole.arguments(&tests)[2..], ["--", "--skip", LONG_SWEEP]);
        assert!(Tier::Fast.arguments(&tests).ends_with(&["--skip", SLOW_TESTS[SLOW_TESTS.len() - 1]]));
        assert_eq!(Tier::Fast.arguments(&["clippy", "--workspace"]), ["clippy", "--workspace"]);
    }

    /// Without this test, renaming a slow test would move it into the fast tier unnoticed.
    #[test]
    fn each_slow_test_exists() {
        for slow in SLOW_TESTS {
            let (module, test) = slow.rsplit_once("::").expect("the name has a module");
            let files = [".rs", "/mod.rs"].map(|end| format!("tests/{}{end}", module.replace("::", "/")));
            let source = files.iter().find_map(|file| std::fs::read_to_string(crate::root().join(file)).ok());
            assert!(source.is_some_and(|source| source.contains(&format!("fn {test}"))), "{slow}");
        }
    }
}
