//! Introduces small errors into valid files.

use proptest::sample::Index;

/// Returns the file with some lines edited. An edit's second field selects the action: replace the line's
/// value (0), remove the line (1), duplicate it (2), or insert one of `fragments` before it (any other).
pub fn edited(whole: &str, fragments: &[&str], edits: Vec<(Index, u8, usize)>) -> String {
    let mut lines: Vec<String> = whole.lines().map(str::to_owned).collect();
    for (index, edit, fragment) in edits {
        let at = index.index(lines.len());
        let fragment = fragments[fragment];
        match edit {
            0 => lines[at] = format!("{} {fragment}", lines[at].split_inclusive('=').next().unwrap_or("")),
            1 => drop(lines.remove(at)),
            2 => lines.insert(at, lines[at].clone()),
            _ => lines.insert(at, fragment.to_owned()),
        }
    }
    lines.join("\n")
}
