//! Finds the commit that `fencepost --version` names. Releases are named after it.

use std::env;
use std::process::Command;

/// `git archive` replaces this by the commit.
const IN_ARCHIVE: &str = "$Format:%H$";
const DIGITS: usize = 8;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let archived = Some(IN_ARCHIVE.to_owned()).filter(|text| !text.starts_with('$'));
    let commit = archived.or_else(checked_out);
    let commit = commit.as_deref().and_then(|commit| commit.get(..DIGITS));
    let words =
        commit.map_or("no commit is known for this build".to_owned(), |commit| format!("commit {commit}"));
    println!("cargo::rustc-env=FENCEPOST_COMMIT={words}");
}

/// `None` in a debug build, which would otherwise be compiled again after each commit.
fn checked_out() -> Option<String> {
    if env::var("PROFILE").ok()? != "release" {
        return None;
    }
    // A copy of the source may lie in the repository of another project.
    if git(&["rev-parse", "--show-prefix"])? != "crates/fencepost/" {
        return None;
    }
    println!("cargo::rerun-if-changed={}", git(&["rev-parse", "--git-path", "logs/HEAD"])?);
    git(&["rev-parse", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output =
        Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}
