//! Tests that each crate depends only on crates that precede it in a fixed order. This includes dev, build
//! and platform-specific dependencies.

use cargo_metadata::{Dependency, MetadataCommand, Package};

/// The order of the crates in crates/README.md.
const LINE: [&str; 13] = [
    "fencepost-model",
    "fencepost-check",
    "fencepost-history",
    "fencepost-resp",
    "fencepost-scenario",
    "fencepost-lock",
    "fencepost-sim",
    "fencepost-explore",
    "fencepost-report",
    "fencepost-catalogue",
    "fencepost-try",
    "fencepost",
    "fencepost-tests",
];

/// The one crate that neither uses nor is used by another crate of the workspace.
const OUTSIDE: &str = "xtask";

/// The simulator's runtime. Only one crate may depend on it, and only behind a `cfg` condition.
const RUNTIME: &str = "madsim";
const RUNTIME_KEEPER: &str = "fencepost-sim";
const RUNTIME_CONDITION: &str = "cfg(madsim)";

/// Crates that simulated code must not use, because they read real time or real randomness.
const OUTSIDE_OF_RUNS: [&str; 2] = ["tokio", "rand"];

#[derive(Clone, Debug)]
struct Edge {
    from: String,
    to: String,
    /// The platform condition; `None` if the dependency always applies.
    condition: Option<String>,
}

#[test]
fn crates_name_only_crates_to_their_left() {
    let (members, edges) = workspace();
    let problems: Vec<String> = members
        .iter()
        .filter_map(|name| unlisted_crate(name))
        .chain(edges.iter().filter_map(forbidden_because))
        .collect();
    assert!(problems.is_empty(), "edges against the line:\n{}", problems.join("\n"));
    assert!(edges.iter().any(|edge| edge.to == "fencepost-model"), "no edge was read: {edges:?}");
}

/// The layering check detects every kind of forbidden dependency.
#[test]
fn every_kind_of_bad_edge_is_found() {
    let under = |condition: &str| Some(condition.to_owned());
    for (from, to, condition, expected) in [
        ("fencepost-model", "fencepost-check", None, "to its right"),
        ("fencepost-report", "fencepost-catalogue", None, "to its right"),
        ("fencepost-lock", "fencepost-tests", under("cfg(unix)"), "to its right"),
        ("fencepost", "xtask", None, "stands outside"),
        ("xtask", "fencepost-model", None, "stands outside"),
        ("fencepost-explore", "madsim", under("cfg(madsim)"), "only fencepost-sim"),
        ("fencepost-catalogue", "madsim-tokio", None, "only fencepost-sim"),
        ("fencepost-sim", "madsim", None, "only under cfg(madsim)"),
        ("fencepost-lock", "tokio", None, "takes part in runs"),
        ("fencepost-catalogue", "rand", None, "takes part in runs"),
        ("fencepost-sim", "madsim", under("cfg(unix)"), "only under cfg(madsim)"),
    ] {
        let edge = Edge { from: from.into(), to: to.into(), condition };
        let found = forbidden_because(&edge).unwrap_or_else(|| panic!("{edge:?} passed"));
        assert!(found.contains(expected), "{edge:?}: {found}");
    }
    assert!(unlisted_crate("fencepost-new").is_some_and(|problem| problem.contains("no place")));
}

/// The layering check accepts allowed dependencies.
#[test]
fn good_edges_pass() {
    for (from, to, condition) in [
        ("fencepost-check", "fencepost-model", None),
        ("fencepost-tests", "fencepost", None),
        ("fencepost-try", "fencepost-catalogue", None),
        ("fencepost-sim", "madsim", Some("cfg(madsim)")),
        ("fencepost-try", "nix", None),
        ("fencepost-try", "tokio", None),
        ("xtask", "clap", None),
    ] {
        let edge = Edge { from: from.into(), to: to.into(), condition: condition.map(str::to_owned) };
        assert_eq!(forbidden_because(&edge), None);
    }
}

/// The reason why a dependency is forbidden; `None` if it is allowed.
fn forbidden_because(edge: &Edge) -> Option<String> {
    let Edge { from, to, condition } = edge;
    let ours = |name: &str| place(name).is_some() || name == OUTSIDE;
    if to.starts_with(RUNTIME) {
        return if from != RUNTIME_KEEPER {
            Some(format!("{from} names {to}: only {RUNTIME_KEEPER} may"))
        } else if condition.as_deref() != Some(RUNTIME_CONDITION) {
            Some(format!("{from} names {to}: only under {RUNTIME_CONDITION} may it"))
        } else {
            None
        };
    }
    let is_in_runs = place(from) < place("fencepost-explore") || from == "fencepost-catalogue";
    if is_in_runs && from != OUTSIDE && OUTSIDE_OF_RUNS.contains(&to.as_str()) {
        return Some(format!("{from} names {to}, but takes part in runs"));
    }
    if (from == OUTSIDE && ours(to)) || to == OUTSIDE {
        return Some(format!("{from} names {to}: {OUTSIDE} stands outside"));
    }
    (ours(to) && place(to) >= place(from)).then(|| format!("{from} names {to}, which stands to its right"))
}

/// Returns an error message if the crate is missing from the layer order.
fn unlisted_crate(name: &str) -> Option<String> {
    let known = place(name).is_some() || name == OUTSIDE;
    (!known).then(|| format!("{name} has no place in the line of tests/layering.rs"))
}

fn place(name: &str) -> Option<usize> {
    LINE.iter().position(|known| *known == name)
}

/// The crates of the workspace and all their dependencies.
fn workspace() -> (Vec<String>, Vec<Edge>) {
    let metadata = MetadataCommand::new()
        .manifest_path(concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml"))
        .no_deps()
        .exec()
        .expect("cargo metadata describes the workspace");
    let members = metadata.packages.iter().map(|package| package.name.to_string()).collect();
    let edges =
        metadata.packages.iter().flat_map(|package| package.dependencies.iter().map(|to| edge(package, to)));
    (members, edges.collect())
}

fn edge(from: &Package, to: &Dependency) -> Edge {
    Edge {
        from: from.name.to_string(),
        to: to.name.clone(),
        condition: to.target.as_ref().map(ToString::to_string),
    }
}
