//! Decides which tests of real programs this machine can run.
//!
//! Such a test says what it needs, as in `#[ignore = "needs tracing, postgres"]`, so plain `cargo test` leaves it out.
//! A need is `tracing`, `examples`, `--long`, or a name in `tools/list.rs`.

use super::test_list::ListedTest;
use super::tier::Tier;
use crate::process;
use crate::tools::{self, Tools};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

/// The need of a test that only `--long` runs.
const LONG: &str = "--long";
/// The installed projects in `examples`, the clients in `systems`, and the driver of the browser.
pub const EXAMPLES: &str = "examples";

/// The needs that have been looked at, each with its cure if it is not met.
#[derive(Default)]
pub struct Needs(pub BTreeMap<String, Option<String>>);

/// The tests, by what becomes of them.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Selection {
    pub runnable: Vec<ListedTest>,
    /// The number of tests that belong to a longer tier.
    pub left_out: usize,
    /// Each test with the needs that are not met.
    pub not_run: Vec<(String, String)>,
}

impl Needs {
    /// The unmet ones among these needs. Fails if one is unknown.
    pub fn unmet<'a>(&mut self, root: &Path, needs: &[&'a str]) -> Result<Vec<&'a str>, String> {
        for need in needs {
            if !self.0.contains_key(*need) {
                self.0.insert((*need).to_owned(), problem(root, need)?);
            }
        }
        Ok(needs.iter().copied().filter(|need| self.0[*need].is_some()).collect())
    }

    /// Sorts tests by their needs. Fails if one is switched off for another reason than a need.
    pub fn select(&mut self, root: &Path, tests: Vec<ListedTest>, tier: Tier) -> Result<Selection, String> {
        let mut selection = Selection::default();
        for test in tests {
            let ListedTest { name, reason: Some(reason), .. } = &test else {
                selection.runnable.push(test);
                continue;
            };
            let needs = reason.strip_prefix("needs ").ok_or_else(|| format!("{name} is switched off"))?;
            let (long, needs): (Vec<&str>, Vec<&str>) = needs.split(", ").partition(|need| *need == LONG);
            let is_left_out = tier == Tier::Fast || (!long.is_empty() && tier != Tier::Long);
            if is_left_out && needs.iter().all(|need| is_known(need)) {
                selection.left_out += 1;
                continue;
            }
            let unmet = self.unmet(root, &needs).map_err(|error| format!("{name}: {error}"))?;
            if unmet.is_empty() {
                selection.runnable.push(test);
            } else {
                selection.not_run.push((name.clone(), unmet.join(", ")));
            }
        }
        Ok(selection)
    }

    /// A line for each unmet need.
    pub fn cures(&self) -> String {
        self.0.iter().filter_map(|(need, cure)| Some(format!("{need:<14} {}\n", cure.as_ref()?))).collect()
    }
}

fn is_known(need: &str) -> bool {
    ["tracing", EXAMPLES].contains(&need) || tools::known(need).is_some()
}

fn problem(root: &Path, need: &str) -> Result<Option<String>, String> {
    if need == "tracing" {
        return Ok(problem(root, "shell")?.or_else(|| tracing_problem(root)));
    }
    let tool = [tools::known(need).ok_or_else(|| format!("`{need}` is not a known need"))?];
    Ok(Tools::find_or_install(tool.iter()).problem(&tool))
}

/// Asks the program that the tests have built, which knows the cures. Its other errors are left to the tests.
fn tracing_problem(root: &Path) -> Option<String> {
    if !process::succeeds("unshare", &["--map-root-user", "--mount", "--net", "true"]) {
        let cure = "on Ubuntu: sysctl kernel.apparmor_restrict_unprivileged_userns=0";
        return Some(format!("needs Linux with user namespaces, and `unshare` ({cure})"));
    }
    let mut fencepost = Command::new(process::target(root).join("debug/fencepost-under-test"));
    let error =
        process::output_of(fencepost.args(["try", "--no-fault", "--server", "model"])).err()?.to_string();
    let cure = error.lines().find_map(|line| line.strip_prefix("error: "));
    cure.filter(|_| error.contains("works without tracing")).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The numbers of tests that run and that are left out, and the unmet needs.
    fn select(reason: &str, tier: Tier) -> Result<(usize, usize, String), String> {
        let mut needs = Needs([("etcd".into(), Some("install it".into())), ("go".into(), None)].into());
        let test = ListedTest { reason: Some(reason.into()), ..ListedTest::default() };
        let Selection { runnable, left_out, not_run } = needs.select(Path::new(""), vec![test], tier)?;
        Ok((runnable.len(), left_out, not_run.into_iter().map(|(_, needs)| needs).collect()))
    }

    #[test]
    fn a_test_runs_only_if_all_its_needs_are_met() {
        let [runs, left_out, lacks] = [(1, 0, "".into()), (0, 1, "".into()), (0, 0, "etcd".into())].map(Ok);
        assert_eq!(select("needs go", Tier::Whole), runs);
        assert_eq!(select("needs go", Tier::Fast), left_out);
        assert_eq!(select("needs go, etcd", Tier::Whole), lacks);
        assert_eq!(select("needs --long, go", Tier::Long), runs);
        assert_eq!(select("needs --long, etcd", Tier::Long), lacks);
        assert_eq!(select("needs --long, etcd", Tier::Whole), left_out);
    }

    #[test]
    fn a_test_that_is_switched_off_is_an_error() {
        for reason in ["", "flaky", "needs a fix", "needs --long, etdc"] {
            assert!(select(reason, Tier::Whole).is_err(), "{reason}");
        }
    }
}
