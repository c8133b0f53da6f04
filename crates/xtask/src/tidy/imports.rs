//! Finds the dependencies between the files of a crate.
//!
//! A file depends on the files that define the items which it names. Declaring a module, or re-exporting an item
//! without using it, is no dependency. Unit tests do not count, and a method counts as a part of its type.

use super::tree::FileTree;
use regex::Regex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// The parts of a Rust path. The root of the crate has none.
pub type Name = Vec<String>;

pub struct Dependency {
    pub file: String,
    pub from: Name,
    pub to: Name,
}

/// The dependencies between the modules that `root` declares, which is a `lib.rs` or a `main.rs`.
pub fn dependencies(tree: &FileTree, root: &str) -> Vec<Dependency> {
    let folder = root.rsplit_once('/').map_or("", |(folder, _)| folder);
    let (mut files, mut pending) = (BTreeMap::new(), vec![(Name::new(), root.to_owned())]);
    while let Some((module, path)) = pending.pop() {
        let Some(Ok(text)) = tree.file(&path).map(|file| &file.text) else { continue };
        let file = File::of(path, text);
        for child in file.modules.iter().map(|name| joined(&module, name)) {
            pending.extend(
                [".rs", "/mod.rs"].map(|end| (child.clone(), format!("{folder}/{}{end}", child.join("/")))),
            );
        }
        files.insert(module, file);
    }
    let of_file = |(from, file): (&Name, &File)| -> Vec<Dependency> {
        let owners: BTreeSet<Name> =
            file.named.iter().filter_map(|path| owner(&files, from.clone(), path, 0)).collect();
        owners.into_iter().map(|to| Dependency { file: file.path.clone(), from: from.clone(), to }).collect()
    };
    files.iter().flat_map(of_file).collect()
}

#[derive(Default)]
struct File {
    path: String,
    modules: Vec<String>,
    words: BTreeSet<String>,
    /// The path behind each name that `use` brings in.
    imports: BTreeMap<String, Name>,
    /// The modules that are imported with `*`.
    globs: Vec<Name>,
    named: BTreeSet<Name>,
}

static PATTERNS: LazyLock<[Regex; 4]> = LazyLock::new(|| {
    [
        // Unit tests, comments and literals.
        r##"(?ms)^#\[cfg\((all\()?test[^\n]*\n([^\n]*;$|.*?^\})|//[^\n]*|'\\?"'|r#".*?"#|"(\\.|[^"\\])*""##,
        r"(?m)^ *(pub\S* )?use ([^;]*);",
        r"(?-u)mod (\w+);",
        r"(?-u)\.?\w+(::\w+)*",
    ]
    .map(|pattern| Regex::new(pattern).expect("the pattern is valid"))
});

impl File {
    /// Reads a file as rustfmt has laid it out.
    fn of(path: String, text: &str) -> File {
        let [ignored, import, module, name] = &*PATTERNS;
        let text = ignored.replace_all(text, "");
        let modules = module.captures_iter(&text).map(|found| found[1].to_owned()).collect();
        let mut file = File { path, modules, ..File::default() };
        for found in import.captures_iter(&text) {
            file.add_import(&found[2], found.get(1).is_some());
        }
        let code = import.replace_all(&text, "");
        file.words =
            name.find_iter(&module.replace_all(&code, "")).map(|it| it.as_str().to_owned()).collect();
        let paths = file.words.iter().filter(|it| it.contains("::") || file.imports.contains_key(*it));
        file.named
            .extend(paths.map(|it| it.trim_start_matches('.').split("::").map(str::to_owned).collect()));
        file
    }

    fn add_import(&mut self, text: &str, is_re_export: bool) {
        // Each open brace keeps the length of the path before it.
        let (mut path, mut braces) = (Name::new(), Vec::new());
        for piece in format!("{text},").split_inclusive(['{', '}', ',']) {
            let (words, end) = piece.split_at(piece.len() - 1);
            let (own, alias) = words.split_once(" as ").map_or((words, None), |it| (it.0, Some(it.1.trim())));
            path.extend(
                own.trim().split("::").filter(|it| !["", "self", "*"].contains(it)).map(str::to_owned),
            );
            if end == "{" {
                braces.push(path.len());
            } else if let Some(last) = path.last().filter(|_| !own.trim().is_empty()) {
                match own.contains('*') {
                    true => self.globs.push(path.clone()),
                    false => drop(self.imports.insert(alias.unwrap_or(last).to_owned(), path.clone())),
                }
                self.named.extend((!is_re_export).then(|| path.clone()));
            }
            braces.truncate(braces.len().saturating_sub(usize::from(end == "}")));
            path.truncate(braces.last().copied().unwrap_or(0));
        }
    }
}

/// The number of re-exports that a name is followed through. Two globs may import each other.
const MAX_HOPS: usize = 8;

/// The module that defines what `module` names with this path; `None` if that is in another crate.
fn owner(files: &BTreeMap<Name, File>, mut module: Name, path: &[String], hops: usize) -> Option<Name> {
    for (index, part) in path.iter().enumerate() {
        let (file, child) = (files.get(&module).filter(|_| hops < MAX_HOPS)?, joined(&module, part));
        let through = |import: &[String], rest: &[String]| {
            owner(files, module.clone(), &[import, rest].concat(), hops + 1)
        };
        match (part.as_str(), file.imports.get(part)) {
            ("crate", _) => module.clear(),
            ("super", _) => drop(module.pop()),
            _ if files.contains_key(&child) => module = child,
            (_, Some(import)) => return through(import, &path[index + 1..]),
            _ if index == 0 => return None,
            _ if file.words.contains(part) => break,
            _ => return file.globs.iter().find_map(|glob| through(glob, &path[index..])),
        }
    }
    Some(module)
}

fn joined(module: &[String], name: &str) -> Name {
    [module, &[name.to_owned()]].concat()
}
