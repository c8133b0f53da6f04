//! Finds globs that would add each new item of an inner crate to the promised API of `fencepost`.

use super::finding::TidyFinding;
use super::tree::{FileTree, line_of};

const FOLDER: &str = "crates/fencepost/src/";

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    let mut findings = Vec::new();
    for file in tree.files().filter(|file| file.path.starts_with(FOLDER)) {
        let text = file.text.as_deref().unwrap_or_default();
        for (at, _) in text.match_indices("pub use fencepost_") {
            let statement = text[at..].split(';').next().unwrap_or_default();
            if statement.contains('*') {
                let what = "this glob exports every future item of another crate";
                findings.push(TidyFinding::new(&file.path, line_of(text, at), what, "list the names"));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::super::finding::places;
    use super::*;

    #[test]
    fn only_globs_of_other_crates_are_found() {
        let tree = FileTree::of(&[
            ("crates/fencepost/src/a.rs", "//\npub use fencepost_sim::{\n    Server, real::*,\n};"),
            ("crates/fencepost/src/b.rs", "pub use fencepost_sim::Server;\npub use crate::paxos::*;"),
            ("crates/fencepost-sim/src/c.rs", "pub use fencepost_model::*;"),
        ]);
        assert_eq!(places(&check(&tree)), [("crates/fencepost/src/a.rs", 2)]);
    }
}
