//! Tests that runs are deterministic.
//!
//! The digests are checked in, so that builds can be compared with each other: `own_locks.rs` compares
//! them with those of a release build without madsim.

use crate::support::{
    ScriptedRun, plan_of_case, quick_plans, quick_scenarios, record_plan, run_plan, run_plan_in,
    run_plan_with, sample, sampled_plans,
};
use fencepost_model::{Cause, Digest, DrawKey, DrawPurpose, Event, Origin, Plan};
use fencepost_sim::{FaultPlaceListing, RunBuffers, RunOptions, RunResult, Runtime};
use fencepost_sweep::SeedRunner;
use std::collections::BTreeSet;
use std::thread;

/// Random draws and digests have fixed values. If they changed, saved plans would no longer reproduce their
/// runs.
#[test]
fn draws_and_digests_are_pinned() {
    let key = DrawKey::new(7, 42);
    let mut digest = Digest::default();
    for n in 0..1_000 {
        let origin = Origin::Op { owner: n % 5, incarnation: 0, op: n / 5, kind: 1 };
        digest.fold(key.draw(Cause { purpose: DrawPurpose::Latency, origin, n }));
    }
    assert_eq!(digest.value(), 0xa8f7_c5c7_dda2_4da0, "{:#018x}", digest.value());
}

/// The expected digests of runs. Each line has a case (scenario, variant and seed) and its digest.
pub const DIGESTS: &str = include_str!("../digests.txt");
/// The number of seeds per variant whose digests are in `digests.txt`.
const PINNED_SEEDS: u64 = 3;

/// The built-in scenarios produce the digests in `tests/digests.txt`. After an intended change, replace that
/// file with the table that this test prints, and explain why in the commit message.
#[test]
#[ignore = "needs the gate"]
fn shipped_cases_have_the_digests_that_are_checked_in() {
    let line = |plan: Plan| format!("{} {:016x}", plan.case, run_plan(&plan).digest);
    let table: Vec<String> = quick_plans(PINNED_SEEDS).into_iter().map(line).collect();
    let known: BTreeSet<&str> = DIGESTS.lines().collect();
    let changed = table.iter().filter(|line| !known.contains(line.as_str())).count();
    let table = table.join("\n");
    assert_eq!(changed, 0, "digests changed; tests/digests.txt would be:\n{table}");
    assert_eq!(table.lines().count(), known.len(), "tests/digests.txt has other cases:\n{table}");
}

/// Most cases have distinct digests, which shows that a digest depends on its run.
#[test]
fn digests_differ_between_cases() {
    let cases = DIGESTS.lines().count();
    let digests: BTreeSet<_> = DIGESTS.lines().filter_map(|line| line.split(' ').nth(1)).collect();
    // Allow some duplicate digests: two variants can have identical runs, for example if the resource never
    // rejects a write.
    assert!(digests.len() * 2 > cases, "{} digests for {cases} cases", digests.len());
}

fn recording() -> RunOptions {
    RunOptions { record: true, ..RunOptions::default() }
}

/// The whole result of a run, for comparing two runs. The events are kept as values, because writing them
/// as JSON takes several times as long as the run.
fn outcome(result: &RunResult) -> (String, Vec<Event>) {
    let json = serde_json::to_string(&(&result.judgement, &result.fault_outcomes)).unwrap();
    (format!("{:016x} {} {} {json}", result.digest, result.steps, result.events), result.history.clone())
}

/// Runs are identical with and without madsim. This catches locks that use a real clock or real randomness.
#[test]
#[ignore = "needs the gate"]
fn both_runtimes_give_the_same_run() {
    for plan in sampled_plans(1) {
        let on = |runtime: Runtime| outcome(&run_plan_with(&plan, RunOptions { runtime, ..recording() }));
        let bare = on(Runtime::Bare);
        if Runtime::Madsim.is_available() {
            assert!(on(Runtime::Madsim) == bare, "{} differs between runtimes", plan.case);
        }
    }
}

/// A seed gives the same run in a sweep as on its own, although a sweep reuses data structures from the
/// previous seed.
#[test]
#[ignore = "needs the gate"]
fn a_seed_gives_the_same_run_after_another_one() {
    let (catalogue, options) = (fencepost::catalogue(), RunOptions::default());
    for scenario in sample(5, &quick_scenarios()) {
        let variant = &scenario.variants[0].name;
        let mut runner = SeedRunner::new(&catalogue, scenario.plans(variant));
        for seed in 0..3 {
            let (plan, result) = runner.run(seed, options).expect("the run completes");
            assert_eq!(*plan, scenario.plan(variant, seed));
            let alone = run_plan_with(&plan, options);
            assert_eq!((outcome(&result), result.roster), (outcome(&alone), alone.roster), "{}", plan.case);
        }
    }
}

/// Reusing the buffers of earlier runs does not change a run.
#[test]
#[ignore = "needs --long"]
fn long_sweep_reused_buffers_do_not_change_a_run() {
    let mut buffers = RunBuffers::default();
    for plan in quick_plans(1) {
        let alone = outcome(&record_plan(&plan));
        let together = outcome(&run_plan_in(&mut buffers, &plan, recording()));
        assert!(alone == together, "{} differs with reused buffers", plan.case);
    }
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_recording_judging_and_measuring_do_not_change_a_run() {
    for plan in quick_plans(1) {
        let recorded = record_plan(&plan);
        let judged = run_plan(&plan);
        let measured = run_plan_with(&plan, RunOptions { measure: true, ..RunOptions::default() });
        let unwatched = run_plan_with(&plan, RunOptions { judge: false, ..RunOptions::default() });
        assert_eq!([judged.digest, measured.digest, unwatched.digest], [recorded.digest; 3], "{}", plan.case);
        assert_eq!([&judged.judgement, &measured.judgement], [&recorded.judgement; 2], "{}", plan.case);
        assert_eq!(recorded.fault_outcomes, unwatched.fault_outcomes, "{}", plan.case);
        assert_eq!((recorded.steps, recorded.events), (unwatched.steps, unwatched.events), "{}", plan.case);
        assert!(judged.history.is_empty());
    }
}

/// Recording possible fault injection points for a search does not change the run.
#[test]
#[ignore = "needs --long"]
fn long_sweep_listing_fault_places_does_not_change_a_run() {
    let options = RunOptions { compare: true, places: FaultPlaceListing::WithStates, ..recording() };
    for plan in quick_plans(1).iter().step_by(10) {
        let searched = run_plan_with(plan, options);
        assert!(outcome(&searched) == outcome(&record_plan(plan)), "{}", plan.case);
        assert!(!searched.places.is_empty(), "{}", plan.case);
    }
}

#[test]
fn earlier_runs_leave_nothing_behind() {
    let plan = plan_of_case("store-restart/memory-only-fenced@1");
    let alone = thread::scope(|scope| scope.spawn(|| outcome(&record_plan(&plan))).join()).unwrap();
    for other in quick_plans(4).iter().take(50) {
        run_plan(other);
    }
    // Run a plan that is likely to leak state, through panics, wakers and unfinished tasks.
    run_messy_plan();
    assert!(outcome(&record_plan(&plan)) == alone, "{} differs after other runs", plan.case);
}

fn run_messy_plan() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            let _guard = me.acquire().await;
            me.ask_and_log("quiet", "1h").await;
        })
        .client_after("1s", "c2", async |_| panic!("a mess"))
        .run();
    assert_eq!(run.findings().len(), 1);
}

/// Two threads run the same cases at the same time, in opposite orders, and get the same results.
#[test]
#[ignore = "needs --long"]
fn long_sweep_concurrent_runs_do_not_affect_each_other() {
    let plans = quick_plans(1);
    let run = |plan| outcome(&record_plan(plan));
    let (forwards, backwards) = thread::scope(|scope| {
        let backwards = scope.spawn(|| Vec::from_iter(plans.iter().rev().map(run)));
        (Vec::from_iter(plans.iter().map(run)), backwards.join().unwrap())
    });
    for ((plan, first), second) in plans.iter().zip(&forwards).zip(backwards.iter().rev()) {
        assert!(first == second, "{} differs between threads", plan.case);
    }
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_a_stored_plan_is_the_same_run() {
    for plan in quick_plans(1) {
        let stored = serde_json::to_string(&plan).expect("a plan can be serialised");
        let read: Plan = serde_json::from_str(&stored).expect("what was written can be read");
        assert_eq!(run_plan(&read).digest, run_plan(&plan).digest);
    }
}
