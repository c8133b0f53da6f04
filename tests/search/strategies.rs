//! Tests the searches for faults that break a lock. They must find planted defects, try all plans for a
//! correct lock without a false alarm, and be deterministic.

use crate::support::{CATALOGUE, INDEX, parse_scenario, shipped};
use fencepost::{StandingKind, StopFlag, ViolationSignature, shrink_found};
use fencepost_explore::margin::{Axis, ClaimedTolerance, MarginOptions, ThresholdPattern, margin, rates};
use fencepost_explore::necessary::{Necessity, matrix, necessary};
use fencepost_explore::search::{
    Deviation, FoundViolation, NamedPlace, NamedPlaces, PlaceScope, RandomStrategy, SearchEnd, SearchOptions,
    SearchProgress, SearchState, SearchTarget, Strategy, SystematicOptions, SystematicStrategy, search,
};
use fencepost_model::{
    ClientEvent, EventKind, Fault, Placement, PlannedFault, Point, PointKind, Span, Target, WorldEvent,
    property_name,
};
use fencepost_scenario::Scenario;
use fencepost_sim::{Branch, BranchResult, FaultPlaceListing, RunBuffers, Runtime};
use std::num::NonZero;
use std::sync::Arc;

fn target<'a>(scenario: &'a Scenario, variant: &str) -> SearchTarget<'a> {
    SearchTarget::new(&CATALOGUE, scenario, variant, Runtime::best()).unwrap()
}

fn run(
    target: &SearchTarget<'_>,
    strategy: &dyn Strategy,
    options: SearchOptions,
) -> (SearchEnd, SearchProgress) {
    let mut progress = SearchProgress::default();
    let end = search(target, strategy, options, &mut progress, &StopFlag::new(), &mut |_| {});
    (end, progress)
}

/// Runs a systematic search to its end.
fn exhaust(target: &SearchTarget<'_>, options: SystematicOptions) -> SearchProgress {
    let strategy = SystematicStrategy::new(target, options).unwrap();
    let (end, progress) = run(target, &strategy, SearchOptions::default());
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
fn a_planted_defect_is_found_and_the_correct_lock_passes() {
    let settings = "settings = { ttl = '60ms', reserve = '10ms', persistence = 'aof-always' }";
    for (defects, breaks_a_claim) in [("['setnx-then-expire']", true), ("[]", false)] {
        let scenario = small_scenario(&format!("{settings}\ndefects = {defects}"));
        let options = SystematicOptions { deviations: 1, ..SystematicOptions::default() };
        let progress = exhaust(&target(&scenario, "it"), options);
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
        let target = target(&two_owners, variant);
        let options = SystematicOptions { deviations: 1, ..SystematicOptions::default() };
        let progress = exhaust(&target, options);
        assert_eq!(found_breaks(&progress), [], "{variant}");
        assert!(progress.findings.runs > 300, "{variant}: {} runs", progress.findings.runs);
    }
}

/// The systematic search may skip plans that lead to a state it has already visited. It still finds the same
/// behaviours as when it runs every plan.
#[test]
fn merging_loses_no_behaviour() {
    let two_owners = shipped("two-owners");
    let target = target(&two_owners, "redis");
    let behaviours = |merge| {
        // Include eviction faults, so that the search has duplicate states to skip: evicting a missing key
        // changes nothing.
        let kinds = vec![Deviation::Kill, Deviation::Eviction];
        let options =
            SystematicOptions { kinds, reach: PlaceScope::All, merge, ..SystematicOptions::default() };
        let progress = exhaust(&target, options);
        (progress.findings.behaviours, progress.findings.runs, progress.findings.merged)
    };
    let ((all, runs, none), (fewer, less, merged)) = (behaviours(false), behaviours(true));
    assert_eq!(all, fewer);
    assert!(none == 0 && merged > 0 && less < runs, "{less} of {runs} runs, {merged} merged");
}

/// To save time, the systematic search runs plans with a common prefix as branches of one run. Each branch
/// gives the same result as running its plan alone, whatever faults earlier branches had.
#[test]
fn a_branch_is_the_run_of_its_plan() {
    let two_owners = shipped("two-owners");
    for variant in ["redis", "redis-renewed", "redlock", "paxos"] {
        let target = target(&two_owners, variant);
        let trunk = Arc::new(target.fault_free_plan(0));
        let (topology, mut buffers) = (target.topology(&trunk), RunBuffers::default());
        let places = target.places_on(&topology, &mut buffers, &trunk, FaultPlaceListing::Listed);
        let places = places.expect("the run completes");
        let branch = |(index, place): (usize, &NamedPlace<'_>)| {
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
        let results = target.run_branches(&topology, &trunk, &branches, || false);
        assert!(results.len() > 16, "{variant}: {} of {} branches", results.len(), branches.len());
        for (result, branch) in results.iter().zip(&*branches) {
            let alone =
                target.run_on(&topology, &mut buffers, &branch.plan(&trunk)).expect("the run completes");
            let digest = branch.is_cross_checked.then_some(alone.digest);
            assert_eq!(*result, BranchResult { digest, ..BranchResult::of(&alone) }, "{variant}: {branch:?}");
        }
    }
}

/// A search finds the same results with more threads, and when it is stopped and resumed.
#[test]
fn neither_threads_nor_a_stop_change_what_is_found() {
    let cold = shipped("cold-start");
    let target = target(&cold, "redis");
    let strategy = RandomStrategy::default();
    let summary = |progress: &SearchProgress| {
        (progress.unit, progress.findings.runs, found_breaks(progress), progress.findings.behaviours.clone())
    };
    let up_to = |runs, jobs| SearchOptions { jobs: NonZero::new(jobs), runs: Some(runs), until: None };
    let (_, alone) = run(&target, &strategy, up_to(60, 1));
    let (_, three) = run(&target, &strategy, up_to(60, 3));
    assert_eq!(summary(&alone), summary(&three));
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("deep").join("state.json");
    let (_, first) = run(&target, &strategy, up_to(24, 2));
    SearchState::of(&target, &strategy, &first).write(&file).unwrap();
    let read = SearchState::resume(&file, &target, &strategy).unwrap().map(|it| it.progress);
    let mut resumed = read.expect("the state file exists");
    search(&target, &strategy, up_to(60, 2), &mut resumed, &StopFlag::new(), &mut |_| {});
    assert_eq!(summary(&resumed), summary(&alone));
}

/// The saved state of an interrupted fault search includes its unclear and crashed runs. Otherwise the
/// resumed search would report that every run passed.
#[test]
fn a_resumed_search_remembers_unclear_runs_and_crashes() {
    let scenario = small_scenario("[budget]\nsteps = 20");
    let (target, strategy) = (target(&scenario, "it"), RandomStrategy::default());
    let (_, mut before) =
        run(&target, &strategy, SearchOptions { runs: Some(1), ..SearchOptions::default() });
    before.findings.count(&Arc::new(target.plan(0)), Err("a planted crash".to_owned()), &target);
    assert!(before.findings.unclear.is_some() && before.findings.first_crash.is_some());
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("state.json");
    SearchState::of(&target, &strategy, &before).write(&file).unwrap();
    let after = SearchState::resume(&file, &target, &strategy)
        .unwrap()
        .map(|it| it.progress)
        .expect("the state file exists");
    assert_eq!(after.findings.unclear, before.findings.unclear);
    assert_eq!(after.findings.first_crash, before.findings.first_crash);
}

/// A random fault search breaks every lock in the scenario `cold-start` within 400 runs. Each failure shrinks
/// to at most three faults and two clients.
#[test]
fn a_random_search_breaks_every_lock_with_few_faults() {
    let cold = shipped("cold-start");
    for variant in &cold.variants {
        let target = target(&cold, &variant.name);
        let until: fn(&SearchTarget<'_>, &FoundViolation) -> bool = |_, _| true;
        let options = SearchOptions { runs: Some(400), until: Some(until), ..SearchOptions::default() };
        let (end, progress) = run(&target, &RandomStrategy::default(), options);
        assert_eq!(end, SearchEnd::Broken, "{}", variant.name);
        let found = progress.findings.most_severe(&target).expect("a violation was found");
        let signature = ViolationSignature::of(found.property, &found.violation, &found.roster);
        let shrunk =
            shrink_found(&CATALOGUE, &cold, &found.plan, &signature, Runtime::best(), &StopFlag::new());
        let Ok(shrunk) = shrunk else { panic!("{} cannot be shrunk", variant.name) };
        let (faults, clients) = (shrunk.after.faults, shrunk.after.clients);
        assert!(faults <= 3 && clients <= 2, "{}: {faults} faults, {clients} clients", variant.name);
    }
}

/// The measured tolerance of clock drift is at least the claimed one, and only slightly larger.
#[test]
#[ignore = "needs the gate"]
fn a_margin_agrees_with_its_claim() {
    let drift = shipped("margins-drift");
    let target = target(&drift, "redis");
    let options =
        MarginOptions { to: 40_000, steps: 4, resolution: 500, ..MarginOptions::of(Axis::DriftPpm, &target) };
    let (properties, stop) = ([property_name::EXCLUSIVE_BELIEF], StopFlag::new());
    let measured = margin(&target, Axis::DriftPpm, &properties, &options, &stop, &mut |_| {}).unwrap();
    let edge = &measured.thresholds[0];
    let (ThresholdPattern::Below { safe, breaks }, ClaimedTolerance::UpTo(limit)) =
        (&edge.shape, edge.formula)
    else {
        panic!("{edge:?}")
    };
    assert!(*safe >= limit && *breaks - limit <= 3_000, "safe {safe}, breaks {breaks}, limit {limit}");
    assert!(edge.failing_run.is_some());
}

/// `margin` reports a fault that it cannot inject as untried, not as safe. An example is replication lag for
/// a lock without replicas.
#[test]
fn an_untested_fault_is_not_reported_as_safe() {
    let calm = shipped("margins");
    let calm_target = target(&calm, "redis");
    let options = MarginOptions { steps: 2, ..MarginOptions::of(Axis::ReplicationLag, &calm_target) };
    let (properties, stop) = ([property_name::EXCLUSIVE_GRANT], StopFlag::new());
    let measured =
        margin(&calm_target, Axis::ReplicationLag, &properties, &options, &stop, &mut |_| {}).unwrap();
    assert_eq!(measured.thresholds[0].shape, ThresholdPattern::Untried);

    // When `margin` varies the lease, its shortest lease must exceed the lock's safety margin. Otherwise
    // owners would retry their acquires forever.
    assert!(MarginOptions::of(Axis::Ttl, &calm_target).from > 50_000_000);

    let paused = shipped("pause-past-lease");
    let paused_target = target(&paused, "plain");
    let rate = |target: &SearchTarget<'_>, pause: u64| {
        rates(target, Axis::PauseHold, &[pause], 20, &stop).unwrap().remove(0)
    };
    assert_eq!(rate(&calm_target, 3_000_000_000).runs, 0);
    let broken = |pause: u64| {
        let rate = rate(&paused_target, pause);
        assert_eq!(rate.runs, 20);
        rate.broken.get(property_name::EXCLUSIVE_BELIEF).copied().unwrap_or(0)
    };
    assert!(broken(3_000_000_000) > 10, "pauses longer than the lease break belief");
    assert_eq!(broken(1_000_000), 0, "pauses of a millisecond do not");
}

/// If a run has several pauses and any one of them alone causes the violation, the analysis names one, and no pause gets
/// two answers.
#[test]
fn one_of_several_sufficient_pauses_is_named() {
    let case = "pause-past-lease/plain@0";
    let found = necessary(&CATALOGUE, &INDEX, case, Some(property_name::EXCLUSIVE_BELIEF), Runtime::best());
    let Ok(found) = found else { panic!("{case} breaks belief") };
    let needed = Vec::from_iter(found.faults.iter().filter(|it| it.need != Necessity::No));
    assert!(found.faults.len() > 1, "{found:?}");
    assert!(matches!(needed[..], [pause] if matches!(pause.need, Necessity::Yes(Some(_)))), "{found:?}");
}

/// Each assumption of `exclusive-belief` is needed: a fault that exceeds it causes a violation.
#[test]
fn the_matrix_agrees_with_the_claims() {
    let scenario = shipped("assumptions");
    let target = target(&scenario, "redis");
    let found = matrix(&target, 1, &StopFlag::new(), &mut |_| {}).unwrap();
    assert!(found.too_strong.is_empty(), "{:?}", found.too_strong);
    for cell in found.cells.iter().filter(|cell| cell.property == property_name::EXCLUSIVE_BELIEF) {
        assert!(!cell.is_unshown(), "no run shows that {} is needed", cell.assumption);
    }
}

/// A killed client reports nothing after its death, wherever in its code it was killed.
#[test]
fn a_killed_client_causes_no_more_events() {
    let settings = "settings = { ttl = '100ms', renew = '30ms', deadline = false, loss-notice = false }";
    let scenario = small_scenario(settings);
    let target = target(&scenario, "it");
    let mut died = 0;
    for (kind, ..) in PointKind::ALL {
        for nth in 1..=30 {
            let mut plan = target.fault_free_plan(0);
            let point = Point { kind: *kind, message: None, who: Some("c1".to_owned()), nth };
            let what = Fault::Kill { who: Target::Named("c1".to_owned()), restart_after: None };
            plan.faults = vec![PlannedFault { name: "1".to_owned(), place: Placement::AtPoint(point), what }];
            let run = target.run(&Arc::new(plan), true).expect("the run completes");
            let is_c1 = |process| run.roster.process(process) == "c1";
            let is_death = |kind: &EventKind| match kind {
                EventKind::World(WorldEvent::Killed { process }) => is_c1(*process),
                _ => false,
            };
            let mut events = run.history.iter().map(|event| &event.kind);
            if !events.any(is_death) {
                continue;
            }
            died += 1;
            for event in events {
                if let EventKind::Client(
                    ClientEvent::Invoked { tag, .. }
                    | ClientEvent::Returned { tag, .. }
                    | ClientEvent::BeliefStarted { tag, .. },
                ) = event
                {
                    assert!(!is_c1(run.roster.process_of(tag.owner)), "{kind:?} {nth}: {event:?}");
                }
            }
        }
    }
    assert!(died > 20, "only {died} deaths");
}
