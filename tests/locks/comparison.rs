//! Tests that all comparison scenarios use the same locks, and that the published report covers them all.

use crate::support::{CATALOGUE, ROOT, shipped_scenarios};
use fencepost::report::page::sections;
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

/// The published reports have all current sections, scenarios, locks and planted bugs. Their numbers may be out of date.
#[test]
fn the_gallery_has_every_section_scenario_and_lock() {
    let stale = "is not in reports/gallery: run `cargo xtask gallery`";
    let read = |file: &str| {
        let path = format!("{ROOT}/reports/gallery/{file}");
        std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path} {stale} ({error})"))
    };
    let pages = [
        ("/four-locks/", read("index.html")),
        ("/comparison/", read("comparison.html") + &read("workloads.html")),
    ];
    for (anchor, title) in sections().filter(|(anchor, _)| *anchor != "against") {
        let heading = format!("<h2>{title}</h2></summary><div id=\"{anchor}\">");
        assert!(pages.iter().any(|(_, page)| page.contains(&heading)), "the section `{title}` {stale}");
    }
    for (suite, page) in &pages {
        for scenario in shipped_scenarios().iter().filter(|scenario| scenario.path.contains(suite)) {
            for variant in &scenario.variants {
                let row = format!("id=\"{}.{}\"", scenario.id, variant.name);
                assert!(page.contains(&row), "{} of {} {stale}", variant.name, scenario.id);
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
