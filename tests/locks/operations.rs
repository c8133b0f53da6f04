//! Tests what operators do to the models. The suite `operations` has each incident with its cure.

use crate::support::{CATALOGUE, TempProject, parse_scenario, run_plan, sample, seeds};
use fencepost::sim::{FaultOutcome, RunResult};
use fencepost::{StandingKind, StopFlag};
use fencepost_job::{JobRow, OperationEffect, OperationResult, WhatIf};
use fencepost_model::{Assumption, Standing, Verdict};
use fencepost_scenario::Job;
use fencepost_sim::Runtime;

fn file(variant: &str, faults: &str) -> String {
    format!(
        "format = 5\ntitle = 'A test'\nseeds = 2\nlength = '12s'\nclients.count = 3\nworkload.hold = '1s'\n\
         variant.it = {{ {variant} }}\nfault = [\n{faults}\n]\n"
    )
}

fn run(variant: &str, faults: &str, seed: u64) -> RunResult {
    run_plan(&parse_scenario("test", &file(variant, faults)).plan("it", seed))
}

fn standing(run: &RunResult, property: &str) -> Option<StandingKind> {
    run.judgement.of(property).unwrap().violations().first().map(|it| StandingKind::of(&it.standing))
}

const OPERATIONS: [&str; 14] = [
    "wipe = { who = 'majority', restart-after = '100ms' }",
    "restore = { who = 'any-server', raise-tokens = true }",
    "restore = {}",
    "rolling-restart = { gap = '300ms' }",
    "failover = {}",
    "failover = { pause-writes = '2s' }",
    "refuse-writes = { hold = '2s' }",
    "refuse-writes = { hold = '2s', full = true }",
    "delete-lock = {}",
    "flush = {}",
    "replace-member = { who = 'any-server' }",
    "remove-member = { who = 'leader' }",
    "new-cluster = { who = 'any-server' }",
    "deploy = { who = 'client', identity = 'same' }",
];

#[test]
fn no_mix_of_operations_makes_a_model_fail_or_get_the_blame() {
    let mixed = OPERATIONS.map(|it| format!("{{ every = {{ min = '2s', max = '50s' }}, {it} }},")).join("\n");
    let faults = format!("{{ at = '1900ms', backup = {{}} }},\n{mixed}");
    let models = CATALOGUE.vocabulary().systems.into_iter().filter(|it| CATALOGUE.is_shipped(it.name));
    let mut variants = Vec::from_iter(
        models
            .filter(|it| !["none", "always", "never"].contains(&it.name))
            .map(|it| format!("lock = '{}'", it.name)),
    );
    variants
        .extend(["async", "sync"].map(|mode| format!("lock = 'sql-lease', settings.replication = '{mode}'")));
    for variant in variants {
        for seed in 0..seeds(6, 300) {
            for report in run(&variant, &faults, seed).judgement.properties {
                let is_blamed = report.verdict.violations().iter().any(|it| it.standing == Standing::Inside);
                assert!(
                    !is_blamed && !matches!(report.verdict, Verdict::Unclear(_)),
                    "{variant}, seed {seed}: {report:?}"
                );
            }
        }
    }
}

#[test]
fn a_deleted_lock_gives_each_kind_of_store_a_second_holder() {
    let fault = "{ on = { event = 'acquired', nth = 2, after = '50ms' }, delete-lock = {} }";
    for lock in [
        "redis",
        "redlock",
        "quorum",
        "raft",
        "etcd",
        "zookeeper",
        "coordinator",
        "file",
        "sql-row",
        "mysql-get-lock",
    ] {
        let run = run(&format!("lock = '{lock}'"), fault, 0);
        let forced = StandingKind::Outside(vec![Assumption::NoForcedRelease]);
        assert_eq!(standing(&run, "exclusive-belief"), Some(forced), "{lock}");
        assert_eq!(run.judgement.of("exclusive-grant"), Some(&Verdict::NotOffered), "{lock}");
    }
}

#[test]
fn a_flushed_semaphore_has_too_many_holders() {
    let variant = "lock = 'redis-semaphore', settings.permits = 2, workload.use = 'pool'";
    let is_exceeded = |faults| standing(&run(variant, faults, 0), "capacity").is_some();
    assert!(is_exceeded("{ at = '500ms', flush = {} }"));
    assert!(!is_exceeded("{ at = '0s', flush = {} }"));
}

#[test]
fn an_operation_is_not_blamed_for_an_earlier_bug_or_a_later_pause() {
    let pause = "{ at = '3s', pause = { who = 'holder', hold = '4s' } }";
    let paused =
        run("lock = 'redis', settings.ttl = '2s'", &format!("{{ at = '0s', flush = {{}} }}, {pause}"), 0);
    assert_eq!(
        standing(&paused, "exclusive-belief"),
        Some(StandingKind::Outside(vec![Assumption::BoundedPause]))
    );
    let variant = "lock = 'redis', settings.ttl = '2s', defects = ['constant-owner-token']";
    let buggy = run(variant, &format!("{pause}, {{ at = '11s', flush = {{}} }}"), 0);
    assert_eq!(standing(&buggy, "ownership"), Some(StandingKind::Inside));
}

#[test]
fn a_deletion_is_not_blamed_for_the_outage_that_it_ends() {
    let crash = "{ on = { event = 'acquired', after = '50ms' }, restart = { who = 'holder' } }";
    let cause = |faults: &str| standing(&run("lock = 'sql-row'", faults, 0), "keeps-serving").unwrap();
    assert_eq!(cause(&format!("{crash}, {{ at = '11s', delete-lock = {{}} }}")), cause(crash));
}

#[test]
fn a_cluster_needs_a_majority_of_its_present_members() {
    let outage = |change: &str| {
        let faults = format!("{change} {{ at = '4s', kill = {{ who = ['raft-2', 'raft-3'] }} }}");
        run("lock = 'raft', settings.ttl = '2s'", &faults, 0).judgement.longest_outage.as_millis()
    };
    assert!(outage("{ at = '1s', remove-member = { who = ['raft-2', 'raft-3'] } },") < 2_000);
    assert!(outage("{ at = '1s', add-member = { who = ['raft-2', 'raft-3'] } },") > 6_000);
    assert!(outage("{ at = '1s', replace-member = { who = ['raft-2', 'raft-3'] } },") > 6_000);
}

#[test]
fn a_fault_that_can_have_no_effect_says_so() {
    for (lock, fault) in [
        ("redis", "failover = {}"),
        ("redis", "evict = { who = 'server' }"),
        ("redlock", "replace-member = { who = 'server' }"),
        ("postgres-advisory", "refuse-writes = { hold = '1s' }"),
        ("etcd", "deploy = { who = 'c1', identity = 'same' }"),
    ] {
        let (variant, fault) = (format!("lock = '{lock}'"), format!("{{ at = '2s', {fault} }}"));
        assert_eq!(run(&variant, &fault, 0).fault_outcomes, [FaultOutcome::NotOffered], "{lock}: {fault}");
        let project = TempProject::new();
        project.write("s.toml", file(&variant, &fault));
        project.run("run s.toml").expect(2, &["s.toml:9", "needs"]);
    }
}

#[test]
fn a_later_deployment_does_not_hide_an_ignored_one() {
    let faults = "{ at = '1s', deploy = { who = 'clients', identity = 'same' } },
                  { at = '6s', deploy = { who = 'clients' } }";
    let is_ignored = |variant| run(variant, faults, 0).fault_outcomes[0] == FaultOutcome::NotOffered;
    assert!(is_ignored("lock = 'etcd'"));
    assert!(!is_ignored("lock = 'kubernetes'"));
}

/// `[expect]` cannot name the length of an outage.
#[test]
fn two_fixes_shorten_the_outages_of_their_incidents() {
    for text in [
        include_str!("../../scenarios/operations/rollout-waits-for-lease.toml"),
        include_str!("../../scenarios/operations/store-refuses-release.toml"),
    ] {
        let scenario = parse_scenario("test", text);
        let outage = |variant| {
            let of_seed = |seed| run_plan(&scenario.plan(variant, seed)).judgement.longest_outage;
            (0..scenario.seeds).map(of_seed).max().unwrap()
        };
        assert!(outage("incident") > outage("fix").saturating_mul(4), "{text}");
    }
}

#[test]
fn a_wrong_use_is_an_error_at_its_line() {
    for (faults, message) in [
        ("{ at = '2s', restore = {} }", "before any backup"),
        (
            "{ at = '2s', restore = {} },\n{ at = { min = '1s', max = '3s' }, backup = {} }",
            "before any backup",
        ),
        ("{ at = '2s', add-member = { who = 'leader' } }", "needs a name"),
        ("{ at = '2s', flush = { who = 'c1' } }", "cannot hit"),
        ("{ at = '2s', deploy = { who = 'leader' } }", "cannot hit"),
        ("{ at = '2s', deploy = { who = 'c1', servers = ['raft-9'] } }", "the servers are"),
        ("{ at = '2s', deploy = { who = 'c1', settings.members = 5 } }", "clients can differ"),
        ("{ at = '2s', only = ['other'], flush = {} }", "the variants are"),
    ] {
        let project = TempProject::new();
        project.write("s.toml", file("lock = 'raft'", faults));
        project.run("run s.toml").expect(254, &["s.toml:9", message]);
    }
}

#[test]
#[ignore = "needs the gate"]
fn compare_warns_of_a_restore_and_gives_the_safe_way() {
    let project = TempProject::new();
    let answer =
        project.run("compare coordinator --lease 2s --out out").expect(0, &["Which operations break"]);
    let answer = Vec::from_iter(answer.split_whitespace()).join(" ");
    assert!(answer.contains("restored backup: restore with raised tokens, and wait 2s"), "{answer}");
    assert!(project.read("out/index.html").contains("Operations, lock by lock"));
    project.run("run out/operations/coordinator-fenced/restore.toml").expect(1, &["fencing", "restored"]);
}

/// The right answers follow from the locks: without a check at the data, any lock that vanishes under its holder gets a
/// second one. Careful procedures leave no holder at that moment.
#[test]
#[ignore = "needs the gate"]
fn compare_finds_the_operations_that_take_a_lock_from_its_holder() {
    let vocabulary = CATALOGUE.vocabulary();
    let presets = vocabulary.presets.iter().map(|it| format!("lock.preset = '{}'", it.name));
    let models = ["redlock", "quorum"].map(|name| format!("lock = '{name}'"));
    for variant in models.into_iter().chain(sample(8, presets)) {
        let lock = parse_scenario("test", &file(&variant, "")).variants.remove(0);
        let has_votes = (lock.descriptor.quorum)(&lock.settings) > 1;
        // A holder that is told of its loss may stop in time.
        let is_told = lock.features().loss_notice;
        let has_lease = lock.lease().is_some();
        let what_if = WhatIf { catalogue: &CATALOGUE, runtime: Runtime::best(), stop: &StopFlag::default() };
        let results = OperationResult::of_all(what_if, &JobRow::named(Job::default(), lock));
        assert!(results.len() > 4, "{variant}");
        for OperationResult { id, effect, safe_way, strikes_data, .. } in results {
            let vanishes = ["delete-lock", "flush", "empty-disks", "restore"].contains(&&*id)
                || id == "empty-disk" && has_votes;
            // Its candidates wait out the lease in any record, also in a restored one.
            let waits = id == "restore" && variant.contains("client-go");
            let must_harm = id == "rename" || vanishes && !is_told && !waits;
            let is_harmless = effect == OperationEffect::NoHarm;
            assert!(effect < OperationEffect::Unclear || is_harmless && !must_harm, "{variant}: {id}");
            // Nothing but a deletion ends a lock without a lease, once its release was refused.
            let stays_stuck = id == "refuse-writes" && !has_lease;
            // Nor does any procedure bring back the data that was in the lock's database.
            let has_no_cure = stays_stuck || strikes_data && effect == OperationEffect::Damage;
            assert!(safe_way.is_some() || is_harmless || has_no_cure, "{variant}: {id}");
        }
    }
}

#[test]
#[ignore = "needs --long"]
fn correct_changes_of_members_pass_a_long_search() {
    TempProject::new()
        .run("verify raft --effort 5")
        .expect(0, &["add-member", "remove-member", "replace-member"]);
}
