//! The job reaches every stage of its answer, and a caller gets only the stages that it asks for.

use super::event;
use crate::support::job::{headline, job, margin, row, what_if};
use crate::support::{CATALOGUE, TempProject};
use fencepost::StopFlag;
use fencepost_job::{JobRow, JobScenario, MixedFaults};
use fencepost_model::Span;
use fencepost_scenario::Job;

#[test]
#[ignore = "needs the gate"]
fn a_recommendation_fits_the_workload_that_was_run() {
    for (workload, expected) in [
        (
            "transfer",
            "Keep coordinator. If all writes go to one database, make all writes in one transaction",
        ),
        ("register", "Keep coordinator, and check its fencing token"),
    ] {
        let file = format!(
            "lock = 'coordinator'\nworkload = '{workload}'\njob = {{ lease = '2s', work = '100ms' }}"
        );
        let found = headline(&file);
        assert!(found.starts_with(expected), "{workload}: {found}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn mixed_faults_have_the_work_and_the_latency_of_the_job() {
    let stop = StopFlag::new();
    let mixed = |row: &JobRow| MixedFaults::of(what_if(&stop), row).unwrap();
    let [short, long] = ["2s", "20s"].map(|work| row("coordinator-fenced", job("30s", work)));
    let slow = JobRow { job: Job { latency: Some(Span::from_millis(200)), ..long.job }, ..long.clone() };
    let [short, long, slow] = [&short, &long, &slow].map(mixed);
    assert_eq!([long.lease, long.work], [15, 10].map(|it| Some(Span::from_secs(it))));
    assert!(short.runs != long.runs && long.runs != slow.runs, "each has the same number of steps");
}

#[test]
#[ignore = "needs the gate"]
fn with_several_locks_the_table_comes_first_and_trials_wait_until_they_are_asked_for() {
    let (project, command) = (TempProject::new(), "compare coordinator optimistic --lease 2s");
    let short = project.run(command).expect(0, &[]);
    assert!(short.find("\nDesign").unwrap() < short.find("\nRecommendation").unwrap(), "{short}");
    assert!(!short.contains("ttl 2s → 4s"), "{short}");
    project.run(&format!("{command} -v")).expect(0, &["ttl 2s → 4s"]);
    let whole = event(&project.run(&format!("{command} --format json")), "answer");
    assert!(whole["rows"][0]["widenings"][0].is_object() && whole["rows"][0]["operations"][0].is_object());
}

#[test]
#[ignore = "needs the gate"]
fn shortened_work_has_the_margins_of_the_whole_work() {
    let (row, project) = (row("redisson", job("15s", "800s")), TempProject::new());
    for scenario in [JobScenario::HolderPauses, JobScenario::ServersLost] {
        let shortened = margin(&row, scenario);
        let mut file: toml::Table =
            scenario.text(std::slice::from_ref(&row), &CATALOGUE.vocabulary()).parse().unwrap();
        let work = std::mem::replace(&mut file["workload"]["hold"]["max"], "800s".into());
        assert!(work.as_str().unwrap().parse::<Span>().unwrap() < Span::from_secs(400));
        file["length"] = "1620s".into();
        project.write("whole.toml", file.to_string());
        let grid = event(&project.run("run whole.toml --grid --ask --format json"), "grid");
        // Each search brackets the margin by two neighbouring sizes. The luck of its drawn runs can shift them by one.
        let [safe, breaks] = ["safe", "breaks"].map(|key| grid["cells"][0]["margins"][0][key].as_u64());
        let do_brackets_meet = safe <= shortened.breaks && shortened.safe <= breaks;
        assert!(
            safe.is_some() && shortened.safe.is_some() && do_brackets_meet,
            "{scenario:?}: {safe:?} to {breaks:?}, but {shortened:?}"
        );
    }
}

/// Redis forgets the lock in a restart. That does no damage if the server stays down until the work is done.
#[test]
fn work_within_its_lease_is_never_shortened() {
    let margin = margin(&row("redis", job("1h", "50m")), JobScenario::ServerCrashes);
    assert!(margin.breaks >= Some(Span::from_secs(2_900).0), "{margin:?}");
}
