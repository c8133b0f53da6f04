//! Decides which tests of real programs this machine can run.
//!
//! Such a test says what it needs, as in `#[ignore = "needs tracing, postgres"]`, so plain `cargo test` leaves it out.
//! A need is `tracing`, `examples`, `--long`, or a name in `tools/list.rs`.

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

/// The ignored tests, by what becomes of them.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Selection {
    pub runnable: Vec<String>,
    pub long: Vec<String>,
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

    /// Sorts tests, each given with the text of its `ignore`. Fails if one is switched off for another reason than a need.
    pub fn select(
        &mut self,
        root: &Path,
        ignored: &[(String, String)],
        is_long: bool,
    ) -> Result<Selection, String> {
        let mut selection = Selection::default();
        for (test, reason) in ignored.iter().cloned() {
            let needs = reason.strip_prefix("needs ").ok_or_else(|| format!("{test} is switched off"))?;
            let (long, needs): (Vec<&str>, Vec<&str>) = needs.split(", ").partition(|need| *need == LONG);
            if !long.is_empty() && !is_long && needs.iter().all(|need| is_known(need)) {
                selection.long.push(test);
                continue;
            }
            let unmet = self.unmet(root, &needs).map_err(|error| format!("{test}: {error}"))?;
            if unmet.is_empty() {
                selection.runnable.push(test);
            } else {
                selection.not_run.push((test, unmet.join(", ")));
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

    fn select(reason: &str, is_long: bool) -> Result<Selection, String> {
        let mut needs = Needs([("etcd".into(), Some("install it".into())), ("go".into(), None)].into());
        needs.select(Path::new(""), &[("t".into(), reason.into())], is_long)
    }

    #[test]
    fn a_test_runs_only_if_all_its_needs_are_met() {
        let runs = Ok(Selection { runnable: vec!["t".into()], ..Selection::default() });
        let lacks = Ok(Selection { not_run: vec![("t".into(), "etcd".into())], ..Selection::default() });
        assert_eq!(select("needs go", false), runs);
        assert_eq!(select("needs go, etcd", false), lacks);
        assert_eq!(select("needs --long, go", true), runs);
        assert_eq!(select("needs --long, etcd", true), lacks);
        assert_eq!(
            select("needs --long, etcd", false),
            Ok(Selection { long: vec!["t".into()], ..Selection::default() })
        );
    }

    #[test]
    fn a_test_that_is_switched_off_is_an_error() {
        for reason in ["", "flaky", "needs a fix", "needs --long, etdc"] {
            assert!(select(reason, false).is_err(), "{reason}");
        }
    }
}
