//! Decides which tests of real programs this machine can run.
//!
//! Such a test says what it needs, as in `#[ignore = "needs tracing, postgres"]`, so plain `cargo test` leaves it out.
//! A need is one of the constants below, or a name in `tools/list.rs`.

use super::test_list::ListedTest;
use crate::outcome::TaskOutcome;
use crate::process;
use crate::programs::{self, ProgramSelection};
use crate::tools::{self, Tools};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

/// The need of a test that only `--long` runs.
pub const LONG: &str = "--long";
/// The need of a test that needs only Rust, but takes too long for plain `cargo test`.
pub const GATE: &str = "the gate";
/// The installed projects in `examples`, and the clients in `systems`.
pub const EXAMPLES: &str = "examples";
/// Chromium and its driver.
const BROWSER: &str = "browser";
const TRACING: &str = "tracing";

pub struct Needs {
    examples: ProgramSelection,
    /// The needs that have been looked at, each with its cure if it is not met.
    known: BTreeMap<String, Option<String>>,
}

/// The tests, by what becomes of them.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Selection {
    pub runnable: Vec<ListedTest>,
    /// Each test with the needs that are not met.
    pub not_run: Vec<(String, String)>,
}

impl Needs {
    pub fn of(examples: ProgramSelection) -> Needs {
        Needs { examples, known: BTreeMap::new() }
    }

    /// The unmet ones among these needs, after an attempt to install them. Fails if one is unknown.
    pub fn unmet<'a>(&mut self, root: &Path, needs: &[&'a str]) -> Result<Vec<&'a str>, String> {
        for need in needs {
            if !self.known.contains_key(*need) {
                self.known.insert((*need).to_owned(), self.problem(root, need)?);
            }
        }
        Ok(needs.iter().copied().filter(|need| self.known[*need].is_some()).collect())
    }

    /// Sorts tests by their needs. Fails if one is switched off for another reason than a need.
    pub fn select(&mut self, root: &Path, tests: Vec<ListedTest>) -> Result<Selection, String> {
        let mut selection = Selection::default();
        for test in tests {
            check_spelling(&test)?;
            let unmet = self.unmet(root, &test.all_needs())?.join(", ");
            if unmet.is_empty() {
                selection.runnable.push(test);
            } else {
                selection.not_run.push((test.name, unmet));
            }
        }
        Ok(selection)
    }

    /// A line for each unmet need.
    pub fn cures(&self) -> String {
        let line =
            |(need, cure): (&String, &Option<String>)| Some(format!("{need:<14} {}\n", cure.as_ref()?));
        self.known.iter().filter_map(line).collect()
    }

    fn problem(&self, root: &Path, need: &str) -> Result<Option<String>, String> {
        Ok(match need {
            LONG | GATE => None,
            TRACING => self.problem(root, "shell")?.or_else(|| tracing_problem(root)),
            BROWSER => programs::browser::install(root).err(),
            EXAMPLES => match programs::install_examples(root, self.examples) {
                TaskOutcome::Passed => None,
                other => Some(other.note()),
            },
            _ => {
                let tool = [tools::known(need).ok_or_else(|| format!("`{need}` is not a known need"))?];
                Tools::find_or_install(tool.iter()).problem(&tool)
            }
        })
    }
}

/// Fails if a test is ignored for anything but known needs.
pub fn check_spelling(test: &ListedTest) -> Result<(), String> {
    let is_known =
        |need: &&str| [LONG, GATE, EXAMPLES, BROWSER, TRACING].contains(need) || tools::known(need).is_some();
    let needs = test.all_needs();
    match &test.reason {
        Some(reason) if needs.is_empty() || !needs.iter().all(is_known) => {
            Err(format!("{} is switched off, because `{reason}` is no list of known needs", test.name))
        }
        _ => Ok(()),
    }
}

/// Whether a test has to pass with only Rust in `PATH`.
pub fn needs_only_rust(test: &ListedTest) -> bool {
    test.all_needs().iter().all(|need| *need == GATE)
}

/// Asks the program that the tests have built, which knows the cures. Its other errors are left to the tests.
fn tracing_problem(root: &Path) -> Option<String> {
    if !process::succeeds("unshare", &["--map-root-user", "--mount", "--net", "true"]) {
        let cure = "on Ubuntu: sysctl kernel.apparmor_restrict_unprivileged_userns=0";
        return Some(format!("needs Linux with user namespaces, and `unshare` ({cure})"));
    }
    let mut fencepost = Command::new(process::program_of_tests(root));
    let error =
        process::output_of(fencepost.args(["try", "--no-fault", "--server", "model"])).err()?.to_string();
    let cure = error.lines().find_map(|line| line.strip_prefix("error: "));
    cure.filter(|_| error.contains("works without tracing")).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of tests that run, and the unmet needs.
    fn select(reason: &str) -> Result<(usize, String), String> {
        let known = [("etcd".into(), Some("install it".into())), ("go".into(), None)].into();
        let mut needs = Needs { known, ..Needs::of(ProgramSelection::Tested) };
        let test = ListedTest { reason: Some(reason.into()), ..ListedTest::default() };
        let Selection { runnable, not_run } = needs.select(Path::new(""), vec![test])?;
        Ok((runnable.len(), not_run.into_iter().map(|(_, needs)| needs).collect()))
    }

    #[test]
    fn a_test_runs_only_if_all_its_needs_are_met() {
        let [runs, lacks] = [(1, "".into()), (0, "etcd".into())].map(Ok);
        assert_eq!(select("needs go"), runs);
        assert_eq!(select("needs the gate"), runs);
        assert_eq!(select("needs go, etcd"), lacks);
        assert_eq!(select("needs --long, go"), runs);
        assert_eq!(select("needs --long, etcd"), lacks);
    }

    #[test]
    fn a_test_that_is_switched_off_is_an_error() {
        for reason in ["", "flaky", "needs a fix", "needs --long, etdc"] {
            assert!(select(reason).is_err(), "{reason}");
        }
    }
}
