//! Decides which steps and tests a run of the gate includes.

use super::needs::{self, GATE, LONG};
use super::part::Part;
use super::partition::Partition;
use super::sixth::{Division, Sixth};
use super::steps::{STEPS, Step, StepAction};
use super::test_list::ListedTest;

/// The beginnings of the names of the tests in `real_systems` that check the workbench's verdicts or the locks on tokio.
const ALWAYS_RUN: [&str; 4] = [
    "real_systems::margins::",
    "real_systems::presets::",
    "real_systems::recipes::",
    "real_systems::verify::the_locks_on_tokio_",
];

/// The parts, the sixth and this machine's share of a run of the gate.
pub struct Plan {
    pub parts: Vec<Part>,
    /// `None` if the parts run whole.
    pub sixth: Option<Sixth>,
    pub partition: Partition,
}

/// The tests of one part that plain `cargo test` leaves out.
pub struct PlannedTests {
    /// This machine's share of the tests that run.
    pub chosen: Vec<ListedTest>,
    pub in_other_sixths: usize,
    pub long_sweeps: usize,
}

impl Plan {
    pub fn steps(&self) -> Division<&'static Step> {
        let all = Vec::from_iter(STEPS);
        let mut steps = Division::of(all, self.sixth.as_ref(), |step| step.takes_turns);
        steps.chosen.retain(|step| self.includes(step));
        steps.left_out.retain(|step| self.includes(step));
        steps
    }

    /// Whether the step is in one of the parts, and for this machine.
    fn includes(&self, step: &Step) -> bool {
        let is_shared = matches!(step.action, StepAction::OtherTests);
        self.parts.contains(&step.part) && (is_shared || self.partition.is_first())
    }

    /// Fails if a test of the part is switched off, even one that is left out.
    pub fn tests(&self, part: Part, all: &[ListedTest]) -> Result<PlannedTests, String> {
        let mut tests = Vec::from_iter(all.iter().filter(|test| Part::of(test) == part).cloned());
        tests.iter().try_for_each(needs::check_spelling)?;
        let long_sweeps = tests.extract_if(.., |test| test.needs(LONG)).count();
        let Division { chosen, left_out } = Division::of(tests, self.sixth.as_ref(), takes_turns);
        Ok(PlannedTests {
            chosen: self.partition.share(chosen),
            in_other_sixths: left_out.len(),
            long_sweeps,
        })
    }

    /// The lines of the summary that say what was left out, and how to run it. They are empty without a sixth.
    pub fn note(&self, tests_in_other_sixths: usize) -> String {
        let Some(sixth) = &self.sixth else { return String::new() };
        let mut command = "cargo xtask test".to_owned();
        if self.parts != Part::ALL {
            command.extend(self.parts.iter().map(|part| format!(" {}", part.word())));
        }
        let mut left_out = format!("{tests_in_other_sixths} tests");
        left_out.extend(self.steps().left_out.iter().map(|step| format!(", the step `{}`", step.name)));
        let number = sixth.number();
        format!(
            "Of the tests of real programs, this run had {sixth}.\n\
             Left out: {left_out}.\n\
             `{command} --all` runs everything, and `{command} --sixth {number}` repeats this run.\n"
        )
    }
}

/// Whether the test runs in only one sixth. A test without needs is short, and starts no real program.
fn takes_turns(test: &ListedTest) -> bool {
    let always_runs = ALWAYS_RUN.iter().any(|beginning| test.name.starts_with(beginning));
    if always_runs || test.reason.is_none() || test.needs(GATE) {
        return false;
    }
    Part::of(test) == Part::Try || test.name.starts_with("real_systems::")
}

/// Fails if a line of [`ALWAYS_RUN`] names no test, because a renamed test would begin to take turns.
pub fn check_names(tests: &[ListedTest]) -> Result<(), String> {
    match ALWAYS_RUN.iter().find(|beginning| !tests.iter().any(|test| test.name.starts_with(*beginning))) {
        Some(stale) => Err(format!("`{stale}` in crates/xtask/src/gate/plan.rs names no test")),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::sixth::COUNT;
    use super::*;

    const PROGRAMS: &str = "real/tests/programs";

    fn test(folder: &str, name: &str, reason: Option<&str>) -> ListedTest {
        let reason = reason.map(String::from);
        ListedTest { folder: folder.into(), name: name.into(), reason, ..ListedTest::default() }
    }

    fn tests_that_always_run() -> Vec<ListedTest> {
        let tracing = Some("needs tracing");
        vec![
            test("tests", "audit::drawn", Some("needs the gate")),
            test("tests", "reports::browser::steps", Some("needs browser")),
            test("crates/fencepost-tokio", "redlock::renews", Some("needs shell, redis-server")),
            test("real/crates/fencepost-wire", "frame::is_read", None),
            test(PROGRAMS, "try_program::slow", Some("needs the gate, tracing")),
            test(PROGRAMS, "real_systems::margins::redsync", tracing),
            test(PROGRAMS, "real_systems::presets::redisson", tracing),
            test(PROGRAMS, "real_systems::recipes::each", tracing),
            test(PROGRAMS, "real_systems::verify::the_locks_on_tokio_keep_their_promises", tracing),
            ListedTest { target: "servers".into(), ..test(PROGRAMS, "etcd::agrees", tracing) },
        ]
    }

    fn tests_that_take_turns() -> Vec<ListedTest> {
        let mut tests = Vec::new();
        for number in 0..7 {
            for module in ["try_program::jobs", "real_systems::disk", "cli::workflows"] {
                tests.push(test(PROGRAMS, &format!("{module}::test_{number}"), Some("needs tracing")));
            }
        }
        tests
    }

    fn plan(sixth: Option<u8>) -> Plan {
        Plan { parts: Part::ALL.to_vec(), sixth: sixth.map(Sixth::named), partition: Partition::new(1, 1) }
    }

    fn chosen_tests(plan: &Plan, all: &[ListedTest]) -> Vec<ListedTest> {
        Part::ALL.iter().flat_map(|part| plan.tests(*part, all).unwrap().chosen).collect()
    }

    #[test]
    fn the_six_sixths_together_are_all_tests() {
        let sweep = test(PROGRAMS, "try_program::sweep", Some("needs --long, tracing"));
        let all = [tests_that_always_run(), tests_that_take_turns(), vec![sweep.clone()]].concat();
        let sixths = Vec::from_iter((1..=COUNT).flat_map(|number| chosen_tests(&plan(Some(number)), &all)));
        let whole = chosen_tests(&plan(None), &all);
        for (tests, runs) in [(tests_that_always_run(), 6), (tests_that_take_turns(), 1)] {
            for test in tests {
                assert_eq!(sixths.iter().filter(|it| **it == test).count(), runs, "{}", test.name);
                assert_eq!(whole.iter().filter(|it| **it == test).count(), 1, "{}", test.name);
            }
        }
        assert!(!sixths.contains(&sweep) && !whole.contains(&sweep));
    }

    #[test]
    fn the_six_sixths_together_are_all_steps_and_each_has_every_linter() {
        let sixths = Vec::from_iter((1..=COUNT).flat_map(|number| plan(Some(number)).steps().chosen));
        for step in STEPS {
            let runs = sixths.iter().filter(|it| (it.part, it.name) == (step.part, step.name)).count();
            let expected = if ["known bugs", "object stores"].contains(&step.name) { 1 } else { 6 };
            assert_eq!(runs, expected, "{}", step.name);
        }
        assert_eq!(plan(None).steps().chosen.len(), STEPS.len());
    }

    #[test]
    fn machines_share_the_tests_of_a_sixth() {
        let all = [tests_that_always_run(), tests_that_take_turns()].concat();
        let mut shared = Vec::new();
        for machine in 1..=2 {
            shared
                .extend(chosen_tests(&Plan { partition: Partition::new(machine, 2), ..plan(Some(3)) }, &all));
        }
        let alone = chosen_tests(&plan(Some(3)), &all);
        assert_eq!(shared.len(), alone.len());
        assert!(alone.iter().all(|test| shared.contains(test)));
    }

    #[test]
    fn a_test_that_is_switched_off_fails_every_sixth() {
        let all = [test(PROGRAMS, "try_program::jobs::off", Some("flaky"))];
        assert!((1..=COUNT).all(|number| plan(Some(number)).tests(Part::Try, &all).is_err()));
    }

    #[test]
    fn a_renamed_test_that_has_to_run_always_is_noticed() {
        let mut tests = tests_that_always_run();
        assert_eq!(check_names(&tests), Ok(()));
        tests.retain(|test| !test.name.contains("recipes"));
        assert!(check_names(&tests).unwrap_err().contains("real_systems::recipes::"));
    }

    #[test]
    fn the_note_says_what_was_left_out_and_how_to_run_it() {
        let left_out = plan(Some(4)).tests(Part::Try, &tests_that_take_turns()).unwrap().in_other_sixths;
        let expected = "Of the tests of real programs, this run had sixth 4.
Left out: 12 tests, the step `known bugs`, the step `object stores`.
`cargo xtask test --all` runs everything, and `cargo xtask test --sixth 4` repeats this run.
";
        assert_eq!(plan(Some(4)).note(left_out), expected);
        assert_eq!(plan(None).note(0), "");
        let note = Plan { parts: vec![Part::Try], ..plan(Some(4)) }.note(3);
        assert!(note.contains("3 tests, the step `known bugs`.\n`cargo xtask test try --all`"), "{note}");
    }
}
