//! No file of this crate depends on itself through other files.
//!
//! A file depends on the files that define the items which it names. Declaring a module, or re-exporting an item
//! without using it, is no dependency.

use regex::Regex;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

type Name = Vec<String>;

#[derive(Default)]
struct File {
    /// The path behind each name that `use` brings in.
    imports: BTreeMap<String, Name>,
    named: Vec<Name>,
}

impl File {
    /// Reads a file as rustfmt has laid it out, without its comments and unit tests.
    fn of(text: &str) -> File {
        let [comment, import, path] =
            [r"//.*", r"(?m)^\s*(pub\S* )?use ([^;]*);", r"\b\w+(::\w+)*"].map(|it| Regex::new(it).unwrap());
        let text = comment.replace_all(text.split("#[cfg(test)]").next().unwrap(), "");
        let (mut file, code) = (File::default(), import.replace_all(&text, ""));
        for found in import.captures_iter(&text) {
            // Each open brace keeps the length of the path before it.
            let (mut path, mut braces) = (Name::new(), Vec::new());
            for piece in format!("{},", &found[2]).split_inclusive(['{', '}', ',']) {
                let (words, end) = piece.split_at(piece.len() - 1);
                let (own, alias) =
                    words.split_once(" as ").map_or((words, None), |it| (it.0, Some(it.1.trim())));
                path.extend(
                    own.trim().split("::").filter(|it| !["", "self"].contains(it)).map(str::to_owned),
                );
                if end == "{" {
                    braces.push(path.len());
                } else if !own.trim().is_empty() {
                    file.imports.insert(alias.unwrap_or(path.last().unwrap()).to_owned(), path.clone());
                    file.named.extend(found.get(1).is_none().then(|| path.clone()));
                }
                braces.truncate(braces.len() - usize::from(end == "}"));
                path.truncate(braces.last().copied().unwrap_or(0));
            }
        }
        let paths = path
            .find_iter(&code)
            .map(|it| it.as_str())
            .filter(|it| it.contains("::") || file.imports.contains_key(*it));
        let paths = Vec::from_iter(paths.map(|it| it.split("::").map(str::to_owned).collect()));
        file.named.extend(paths);
        file
    }
}

/// The module that defines what `module` names with this path. Anything from another crate stays in `module`.
fn owner(files: &BTreeMap<Name, File>, mut module: Name, path: &[String]) -> Name {
    for (index, part) in path.iter().enumerate() {
        let child = [&module[..], std::slice::from_ref(part)].concat();
        match (part.as_str(), files[&module].imports.get(part)) {
            ("crate", _) => module.clear(),
            ("super", _) => drop(module.pop()),
            _ if files.contains_key(&child) => module = child,
            (_, Some(import)) if import[0] != *part => {
                return owner(files, module, &[import, &path[index + 1..]].concat());
            }
            _ => break,
        }
    }
    module
}

/// The modules that lie on a circle, or between two circles.
fn in_circles(sources: Vec<(Name, String)>) -> Vec<String> {
    let files: BTreeMap<Name, File> =
        sources.into_iter().map(|(module, text)| (module, File::of(&text))).collect();
    let mut edges = BTreeSet::new();
    for (module, file) in &files {
        let owners = file.named.iter().map(|path| owner(&files, module.clone(), path));
        edges.extend(owners.filter(|it| it != module).map(|it| (module.join("::"), it.join("::"))));
    }
    assert!(edges.len() >= files.len() - 1, "the imports were not understood");
    loop {
        let (users, used): (BTreeSet<String>, BTreeSet<String>) = edges.iter().cloned().unzip();
        if users == used {
            return users.into_iter().collect();
        }
        edges.retain(|(from, to)| used.contains(from) && users.contains(to));
    }
}

fn sources(folder: &Path, module: &[String]) -> Vec<(Name, String)> {
    let read = |path: &Path| {
        let stem = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let own = if stem == "mod" || stem == "lib" { module.to_vec() } else { [module, &[stem]].concat() };
        if path.is_dir() { sources(path, &own) } else { vec![(own, std::fs::read_to_string(path).unwrap())] }
    };
    std::fs::read_dir(folder).unwrap().flat_map(|entry| read(&entry.unwrap().path())).collect()
}

#[test]
fn no_file_imports_in_a_circle() {
    assert_eq!(in_circles(sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &[])), [""; 0]);
}

#[test]
fn a_circle_is_found_through_a_re_export() {
    let circles = |root: &str| {
        let files = [
            ("", root),
            ("a", "use super::{B as C};\npub struct A(C);"),
            ("b", "pub struct B(crate::Shared);"),
        ];
        in_circles(
            files
                .map(|(name, text)| (name.split_whitespace().map(str::to_owned).collect(), text.to_owned()))
                .into(),
        )
    };
    assert_eq!(circles("pub use b::B;\npub struct Shared;"), [""; 0]);
    assert_eq!(circles("pub use b::B;\npub struct Shared(a::A);"), ["", "a", "b"]);
}
