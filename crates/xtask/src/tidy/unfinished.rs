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

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    let in_file = |file| MARKS.iter().flat_map(move |(mark, help)| find(file, mark, help));
    tree.files().flat_map(in_file).collect()
}

fn find<'a>(
    file: &'a super::tree::SourceFile,
    mark: &'static str,
    help: &'static str,
) -> impl Iterator<Item = TidyFinding> + 'a {
    let text = file.text.as_deref().unwrap_or_default();
    text.match_indices(mark).map(move |(at, _)| {
        TidyFinding::new(&file.path, line_of(text, at), format!("`{mark}` has no place here"), help)
    })
}

#[cfg(test)]
mod tests {
    use super::super::finding::places;
    use super::*;

    #[test]
    fn unfinished_work_is_found() {
        let later = format!("//\n// {}: later\n#[test]", MARKS[0].0);
        let skipped = format!("{} = \"slow\"]", MARKS[2].0);
        let tree = FileTree::of(&[("a.rs", &later), ("b.rs", &skipped), ("c.rs", "// to do, ignored")]);
        assert_eq!(places(&check(&tree)), [("a.rs", 2), ("b.rs", 1)]);
    }
}
