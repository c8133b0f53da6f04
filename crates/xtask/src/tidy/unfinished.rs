//! Finds marks of unfinished work. Clippy finds others, such as `unimplemented!`.

use super::finding::TidyFinding;
use super::tree::{FileTree, line_of};

/// Markers that no file may contain, each with advice on fixing it. They are split in two, so that this check
/// does not flag its own source.
const MARKS: [(&str, &str); 4] = [
    (concat!("TO", "DO"), "do it now, or describe it where plans are kept"),
    (concat!("FIX", "ME"), "do it now, or describe it where plans are kept"),
    (concat!("#[", "ignore"), "a test that does not run tests nothing: correct it, or delete it"),
    (concat!("```", "ignore"), "let the example run, or at least compile with `no_run`"),
];

/// The beginning of an attribute that leaves a test to the gate, which runs it.
const NEEDS: &str = r#"#[ignore = "needs "#;

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    let mut findings = Vec::new();
    for file in tree.files() {
        let text = file.text.as_deref().unwrap_or_default();
        for (mark, help) in MARKS {
            let finding = |at| {
                TidyFinding::new(&file.path, line_of(text, at), format!("`{mark}` has no place here"), help)
            };
            findings.extend(
                text.match_indices(mark)
                    .filter(|(at, _)| !text[*at..].starts_with(NEEDS))
                    .map(|(at, _)| finding(at)),
            );
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::super::finding::places;
    use super::*;

    #[test]
    fn unfinished_work_is_found() {
        let later = format!("//\n// {}: later\n#[test]", MARKS[0].0);
        let skipped = format!("{} = \"slow\"]", MARKS[2].0);
        let tree = FileTree::of(&[
            ("a.rs", &later),
            ("b.rs", &skipped),
            ("c.rs", "// to do, ignored"),
            ("d.rs", NEEDS),
        ]);
        assert_eq!(places(&check(&tree)), [("a.rs", 2), ("b.rs", 1)]);
    }
}
