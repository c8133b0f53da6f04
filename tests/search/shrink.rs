//! Tests that a shrunk scenario is small, and still violates the same property.

use crate::support::{CATALOGUE, INDEX, plan_of_case, run_plan};
use fencepost::model::Span;
use fencepost::redis::{self, RedisLock, RedisSettings};
use fencepost::{
    Exit, ReplayError, RunRequest, ScenarioIndex, Selection, Shrunk, StopFlag, SweepOptions, shrink, sweep,
};
use fencepost_report::shrunk;
use fencepost_sim::Runtime;
use std::sync::atomic::{AtomicU64, Ordering};

/// The variants to shrink, each with the property that must stay violated and the maximum number of remaining
/// faults.
const CASES: &[(&str, &str, usize)] = &[
    ("pause-past-lease/plain", "exclusive-effect", 1),
    ("pause-past-lease/plain", "exclusive-belief", 1),
    ("store-restart/memory-only", "exclusive-grant", 1),
    ("store-clock-jump/jump", "exclusive-grant", 1),
    ("dead-holder/no-ttl", "progress", 1),
    ("delayed-write/plain", "exclusive-effect", 1),
    ("release-no-owner-check/bare-delete", "ownership", 2),
    ("watchdog-dies-silently/dies", "exclusive-belief", 2),
];

fn shrink_case(case: &str, property: Option<&str>, stop: &StopFlag) -> Result<Shrunk, ReplayError> {
    shrink(&CATALOGUE, &INDEX, case, property, Runtime::best(), stop)
}

/// Shrinks the first run of a variant that breaks the property.
fn shrunk_from(variant: &str, property: &str) -> Shrunk {
    let breaks = |case: &String| {
        let run = run_plan(&plan_of_case(case));
        run.judgement.of(property).is_some_and(|verdict| verdict.is_violated())
    };
    let case =
        (0..50).map(|seed| format!("{variant}@{seed}")).find(breaks).expect("one of 50 seeds breaks it");
    shrink_case(&case, Some(property), &StopFlag::new()).unwrap()
}

#[test]
fn a_shrunk_example_is_small_and_meets_its_expectations() {
    for (variant, property, faults) in CASES {
        let smaller = shrunk_from(variant, property);
        let text = shrunk::example_file(&smaller);
        assert_eq!(smaller.signature.property, *property);
        assert!(!smaller.stopped && smaller.attempts < 5_000, "{variant}: {} attempts", smaller.attempts);
        assert!(smaller.after.clients <= 2, "{variant} needs {} clients:\n{text}", smaller.after.clients);
        assert!(smaller.after.faults <= *faults, "{variant} needs {} faults:\n{text}", smaller.after.faults);
        assert!(smaller.after.events < smaller.before.events, "{variant} did not become smaller");

        let again = fencepost::catalogue().with_scenario("regressions/shrunk.toml", text.clone().leak());
        let request = RunRequest::of(&["regressions"]);
        let selection = Selection::resolve(&again, &ScenarioIndex::built_in(&again), &request);
        let selection = selection.unwrap_or_else(|refused| panic!("{variant}: {refused}\n{text}"));
        let mut violated = 0;
        let summary = sweep(&again, &selection, SweepOptions::default(), &StopFlag::new(), &mut |event| {
            if let fencepost::RunEvent::Row(row) = event {
                let tallies = row.properties().map(|(tally, _)| tally);
                violated += tallies.filter(|it| it.property == *property && it.broken == 1).count();
            }
        });
        assert_eq!((summary.exit, violated), (Exit::AsExpected, 1), "{variant}:\n{text}");
    }
}

#[test]
fn shrinking_is_deterministic() {
    let one = shrunk_from("pause-past-lease/plain", "exclusive-effect");
    let other = shrunk_from("pause-past-lease/plain", "exclusive-effect");
    assert_eq!((shrunk::scenario_file(&one), one.attempts), (shrunk::scenario_file(&other), other.attempts));
}

#[test]
fn a_stopped_shrink_says_so() {
    let stop = StopFlag::new();
    stop.raise();
    let shrunk = shrink_case("pause-past-lease/plain@0", Some("exclusive-effect"), &stop).unwrap();
    assert!(shrunk.stopped);
    assert_eq!(shrunk.attempts, 0);
}

#[test]
fn a_run_without_the_violation_cannot_be_shrunk() {
    let refused = |case: &str, property: Option<&str>| match shrink_case(case, property, &StopFlag::new()) {
        Err(ReplayError::Refused(refused)) => refused,
        _ => panic!("{case} was shrunk"),
    };
    assert!(refused("smoke/redis@0", None).to_string().contains("breaks nothing"));
    let other = refused("pause-past-lease/plain@0", Some("deadlock-free")).to_string();
    assert!(other.contains("does not break deadlock-free"), "{other}");
    assert!(other.contains("it breaks no-lost-update, exclusive-effect"), "{other}");
    let misspelt = refused("pause-past-lease/plain@0", Some("exclusive-efect"));
    assert!(misspelt.to_string().contains("did you mean `exclusive-effect`"), "{misspelt}");
    assert_eq!(misspelt.exit(), Exit::Usage);
}

#[test]
fn the_cause_stays_and_gives_the_title() {
    let smaller = shrunk_from("pause-past-lease/plain", "exclusive-effect");
    assert!(
        smaller.text.starts_with("format = 10\ntitle = \"A pause: a stale write\"\nseeds"),
        "{}",
        smaller.text
    );
    assert_eq!(smaller.holds[..2], ["without faults", "with the variant `fenced`"]);
}

#[test]
fn a_violation_that_vanishes_while_it_is_shrunk_is_refused() {
    const SCENARIO: &str = "title = 'Fickle'\nlock = 'mine'\nlength = '1s'\nclients.count = 2\n\
                            workload = { hold = '500ms', obeys-deadline = false }\n[variant.mine]\n";
    let shrink_until = |mended_at: u64| {
        let starts = AtomicU64::new(0);
        let fickle = redis::system(move |env, store, mut settings: RedisSettings| {
            if starts.fetch_add(1, Ordering::Relaxed) < mended_at {
                settings.ttl = Span::from_millis(100);
            }
            RedisLock::new(env, store, settings)
        });
        let own = fencepost::catalogue().with("mine", fickle).with_scenario("own/fickle.toml", SCENARIO);
        let index = ScenarioIndex::built_in(&own);
        shrink(&own, &index, "fickle/mine@0", None, Runtime::best(), &StopFlag::new())
    };
    shrink_until(u64::MAX).unwrap();
    let refusals = (0..16).map(|mended_at| match shrink_until(mended_at) {
        Err(ReplayError::Refused(refused)) => refused.to_string(),
        other => panic!("after {mended_at} starts: {:?}", other.err()),
    });
    let refusals = Vec::from_iter(refusals);
    assert!(refusals.last().unwrap().contains("does not repeat"), "{refusals:#?}");
}
