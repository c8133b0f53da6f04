//! Tests that each crate depends only on crates that precede it in a fixed order. This includes dev, build
//! and platform-specific dependencies.

use crate::support::{CommandOutput, ROOT, command_in};
use cargo_metadata::MetadataCommand;
use std::collections::BTreeSet;

/// The crates from the lowest layer to the highest, as in crates/README.md.
const LAYERS: [&str; 28] = [
    "fencepost-model",
    "fencepost-check",
    "fencepost-resp",
    "fencepost-disk",
    "fencepost-scenario",
    "fencepost-lock",
    "fencepost-sim",
    "fencepost-allocator",
    "fencepost-files",
    "fencepost-jobfile",
    "fencepost-sweep",
    "fencepost-explore",
    "fencepost-verify",
    "fencepost-job",
    "fencepost-catalogue",
    "fencepost-tokio",
    "fencepost-wire",
    "fencepost-io",
    "fencepost-history",
    "fencepost-machine",
    "fencepost-systems",
    "fencepost-findings",
    "fencepost-inputs",
    "fencepost-try",
    "fencepost-report",
    "fencepost",
    "fencepost-tests",
    "fencepost-program-tests",
];

/// The one crate that neither uses nor is used by another crate of the workspace.
const STANDALONE: &str = "xtask";

/// The simulator's runtime. Only one crate may depend on it, and only behind a `cfg` condition.
const RUNTIME: &str = "madsim";
const RUNTIME_USER: &str = "fencepost-sim";
const RUNTIME_CONDITION: &str = "cfg(madsim)";

/// Crates that simulated code must not use, because they read real time or real randomness.
const FORBIDDEN_IN_RUNS: [&str; 2] = ["tokio", "rand"];

/// The crate that prints, and the lower crates that it must not use, because they know a lock or run real programs.
const PRINTER: &str = "fencepost-report";
const NOT_FOR_THE_PRINTER: [&str; 7] = [
    "fencepost-catalogue",
    "fencepost-tokio",
    "fencepost-machine",
    "fencepost-systems",
    "fencepost-wire",
    "fencepost-inputs",
    "fencepost-try",
];

#[test]
fn crates_depend_only_on_lower_layers() {
    let metadata = MetadataCommand::new().current_dir(ROOT).no_deps().exec().expect("cargo metadata runs");
    let mut problems = Vec::new();
    for package in &metadata.packages {
        problems.extend(unlisted_crate(&package.name));
        for dependency in &package.dependencies {
            let condition = dependency.target.as_ref().map(ToString::to_string);
            problems.extend(forbidden_because(&package.name, &dependency.name, condition.as_deref()));
        }
    }
    assert!(problems.is_empty(), "forbidden dependencies:\n{}", problems.join("\n"));
    let mut dependencies = metadata.packages.iter().flat_map(|package| &package.dependencies);
    assert!(dependencies.any(|it| it.name == "fencepost-model"), "no dependency was read");
}

/// One further feature in a library would make the gate compile most of the workspace again.
#[test]
fn the_workbench_has_the_features_of_the_whole_workspace() {
    let crates = |selection: &str| -> BTreeSet<String> {
        let args = format!("tree --prefix none --format {{p}}:{{f}} {selection}");
        let output = CommandOutput::of(&mut command_in(ROOT, "cargo", &args));
        output.expect(0, &["tokio"]);
        output.stdout.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
    };
    let changed = &crates("--color never") - &crates("--color never --workspace");
    assert!(changed.is_empty(), "add the missing features to tests/Cargo.toml: {changed:?}");
}

/// The layering check detects every kind of forbidden dependency.
#[test]
fn forbidden_dependencies_are_found() {
    for (from, to, condition, expected) in [
        ("fencepost-model", "fencepost-check", None, "in a higher layer"),
        ("fencepost-try", "fencepost-report", None, "in a higher layer"),
        ("fencepost-report", "fencepost-catalogue", None, "only prints"),
        ("fencepost-lock", "fencepost-tests", Some("cfg(unix)"), "in a higher layer"),
        ("fencepost", "xtask", None, "is standalone"),
        ("xtask", "fencepost-model", None, "is standalone"),
        ("fencepost-explore", "madsim", Some("cfg(madsim)"), "only fencepost-sim"),
        ("fencepost-catalogue", "madsim-tokio", None, "only fencepost-sim"),
        ("fencepost-sim", "madsim", None, "only under cfg(madsim)"),
        ("fencepost-lock", "tokio", None, "takes part in runs"),
        ("fencepost-catalogue", "rand", None, "takes part in runs"),
        ("fencepost-sim", "madsim", Some("cfg(unix)"), "only under cfg(madsim)"),
    ] {
        let found = forbidden_because(from, to, condition);
        assert!(found.as_ref().is_some_and(|why| why.contains(expected)), "{from} uses {to}: {found:?}");
    }
    assert!(unlisted_crate("fencepost-new").is_some_and(|problem| problem.contains("no place")));
}

/// The layering check accepts allowed dependencies.
#[test]
fn allowed_dependencies_pass() {
    for (from, to, condition) in [
        ("fencepost-check", "fencepost-model", None),
        ("fencepost-tests", "fencepost", None),
        ("fencepost-try", "fencepost-catalogue", None),
        ("fencepost-sim", "madsim", Some("cfg(madsim)")),
        ("fencepost-try", "nix", None),
        ("fencepost-try", "tokio", None),
        ("xtask", "clap", None),
    ] {
        assert_eq!(forbidden_because(from, to, condition), None);
    }
}

/// The reason why a dependency is forbidden; `None` if it is allowed. `condition` is its
/// platform condition, such as `cfg(unix)`.
fn forbidden_because(from: &str, to: &str, condition: Option<&str>) -> Option<String> {
    let ours = |name: &str| layer(name).is_some() || name == STANDALONE;
    if to.starts_with(RUNTIME) {
        return if from != RUNTIME_USER {
            Some(format!("{from} uses {to}: only {RUNTIME_USER} may"))
        } else if condition != Some(RUNTIME_CONDITION) {
            Some(format!("{from} uses {to}: allowed only under {RUNTIME_CONDITION}"))
        } else {
            None
        };
    }
    let is_in_runs = layer(from) < layer("fencepost-sweep") || from == "fencepost-catalogue";
    if is_in_runs && from != STANDALONE && FORBIDDEN_IN_RUNS.contains(&to) {
        return Some(format!("{from} uses {to}, but takes part in runs"));
    }
    if from == PRINTER && NOT_FOR_THE_PRINTER.contains(&to) {
        return Some(format!("{from} uses {to}, but only prints"));
    }
    if (from == STANDALONE && ours(to)) || to == STANDALONE {
        return Some(format!("{from} uses {to}: {STANDALONE} is standalone"));
    }
    (ours(to) && layer(to) >= layer(from)).then(|| format!("{from} uses {to}, which is in a higher layer"))
}

/// Returns an error message if the crate is missing from the layer order.
fn unlisted_crate(name: &str) -> Option<String> {
    let known = layer(name).is_some() || name == STANDALONE;
    (!known).then(|| format!("{name} has no place in the layers of tests/layering.rs"))
}

fn layer(name: &str) -> Option<usize> {
    LAYERS.iter().position(|known| *known == name)
}
