//! `cargo xtask tidy` checks the project's own rules, for which no linter exists.
//!
//! A rule is a function from the tree of files to findings. It reads no files itself, so each rule
//! can be tested with text that breaks it and similar text that does not.
//!
//! Clippy checks clocks, unordered maps and long functions. Its rules are in `clippy.toml` and `Cargo.toml`.

mod circles;
mod finding;
mod imports;
mod manual;
mod pages;
mod portable;
mod size;
mod tree;
mod unfinished;

use std::path::Path;

use crate::outcome::TaskOutcome;
use finding::TidyFinding;
use tree::FileTree;

/// Reads the repository and prints everything that breaks a rule.
pub fn run(root: &Path) -> TaskOutcome {
    let tree = match FileTree::read(root) {
        Ok(tree) => tree,
        Err(error) => return TaskOutcome::NotRun(format!("the checkout could not be read: {error}")),
    };
    let findings = findings(&tree);
    for finding in &findings {
        println!("{finding}");
    }
    println!("tidy: {} files, {} findings", tree.files().count(), findings.len());
    if findings.is_empty() {
        TaskOutcome::Passed
    } else {
        TaskOutcome::Failed(format!("{} findings", findings.len()))
    }
}

fn findings(tree: &FileTree) -> Vec<TidyFinding> {
    let rules =
        [size::check, unfinished::check, pages::check, manual::check, portable::check, circles::check];
    let mut findings: Vec<TidyFinding> = rules.iter().flat_map(|rule| rule(tree)).collect();
    findings.sort();
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn findings_are_sorted_by_file() {
        let tree = FileTree::of(&[("z.md", "text\n"), ("a/b.md", "text\n")]);
        let shown: Vec<String> = findings(&tree).iter().map(ToString::to_string).collect();
        assert!(shown[0].starts_with("a/b.md:1: "), "{shown:?}");
        assert!(shown[1].starts_with("z.md:1: "), "{shown:?}");
        assert!(shown.iter().all(|finding| finding.contains("\n  help: ")), "{shown:?}");
    }
}
