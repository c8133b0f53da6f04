//! The table about several locks, and the choice among them.

use super::event;
use crate::support::TempProject;
use crate::support::job::{job, row, safe_seconds, what_if};
use fencepost::StopFlag;
use fencepost_job::JobScenario::{ClocksDrift, ServersLost};
use fencepost_job::{AcquireCost, JobRow, ServerLoss, Tolerated};
use fencepost_model::Span;
use fencepost_scenario::Job;
use fencepost_sweep::Harm;
use serde_json::Value;

fn usual(lock: &str) -> JobRow {
    row(lock, Job::default())
}

/// A request and its reply, for the acquire and for the release, go to each Redis server.
#[test]
fn an_acquire_costs_the_messages_of_its_algorithm() {
    let stop = StopFlag::new();
    let cost = |lock| AcquireCost::of(what_if(&stop), &usual(lock)).unwrap();
    assert_eq!([cost("redis").messages, cost("redlock").messages], [4, 12]);
    assert!(cost("raft").time < Span::from_millis(20), "nobody waits for a rival");
}

/// Raft's followers start an election after 0.5 to 1 s, and a client waits 1 s for a silent server.
#[test]
#[ignore = "needs the gate"]
fn only_a_lock_on_several_servers_outlasts_the_loss_of_one() {
    let stop = StopFlag::new();
    let loss = |lock| ServerLoss::of(what_if(&stop), &usual(lock)).unwrap();
    let redis = loss("redis");
    assert_eq!(redis.downtime, None);
    assert!(redis.grants[0] > 0 && redis.grants.last() == Some(&0), "{redis:?}");
    assert!(loss("redlock").downtime.is_some_and(|it| it < Span::from_secs(1)));
    assert!(loss("raft").downtime.is_some_and(|it| (500..4_000).contains(&it.as_millis())));
}

/// About one of 15 losses of Raft's leader needs a second attempt, which takes twice as long.
#[test]
fn a_rare_slow_recovery_does_not_set_the_time_of_a_lost_server() {
    let stop = StopFlag::new();
    let loss = ServerLoss::of(what_if(&stop), &usual("raft")).unwrap();
    assert!(loss.nine_of_ten().is_some_and(|it| (1_000..1_500).contains(&it.as_millis())), "{loss:?}");
}

#[test]
#[ignore = "needs the gate"]
fn raft_is_as_careful_with_a_slow_grant_as_redis() {
    let stop = StopFlag::new();
    let mut raft = row("raft", job("10s", "1500ms"));
    assert_eq!(what_if(&stop).tolerated(&raft, ServersLost, Harm::Exclusion), Tolerated::All);
    raft.lock.settings.set("grant-timeout", Span::from_secs(3_600).into());
    assert_ne!(what_if(&stop).tolerated(&raft, ServersLost, Harm::Exclusion), Tolerated::All);
}

/// Work of 9.5 s and seven messages of 20 ms outlast a lease of 10 s if the holder's clock is 1.9 % slow, and the server's
/// is as much too fast.
#[test]
fn drift_does_harm_once_it_shortens_the_lease_to_the_work() {
    let stop = StopFlag::new();
    let drift = |work| what_if(&stop).tolerated(&row("redis", job("10s", work)), ClocksDrift, Harm::Data);
    let Tolerated::Margin(margin) = drift("9500ms") else { panic!("no drift does harm") };
    let ppm = safe_seconds(&margin) * 1e9;
    assert!((18_000.0..=19_000.0).contains(&ppm), "{margin:?}");
    assert_eq!(drift("1500ms"), Tolerated::All);
}

fn answer(args: &str) -> Value {
    event(&TempProject::new().run(&format!("compare {args} --lease 2s --format json")), "answer")
}

#[test]
#[ignore = "needs the gate"]
fn neither_the_order_of_the_names_nor_the_seeds_change_the_choice_or_the_costs() {
    let (one, other) = (answer("redis redlock"), answer("redlock redis --seeds 5"));
    for field in ["headline", "recommended", "for-double-work", "for-correct-data"] {
        assert_eq!(one[field], other[field]);
    }
    assert_eq!(one["for-double-work"], serde_json::json!(["redis"]));
    assert!(one["reason"].as_str().unwrap().contains("redis and redlock are equal"), "{}", one["reason"]);
    let cost = |answer: &Value| {
        answer["rows"].as_array().unwrap().iter().find(|row| row["name"] == "redis").unwrap()["facts"]["cost"]
            .clone()
    };
    assert!(cost(&one).is_object() && cost(&one) == cost(&other));
}

#[test]
#[ignore = "needs the gate"]
fn a_local_lock_file_is_named_as_local_and_is_not_preferred_to_a_distributed_lock() {
    let (project, local) = (TempProject::new(), "With filelock, all clients have to run on one machine.");
    let says_local = |args: &str| {
        let text = project.run(&format!("compare {args} --work 500ms")).expect(0, &[]);
        Vec::from_iter(text.split_whitespace()).join(" ").contains(local)
    };
    assert!(says_local("filelock"));
    assert!(!says_local("filelock --set mount=nfs"));
    let answer = event(&project.run("compare filelock redis --work 500ms --format json"), "answer");
    assert_eq!(answer["for-double-work"], serde_json::json!(["redis"]));
    assert_eq!(answer["for-correct-data"], serde_json::json!(["redis-versioned"]));
}

#[test]
#[ignore = "needs the gate"]
fn each_run_that_explains_a_difference_can_be_replayed() {
    let project = TempProject::new();
    let text =
        project.run("compare redis coordinator redis-py --work 500ms --out job -v").expect(0, &["for ever"]);
    let words = text.split_whitespace();
    let runs = Vec::from_iter(
        words.filter(|word| word.starts_with("scenarios/") || word.starts_with("lost-server/")),
    );
    assert!(runs.len() > 3, "{text}");
    for run in runs {
        let story = project.run(&format!("replay job/{run}"));
        assert!(story.code <= 2, "{run}: {}", story.stderr);
        assert!(!run.ends_with("@two-holders") || story.stdout.contains("both thought"), "{}", story.stdout);
    }
    let record = project
        .run("report job --decision")
        .expect(0, &["fencepost compare redis coordinator redis-py --work 500ms"]);
    let headings =
        ["## Context", "## Considered options", "## Decision", "## Rejected options", "## Consequences"];
    assert!(headings.map(|heading| record.find(heading).expect(heading)).is_sorted());
    assert!(record.contains("Two clients can still"), "{record}");
}

#[test]
fn a_version_check_protects_a_row_without_any_lock() {
    let (stop, unlocked) = (StopFlag::new(), row("none-versioned", Job::default()));
    let harm = |row| what_if(&stop).tolerated(row, fencepost_job::JobScenario::HolderPauses, Harm::Data);
    assert_eq!(harm(&unlocked), Tolerated::All);
    assert_ne!(harm(&usual("none")), Tolerated::All);
}

/// Only the lock with the bug has several servers, so it alone would outlast the loss of one.
#[test]
#[ignore = "needs the gate"]
fn a_lock_with_a_bug_is_in_no_advice() {
    let project = TempProject::new();
    let locks = "[variant.single]\nlock = 'redis'\n[variant.faulty]\nlock = 'redlock'\ndefects = ['majority-of-reachable']";
    project.write("locks.toml", format!("title = 'Two locks'\n{locks}\n"));
    let output = project.run("compare locks.toml");
    output.expect(1, &["faulty"]);
    let text = Vec::from_iter(output.stdout.split_whitespace()).join(" ").to_lowercase();
    let advised = text.split(". ").filter_map(|sentence| sentence.split_once("take "));
    let advised = Vec::from_iter(advised.map(|(_, what)| what));
    assert!(!advised.is_empty() && advised.iter().all(|what| !what.contains("faulty")), "{advised:?}");
}
