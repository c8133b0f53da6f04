//! Lists the long sweeps, and runs one.

use crate::gate::needs::{LONG, Needs};
use crate::gate::queue;
use crate::gate::test_list::ListedTest;
use crate::gate::test_results::TestResults;
use crate::{process, shipped};
use std::path::Path;

/// A test that audits the cases from `AUDIT_FROM` to `AUDIT_TO` of `AUDIT_SEED`.
struct Audit {
    test: &'static str,
    cases_per_batch: u32,
}

const AUDITS: [Audit; 3] = [
    Audit { test: "audit::the_grid_is_right_for_new_settings", cases_per_batch: 150 },
    Audit { test: "audit::exact_margins::the_cells_are_exact_for_new_designs", cases_per_batch: 100 },
    Audit { test: "audit::ordinary_jobs::new_jobs_get_a_recommendation", cases_per_batch: 40 },
];
/// With `--all`, each audit has this many batches.
const ALL_BATCHES: u32 = 14;

/// The beginnings of the names of the tests that the gate runs with a sample, and `--long` in full.
const SAMPLED: &str = include_str!("../../../../tests/support/sampled.txt");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Audit,
    Compare,
    Suites,
    Verify,
    Other,
}

impl Group {
    pub fn name(self) -> &'static str {
        match self {
            Group::Audit => "audit",
            Group::Compare => "compare",
            Group::Suites => "suites",
            Group::Verify => "verify",
            Group::Other => "other sweeps",
        }
    }
}

pub struct Sweep {
    pub group: Group,
    pub action: SweepAction,
}

pub enum SweepAction {
    Test {
        test: ListedTest,
        variables: Vec<(&'static str, String)>,
    },
    /// A command of `cargo xtask shipped`. It runs in the build of the tests, which also checks for overflows.
    Command(String),
}

/// The sweeps in the order in which they run, group after group.
pub fn all(
    tests: &[ListedTest],
    commands: &[String],
    seed: u32,
    runs_all: bool,
) -> Result<Vec<Sweep>, String> {
    let batches = if runs_all { ALL_BATCHES } else { 1 };
    let mut sweeps = Vec::new();
    for audit in &AUDITS {
        let test = tests.iter().find(|test| test.name == audit.test);
        let test = test.ok_or_else(|| format!("{} is missing", audit.test))?;
        sweeps.extend((0..batches).map(|batch| audit_batch(test, audit.cases_per_batch, seed, batch)));
    }
    for (group, subcommand) in
        [(Group::Compare, "compare "), (Group::Suites, "run "), (Group::Verify, "verify ")]
    {
        for command in commands.iter().filter(|command| command.starts_with(subcommand)) {
            sweeps.push(Sweep { group, action: SweepAction::Command(command.clone()) });
        }
    }
    sweeps.extend(long_tests(tests, SAMPLED)?);
    Ok(sweeps)
}

fn audit_batch(audit: &ListedTest, cases: u32, seed: u32, batch: u32) -> Sweep {
    let from = batch * cases;
    let numbers = [("AUDIT_SEED", seed), ("AUDIT_FROM", from), ("AUDIT_TO", from + cases)];
    let variables = numbers.map(|(name, number)| (name, number.to_string())).to_vec();
    Sweep { group: Group::Audit, action: SweepAction::Test { test: audit.clone(), variables } }
}

/// The tests that only `--long` runs, and those that it runs in full. Fails if a line of `sampled` names no test.
fn long_tests(tests: &[ListedTest], sampled: &str) -> Result<Vec<Sweep>, String> {
    if let Some(stale) = sampled.lines().find(|line| !tests.iter().any(|test| test.name.starts_with(line))) {
        return Err(format!("`{stale}` in tests/support/sampled.txt names no test"));
    }
    let mut sweeps = Vec::new();
    for test in tests {
        let is_long = test.needs(LONG) || sampled.lines().any(|line| test.name.starts_with(line));
        let is_audit = AUDITS.iter().any(|audit| audit.test == test.name);
        if is_long && !is_audit {
            let variables = vec![("FENCEPOST_LONG", "1".into())];
            sweeps.push(Sweep {
                group: Group::Other,
                action: SweepAction::Test { test: test.clone(), variables },
            });
        }
    }
    Ok(sweeps)
}

impl Sweep {
    pub fn name(&self) -> &str {
        match &self.action {
            SweepAction::Test { test, .. } => &test.name,
            SweepAction::Command(command) => command,
        }
    }

    /// Installs what the sweep needs, and runs it if that has worked.
    pub fn run(&self, root: &Path, needs: &mut Needs) -> Result<TestResults, String> {
        match &self.action {
            SweepAction::Test { test, variables } => {
                let not_run = needs.select(root, vec![test.clone()])?.not_run;
                if !not_run.is_empty() {
                    return Ok(TestResults { not_run, ..TestResults::default() });
                }
                Ok(queue::run_one(test, variables))
            }
            SweepAction::Command(command) => {
                let program = process::program_of_tests(root);
                let result = shipped::run_one(&program, command).map_err(|error| error.to_string())?;
                Ok(TestResults::announce(command, result.surprise.is_none(), result.seconds))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test(name: &str, reason: Option<&str>) -> ListedTest {
        ListedTest { name: name.into(), reason: reason.map(String::from), ..ListedTest::default() }
    }

    #[test]
    fn the_gate_is_repeated_only_where_it_has_a_sample() {
        let tests = [
            test("whole", None),
            test("slow", Some("needs the gate")),
            test("sampled::one", None),
            test("sweep", Some("needs --long, etcd")),
            test(AUDITS[1].test, Some("needs --long")),
        ];
        let sweeps = long_tests(&tests, "sampled::").unwrap();
        assert_eq!(Vec::from_iter(sweeps.iter().map(Sweep::name)), ["sampled::one", "sweep"]);
        assert!(long_tests(&tests, "renamed::").is_err());
    }

    #[test]
    fn batches_of_the_audit_share_the_seed_and_no_setting() {
        let numbers = |batch| match audit_batch(&test(AUDITS[0].test, None), 150, 77, batch).action {
            SweepAction::Test { variables, .. } => {
                Vec::from_iter(variables.into_iter().map(|(_, value)| value))
            }
            SweepAction::Command(_) => unreachable!(),
        };
        assert_eq!([numbers(0), numbers(1)], [["77", "0", "150"], ["77", "150", "300"]]);
    }
}
