//! Tests that all comparison scenarios use the same locks, and that the published report covers them all.

use crate::support::{CATALOGUE, ROOT, shipped_scenarios};
use fencepost_model::property_name::EXCLUSIVE_GRANT;
use fencepost_model::{ClaimContext, Design, Gate, LeaseClock, Storage, WorkloadPlan};
use fencepost_report::page::sections;
use fencepost_scenario::{Scenario, Variant};
use std::collections::BTreeSet;
use std::path::Path;

fn comparison_scenarios() -> Vec<Scenario> {
    shipped_scenarios().into_iter().filter(|scenario| scenario.path.contains("/comparison/")).collect()
}

/// All comparison scenarios define the same variants, so that their results are comparable.
#[test]
fn every_scenario_of_the_comparison_has_the_same_variants() {
    let scenarios = comparison_scenarios();
    let variants_of = |scenario: &Scenario| -> Vec<String> {
        let text = scenario.variants.iter().map(|variant| {
            let (lock, gate) = (variant.descriptor.name, variant.gate.word());
            format!("{} {lock} {gate} {:?} {:?}", variant.name, variant.defects, variant.settings)
        });
        text.collect()
    };
    let first = variants_of(scenarios.first().expect("there is a comparison"));
    for scenario in &scenarios {
        assert_eq!(variants_of(scenario), first, "{} differs from {}", scenario.path, scenarios[0].path);
    }
}

/// The published reports have all current sections, locks, libraries and planted bugs. Their numbers may be out of date.
#[test]
fn the_gallery_has_every_section_lock_and_library() {
    let stale = "is not in reports/gallery: run `cargo xtask gallery`";
    let read = |file: &str| {
        let path = format!("{ROOT}/reports/gallery/{file}");
        std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path} {stale} ({error})"))
    };
    let presets = Vec::from_iter(CATALOGUE.presets().iter().map(|preset| preset.name));
    let pages = [
        (vec!["redis", "redlock", "quorum", "raft"], read("index.html")),
        (presets, read("comparison.html")),
    ];
    // `compare` measures costs in runs of their own. Only the page of a suite takes them from its random runs.
    let of_suites = [read("systems.html"), read("suite.html")];
    let only_of_other_suites = ["against", "questions", "comparison"];
    for (anchor, title) in sections().filter(|(anchor, _)| !only_of_other_suites.contains(anchor)) {
        let heading = format!("<h2>{title}</h2></summary><div id=\"{anchor}\">");
        let mut all = pages.iter().map(|(_, page)| page).chain(&of_suites);
        assert!(all.any(|page| page.contains(&heading)), "the section `{title}` {stale}");
    }
    for (locks, page) in &pages {
        for lock in locks {
            for scenario in ["crash", "crash-holder", "partition", "skew-clients", "pause", "work"] {
                let row = format!("id=\"job-{scenario}.{lock}\"");
                assert!(page.contains(&row), "{lock} of job-{scenario} {stale}");
            }
        }
        assert!(
            page.contains("the data stayed safe") && !page.contains("there was no search"),
            "a search {stale}"
        );
    }
    let bugs: usize = CATALOGUE.descriptors().map(|lock| lock.defects.len()).sum();
    assert!(pages[0].1.contains(&format!(" of {bugs} were found")), "the detection of {bugs} bugs {stale}");
    for file in ["summary.md", "decision.md"] {
        assert!(!read(file).is_empty(), "{file} {stale}");
    }
}

/// A clone has no stored runs, so each command has to name a shipped scenario or a file of the repository, from the gallery's folder.
#[test]
fn the_commands_of_the_gallery_name_files_of_the_repository() {
    for file in ["index.html", "comparison.html", "systems.html"] {
        let page = std::fs::read_to_string(format!("{ROOT}/reports/gallery/{file}")).unwrap();
        let cases = page.split("<code>fencepost replay ").skip(1).filter_map(|rest| rest.split('<').next());
        let files = BTreeSet::from_iter(cases.filter_map(|case| Some(case.split_once(".toml")?.0)));
        assert!(!files.is_empty(), "{file}");
        for name in files {
            let path = format!("{ROOT}/reports/gallery/{name}.toml");
            let is_kept = !name.contains("target/") && Path::new(&path).is_file();
            assert!(is_kept, "{file} names {name}.toml: run `cargo xtask gallery`");
        }
    }
}

/// The claims are written separately, and the gate holds them against runs.
#[test]
fn each_design_agrees_with_the_assumptions_of_its_lock() {
    let scenarios = shipped_scenarios();
    let mut designs = Vec::new();
    for variant in scenarios.iter().flat_map(|scenario| &scenario.variants) {
        let Variant { descriptor, settings, .. } = variant;
        let Some(design) = (descriptor.design)(settings) else { continue };
        let context = ClaimContext { settings, gate: Gate::None, workload: &WorkloadPlan::default() };
        let claims = (descriptor.claims)(&context);
        let Some(claim) = claims.iter().find(|claim| claim.property == EXCLUSIVE_GRANT) else { continue };
        let claim = format!("{claim:?}");
        let forgets =
            matches!(design.kept, Storage::Memory | Storage::LazyDisk) && design.lease != LeaseClock::Session;
        assert_eq!(claim.contains("DurableNodes"), forgets, "{}: {design:?}, {claim}", descriptor.name);
        assert!(
            !claim.contains("NoWallStep") || design.lease != LeaseClock::Elapsed,
            "{}: {claim}",
            descriptor.name
        );
        designs.push(design);
    }
    assert!(designs.iter().any(|it| it.kept == Storage::Memory) && designs.contains(&Design::DURABLE));
}
