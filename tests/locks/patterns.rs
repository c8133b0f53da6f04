//! Tests that semaphores and read locks admit several holders, and that reports describe damage in the
//! workload's own terms.

use crate::support::hazards::broken_property;
use crate::support::job::{job, row};
use crate::support::{
    CATALOGUE, INDEX, TempProject, parse_scenario, record_plan, run_plan, shipped, shipped_scenarios,
};
use fencepost::{StopFlag, shrink};
use fencepost_job::JobScenario;
use fencepost_model::{UseCase, property_name};
use fencepost_report::{sentence, shrunk};
use fencepost_sim::Runtime;

/// Each lock reaches exactly the number of simultaneous holders that it allows. The property checkers would
/// not notice a semaphore or read-write lock that acts as a mutex.
#[test]
fn as_many_owners_hold_a_lock_as_it_allows() {
    for (lock, allowed) in [
        ("redis", 1),
        ("mysql-get-lock", 1),
        ("redis-semaphore", 2),
        ("zookeeper-semaphore", 2),
        ("consul-semaphore", 2),
        ("redis-rwlock", 5),
        ("zookeeper-rwlock", 5),
        ("etcd-rwlock", 5),
        ("postgres-advisory", 5),
        ("file", 5),
    ] {
        let text = format!(
            "title = 't'\nlocks = ['{lock}']\nlength = '5s'\n[workload]\nreaders = '100%'\nhold = '2s'"
        );
        let scenario = parse_scenario("t", &text);
        let run = record_plan(&scenario.plan(lock, 0));
        assert_eq!(fencepost_check::Timeline::of(&run.roster, &run.history).most_holders, allowed, "{lock}");
    }
}

#[test]
fn every_use_case_breaks_in_some_scenario() {
    let mut scenarios = shipped_scenarios();
    // Only a job with the floor `keeps-lock` has this workload.
    let text = JobScenario::KeptWhileLost.text(&[row("redis", job("1s", "3s"))], &CATALOGUE.vocabulary());
    let interrupted = parse_scenario("kept", &format!("{text}\n[expect]\nbroken = ['no-skipped-job']"));
    let run = run_plan(&interrupted.plan("redis", 0));
    assert!(run.judgement.of(property_name::NO_SKIPPED_JOB).is_some_and(|verdict| verdict.is_violated()));
    scenarios.push(interrupted);
    for (use_case, name, _) in UseCase::ALL {
        let breaks = scenarios.iter().any(|scenario| {
            let mut broken =
                scenario.variants.iter().filter(|it| scenario.expect.broken.contains_key(&it.name));
            broken.any(|variant| scenario.use_case(variant) == Some(*use_case))
        });
        assert!(breaks, "{name}");
    }
}

#[test]
fn a_run_uses_the_words_of_the_workload() {
    let property = property_name::NO_LOST_UPDATE;
    let scenario = shipped("queue-message-twice");
    let run = run_plan(&scenario.plan("unprotected", 0));
    let violation = &run.judgement.of(property).expect("the property is judged").violations()[0];
    let text = sentence::violation(property, violation, &run.roster);
    assert!(text.starts_with("a message was processed twice: "), "{text}");
}

#[test]
fn a_shrunk_run_keeps_the_workload_of_its_variant() {
    let case = "transfer-half-done/transaction@0";
    let smaller = shrink(&CATALOGUE, &INDEX, case, None, Runtime::best(), &StopFlag::new());
    let text = shrunk::scenario_file(&smaller.expect("two owners overlap in this run"));
    assert!(text.contains("lock = \"ledger\"") && !text.contains("alice"), "{text}");
}

#[test]
#[ignore = "needs the gate"]
fn a_semaphore_with_too_short_a_lease_admits_too_many_clients() {
    let with = |lease: &str| {
        let lock = "lock = 'redis-semaphore'\nsettings.persistence = 'aof-always'";
        broken_property(&format!("{lock}\njob = {{ lease = '{lease}', work = '4s' }}\nfloor.death = 'hold'"))
    };
    assert_eq!(["2s", "10s"].map(with), [Some(property_name::CAPACITY.to_owned()), None]);
}

/// `fencepost replay` totals a run's damage in the workload's terms, such as items oversold. Here three
/// owners work at once without a lock, so the updates of two are lost.
#[test]
fn a_replay_adds_up_the_loss() {
    let project = TempProject::new();
    let loss = |case: &str| {
        let text = project.run(&format!("replay {case}")).stdout;
        assert!(text.contains("repeats exactly"), "{text}");
        text.lines().find_map(|line| line.strip_prefix("In the whole run, ")).map(str::to_owned)
    };
    for (workload, expected) in [
        ("flash-sale", "the shop sold 3 items, 2 more than it took from the stock."),
        ("document", "delayed writes undid 6 of 9 edits."),
        ("queue", "clients processed 1 message 3 times."),
    ] {
        let text = format!(
            "title = 't'\nlocks = ['none', 'redis']\nclients.count = 3\n\
             workload = {{ use = '{workload}', hold = '1s', per-owner = 1 }}"
        );
        project.write("t.toml", text);
        assert_eq!(loss("t.toml/none@0").as_deref(), Some(expected));
        assert_eq!(loss("t.toml/redis@0"), None);
    }
    assert!(loss("transfer-half-done/fenced@0").is_some_and(|it| it.contains("00 vanished")));
    assert_eq!(loss("transfer-half-done/transaction@0"), None);
}
