//! The cures and the changes of settings that `compare` prints.

use super::event;
use crate::support::{CATALOGUE, INDEX, TempProject, is_long};
use fencepost::StopFlag;
use fencepost_explore::grid::FaultFamily;
use fencepost_job::{JobRow, MixedFaults, RowAnswer, Tolerated, WhatIf, named_variants, work_under};
use fencepost_jobfile::apply_job;
use fencepost_model::{Gate, Span};
use fencepost_scenario::{Job, Variant};
use fencepost_sim::Runtime;
use fencepost_sweep::store::SettingChange;
use serde_json::Value;

fn lock(name: &str) -> Variant {
    named_variants(&CATALOGUE, &INDEX, &[name]).unwrap().remove(0)
}

fn rows(answer: &Value) -> Vec<RowAnswer> {
    serde_json::from_value(answer["rows"].clone()).unwrap()
}

/// The whole grid of a preset, after a user has written these changes into a job file.
fn with_changes(preset: &str, changes: &[SettingChange]) -> (RowAnswer, Value) {
    let mut text =
        format!("lock.preset = '{preset}'\njob.work = '{}'\n", work_under(&Job::default(), &lock(preset)));
    for SettingChange { key, now, .. } in changes {
        let key = key.strip_prefix("--").map_or(format!("lock.{key}"), |option| format!("job.{option}"));
        let value = now.as_deref().unwrap();
        text += &if value.parse::<bool>().is_ok() {
            format!("{key} = {value}\n")
        } else {
            format!("{key} = '{value}'\n")
        };
    }
    let project = TempProject::new();
    project.write("lock.toml", text);
    let output = project.run("compare lock.toml --accept --format json --out job");
    output.expect(0, &[]);
    (
        rows(&event(&output, "answer")).remove(0),
        serde_json::from_str(&project.read("job/search.json")).unwrap(),
    )
}

fn assert_keeps_its_promises(preset: &str) {
    let answer = event(&TempProject::new().run(&format!("compare {preset} --format json")), "answer");
    let all = rows(&answer);
    let cured = all
        .iter()
        .find(|row| answer["recommended"] == row.name)
        .unwrap_or_else(|| panic!("{preset}: {}", answer["reason"]));
    assert!(!all[0].limits.is_safe() && cured.limits.is_safe() && cured.mixed.as_ref().unwrap().runs > 0);
    let helping = Vec::from_iter(all[0].widenings.iter().filter(|it| !it.changes.is_empty()));
    assert!(!helping.is_empty(), "{preset}");
    for same in helping.chunk_by(|one, next| one.changes == next.changes) {
        let (changed, _) = with_changes(preset, &same[0].changes);
        for promise in same {
            let column = |row: &RowAnswer| {
                row.limits.of_data().find(|it| it.faults == promise.faults).unwrap().clone()
            };
            let (before, now) = (column(&all[0]), column(&changed));
            assert!(now.safe_size() > before.safe_size(), "{preset}: {promise:?}");
            assert!(
                !now.tolerated.is_below(&promise.tolerated, now.tried),
                "{preset}: {promise:?}, but {now:?}"
            );
        }
    }
    if let Some(promise) = all[0].shorter_outage.as_ref().filter(|it| !it.changes.is_empty()) {
        let (_, stored) = with_changes(preset, &promise.changes);
        let search = stored["searches"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["scenario"] == promise.scenario)
            .unwrap();
        assert_eq!(serde_json::json!(promise.outage)["lasts"], search["longest_outage"], "{preset}");
    }
}

/// `CURES_ONLY` selects presets with a list.
#[test]
#[ignore = "needs the gate"]
fn each_printed_change_does_what_it_promises() {
    if let Ok(list) = std::env::var("CURES_ONLY") {
        return list.split(',').for_each(assert_keeps_its_promises);
    }
    let presets = CATALOGUE.presets().iter().map(|preset| preset.name);
    presets.filter(|name| is_long() || *name == "redisson-rlock").for_each(assert_keeps_its_promises);
}

#[test]
#[ignore = "needs the gate"]
fn a_margin_that_the_lease_does_not_set_gets_its_own_setting() {
    let project = TempProject::new();
    project.write("lock.toml", "lock = 'dynamodb'\njob = { lease = '4s', renew = '1s', work = '12s' }");
    let all = rows(&event(&project.run("compare lock.toml --format json"), "answer"));
    let pause = all[0].widenings.iter().find(|it| it.faults == FaultFamily::Pause).unwrap();
    assert_eq!(pause.changes[0].key, "command-timeout");
    assert!(matches!(pause.tolerated, Tolerated::Margin(_)));
}

#[test]
#[ignore = "needs the gate"]
fn mixed_faults_object_to_a_check_of_writes_alone() {
    let what_if = WhatIf { catalogue: &CATALOGUE, runtime: Runtime::best(), stop: &StopFlag::new() };
    let row = |lock| JobRow::named(Job::default(), lock);
    let objection =
        |gate| MixedFaults::of(what_if, &row(Variant { gate, ..lock("coordinator") })).unwrap().objection;
    assert_eq!(objection(Gate::Token), None);
    assert_eq!(objection(Gate::TokenWritesOnly).as_deref(), Some("damaged the data"));
    what_if.stop.raise();
    assert!(MixedFaults::of(what_if, &row(lock("coordinator-fenced"))).is_none());
}

#[test]
fn the_locks_own_connection_protects_the_data_unless_a_pooler_lends_it_out() {
    let run = |keys: &str| {
        let project = TempProject::new();
        let faults = "[[fault]]\nat = '500ms'\nkill = { who = 'server', restart-after = '10ms' }";
        let expect = "expect.may-break.it = ['exclusive-belief', 'exclusive-grant']";
        project.write(
            "s.toml",
            format!(
                "title = 't'\nseeds = 20\nworkload.hold = '1s'\nvariant.it = {{ {keys} }}\n{expect}\n{faults}"
            ),
        );
        project.run("run s.toml")
    };
    let cured = "lock = 'postgres-advisory', gate = 'same-transaction'";
    run(cured).expect(0, &[]);
    run("lock = 'postgres-advisory'").expect(1, &["no-lost-update"]);
    run(&format!("{cured}, settings.pooler = 'transaction'")).expect(1, &["no-lost-update"]);
    for keys in
        [&format!("{cured}, settings.replication = 'async'"), "lock = 'redis', gate = 'same-transaction'"]
    {
        run(keys).expect(254, &["cannot write in the lock's own transaction"]);
    }
}

#[test]
fn usual_names_and_the_values_that_libraries_take_are_taken() {
    for (typed, name) in [
        ("REDIS", "redis"),
        ("k8s", "client-go"),
        ("Redis_Sentinel", "redis-failover"),
        ("ZK-fenced", "zookeeper-fenced"),
    ] {
        assert_eq!(lock(typed).name, name);
    }
    let taken = |name: &str, job: Job| {
        let mut locks = [lock(name)];
        assert_eq!(apply_job(&job, &mut locks, &CATALOGUE.vocabulary()).unwrap(), [], "{name}");
        locks[0].clone()
    };
    for name in ["redis", "redisson", "sql-lease", "postgresql"] {
        assert_eq!(taken(name, Job { servers: Some(2), ..Job::default() }).server_count(), 2, "{name}");
    }
    let times = [
        ("dynamodb-lock-client", 8, Some(2)),
        ("k8s", 10, None),
        ("k8s", 60, Some(20)),
        ("curator", 60, None),
    ];
    for (name, lease, renew) in times {
        let job =
            Job { lease: Some(Span::from_secs(lease)), renew: renew.map(Span::from_secs), ..Job::default() };
        let lock = taken(name, job);
        assert!(lock.lease() == job.lease && (renew.is_none() || lock.renewal() == job.renew), "{name}");
    }
}

#[test]
fn verify_warns_of_a_hung_holder_only_if_the_lock_is_renewed() {
    let warns = |lock| {
        TempProject::new().run(&format!("verify {lock} --effort 0.005")).stdout.contains("a hung holder")
    };
    assert!(warns("redisson") && !warns("redis"));
}

#[test]
fn a_story_blames_the_sleep_of_a_holder_and_not_its_store() {
    let why = |fault: &str| {
        let project = TempProject::new();
        let lock = "title = 't'\nlength = '90s'\nclients.count = 2\nworkload.hold = '60s'\nlock.preset = 'redisson-rlock'";
        project.write(
            "s.toml",
            format!("{lock}\n[[fault]]\nat = '5s'\n{fault} = {{ who = 'holder', hold = '45s' }}"),
        );
        let text = project.run("replay s.toml/redisson-rlock@0").stdout;
        text.lines().find(|line| line.contains("Why:")).unwrap().to_owned()
    };
    assert!(why("suspend").contains("was suspended for 45s"));
    assert!(why("pause").contains("was paused for 45s"));
    assert!(!why("partition").contains(" was "));
}
