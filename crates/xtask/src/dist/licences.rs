//! Collects the licences of the crates in the programs of a release.
//!
//! `cargo-bundle-licenses` cannot replace this: it leaves out `NOTICE` files, which the Apache licence requires
//! us to pass on, and it reads only the workspace in the current folder.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::{self, DirEntry};
use std::io;
use std::path::PathBuf;

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, NodeDep, Package, PackageId};

/// Lists the name, version and licence of each crate in these programs that is not ours, followed by
/// their licence texts. A text that several crates share appears once. A program is given by the
/// manifest of its workspace and its name.
pub fn collect_licences(programs: &[(PathBuf, &str)]) -> io::Result<String> {
    let mut text = "Crates of others in these programs, and their licences.\n\n".to_owned();
    let mut texts: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut packages: BTreeMap<String, Package> = BTreeMap::new();
    for (manifest, program) in programs {
        let mut command = MetadataCommand::new();
        command.manifest_path(manifest).env("RUSTFLAGS", "--cfg madsim");
        command.other_options(["--locked".to_owned()]);
        let metadata = command.exec().map_err(io::Error::other)?;
        let others =
            dependencies_of(&metadata, program).into_iter().filter(|package| package.source.is_some());
        packages.extend(others.map(|one| (format!("{} {}", one.name, one.version), one.clone())));
    }
    for (name, package) in &packages {
        let licence = package.license.as_deref().unwrap_or("see its text below");
        let _ = writeln!(text, "{name}: {licence}");
        for licence in licences_of(package)? {
            texts.entry(licence).or_default().push(name.clone());
        }
    }
    for (licence, names) in texts {
        let _ = writeln!(text, "\n\n======== {}\n\n{}", names.join(", "), licence.trim_end());
    }
    Ok(text)
}

/// The crates that a program depends on, excluding dev and build dependencies.
fn dependencies_of<'m>(metadata: &'m Metadata, program: &str) -> Vec<&'m Package> {
    let nodes = metadata.resolve.iter().flat_map(|resolve| &resolve.nodes);
    let nodes: BTreeMap<&PackageId, _> = nodes.map(|node| (&node.id, node)).collect();
    let binary = metadata.packages.iter().find(|package| package.name.as_str() == program);
    let mut ahead: Vec<&PackageId> = binary.iter().map(|package| &package.id).collect();
    let mut seen: BTreeSet<&PackageId> = BTreeSet::new();
    while let Some(id) = ahead.pop() {
        let Some(node) = nodes.get(id).filter(|_| seen.insert(id)) else { continue };
        let is_normal = |dep: &&NodeDep| dep.dep_kinds.iter().any(|kind| kind.kind == DependencyKind::Normal);
        ahead.extend(node.deps.iter().filter(is_normal).map(|dep| &dep.pkg));
    }
    metadata.packages.iter().filter(|one| seen.contains(&one.id)).collect()
}

fn licences_of(package: &Package) -> io::Result<Vec<String>> {
    let Some(folder) = package.manifest_path.parent() else { return Ok(Vec::new()) };
    let is_licence = |entry: &DirEntry| {
        let name = entry.file_name().to_string_lossy().to_uppercase();
        ["LICENSE", "LICENCE", "COPYING", "NOTICE", "COPYRIGHT"].iter().any(|word| name.starts_with(word))
    };
    let paths = fs::read_dir(folder)?.flatten().filter(is_licence).map(|entry| entry.path());
    paths
        .filter(|path| path.is_file())
        .map(|path| Ok(String::from_utf8_lossy(&fs::read(path)?).replace('\r', "")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_in_the_binary_is_named_and_what_is_not_is_not() {
        let root = crate::root();
        let text =
            collect_licences(&[(root.join("Cargo.toml"), "fencepost")]).expect("`cargo metadata` succeeds");
        for inside in ["\nclap 4", "\nserde 1", "\nraft 0", "\nmadsim 0"] {
            assert!(text.contains(inside), "{inside}");
        }
        for outside in ["\ncriterion ", "\nsnapbox ", "\nfencepost-model "] {
            assert!(!text.contains(outside), "{outside}");
        }
        assert!(text.contains("Permission is hereby granted"), "the licence texts are included");
    }
}
