//! Tests that runs are deterministic.
//!
//! The digests are checked in, so that builds can be compared with each other: `own_locks.rs` compares
//! them with those of a release build without madsim.

use crate::heap_loop;
use crate::support::{ScriptedRun, plan_of_case, quick_scenarios, run_plan, run_plan_in};
use fencepost_explore::SeedRunner;
use fencepost_model::{Cause, Digest, DrawKey, DrawPurpose, Origin, Plan};
use fencepost_sim::{FaultPlaceListing, RunBuffers, RunOptions, RunResult, Runtime};
use std::collections::BTreeSet;
use std::thread;

/// Random draws and digests have fixed values. If they changed, saved plans would no longer reproduce their
/// runs.
#[test]
fn draws_and_digests() {
    let key = DrawKey::new(7, 42);
    let mut digest = Digest::default();
    for n in 0..1_000 {
        let origin = Origin::Op { owner: n % 5, incarnation: 0, op: n / 5, kind: 1 };
        digest.fold(key.draw(Cause { purpose: DrawPurpose::Latency, origin, n }));
    }
    assert_eq!(digest.value(), 0xa8f7_c5c7_dda2_4da0, "{:#018x}", digest.value());
}

/// The benchmarks' reference loop has a fixed digest, so that results are comparable across builds.
#[test]
fn the_yardstick() {
    let tally = heap_loop::run(5, 1_000_000_000, 7);
    assert_eq!(tally.digest, 0xb26e_d416_d645_3ff9, "{tally:#x?}");
}

/// The expected digests of runs. Each line has a case (scenario, variant and seed) and its digest.
pub const DIGESTS: &str = include_str!("digests.txt");
/// The number of seeds per variant whose digests are in `digests.txt`.
const CHECKED_IN: u64 = 3;

/// The built-in scenarios produce the digests in `tests/digests.txt`. After an intended change, replace that
/// file with the table that this test prints, and explain why in the commit message.
#[test]
fn shipped_cases_have_the_digests_that_are_checked_in() {
    let line = |plan: Plan| format!("{} {:016x}", plan.case, run_plan(&plan, RunOptions::default()).digest);
    let table: Vec<String> = first_plans(CHECKED_IN).into_iter().map(line).collect();
    let known: BTreeSet<&str> = DIGESTS.lines().collect();
    let changed = table.iter().filter(|line| !known.contains(line.as_str())).count();
    let table = table.join("\n");
    assert_eq!(changed, 0, "digests changed; tests/digests.txt would be:\n{table}");
    assert_eq!(table.lines().count(), known.len(), "tests/digests.txt has other cases:\n{table}");
}

/// Most cases have distinct digests, which shows that a digest depends on its run.
#[test]
fn digests_differ_between_cases() {
    let mut digests: Vec<_> = DIGESTS.lines().filter_map(|line| line.split_once(' ')).collect();
    let cases = digests.len();
    digests.sort_by_key(|(_, digest)| *digest);
    digests.dedup_by_key(|(_, digest)| *digest);
    // Allow some duplicate digests: two variants can have identical runs, for example if the resource never
    // rejects a write.
    assert!(digests.len() * 2 > cases, "{} digests for {cases} cases", digests.len());
}

fn first_plans(seeds: u64) -> Vec<Plan> {
    let scenarios = quick_scenarios();
    let plans = scenarios.iter().flat_map(|scenario| {
        let of_variant = move |name: String| (0..seeds).map(move |seed| scenario.plan(&name, seed));
        scenario.variants.iter().flat_map(move |variant| of_variant(variant.name.clone()))
    });
    plans.collect()
}

const RECORDED: RunOptions = RunOptions {
    runtime: Runtime::best(),
    record: true,
    judge: true,
    measure: false,
    compare: false,
    early_tail: false,
    places: FaultPlaceListing::Off,
};

/// The whole result of a run as text, so that two runs can be compared byte by byte.
fn as_text(result: &RunResult) -> String {
    let json = |value: &dyn Fn() -> serde_json::Result<String>| value().expect("a result is JSON");
    let history = json(&|| serde_json::to_string(&result.history));
    let judgement = json(&|| serde_json::to_string(&result.judgement));
    let fates = json(&|| serde_json::to_string(&result.fates));
    format!("{:016x} {} {} {history} {judgement} {fates}", result.digest, result.steps, result.events)
}

/// Runs are identical with and without madsim. This catches locks that use a real clock or real randomness.
#[test]
fn both_runtimes_give_the_same_run() {
    for plan in first_plans(1) {
        let on = |runtime: Runtime| as_text(&run_plan(&plan, RunOptions { runtime, ..RECORDED }));
        let bare = on(Runtime::Bare);
        if Runtime::Madsim.is_available() {
            assert!(on(Runtime::Madsim) == bare, "{} differs between runtimes", plan.case);
        }
    }
}

/// A sweep reuses the plan, the rules and the topology of the previous seed. Nothing of that seed may remain.
#[test]
fn a_seed_gives_the_same_run_after_another_one() {
    let (catalogue, options) = (fencepost::catalogue(), RunOptions::default());
    for scenario in quick_scenarios().iter() {
        let variant = &scenario.variants[0].name;
        let mut runner = SeedRunner::new(&catalogue, scenario.plans(variant));
        for seed in 0..3 {
            let (plan, result) = runner.run(seed, options).expect("the run completes");
            assert_eq!(*plan, scenario.plan(variant, seed));
            let alone = run_plan(&plan, options);
            assert_eq!((as_text(&result), result.cast), (as_text(&alone), alone.cast), "{}", plan.case);
        }
    }
}

/// Reusing the buffers of earlier runs does not change a run.
#[test]
fn what_a_run_leaves_behind_is_empty() {
    let mut buffers = RunBuffers::default();
    for plan in first_plans(1) {
        let alone = as_text(&run_plan(&plan, RECORDED));
        let together = as_text(&run_plan_in(&mut buffers, &plan, RECORDED));
        assert!(alone == together, "{} differs in the memory of another run", plan.case);
    }
}

#[test]
fn watching_changes_nothing() {
    for plan in first_plans(1) {
        let recorded = run_plan(&plan, RECORDED);
        let judged = run_plan(&plan, RunOptions { record: false, ..RECORDED });
        let measured = run_plan(&plan, RunOptions { measure: true, record: false, ..RECORDED });
        let unwatched = run_plan(&plan, RunOptions { record: false, judge: false, ..RECORDED });
        assert_eq!(recorded.digest, judged.digest, "{}", plan.case);
        assert_eq!(recorded.digest, unwatched.digest, "{}", plan.case);
        assert_eq!(recorded.judgement, judged.judgement, "{}", plan.case);
        assert_eq!(recorded.digest, measured.digest, "{}", plan.case);
        assert_eq!(recorded.judgement, measured.judgement, "{}", plan.case);
        assert_eq!(recorded.fates, unwatched.fates, "{}", plan.case);
        assert_eq!((recorded.steps, recorded.events), (unwatched.steps, unwatched.events), "{}", plan.case);
        assert!(judged.history.is_empty());
    }
}

/// Recording possible fault injection points for a search does not change the run.
#[test]
fn searching_changes_nothing() {
    for plan in first_plans(1).iter().step_by(10) {
        let searched =
            run_plan(plan, RunOptions { compare: true, places: FaultPlaceListing::WithStates, ..RECORDED });
        assert!(as_text(&searched) == as_text(&run_plan(plan, RECORDED)), "{}", plan.case);
        assert!(!searched.places.is_empty(), "{}", plan.case);
    }
}

#[test]
fn earlier_runs_leave_nothing_behind() {
    let plan = plan_of_case("store-restart/memory-only-fenced@1");
    let alone = thread::scope(|scope| scope.spawn(|| as_text(&run_plan(&plan, RECORDED))).join());
    let alone = alone.expect("the run is fine");
    for other in first_plans(4).iter().take(50) {
        run_plan(other, RunOptions::default());
    }
    // Run a plan that is likely to leak state, through panics, wakers and unfinished tasks.
    run_messy_plan();
    assert!(as_text(&run_plan(&plan, RECORDED)) == alone, "{} is another run after others", plan.case);
}

fn run_messy_plan() {
    let run = ScriptedRun::with_echo()
        .clients(2)
        .client("c1", async |me| {
            let _guard = me.acquire().await;
            me.ask_and_say("quiet", "1h").await;
        })
        .client_after("1s", "c2", async |_| panic!("a mess"))
        .run();
    assert_eq!(run.findings().len(), 1);
}

/// Two threads run the same cases at the same time, in opposite orders, and get the same results.
#[test]
fn threads_do_not_meet() {
    let mut plans = first_plans(1);
    let run_all = |plans: &[Plan]| -> Vec<String> {
        plans.iter().map(|plan| as_text(&run_plan(plan, RECORDED))).collect()
    };
    let forwards = plans.clone();
    plans.reverse();
    let (first, mut second) = thread::scope(|scope| {
        let first = scope.spawn(|| run_all(&forwards));
        let second = scope.spawn(|| run_all(&plans));
        (first.join().expect("the runs are fine"), second.join().expect("the runs are fine"))
    });
    second.reverse();
    for ((plan, first), second) in forwards.iter().zip(&first).zip(&second) {
        assert!(first == second, "{} differs between threads", plan.case);
    }
}

#[test]
fn a_stored_plan_is_the_same_run() {
    for plan in first_plans(1) {
        let stored = serde_json::to_string(&plan).expect("a plan is JSON");
        let read: Plan = serde_json::from_str(&stored).expect("what was written can be read");
        assert_eq!(
            run_plan(&read, RunOptions::default()).digest,
            run_plan(&plan, RunOptions::default()).digest
        );
    }
}
