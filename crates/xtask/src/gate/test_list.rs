//! Builds the tests of the whole workspace, and lists them with their needs.

use super::test_results::TestResults;
use crate::process::{self, BuildRuntime::Madsim};
use cargo_metadata::{Message, MetadataCommand};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// It reuses the build of plain `cargo test`, because both select the same features. `tests/layering.rs` checks that.
/// It leaves out the examples, which no test runs. Clippy checks them.
pub const BUILD: [&str; 4] = ["test", "--workspace", "--tests", "--no-run"];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListedTest {
    pub name: String,
    /// The text of its `ignore`; `None` if it needs only Rust.
    pub reason: Option<String>,
    pub binary: PathBuf,
    /// The name of the library or test target that it belongs to.
    pub target: String,
    /// The folder of its package.
    pub folder: PathBuf,
}

impl ListedTest {
    pub fn all_needs(&self) -> Vec<&str> {
        let list = self.reason.as_deref().and_then(|reason| reason.strip_prefix("needs "));
        list.map(|list| list.split(", ").collect()).unwrap_or_default()
    }

    pub fn needs(&self, need: &str) -> bool {
        self.all_needs().contains(&need)
    }
}

/// Returns the tests that plain `cargo test` ignores or does not build.
pub fn beyond_cargo_test(root: &Path) -> io::Result<Vec<ListedTest>> {
    let workspace = MetadataCommand::new().current_dir(root).no_deps().exec().map_err(io::Error::other)?;
    let is_in_workbench = |test: &ListedTest| {
        let mut packages = workspace.workspace_default_packages().into_iter();
        packages.any(|package| package.manifest_path.parent().is_some_and(|it| it == test.folder))
    };
    let mut tests = all(root)?;
    tests.retain(|test| test.reason.is_some() || !is_in_workbench(test));
    Ok(tests)
}

/// Returns every test. The order is the same on every machine.
pub fn all(root: &Path) -> io::Result<Vec<ListedTest>> {
    let mut build = process::cargo(root, Madsim, &BUILD);
    let built = build.arg("--message-format=json-render-diagnostics").stderr(Stdio::inherit()).output()?;
    if !built.status.success() {
        return Err(io::Error::other("the tests do not compile"));
    }
    let mut tests = Vec::new();
    for message in Message::parse_stream(built.stdout.as_slice()) {
        let Message::CompilerArtifact(artifact) = message? else { continue };
        let Some(binary) = artifact.executable.filter(|_| artifact.profile.test) else { continue };
        let folder = artifact.manifest_path.parent().expect("a manifest lies in a folder");
        tests.extend(tests_in(binary.as_ref(), &artifact.target.name, folder.as_ref())?);
    }
    tests.sort_by_cached_key(|test| (test.folder.clone(), test.name.clone(), test.target.clone()));
    Ok(tests)
}

fn tests_in(binary: &Path, target: &str, folder: &Path) -> io::Result<Vec<ListedTest>> {
    let names = |flags: &[&str]| -> io::Result<Vec<String>> {
        let list = process::output_of(Command::new(binary).args(flags))?;
        Ok(list.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
    };
    // The harness prints a reason only when it skips the test. The name "" keeps an empty list from selecting all.
    let ignored = names(&["--list", "--ignored"])?;
    let mut skipped = TestResults::default();
    let output = process::output_of(Command::new(binary).args(["--exact", ""]).args(&ignored))?;
    output.lines().for_each(|line| skipped.read(line));
    if skipped.reasons.len() != ignored.len() {
        return Err(io::Error::other(format!("the ignored tests of {} could not be read", binary.display())));
    }
    let test = |name: String| {
        let reason = skipped.reasons.iter().find(|(test, _)| *test == name).map(|(_, reason)| reason.clone());
        ListedTest { name, reason, binary: binary.into(), target: target.into(), folder: folder.into() }
    };
    Ok(names(&["--list"])?.into_iter().map(test).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_are_listed_with_their_needs() {
        let tests = tests_in(&std::env::current_exe().unwrap(), "xtask", Path::new("")).unwrap();
        let reason = |name| tests.iter().find(|test| test.name.ends_with(name)).unwrap().reason.as_deref();
        assert_eq!(reason("tests_are_listed_with_their_needs"), None);
        assert_eq!(reason("linting_goes_on_after_a_failure"), Some("needs shell"));
    }
}
