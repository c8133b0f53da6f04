//! Tests that searches find planted defects, exhaust all plans for a correct lock, and are deterministic.

use crate::support::{CATALOGUE, INDEX, parse_scenario, shipped};
use fencepost::margin::{Axis, ClaimedTolerance, MarginOptions, ThresholdPattern, margin, rates};
use fencepost::necessary::{Necessity, matrix, necessary};
use fencepost::search::{
    Deviation, FoundViolation, Named, NamedPlaces, PlaceScope, RandomStrategy, SearchEnd, SearchOptions,
    SearchProgress, SearchState, SearchTarget, Strategy, SystematicOptions, SystematicStrategy, search,
};
use fencepost::{StandingKind, StopFlag, ViolationSignature, shrink_found};
use fencepost_model::{
    ClientEvent, EventKind, Fault, Placement, PlannedFault, Point, PointKind, Span, Target, WorldEvent,
    property_name,
};
use fencepost_scenario::Scenario;
use fencepost_sim::{Branch, BranchResult, FaultPlaceListing, RunBuffers, Runtime};
use std::num::NonZero;
use std::sync::Arc;

fn field<'a>(scenario: &'a Scenario, variant: &str) -> SearchTarget<'a> {
    SearchTarget::new(&CATALOGUE, scenario, variant, Runtime::best()).unwrap()
}

fn run(
    field: &SearchTarget<'_>,
    strategy: &dyn Strategy,
    options: SearchOptions,
) -> (SearchEnd, SearchProgress) {
    let mut progress = SearchProgress::default();
    let end = search(field, strategy, options, &mut progress, &StopFlag::new(), &mut |_| {});
    (end, progress)
}

/// Runs a systematic search to its end.
fn exhaust(field: &SearchTarget<'_>, options: SystematicOptions) -> SearchProgress {
    let (end, progress) =
        run(field, &SystematicStrategy::new(field, options).unwrap(), SearchOptions::default());
    assert_eq!(end, SearchEnd::Exhausted);
    progress
}

/// A small scenario: two owners, a lock on one server and short tenures.
fn small_scenario(variant: &str) -> Scenario {
    let text = format!(
        "title = 'small'\nlength = '500ms'\nclients = {{ count = 2 }}\nnetwork = {{ latency = '1ms' }}\n\
         workload = {{ hold = '10ms', think = '0ms', per-owner = 1, patience = '400ms' }}\n\
         [variant.it]\nlock = 'redis'\n{variant}\n"
    );
    parse_scenario("small", &text)
}

/// The search finds that a crash between `SETNX` and `EXPIRE` leaves the key forever. Without that defect, it
/// finds no broken claim.
#[test]
fn a_planted_defect_is_found_and_its_twin_is_exhausted() {
    let settings = "settings = { ttl = '60ms', reserve = '10ms', persistence = 'aof-always' }";
    for (defects, breaks_a_claim) in [("['setnx-then-expire']", true), ("[]", false)] {
        let scenario = small_scenario(&format!("{settings}\ndefects = {defects}"));
        let options = SystematicOptions { deviations: 1, ..SystematicOptions::default() };
        let progress = exhaust(&field(&scenario, "it"), options);
        assert!(progress.findings.runs > 200, "{} runs", progress.findings.runs);
        let inside = progress.findings.breaks.iter().any(|found| found.standing == StandingKind::Inside);
        assert_eq!(inside, breaks_a_claim, "{:?}", found_breaks(&progress));
    }
}

fn found_breaks(progress: &SearchProgress) -> Vec<(&'static str, u64, u64)> {
    progress.findings.breaks.iter().map(|found| (found.property, found.runs, found.run)).collect()
}

/// An exhaustive search finds no violation with any single fault that the lock claims to tolerate.
#[test]
fn two_owners_inside_the_claims_are_exhausted() {
    let two_owners = shipped("two-owners");
    for variant in ["redis", "redis-fenced", "redis-renewed", "redlock", "paxos"] {
        let field = field(&two_owners, variant);
        let options = SystematicOptions { deviations: 1, ..SystematicOptions::default() };
        let progress = exhaust(&field, options);
        assert_eq!(found_breaks(&progress), [], "{variant}");
        assert!(progress.findings.runs > 300, "{variant}: {} runs", progress.findings.runs);
    }
}

/// A search that skips plans leading to an already visited state finds the same behaviours as one that runs
/// them all.
#[test]
fn merging_loses_no_behaviour() {
    let two_owners = shipped("two-owners");
    let field = field(&two_owners, "redis");
    let behaviours = |merge| {
        // Include evictions: one that finds no key changes no state, which gives the search plans to skip.
        let kinds = vec![Deviation::Kill, Deviation::Eviction];
        let options =
            SystematicOptions { kinds, reach: PlaceScope::All, merge, ..SystematicOptions::default() };
        let progress = exhaust(&field, options);
        (progress.findings.behaviours, progress.findings.runs, progress.findings.merged)
    };
    let ((all, runs, none), (fewer, less, merged)) = (behaviours(false), behaviours(true));
    assert_eq!(all, fewer);
    assert!(none == 0 && merged > 0 && less < runs, "{less} of {runs} runs, {merged} merged");
}

/// Plans with a common prefix run as branches of one run. Each branch gives the same result as its plan run
/// alone, whatever faults earlier branches had.
#[test]
fn a_branch_is_the_run_of_its_plan() {
    let two_owners = shipped("two-owners");
    for variant in ["redis", "redis-renewed", "redlock", "paxos"] {
        let field = field(&two_owners, variant);
        let trunk = Arc::new(field.fault_free_plan(0));
        let (topology, mut buffers) = (field.topology(&trunk), RunBuffers::default());
        let places = field.places_on(&topology, &mut buffers, &trunk, FaultPlaceListing::Listed);
        let places = places.expect("the calm run is fine");
        let branch = |(index, place): (usize, &Named<'_>)| {
            let who = Target::Named(place.process.to_owned());
            let what = match index % 3 {
                0 => Fault::Pause { who, hold: Span::from_millis(300) },
                1 => Fault::Restart { who },
                _ => Fault::PowerCut { who, restart_after: Some(Span::from_millis(10)) },
            };
            let fault = PlannedFault { name: "1".to_owned(), place: place.placement(), what };
            Branch { step: place.place.step, passed: place.passed, fault, is_cross_checked: index % 4 != 3 }
        };
        let named = NamedPlaces::of(&places);
        let branches: Vec<Branch> = named.points().step_by(3).enumerate().map(branch).collect();
        let branches = Arc::new(branches);
        let results = field.run_branches(&topology, &trunk, &branches, || false);
        assert!(results.len() > 16, "{variant}: {} of {} branches", results.len(), branches.len());
        for (result, branch) in results.iter().zip(&*branches) {
            let alone = field.run_on(&topology, &mut buffers, &branch.plan(&trunk)).expect("it is fine, too");
            let digest = branch.is_cross_checked.then_some(alone.digest);
            assert_eq!(*result, BranchResult { digest, ..BranchResult::of(&alone) }, "{variant}: {branch:?}");
        }
    }
}

/// A search finds the same results with more threads, and when it is stopped and resumed.
#[test]
fn neither_threads_nor_a_stop_change_what_is_found() {
    let cold = shipped("cold-start");
    let field = field(&cold, "redis");
    let strategy = RandomStrategy::default();
    let on_progress = |progress: &SearchProgress| {
        (progress.unit, progress.findings.runs, found_breaks(progress), progress.findings.behaviours.clone())
    };
    let up_to = |runs, jobs| SearchOptions { jobs: NonZero::new(jobs), runs: Some(runs), until: None };
    let (_, alone) = run(&field, &strategy, up_to(60, 1));
    let (_, three) = run(&field, &strategy, up_to(60, 3));
    assert_eq!(on_progress(&alone), on_progress(&three));
    let folder = tempfile::tempdir().expect("a folder for the state");
    let file = folder.path().join("deep").join("state.json");
    let (_, first) = run(&field, &strategy, up_to(24, 2));
    SearchState::of(&field, &strategy, &first).write(&file).expect("it can be written");
    let read = SearchState::read(&file, &field, &strategy).expect("it can be read");
    let mut on = read.expect("there is one");
    search(&field, &strategy, up_to(60, 2), &mut on, &StopFlag::new(), &mut |_| {});
    assert_eq!(on_progress(&on), on_progress(&alone));
}

/// Given only the kinds of faults to try, the search quickly breaks every lock in the scenario.
#[test]
fn cold_starts_end_in_small_stories() {
    let cold = shipped("cold-start");
    for variant in &cold.variants {
        let field = field(&cold, &variant.name);
        let until: fn(&SearchTarget<'_>, &FoundViolation) -> bool = |_, _| true;
        let options = SearchOptions { runs: Some(400), until: Some(until), ..SearchOptions::default() };
        let (end, progress) = run(&field, &RandomStrategy::default(), options);
        assert_eq!(end, SearchEnd::Broken, "{}", variant.name);
        let found = progress.findings.most_severe(&field).expect("it broke");
        let signature = ViolationSignature::of(found.property, &found.violation, &found.cast);
        let shrunk =
            shrink_found(&CATALOGUE, &cold, &found.plan, &signature, Runtime::best(), &StopFlag::new());
        let Ok(shrunk) = shrunk else { panic!("{} cannot be shrunk", variant.name) };
        let (faults, clients) = (shrunk.after.faults, shrunk.after.clients);
        assert!(faults <= 3 && clients <= 2, "{}: {faults} faults, {clients} clients", variant.name);
    }
}

/// The measured tolerance of clock drift is at least the claimed one, and only slightly larger.
#[test]
fn a_margin_agrees_with_its_claim() {
    let drift = shipped("margins-drift");
    let field = field(&drift, "redis");
    let options =
        MarginOptions { to: 40_000, steps: 4, resolution: 500, ..MarginOptions::of(Axis::DriftPpm, &field) };
    let measured = margin(
        &field,
        Axis::DriftPpm,
        &[property_name::EXCLUSIVE_BELIEF],
        &options,
        &StopFlag::new(),
        &mut |_| {},
    )
    .unwrap();
    let edge = &measured.edges[0];
    let (ThresholdPattern::Below { safe, breaks }, ClaimedTolerance::UpTo(limit)) =
        (&edge.shape, edge.formula)
    else {
        panic!("{edge:?}")
    };
    assert!(*safe >= limit && *breaks - limit <= 3_000, "safe {safe}, breaks {breaks}, limit {limit}");
    assert!(edge.failing_run.is_some());
}

/// Faults that cannot be tried must not be reported as safe, such as replication lag without
/// replicas.
#[test]
fn what_cannot_be_tried_is_no_safety() {
    let calm = shipped("margins");
    let field_of_calm = field(&calm, "redis");
    let options = MarginOptions { steps: 2, ..MarginOptions::of(Axis::ReplicationLag, &field_of_calm) };
    let axis = Axis::ReplicationLag;
    let measured = margin(
        &field_of_calm,
        axis,
        &[property_name::EXCLUSIVE_GRANT],
        &options,
        &StopFlag::new(),
        &mut |_| {},
    )
    .unwrap();
    assert_eq!((measured.edges[0].shape.clone(), measured.runs), (ThresholdPattern::Untried, 0));

    // The search must start at a lease longer than the safety margin. Otherwise owners would retry forever.
    assert!(MarginOptions::of(Axis::Ttl, &field_of_calm).from > 50_000_000);

    let paused = shipped("pause-past-lease");
    let field_of_paused = field(&paused, "plain");
    let rate = |field: &SearchTarget<'_>, pause: u64| {
        let rates = rates(field, Axis::PauseHold, &[pause], 20, &StopFlag::new());
        rates.unwrap().remove(0)
    };
    assert_eq!(rate(&field_of_calm, 3_000_000_000).runs, 0);
    let broken = |pause: u64| {
        let rate = rate(&field_of_paused, pause);
        assert_eq!(rate.runs, 20);
        rate.broken.get(property_name::EXCLUSIVE_BELIEF).copied().unwrap_or(0)
    };
    assert!(broken(3_000_000_000) > 10, "pauses longer than the lease break belief");
    assert_eq!(broken(1_000_000), 0, "pauses of a millisecond do not");
}

/// If any one of several pauses causes the violation, none is reported as necessary, and one as sufficient.
#[test]
fn a_violation_names_what_it_needs() {
    let case = "pause-past-lease/plain@0";
    let found = necessary(&CATALOGUE, &INDEX, case, Some(property_name::EXCLUSIVE_BELIEF), Runtime::best());
    let Ok(found) = found else { panic!("{case} breaks belief") };
    assert!(found.faults.len() > 1 && found.faults.iter().all(|need| need.need == Necessity::No));
    assert!(
        matches!(&found.enough[..], [only] if matches!(only.need, Necessity::Yes(Some(_)))),
        "{:?}",
        found.enough
    );
}

/// Each assumption of `exclusive-belief` is needed: a fault that exceeds it causes a violation.
#[test]
fn the_matrix_agrees_with_the_claims() {
    let scenario = shipped("assumptions");
    let field = field(&scenario, "redis");
    let found = matrix(&field, 1, &StopFlag::new(), &mut |_| {}).unwrap();
    assert!(found.too_strong.is_empty(), "{:?}", found.too_strong);
    let unshown: Vec<String> = found
        .cells
        .iter()
        .filter(|cell| cell.is_unshown() && cell.property == property_name::EXCLUSIVE_BELIEF)
        .map(|cell| cell.assumption.to_string())
        .collect();
    assert_eq!(unshown, Vec::<String>::new());
}

/// A killed client reports nothing after its death, wherever in its code it was killed.
#[test]
fn nobody_believes_after_his_death() {
    let settings = "settings = { ttl = '100ms', renew = '30ms', deadline = false, loss-notice = false }";
    let scenario = small_scenario(settings);
    let field = field(&scenario, "it");
    let mut died = 0;
    for (kind, ..) in PointKind::ALL {
        for nth in 1..=30 {
            let mut plan = field.fault_free_plan(0);
            let point = Point { kind: *kind, message: None, who: Some("c1".to_owned()), nth };
            let what = Fault::Kill { who: Target::Named("c1".to_owned()), restart_after: None };
            plan.faults = vec![PlannedFault { name: "1".to_owned(), place: Placement::AtPoint(point), what }];
            let run = field.run(&Arc::new(plan), true).expect("no mistake of ours");
            let death = run.history.iter().position(
                |event| matches!(event.kind, EventKind::World(WorldEvent::Killed { process }) if run.cast.process(process) == "c1"),
            );
            let Some(death) = death else { continue };
            died += 1;
            let after = run.history[death..].iter().filter(|event| {
                matches!(&event.kind, EventKind::Client(
                    ClientEvent::Invoked { tag, .. } | ClientEvent::Returned { tag, .. } | ClientEvent::BeliefStarted { tag, .. },
                ) if run.cast.process(run.cast.process_of(tag.owner)) == "c1")
            });
            assert_eq!(after.count(), 0, "{kind:?} {nth}");
        }
    }
    assert!(died > 20, "only {died} deaths");
}
