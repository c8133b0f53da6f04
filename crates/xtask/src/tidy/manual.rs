//! Checks the length of the manual, which is all Markdown outside `reports`, and of the README.

use super::finding::TidyFinding;
use super::tree::{FileTree, SourceFile};

const MANUAL_WORDS: usize = 56_000;
const README_LINES: usize = 130;
const README: &str = "README.md";
/// The page at which a finding about the whole manual is reported.
const INDEX: &str = "docs/README.md";

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    long_manual(tree).into_iter().chain(long_readme(tree)).collect()
}

/// Counts words as `wc -w` does, so code and the bars of tables count too.
fn long_manual(tree: &FileTree) -> Option<TidyFinding> {
    let pages = tree.files().filter(|file| file.path.ends_with(".md") && !file.path.starts_with("reports/"));
    let words: usize = pages.map(|page| text(page).split_whitespace().count()).sum();
    (words > MANUAL_WORDS).then(|| {
        let what = format!("the Markdown outside `reports` has {words} words, the ceiling is {MANUAL_WORDS}");
        TidyFinding::new(INDEX, 1, what, "cut history, and what another page, `--help` or `explain` says")
    })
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
    fn the_words_of_all_pages_outside_reports_are_added_up() {
        let full = "word  |\n".repeat(MANUAL_WORDS / 2);
        let with_a_word_in =
            |path: &str| check(&FileTree::of(&[("docs/a.md", full.as_str()), (path, "word")]));
        assert!(with_a_word_in("reports/b.md").is_empty());
        assert!(with_a_word_in("docs/b.txt").is_empty());
        assert_eq!(places(&with_a_word_in("sims/b.md")), [(INDEX, 1)]);
    }

    #[test]
    fn only_the_top_readme_has_a_limit_of_lines() {
        let page = |path: &str, lines: usize| check(&FileTree::of(&[(path, "\n".repeat(lines).as_str())]));
        assert!(page(README, README_LINES).is_empty());
        assert!(page(INDEX, README_LINES + 1).is_empty());
        assert_eq!(places(&page(README, README_LINES + 1)), [(README, README_LINES + 1)]);
    }
}
