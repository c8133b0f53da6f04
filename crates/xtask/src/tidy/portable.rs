//! Checks that files are UTF-8 and contain no path that only exists on one machine.

use super::finding::TidyFinding;
use super::tree::{FileTree, SourceFile, line_of};

/// User-specific path prefixes. Each is split in two, so that this check does not flag its own source.
const USER_FOLDERS: [&str; 4] =
    [concat!("/ho", "me/"), concat!("/Us", "ers/"), concat!("/ro", "ot/"), concat!(":\\Us", "ers\\")];

const TEXT_SUFFIXES: [&str; 14] = [
    ".rs", ".toml", ".lock", ".md", ".sh", ".json", ".jsonl", ".yml", ".yaml", ".html", ".css", ".js",
    ".svg", ".txt",
];

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    tree.files().flat_map(|file| not_utf8(file).into_iter().chain(machine_paths(file, &tree.root))).collect()
}

fn not_utf8(file: &SourceFile) -> Option<TidyFinding> {
    let is_text = TEXT_SUFFIXES.iter().any(|ending| file.path.ends_with(ending));
    let line = *file.text.as_ref().err()?;
    is_text.then(|| TidyFinding::new(&file.path, line, "not UTF-8", "store it as UTF-8"))
}

fn machine_paths(file: &SourceFile, root: &str) -> Vec<TidyFinding> {
    let text = file.text.as_deref().unwrap_or_default();
    let own = checkout_folders(root);
    let places = USER_FOLDERS.into_iter().chain(own.iter().map(String::as_str));
    let found = places.flat_map(|place| starts(text, place).map(move |at| (at, place)));
    let finding = |(at, place)| {
        let what = format!("`{place}...` is a path of one machine");
        let help = "use a path relative to the repository, or a folder made for the test";
        TidyFinding::new(&file.path, line_of(text, at), what, help)
    };
    found.map(finding).collect()
}

/// The checkout's folder and its parent, except for folders such as `/tmp` that exist on every machine.
fn checkout_folders(root: &str) -> Vec<String> {
    let parent = root.rsplit_once('/').map_or("", |(parent, _)| parent);
    let folders = [root, parent].into_iter().filter(|folder| !["", "/", "/tmp", "/src"].contains(folder));
    folders.map(|folder| format!("{folder}/")).collect()
}

/// Returns the offsets in `text` of paths that begin with the prefix `place`. Matches in the middle of a
/// longer path are skipped.
fn starts<'t>(text: &'t str, place: &'t str) -> impl Iterator<Item = usize> + 't {
    let continues_path = |c: char| c.is_alphanumeric() || "_.-*~}/$".contains(c);
    let drive = place.starts_with(':');
    let begins = move |at: &usize| drive || !text[..*at].chars().next_back().is_some_and(continues_path);
    text.match_indices(place).map(|(at, _)| at).filter(begins)
}

#[cfg(test)]
mod tests {
    use super::super::finding::places;
    use super::*;

    #[test]
    fn text_is_utf8() {
        let mut tree = FileTree::of(&[("a.rs", "// \u{e9}")]);
        tree.add("b.rs".into(), b"//\n// \xe9".to_vec());
        tree.add("c.png".into(), vec![0xff]);
        assert_eq!(places(&check(&tree)), [("b.rs", 2)]);
    }

    #[test]
    fn paths_of_one_machine_are_found() {
        let [home, users, ..] = USER_FOLDERS;
        let bad = format!("one\nsee {home}me/x\n\"C{}me\" and {users}me", USER_FOLDERS[3]);
        let good = format!("https://example.org{home}x, docs{home}x, ./a{users}x, /tmp/x, /locks/mutex-1");
        let tree = FileTree::of(&[("a.rs", &bad), ("b.rs", &good)]);
        assert_eq!(places(&check(&tree)), [("a.rs", 2), ("a.rs", 3), ("a.rs", 3)]);
    }

    #[test]
    fn the_place_of_the_checkout_is_found() {
        let mut tree = FileTree::of(&[
            ("a.md", "# A\n/build/box/x\n/build/notes\n"),
            ("b.md", "# B\na/build/x /builder\n"),
        ]);
        tree.root = "/build/box".into();
        assert_eq!(places(&check(&tree)), [("a.md", 2), ("a.md", 2), ("a.md", 3)]);
        tree.root = "/tmp/other".into();
        assert_eq!(check(&tree), []);
    }
}
