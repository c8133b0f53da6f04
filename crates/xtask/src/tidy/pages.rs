//! Checks that Markdown files have titles and valid links, and that every crate and simulated lock is
//! documented.

use super::finding::TidyFinding;
use super::tree::{FileTree, SourceFile, line_of};
use crate::programs;

/// Markdown files in this folder need no title, because they are generated for inclusion in other pages.
const GALLERY: &str = "reports/gallery/";

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    let pages = || tree.files().filter(|file| file.path.ends_with(".md"));
    let untitled = pages()
        .filter(|page| !page.path.starts_with(GALLERY))
        .filter(|page| page.text.as_ref().is_ok_and(|text| !text.starts_with("# ")))
        .map(|page| {
            let what = "the page does not begin with a title";
            TidyFinding::new(&page.path, 1, what, "let its first line be `# ...`")
        });
    let dead = pages().flat_map(|page| dead_links(tree, page));
    untitled.chain(dead).chain(undocumented_packages(tree)).chain(undescribed_systems(tree)).collect()
}

fn dead_links(tree: &FileTree, page: &SourceFile) -> Vec<TidyFinding> {
    let text = without_code(page.text.as_deref().unwrap_or_default());
    let folder = page.path.rsplit_once('/').map_or("", |(folder, _)| folder);
    let is_dead = |target: &str| {
        let outside = target.contains("://") || target.starts_with("mailto:") || target.starts_with('#');
        !outside && resolve(folder, target).is_none_or(|path| !tree.has(&path))
    };
    links(&text)
        .filter(|(_, target)| is_dead(target))
        .map(|(at, target)| {
            let what = format!("the link to `{target}` leads to no file of the repository");
            let help = "correct the path, which is relative to the page";
            TidyFinding::new(&page.path, line_of(&text, at), what, help)
        })
        .collect()
}

/// Replaces all code on a page by spaces: code blocks and inline code.
fn without_code(page: &str) -> String {
    let mut fenced = false;
    let mut text = String::with_capacity(page.len());
    for line in page.split_inclusive('\n') {
        let fence = line.trim_start().starts_with("```");
        for (piece, part) in line.split('`').enumerate() {
            let blank = fenced || fence || piece % 2 == 1;
            text.push_str(if piece > 0 { " " } else { "" });
            text.extend(part.chars().map(|c| if blank && c != '\n' { ' ' } else { c }));
        }
        fenced ^= fence;
    }
    text
}

/// Every `[...](target)`, and every `[...]: target` at the beginning of a line, with its position.
fn links(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let inline = text.match_indices("](").filter_map(|(at, mark)| {
        let rest = &text[at + mark.len()..];
        Some((at, rest[..rest.find(')')?].split_whitespace().next()?))
    });
    let listed = text.match_indices("]: ").filter_map(|(at, mark)| {
        let line = text[..at].rfind('\n').map_or(0, |end| end + 1);
        let target = text[at + mark.len()..].split_whitespace().next()?;
        text[line..at].starts_with('[').then_some((at, target))
    });
    inline.chain(listed)
}

/// The path to which a link on a page in `folder` leads; `None` if it leaves the repository.
fn resolve(folder: &str, target: &str) -> Option<String> {
    let target = target.split('#').next().unwrap_or_default();
    let mut path: Vec<&str> = folder.split('/').filter(|part| !part.is_empty()).collect();
    for part in target.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                path.pop()?;
            }
            name => path.push(name),
        }
    }
    Some(path.join("/"))
}

/// Finds packages with neither a `//!` header nor a README. Skips the example programs, which share one page.
fn undocumented_packages(tree: &FileTree) -> impl Iterator<Item = TidyFinding> {
    let packages = tree.files().filter_map(|file| file.path.strip_suffix("/Cargo.toml"));
    let ours = packages.filter(|folder| !folder.starts_with(programs::FOLDER));
    ours.filter(|folder| !is_documented(tree, folder)).map(|folder| {
        let what = "the package does not say what it is for";
        let help = "begin its root module with `//!`, or add a README.md";
        TidyFinding::new(&format!("{folder}/Cargo.toml"), 1, what, help)
    })
}

fn is_documented(tree: &FileTree, folder: &str) -> bool {
    let documented = |name: &&str| {
        let file = tree.file(&format!("{folder}/{name}"));
        file.is_some_and(|file| file.text.as_ref().is_ok_and(|text| text.starts_with("//!")))
    };
    tree.has(&format!("{folder}/README.md"))
        || ["src/lib.rs", "src/main.rs", "lib.rs", "main.rs"].iter().any(documented)
}

fn undescribed_systems(tree: &FileTree) -> impl Iterator<Item = TidyFinding> {
    let folders =
        tree.folders().filter(|folder| is_system(folder) && !tree.has(&format!("{folder}/README.md")));
    let help = "say what is modelled and left out";
    folders.map(move |folder| TidyFinding::new(folder, 1, "the folder has no README.md", help))
}

/// Whether the folder holds one simulated lock or store.
fn is_system(folder: &str) -> bool {
    folder.rsplit_once('/').is_some_and(|(parent, _)| ["sims/locks", "sims/stores"].contains(&parent))
}

#[cfg(test)]
mod tests {
    use super::super::finding::places;
    use super::*;

    #[test]
    fn pages_need_a_title() {
        let tree = FileTree::of(&[("a.md", "text\n"), ("b.md", "# Title\n"), ("c.md", "## Low\n")]);
        assert_eq!(places(&check(&tree)), [("a.md", 1), ("c.md", 1)]);
    }

    #[test]
    fn links_must_lead_somewhere() {
        let page = "# T\n[a](../src/a.rs#L3) [b](b.md \"B\") [r](/r) [w](https://example.org/x) [h](#t)\n\
                    [gone](gone.md) `[code](no.md)`\n```\n[fenced](no.md)\n```\n[out](../../x.md)\n\n[k]: missing.md\n";
        let tree =
            FileTree::of(&[("docs/a.md", page), ("docs/b.md", "# B"), ("docs/r", ""), ("src/a.rs", "")]);
        assert_eq!(places(&check(&tree)), [3, 7, 9].map(|line| ("docs/a.md", line)));
    }

    #[test]
    fn packages_say_what_they_are_for() {
        let manifest = "[package]";
        let tree = FileTree::of(&[
            ("crates/a/Cargo.toml", manifest),
            ("crates/a/src/lib.rs", "mod x;"),
            ("crates/b/Cargo.toml", manifest),
            ("crates/b/src/lib.rs", "//! What it is for."),
            ("crates/c/Cargo.toml", manifest),
            ("crates/c/README.md", "# C"),
            ("real/examples/programs/rust/Cargo.toml", manifest),
            ("Cargo.toml", "[workspace]"),
        ]);
        assert_eq!(places(&check(&tree)), [("crates/a/Cargo.toml", 1)]);
    }

    #[test]
    fn systems_are_described() {
        let tree = FileTree::of(&[
            ("sims/locks/redis/mod.rs", ""),
            ("sims/locks/redlock/lock.rs", ""),
            ("sims/locks/redlock/README.md", "# Redlock"),
            ("sims/stores/kv/port.rs", ""),
            ("sims/workloads/steady/a.rs", ""),
            ("sims/locks/redlock/parts/b.rs", ""),
        ]);
        assert_eq!(places(&check(&tree)), [("sims/locks/redis", 1), ("sims/stores/kv", 1)]);
    }
}
