//! Holds runs that skip idle periods against the same runs with every poll and heartbeat.

use crate::support::{parse_scenario, run_plan};
use fencepost_model::Span;
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, NO_LOST_UPDATE};

/// Whether an update was lost, and the number of steps. The lease is 60 s, and the work takes 20 s.
fn run(lock: &str, workload: &str, fault: &str, seed: u64) -> (bool, u64) {
    let text = format!(
        "format = 5\ntitle = 'Idle'\nlength = '200s'\nlocks = ['{lock}']\nsettings.ttl = '60s'\nclients.count = 2\n\
         [workload]\nhold = '20s'\npatience = '200s'\nper-owner = 1\nobeys-deadline = false\n{workload}\n\
         [[fault]]\nat = '10s'\n{fault}"
    );
    let run = run_plan(&parse_scenario("idle", &text).plan(lock, seed));
    let lost = run.judgement.properties.iter().find(|it| it.property == NO_LOST_UPDATE).unwrap();
    (lost.verdict.is_violated(), run.steps)
}

#[test]
fn skipping_keeps_the_verdict_and_saves_most_steps() {
    for lock in ["redis", "redlock", "paxos", "raft"] {
        for (pause, is_harmful) in [(30, false), (70, true)] {
            let fault = format!("pause = {{ who = 'holder', hold = '{pause}s' }}");
            for seed in 0..3 {
                let (lost, steps) = run(lock, "", &fault, seed);
                let (lost_when_skipping, fewer_steps) = run(lock, "skip-idle = true", &fault, seed);
                assert_eq!((lost, lost_when_skipping), (is_harmful, is_harmful), "{lock}@{seed}, {pause} s");
                assert!(2 * fewer_steps < steps, "{lock}@{seed}: {fewer_steps} of {steps} steps");
            }
        }
    }
}

/// Plans of format 6 wake up before each renewal, and fall asleep slowly after it.
#[test]
fn a_steady_run_keeps_the_verdict_and_sleeps_between_renewals() {
    for lock in ["redis", "redlock", "paxos", "raft"] {
        for (pause, is_harmful) in [(15, false), (40, true)] {
            let text = format!(
                "title = 'Steady'\nlength = '400s'\nlock = '{lock}'\nsettings = {{ ttl = '30s', renew = '10s' }}\n\
                 clients.count = 2\nworkload = {{ hold = '150s', patience = '400s', per-owner = 1, skip-idle = true }}\n\
                 [[fault]]\nat = '95s'\npause = {{ who = 'holder', hold = '{pause}s' }}"
            );
            let plan = parse_scenario("steady", &text).plan(lock, 0);
            let [waking, steady] = [fencepost_model::SimulationRules::of_format(6), plan.rules]
                .map(|rules| run_plan(&fencepost_model::Plan { rules, ..plan.clone() }));
            for run in [&waking, &steady] {
                let has_two_holders = run.judgement.of(EXCLUSIVE_BELIEF).unwrap().is_violated();
                assert_eq!(has_two_holders, is_harmful, "{lock}, {pause} s");
            }
            assert!(
                steady.steps * 4 < waking.steps * 3,
                "{lock}: {} of {} steps",
                steady.steps,
                waking.steps
            );
        }
    }
}

/// The end of the session starts the lock-delay, so neither may be late. A rival asks every 5 s.
#[test]
fn skipping_does_not_prolong_the_outage_of_consul() {
    for (ttl, has_node_check) in [(30, true), (60, true), (60, false), (600, true), (600, false)] {
        for seed in 0..3 {
            let [exact, skipping] = [false, true].map(|skips| {
                let text = format!(
                    "format = 5\ntitle = 'Idle'\nlength = '30s'\nclients.count = 2\n\
                     [workload]\nhold = '20s'\npatience = '1h'\nper-owner = 1\nskip-idle = {skips}\n\
                     [variant.it.lock]\npreset = 'consul-lock'\nSessionTTL = '{ttl}s'\nNodeChecks = {has_node_check}\n\
                     [[fault]]\nat = '10s'\npower-cut = {{ who = 'holder' }}"
                );
                run_plan(&parse_scenario("idle", &text).plan("it", seed)).judgement.longest_outage
            });
            assert!(exact > Span::from_secs(15));
            assert!(
                skipping < exact + Span::from_secs(6),
                "{ttl} s, seed {seed}: {skipping} against {exact}"
            );
        }
    }
}

/// The server grants nothing for 90 s after its restart, and no event marks the end of that time.
#[test]
fn skipping_does_not_prolong_the_grace_period_of_nfs() {
    for seed in 0..3 {
        let [exact, skipping] = [false, true].map(|skips| {
            let text = format!(
                "format = 7\ntitle = 'Idle'\nlength = '30s'\nclients.count = 2\n\
                 [workload]\nhold = '1s'\npatience = '1h'\nskip-idle = {skips}\n\
                 [variant.it.lock]\npreset = 'filelock'\nmount = 'nfs'\n\
                 [[fault]]\nat = '10s'\npower-cut = {{ who = 'server', restart-after = '2s' }}"
            );
            run_plan(&parse_scenario("idle", &text).plan("it", seed)).judgement.longest_outage
        });
        assert!(exact > Span::from_secs(85), "seed {seed}: {exact}");
        assert!(skipping < exact + Span::from_secs(1), "seed {seed}: {skipping} against {exact}");
    }
}

#[test]
fn a_rival_that_arrives_after_the_holder_has_written_loses_nothing() {
    let pause = "pause = { who = 'holder', hold = '70s' }";
    assert!(run("redis", "last-arrives = '70s'", pause, 0).0);
    assert!(!run("redis", "last-arrives = '100s'", pause, 0).0);
}

/// The server dies long after the failure detectors have begun to rest.
#[test]
fn a_resting_failure_detector_fails_over_exactly_if_its_server_dies() {
    for (lock, setting) in [
        ("redis-failover", "promotion = 'sentinel'"),
        ("redis-failover", "promotion = 'managed'"),
        ("sql-lease", "replication = 'async'"),
    ] {
        for fault in ["", "[[fault]]\nat = '20m'\npower-cut = { who = 'leader', restart-after = '25s' }"] {
            let text = format!(
                "format = 6\ntitle = 'Idle'\nlength = '30m'\nclients.count = 2\nlock = '{lock}'\n\
                 settings = {{ ttl = '1h', {setting} }}\n\
                 workload = {{ hold = '25m', patience = '1h', per-owner = 1, skip-idle = true }}\n{fault}"
            );
            let plan = parse_scenario("idle", &text).plan(lock, 0);
            let [busy, resting] = [fencepost_model::SimulationRules::of_format(4), plan.rules]
                .map(|rules| run_plan(&fencepost_model::Plan { rules, ..plan.clone() }));
            for run in [&busy, &resting] {
                assert_eq!(run.judgement.seen.iter().any(|it| it == "failover"), !fault.is_empty(), "{text}");
            }
            assert!(resting.steps * 3 < busy.steps, "{} and {} steps: {text}", resting.steps, busy.steps);
        }
    }
}
