//! Tests that no lock violates a property while its assumptions hold. The correct variants in
//! `scenarios/classics` and `scenarios/zoo` run under the largest random faults that their claims allow.
//! `fencepost run claims --seeds 100000` runs many more seeds.

use crate::support::{run_plan, seeds, shipped, shipped_scenarios};
use fencepost_model::property_name::LEASE_EXPIRES;
use fencepost_model::{Commit, Gate, SettingKind, SettingSpec, Span, Standing, Verdict};
use fencepost_scenario::{Scenario, Variant};
use std::path::Path;

const SEEDS: u64 = 60;

/// A summary of a variant's settings. Variants with equal summaries count as the same for this test. Numeric
/// settings are reduced to zero or non-zero. The setting `reserve` is left out, because it only limits the
/// size of the faults.
#[derive(Debug, PartialEq, Eq)]
struct Configuration {
    lock: &'static str,
    settings: Vec<(&'static str, String)>,
    gate: Gate,
    commit: Commit,
    provider: Option<Gate>,
    extends: bool,
}

fn configuration(scenario: &Scenario, variant: &Variant) -> Configuration {
    let plan = scenario.plan(&variant.name, 0);
    let specs = variant.descriptor.settings.iter().filter(|spec| spec.name != "reserve");
    let coarse_value = |spec: &SettingSpec| match spec.kind {
        SettingKind::Flag => variant.settings.flag(spec.name).to_string(),
        SettingKind::Word(_) => variant.settings.word(spec.name).to_owned(),
        SettingKind::Span { .. } => (variant.settings.span(spec.name) > Span::ZERO).to_string(),
        SettingKind::Number { .. } => (variant.settings.number(spec.name) > 0).to_string(),
    };
    Configuration {
        lock: variant.descriptor.name,
        settings: specs.map(|spec| (spec.name, coarse_value(spec))).collect(),
        gate: variant.gate,
        commit: variant.commit,
        provider: variant.provider,
        extends: plan.workload.extend_every.is_some(),
    }
}

fn in_folder(scenario: &Scenario, folder: &str) -> bool {
    Path::new(&scenario.path).parent().is_some_and(|parent| parent.ends_with(folder))
}

/// Every variant in these folders that plants no defect and is not expected to break anything.
fn sound_variants<'a>(
    scenarios: &'a [Scenario],
    folders: &'a [&str],
) -> impl Iterator<Item = (String, Configuration)> + 'a {
    let selected = scenarios.iter().filter(|it| folders.iter().any(|folder| in_folder(it, folder)));
    selected.flat_map(|scenario| {
        let is_cure = |variant: &&Variant| {
            let breaks = [&scenario.expect.broken, &scenario.expect.may_break];
            !variant.is_planted() && breaks.iter().all(|breaks| !breaks.contains_key(&variant.name))
        };
        let variants = scenario.variants.iter().filter(is_cure);
        variants.map(move |it| (format!("{}/{}", scenario.id, it.name), configuration(scenario, it)))
    })
}

#[test]
fn every_correct_variant_is_tested_inside_its_claims() {
    let scenarios = shipped_scenarios();
    let tried: Vec<(String, Configuration)> = sound_variants(&scenarios, &["claims"]).collect();
    let (mut checked, mut untried) = (0, Vec::new());
    for (name, configuration) in sound_variants(&scenarios, &["classics", "variations", "zoo"]) {
        if tried.iter().all(|(_, tried)| *tried != configuration) {
            untried.push((name, configuration));
        }
        checked += 1;
    }
    assert!(untried.is_empty(), "no scenario in claims/ tries {untried:#?}");
    assert!(checked >= 50, "only {checked} variants were found");
}

#[test]
fn inside_its_claims_nothing_breaks() {
    let scenarios = shipped_scenarios();
    let claims: Vec<&Scenario> = scenarios.iter().filter(|it| in_folder(it, "claims")).collect();
    assert!(claims.len() >= 5, "only {} scenarios were found", claims.len());
    for scenario in claims {
        assert!(scenario.within_claims, "{} has faults beyond the claims", scenario.id);
        for variant in &scenario.variants {
            (0..seeds(5, SEEDS)).for_each(|seed| assert_all_hold(scenario, variant, seed));
        }
    }
}

fn assert_all_hold(scenario: &Scenario, variant: &Variant, seed: u64) {
    let plan = scenario.plan(&variant.name, seed);
    for report in run_plan(&plan).judgement.properties {
        // Any fault exceeds the assumption of `lease-expires`, so `within` does not keep that one.
        let is_excused_overstay = report.property == LEASE_EXPIRES
            && matches!(report.verdict.violations(), [first, ..] if first.standing != Standing::Inside);
        let fine = is_excused_overstay || matches!(report.verdict, Verdict::Holds | Verdict::NotOffered);
        assert!(fine, "{} {}: {:#?}", plan.case, report.property, report.verdict);
    }
}

/// Duplicated, late, reordered or lost messages to the resource cause violations, but never while the lock's
/// stated assumptions hold.
#[test]
fn no_message_to_the_resource_does_harm_inside_a_claim() {
    let scenario = shipped("doubled-and-late");
    let mut harmed = 0;
    for variant in &scenario.variants {
        for seed in 0..SEEDS {
            let run = run_plan(&scenario.plan(&variant.name, seed));
            let violations = run.judgement.properties.iter().flat_map(|report| report.verdict.violations());
            for violation in violations {
                assert_ne!(violation.standing, Standing::Inside, "{}@{seed}: {violation:?}", variant.name);
                harmed += 1;
            }
        }
    }
    assert!(harmed > 100, "only {harmed} violations");
}

/// Regression test for a seed in which a cancelled ZooKeeper acquire leaves a znode in both an old and a new
/// session. The client's clean-up must not stop at the old znode.
#[test]
fn a_node_of_an_old_session_does_not_hide_a_newer_one() {
    let storm = shipped("log-storm");
    let latch =
        storm.variants.iter().find(|it| it.name == "zookeeper-latch").expect("the scenario has this variant");
    assert_all_hold(&storm, latch, 8925);
}
