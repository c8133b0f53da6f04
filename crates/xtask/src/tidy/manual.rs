//! Checks the length of the README.

use super::finding::TidyFinding;
use super::tree::{FileTree, SourceFile};

const README_LINES: usize = 130;
const README: &str = "README.md";

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    long_readme(tree).into_iter().collect()
}

fn long_readme(tree: &FileTree) -> Option<TidyFinding> {
    let lines = text(tree.file(README)?).lines().count();
    (lines > README_LINES).then(|| {
        let what = format!("README of {lines} lines, the ceiling is {README_LINES}");
        TidyFinding::new(README, lines, what, "move details to a page in `docs`")
    })
}

fn text(page: &SourceFile) -> &str {
    page.text.as_deref().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::super::finding::places;
    use super::*;

    #[test]
    fn only_the_top_readme_has_a_limit_of_lines() {
        let page = |path: &str, lines: usize| check(&FileTree::of(&[(path, "\n".repeat(lines).as_str())]));
        assert!(page(README, README_LINES).is_empty());
        assert!(page("docs/README.md", README_LINES + 1).is_empty());
        assert_eq!(places(&page(README, README_LINES + 1)), [(README, README_LINES + 1)]);
    }
}
