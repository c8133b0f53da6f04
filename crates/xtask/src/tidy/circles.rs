//! Checks that the top modules of a crate do not depend on each other in a circle.

use super::finding::TidyFinding;
use super::imports::{Name, dependencies};
use super::tree::FileTree;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The list of the dependencies that close the known circles.
const KNOWN: &str = "crates/xtask/src/tidy/known_circles.txt";

/// The crates in which the rule holds between all files.
const STRICT: [&str; 1] = ["real/crates/fencepost-try"];

/// The top modules, each with its crate, between whose own files the rule holds too.
const LAYERED: [(&str, &str); 1] = [("crates/fencepost-explore", "tolerance")];

/// Each dependency between two modules, with a file that has it.
type Graph = BTreeMap<(String, String), String>;

pub fn check(tree: &FileTree) -> Vec<TidyFinding> {
    let text = tree.file(KNOWN).and_then(|file| file.text.as_deref().ok()).unwrap_or_default();
    let mut known: BTreeMap<&str, usize> =
        text.lines().zip(1..).filter(|(line, _)| !line.is_empty() && !line.starts_with('#')).collect();
    let mut findings = Vec::new();
    for package in tree.files().filter_map(|file| file.path.strip_suffix("/Cargo.toml")) {
        let graph = graph(tree, package);
        for ((from, to), file) in &graph {
            if let Some(back) = shortest_way(&graph, to, from)
                && known.remove(format!("{package}: {from} -> {to}").as_str()).is_none()
            {
                let help = "move what both need into a module that uses neither";
                findings.push(TidyFinding::new(
                    file,
                    1,
                    format!("a circle of modules: {from} -> {back}"),
                    help,
                ));
            }
        }
    }
    let gone = |(entry, line)| {
        TidyFinding::new(KNOWN, line, format!("`{entry}` is in no circle"), "delete the line")
    };
    findings.into_iter().chain(known.into_iter().map(gone)).collect()
}

fn graph(tree: &FileTree, package: &str) -> Graph {
    let roots = ["src/lib.rs", "lib.rs", "src/main.rs"].map(|root| format!("{package}/{root}"));
    let all = roots.iter().flat_map(|root| dependencies(tree, root));
    let edges = all.map(|it| (edge(package, &it.from, &it.to), it.file));
    edges.filter(|((from, to), _)| from != to).collect()
}

/// The two ends of a dependency: files where the rule holds between files, and top modules elsewhere.
fn edge(package: &str, from: &Name, to: &Name) -> (String, String) {
    let is_layered = |top: &String| LAYERED.contains(&(package, top));
    let is_inside_layered = from.first() == to.first() && from.first().is_some_and(is_layered);
    let depth = if STRICT.contains(&package) || is_inside_layered { usize::MAX } else { 1 };
    let shortened = |module: &Name| match module.len() {
        0 => "crate".to_owned(),
        length => module[..length.min(depth)].join("::"),
    };
    (shortened(from), shortened(to))
}

/// The modules from `start` to `goal`, with arrows between them; `None` if `start` does not depend on `goal`.
fn shortest_way(graph: &Graph, start: &str, goal: &str) -> Option<String> {
    let (mut ways, mut seen) = (VecDeque::from([(start, start.to_owned())]), BTreeSet::new());
    while let Some((module, way)) = ways.pop_front() {
        if module == goal {
            return Some(way);
        }
        let next = graph.keys().filter(|(from, to)| from == module && seen.insert(to));
        ways.extend(next.map(|(_, to)| (to.as_str(), format!("{way} -> {to}"))));
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The files with findings in a crate whose `a` uses `b` through a re-export.
    fn found(package: &str, b: &str, inner: &str, known: &str) -> Vec<String> {
        let mut tree = FileTree::of(&[(KNOWN, known)]);
        for (file, text) in [
            ("Cargo.toml", ""),
            (
                "lib.rs",
                "#[cfg(test)]\nmod testing;\nmod a;\nmod b;\npub use a::*;\npub use b::B;\npub use std::fmt;",
            ),
            ("testing.rs", "use crate::B;"),
            ("a.rs", "use super::{B as C};\npub struct A(C);"),
            ("b/mod.rs", &format!("mod inner;\npub struct B(inner::Inner);\n{b}")),
            ("b/inner.rs", &format!("pub struct Inner;\n{inner}")),
        ] {
            tree.add(format!("{package}/{file}"), text.into());
        }
        check(&tree).iter().map(|it| it.path.replace(&format!("{package}/"), "")).collect()
    }

    #[test]
    fn a_circle_is_found_through_a_re_export() {
        for back in ["use crate::A;", "use crate::{a::{self}, fmt};", "fn f() { \"//\"; super::super::a::A }"]
        {
            assert_eq!(found("p", "", back, ""), ["a.rs", "b/inner.rs"], "{back}");
        }
    }

    #[test]
    fn comments_texts_and_tests_make_no_circle() {
        let b = "/// [`crate::A`]\nconst T: &str = \"crate::A\";\n#[cfg(test)]\nmod tests {\n    use crate::A;\n}";
        assert_eq!(found("p", b, "use crate::fmt;", ""), [""; 0]);
    }

    #[test]
    fn a_known_circle_passes_until_it_is_gone() {
        let known = "# Old.\np: a -> b\np: b -> a\n";
        assert_eq!(found("p", "use crate::A;", "", known), [""; 0]);
        assert_eq!(found("q", "use crate::A;", "", known), ["a.rs", "b/mod.rs", KNOWN, KNOWN]);
        assert_eq!(found("p", "", "", known), [KNOWN; 2]);
    }

    #[test]
    fn no_file_imports_in_a_circle_in_a_strict_crate() {
        assert_eq!(found("p", "", "use super::B;", ""), [""; 0]);
        assert_eq!(found(STRICT[0], "", "use super::B;", ""), ["b/mod.rs", "b/inner.rs"]);
    }

    #[test]
    fn no_file_imports_in_a_circle_in_a_layered_module() {
        let (package, layered) = LAYERED[0];
        for (module, findings) in [(layered, 2), ("other", 0)] {
            let mut tree = FileTree::of(&[]);
            for (file, text) in [
                ("Cargo.toml".to_owned(), ""),
                ("lib.rs".to_owned(), &format!("mod {module};")),
                (format!("{module}/mod.rs"), "mod inner;\npub struct Outer(inner::Inner);"),
                (format!("{module}/inner.rs"), "use super::Outer;\npub struct Inner;"),
            ] {
                tree.add(format!("{package}/{file}"), text.into());
            }
            assert_eq!(check(&tree).len(), findings, "{module}");
        }
    }
}
