//! Tests `fencepost compare` with the numbers of a job.

use crate::support::TempProject;
use crate::support::job::{self, job, margin, row};
use fencepost_job::JobScenario::{self, ClockJumps, HolderCutOff, HolderPauses, ServerCrashes, ServersLost};
use fencepost_model::Span;
use fencepost_scenario::Job;
use serde_json::Value;
use std::collections::BTreeMap;

/// The cells of the full grid by `scenario/variant`, without the prefix that the scenarios of a job have.
fn cells(project: &TempProject, command: &str) -> BTreeMap<String, Value> {
    let text = project.run(&format!("{command} --format json")).expect(0, &[]);
    let grid: Value =
        serde_json::from_str(text.lines().find(|it| it.contains("\"event\":\"grid\"")).unwrap()).unwrap();
    let name = |cell: &Value| {
        format!("{}/{}", cell["scenario"], cell["variant"]).replace('"', "").replace("job-", "")
    };
    grid["cells"].as_array().unwrap().iter().map(|cell| (name(cell), cell.clone())).collect()
}

fn safe_seconds(cell: &Value) -> f64 {
    cell["margin"]["safe"].as_f64().unwrap() / 1e9
}

#[test]
#[ignore = "needs the gate"]
fn the_stored_scenarios_give_the_same_margins_and_each_cure_works() {
    let project = TempProject::new();
    project
        .run("compare redis --lease 6s --work 1s --out job")
        .expect(0, &["fencepost compare job/lock.toml"]);
    project.run("replay job/scenarios/job-pause.toml/redis@margin").expect(0, &["✗"]);
    let full = cells(&project, "run job/scenarios --grid");
    assert_eq!(
        ["crash", "partition", "pause"].map(|id| safe_seconds(&full[&format!("{id}/redis")])),
        [6.0, 0.78, 4.8]
    );

    let edit = |id: &str, old, new| {
        project.write("edited.toml", project.read(&format!("job/scenarios/job-{id}.toml")).replace(old, new))
    };
    let edited = |id, old, new| {
        edit(id, old, new);
        cells(&project, "run edited.toml/redis --grid")["edited/redis"].clone()
    };
    assert!((7.8..8.0).contains(&safe_seconds(&edited("pause", "ttl = \"6s\"", "ttl = \"9s\""))));
    assert_eq!(safe_seconds(&edited("partition", "ttl = \"6s\"", "ttl = \"9s\"")), 0.78);
    assert!(safe_seconds(&edited("partition", "[workload]", "[workload]\nresource-timeout = '4s'")) > 2.0);
    assert_eq!(edited("crash", "ttl =", "persistence = 'aof-always', ttl =")["verdict"], "held");
    edit("pause", "gate = \"token\"", "");
    project.run("run edited.toml/redis-fenced --grid").expect(1, &["no-lost-update"]);
}

/// `renewal` and `lag` of the suite have work of their own.
fn assert_agrees_with_the_suite(locks: &str, filter: &str) {
    let project = TempProject::new();
    let job = cells(&project, &format!("compare {locks} --lease 2s --work 300ms"));
    let suite = cells(&project, &format!("run four-locks --grid {filter}"));
    let is_shared =
        |name: &str| !["renewal/", "lag/", "without-faults/"].iter().any(|it| name.starts_with(it));
    let harm = |cell: &Value| {
        Some(cell["failures"][0]["harm"].clone()).filter(|it| !it.is_null() && it != "progress")
    };
    for (name, cell) in suite.iter().filter(|(name, _)| is_shared(name)) {
        assert_eq!(harm(cell), harm(&job[name]), "{name}");
        if harm(cell).is_some() && cell["margin"]["safe"].is_u64() {
            assert!(
                (safe_seconds(cell) / safe_seconds(&job[name]) - 1.0).abs() < 0.1,
                "{cell}\n{}",
                job[name]
            );
        }
    }
}

#[test]
#[ignore = "needs the gate"]
fn it_agrees_with_the_suite_on_one_lock() {
    assert_agrees_with_the_suite("redis-fenced", "--lock redis-fenced --seeds 12");
}

#[test]
#[ignore = "needs --long"]
fn it_agrees_with_the_whole_suite() {
    assert_agrees_with_the_suite("four-locks/pause", "");
}

fn safe_in(lock: &str, job: Job, scenario: JobScenario) -> f64 {
    job::safe_seconds(&margin(&row(lock, job), scenario))
}

/// A holder may have only two of three votes. It relies on them during its work and seven messages of 20 ms.
#[test]
fn one_restart_or_one_jump_breaks_redlock() {
    let redlock = row("redlock", job("2s", "300ms"));
    for (scenario, sizes) in [(ServerCrashes, 0.43..0.48), (ClockJumps, 1.5..1.71), (HolderPauses, 1.5..1.71)]
    {
        let margin = margin(&redlock, scenario);
        assert!(margin.times == 1 && sizes.contains(&job::safe_seconds(&margin)), "{margin:?}");
    }
}

#[test]
fn naming_the_default_latency_changes_no_scenario() {
    let usual = job("2s", "300ms");
    let texts = |job| {
        let (rows, vocabulary) = ([row("redlock", job)], crate::support::CATALOGUE.vocabulary());
        Vec::from_iter(JobScenario::ALL.iter().map(|(scenario, ..)| scenario.text(&rows, &vocabulary)))
    };
    let with = |millis| texts(Job { latency: Some(Span::from_millis(millis)), ..usual });
    assert!(with(20) == texts(usual) && with(21) != texts(usual));
}

/// TCP sends a write again after 0.2, 0.4, 0.8, 1.6, 3.2 and 6.4 s.
#[test]
fn a_late_write_follows_its_time_out_and_a_partition_follows_the_lease() {
    assert!((0.7..=0.8).contains(&safe_in("redis", job("10m", "90s"), HolderCutOff)));
    let patient = Job { write_timeout: Some(Span::from_secs(4)), ..Job::default() };
    assert!((3.0..=3.2).contains(&safe_in("coordinator", patient, HolderCutOff)));
    let cut = |lease: u32| {
        let size = safe_in("redisson", job(&format!("{lease}s"), &format!("{}s", 2 * lease)), ServersLost);
        assert!(size < f64::from(lease));
        size
    };
    assert!(cut(30) > 1.5 * cut(15));
}

#[test]
fn a_lease_of_a_day_has_the_margins_that_arithmetic_gives() {
    let sizes = [ServerCrashes, ClockJumps, HolderPauses].map(|it| safe_in("redis", job("24h", "4h"), it));
    assert_eq!(sizes, [15_000.0, 71_000.0, 71_000.0]);
}

#[test]
fn a_budget_that_runs_out_makes_a_cell_unclear_and_blames_nobody() {
    let project = TempProject::new();
    let text = "format = 5\ntitle = 'A test'\nseeds = 1\nlength = '300ms'\nlocks = ['redis']\nclients.count = 2\n\
                [[fault]]\nat = '50ms'\npause = { who = 'holder', hold = '10ms' }\n";
    project.write("s.toml", format!("{text}[budget]\nsteps = 100"));
    project.run("run s.toml").expect(0, &[]);
    let output = project.run("run s.toml --grid").expect(2, &["too long for its budget"]);
    assert!(!output.contains("well-behaved"), "{output}");
}

#[test]
#[ignore = "needs the gate"]
fn work_that_outlasts_the_lease_is_a_finding_unless_it_is_renewed() {
    let (project, job) = (TempProject::new(), "compare redis-fenced --lease 1s --work 1200ms");
    project.run(&format!("{job} --out long")).expect(1, &["work of 1s 200ms outlasts the lease of 1s"]);
    project.run("run long/scenarios/job-work.toml").expect(1, &["exclusive-belief"]);
    project.run(&format!("{job} --renew 300ms")).expect(0, &["renewed every 300 ms"]);
}

#[test]
fn wrong_numbers_and_names_are_refused_and_nothing_is_written() {
    let project = TempProject::new();
    for (args, message) in [
        ("redis --lease 0s", "write a time from"),
        ("redis --lease 30", "write a number with a unit"),
        ("redis --work 2days", "to 1day"),
        ("redis --servers 0", "--servers"),
        ("redls", "did you mean `redis`?"),
        ("redlock-fenced", "has no fencing tokens"),
        ("redis raft --servers 99", "`raft` cannot take `--servers 99`: it can have at most 9 servers"),
        ("coordinator --servers 5", "it has 1 server"),
        ("redis consul-lock --lease 1s", "`consul-lock` cannot take `--lease 1s`"),
        ("sql-row --lease 1s", "it has no lease"),
    ] {
        for command in ["compare", "verify"] {
            project.run(&format!("{command} {args} --out results")).expect(254, &[message]);
        }
    }
    assert_eq!(project.file_count(), 0);
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_of_ones_own_takes_the_numbers_of_a_job() {
    let project = TempProject::with_planted_locks("unused.toml", "");
    project.run("compare mine --lease 2s").expect(0, &["\nmine ", "pause > 1.5 s"]);
}

/// The write takes up to 20 ms. Meanwhile the holder releases, and a rival acquires and reads, in four messages of 1 ms.
#[test]
fn a_pause_uses_up_the_time_out_of_a_write_whatever_the_lease_is() {
    for (lease, renew, timeout) in [("10s", None, 1), ("60s", Some(Span::from_secs(20)), 1), ("30s", None, 4)]
    {
        let job = Job { renew, write_timeout: Some(Span::from_secs(timeout)), ..job(lease, "1s") };
        let safe = job::safe_seconds(&margin(&row("redis", job), JobScenario::PausedWrite));
        let exact = timeout as f64 - 0.016;
        assert!((exact * 0.95..=exact).contains(&safe), "{lease}: {safe}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_named_policy_of_eviction_is_injected() {
    let project = TempProject::new();
    project.run("compare redis --lease 2s").expect(0, &["Redis evicts no key", "(pause > "]);
    for locks in ["redis", "redlock", "redis redlock"] {
        let text = project
            .run(&format!("compare {locks} --lease 2s --set eviction=volatile-lru"))
            .expect(0, &["any key eviction"]);
        assert!(!text.contains("evicts no key") && text.contains("noeviction"), "{text}");
    }
}

#[test]
fn renewal_can_be_switched_off_for_etcd_and_on_for_redsync() {
    let renewed = |renew: u64, job: Job| Job { renew: Some(Span::from_secs(renew)), ..job };
    let breaks_without_fault = |lock, job| {
        let stop = fencepost::StopFlag::new();
        !job::what_if(&stop).works(&row(lock, job))
    };
    for lock in ["etcd", "redsync"] {
        assert!(breaks_without_fault(lock, renewed(0, job("6s", "9s"))), "{lock}");
        assert!(!breaks_without_fault(lock, renewed(2, job("6s", "9s"))), "{lock}");
    }
    assert!(!breaks_without_fault("etcd", renewed(0, job("60s", "1s"))));
}
