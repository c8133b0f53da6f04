//! Tests that all comparison scenarios use the same locks, and that the published report covers them all.

use crate::support::{CATALOGUE, ROOT, shipped_scenarios};
use fencepost_report::page::sections;
use fencepost_scenario::Scenario;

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
