//! The kinds of job: their margins against arithmetic, their fixes, and their guards.

use super::edit;
use crate::support::job::{headline, job, margin, request_of_file, rows, safe_seconds, what_if};
use crate::support::{CATALOGUE, TempProject};
use fencepost::StopFlag;
use fencepost_explore::grid::Outage;
use fencepost_job::JobScenario::{self, ClientsSkewed, HolderCutOff, HolderDies, HolderPauses};
use fencepost_job::{Fix, JobKind, JobRow, MistakeResult, Request, Tolerated};
use fencepost_model::Span;
use fencepost_scenario::{Job, Mistake};
use fencepost_sweep::Harm;
use std::path::Path;

/// The lease is 6 s, and the work takes 150 ms to 1 s. The named lock comes first.
fn with_fixes(lock: &str, workload: &'static str) -> Vec<JobRow> {
    rows(lock, Job { workload: Some(workload), ..job("6s", "1s") })
}

fn fixed(rows: &[JobRow], fix: Fix) -> &JobRow {
    rows.iter().find(|row| row.fixes == [fix]).unwrap_or_else(|| panic!("{fix:?} is not among {rows:?}"))
}

fn tolerated(row: &JobRow, scenario: JobScenario, harm: Harm) -> Tolerated {
    what_if(&StopFlag::new()).tolerated(row, scenario, harm)
}

fn safe_size(result: Tolerated) -> Option<f64> {
    let Tolerated::Margin(margin) = result else { panic!("there is no margin: {result:?}") };
    margin.safe.map(|_| safe_seconds(&margin))
}

/// A few slow messages and the two digits of a margin take up to 300 ms.
#[track_caller]
fn assert_just_below(found: Option<f64>, expected: f64) {
    assert!(
        found.is_some_and(|it| (expected - 0.3..=expected + 0.05).contains(&it)),
        "{found:?}, not {expected}"
    );
}

#[test]
#[ignore = "needs the gate"]
fn repeatable_work_is_doubled_by_a_pause_of_the_lease_minus_the_work() {
    let all = with_fixes("redis", "repeatable");
    assert_eq!(all.len(), 1, "it needs no fix");
    assert_just_below(safe_size(tolerated(&all[0], HolderPauses, Harm::Exclusion)), 5.0);
}

#[test]
fn only_a_unique_index_stops_a_second_insert() {
    let all = with_fixes("redis", "create");
    assert_just_below(safe_size(tolerated(&all[0], HolderPauses, Harm::Data)), 5.0);
    assert_eq!(tolerated(fixed(&all, Fix::UniqueIndex), HolderPauses, Harm::Data), Tolerated::All);
    TempProject::new().run("compare redis-versioned --workload create").expect(254, &["second insert"]);
}

#[test]
fn any_crash_leaves_several_writes_half_done() {
    let all = with_fixes("redis", "steps");
    let found = margin(&all[0], HolderDies);
    assert_eq!((found.safe, &*found.property), (None, "complete"));
    assert_just_below(Some(safe_seconds(&margin(&all[0], HolderCutOff))), 1.0);
    for fix in [Fix::OneTransaction, Fix::ResumableSteps] {
        for scenario in [HolderDies, HolderPauses] {
            assert_eq!(
                tolerated(fixed(&all, fix), scenario, Harm::Data),
                Tolerated::All,
                "{fix:?} {scenario:?}"
            );
        }
    }
}

#[test]
fn a_call_is_repeated_without_a_key_and_can_be_lost_after_a_claim() {
    let all = with_fixes("redis", "call");
    assert_eq!(margin(&all[0], HolderDies).safe, None);
    let versioned = &with_fixes("redis-versioned", "call")[0];
    assert_eq!(margin(versioned, HolderDies).safe, None, "the fix for one row does not help");
    for fix in [Fix::IdempotencyKey, Fix::ClaimFirst] {
        for scenario in [HolderDies, HolderPauses] {
            assert_eq!(
                tolerated(fixed(&all, fix), scenario, Harm::Data),
                Tolerated::All,
                "{fix:?} {scenario:?}"
            );
        }
    }
    assert_eq!(safe_size(tolerated(fixed(&all, Fix::ClaimFirst), HolderDies, Harm::Skipped)), None);
    assert_eq!(tolerated(fixed(&all, Fix::ClaimFirst), JobScenario::Work, Harm::Skipped), Tolerated::All);
}

#[test]
fn a_key_without_a_claim_charges_an_order_that_the_next_holder_cancels() {
    let all = with_fixes("redis", "call");
    let only_key = JobRow { job: all[0].job, ..fixed(&all, Fix::IdempotencyKey).clone() };
    for scenario in [HolderDies, HolderPauses] {
        assert_eq!(margin(&only_key, scenario).property, "complete", "{scenario:?}");
    }
}

#[test]
fn a_tick_runs_twice_if_clocks_differ_by_more_than_the_row_stays_taken() {
    let by_own_clocks = with_fixes("shedlock", "scheduler").remove(0);
    let lock = by_own_clocks.lock.with_option("usingDbTime", true.into(), &CATALOGUE.vocabulary()).unwrap();
    let all = Request::of_locks(&CATALOGUE, &[lock], by_own_clocks.job).unwrap().rows;
    let skew = |row| safe_size(tolerated(row, ClientsSkewed, Harm::Data));
    assert!(skew(&by_own_clocks).is_some_and(|it| it > 4.0), "the release writes the holder's time");
    assert!(skew(&all[0]).is_none_or(|it| it <= 0.16), "the shortest work is 150 ms");
    assert_just_below(skew(fixed(&all, Fix::HoldAtLeast)), 3.0);
    let keyed = fixed(&all, Fix::TickKey);
    assert_eq!(tolerated(keyed, ClientsSkewed, Harm::Data), Tolerated::All);
    assert_eq!(safe_size(tolerated(keyed, HolderDies, Harm::Skipped)), None);
}

#[test]
fn a_leader_survives_a_pause_of_the_lease_minus_one_renewal() {
    let leading = Job { workload: Some("leader"), renew: Some(Span::from_secs(2)), ..job("6s", "18s") };
    let all = rows("coordinator", leading);
    assert_just_below(safe_size(tolerated(&all[0], HolderPauses, Harm::Exclusion)), 4.0);
    assert_eq!(tolerated(fixed(&all, Fix::Fence), HolderPauses, Harm::Data), Tolerated::All);
}

#[test]
fn the_transaction_of_the_lock_is_no_fix_for_data_elsewhere_or_for_a_whole_term() {
    let fixes = |lock: &str, data: &str, workload| {
        let mut lock = rows(lock, Job::default()).remove(0).lock;
        lock.settings.set("data", data.into());
        let job = Job { workload: Some(workload), ..Job::default() };
        Request::of_locks(&CATALOGUE, &[lock], job).unwrap().rows.remove(1).fixes
    };
    assert_eq!(fixes("postgres-advisory", "unstated", "leader"), [Fix::InTransaction]);
    assert_eq!(fixes("postgres-advisory", "elsewhere", "row"), [Fix::VersionCheck]);
    assert_eq!(fixes("sql-for-update", "unstated", "leader"), [Fix::VersionCheck]);
}

#[test]
fn every_workload_has_a_kind_and_a_kind_that_cannot_apply_is_refused() {
    let kind = |workload| with_fixes("redis", workload)[0].kind();
    assert_eq!(
        ["transfer", "scheduler", "cache-refill", "queue", "counter"].map(kind),
        [JobKind::Steps, JobKind::Tick, JobKind::Repeatable, JobKind::Call, JobKind::Row]
    );
    let semaphore =
        CATALOGUE.vocabulary().systems.iter().map(|it| it.name).find(|it| it.ends_with("semaphore")).unwrap();
    assert_eq!(rows(semaphore, Job::default())[0].kind(), JobKind::Pool);
    for (args, message) in [
        ("redis --workload pool", "not a semaphore"),
        (&format!("{semaphore} --workload call"), "admits several holders"),
        (&format!("{semaphore} redis"), "cannot do the same job"),
        ("redis --workload leader", "add `--renew`"),
        ("redis --workload repeatible", "did you mean `repeatable`?"),
        ("redis --set expiri=false", "did you mean `expiry`?"),
        ("redis --set expiry=never", "`true` or `false`"),
        ("redis --latency 1h", "too long, so check latency 1h"),
        ("redis --write-timeout 10us", "so check write-timeout 10us"),
        ("raft --lease 1ms --workload tick", "so check lease 1ms"),
        ("redis --write-timeout none", "never time out, write `1day`"),
        ("redis --write-timeout 0s", "never time out, write `1day`"),
        ("redsson", "did you mean `redisson`?"),
        ("MongoDB", "the nearest is `sql-lease`"),
        ("laravel", "--set expiry=false"),
    ] {
        TempProject::new().run(&format!("compare {args}")).expect(254, &[message]);
    }
}

#[test]
fn each_mistake_does_harm_without_a_fault_and_its_cure_does_none() {
    let stop = StopFlag::new();
    let run = |lock: &str, mistake| {
        MistakeResult::of(what_if(&stop), &rows(lock, job("6s", "1s"))[0], mistake).unwrap()
    };
    for (mistake, ..) in Mistake::ALL {
        let result = run("redisson", *mistake);
        assert!(result.is_confirmed(), "{result:?}");
    }
    assert!(run("redis", Mistake::NeverReleases).harmed.is_empty(), "a lease that is not renewed runs out");
    assert!(run("redis-versioned", Mistake::ReadBeforeLock).harmed.is_empty());
}

#[test]
#[ignore = "needs the gate"]
fn a_stated_mistake_or_an_endless_outage_comes_before_other_advice() {
    for (keys, expected) in [
        ("mistake = 'read-before-lock'", "Read the data afresh"),
        ("commit = 'after-release'", "Commit before you release"),
        ("settings.expiry = false", "Keep redis, give the lock an expiry, and add a version check"),
        ("settings.expiry = false\nworkload = 'repeatable'", "Keep redis, and give the lock an expiry"),
        ("workload = 'repeatable'", "Keep redis as it is"),
    ] {
        let found = headline(&format!("lock = 'redis'\n{keys}\njob.work = '1s'"));
        assert!(found.starts_with(expected), "{keys}: {found}");
    }
    let project = TempProject::new();
    project.write(
        "lock.toml",
        "lock = 'redis'\nmistake = 'never-releases'\njob = { lease = '2s', work = '1s' }",
    );
    project.run("compare lock.toml --accept").expect(2, &["hold only without the mistake"]);
}

#[test]
#[ignore = "needs the gate"]
fn a_queue_gets_the_fixes_of_a_call() {
    let found = headline("lock = 'redis'\nworkload = 'queue'\njob.lease = '3s'");
    assert!(
        found.contains("If the service takes an idempotency key") && found.contains(". Otherwise, "),
        "{found}"
    );
}

/// The lock of a job file. Fails unless its table has this scenario.
fn row_of_file(keys: &str, scenario: JobScenario) -> JobRow {
    let request = request_of_file(&format!("lock = 'redis'\n{keys}\n"));
    let selection = request.selection(&CATALOGUE, Path::new("")).unwrap();
    assert!(selection.scenarios.iter().any(|it| it.scenario.id == scenario.word()), "{keys}");
    request.rows[0].clone()
}

#[test]
#[ignore = "needs the gate"]
fn the_deciding_cell_of_each_kind_gets_worse_when_its_fix_is_removed() {
    for (keys, fix, without_it, scenario) in [
        ("workload = 'create'", "gate = 'once-per-key'", "", HolderPauses),
        ("workload = 'transfer-with-id'\ngate = 'once-per-key'", "commit = 'before-release'", "", HolderDies),
        ("gate = 'once-per-key'", "workload = 'resumable-steps'", "workload = 'steps'", HolderDies),
        ("workload = 'claim-call-record'\ngate = 'if-version'", "provider = 'once-per-key'", "", HolderDies),
        (
            "provider = 'once-per-key'\ngate = 'if-version'",
            "workload = 'claim-call-record'",
            "workload = 'call'",
            HolderDies,
        ),
        ("gate = 'if-version'", "workload = 'claim-first'", "workload = 'call'", HolderDies),
        ("workload = 'tick'", "gate = 'once-per-key'", "", ClientsSkewed),
        ("workload = 'leader'\njob.renew = '1s'", "gate = 'if-version'", "", HolderPauses),
    ] {
        let work = if keys.contains("leader") { "" } else { "job.work = '500ms'" };
        let [with, without] = [fix, without_it].map(|line| {
            let row = row_of_file(&format!("{keys}\n{line}\njob.lease = '3s'\n{work}"), scenario);
            tolerated(&row, scenario, Harm::Data)
        });
        assert_eq!(with, Tolerated::All, "{keys}\n{fix}");
        assert!(without.is_below(&with, Span::from_secs(6)), "{keys}\n{without_it}: {without:?}");
    }
}

#[test]
fn the_outage_of_repeatable_work_has_no_end_when_its_expiry_is_removed() {
    let [with, without] = [true, false].map(|expiry| {
        let keys = format!("workload = 'repeatable'\njob.work = '500ms'\nsettings.expiry = {expiry}");
        what_if(&StopFlag::new()).outage(&row_of_file(&keys, HolderDies), HolderDies)
    });
    assert!(matches!(with, Some(Outage::Lasts(_))), "{with:?}");
    assert_eq!(without, Some(Outage::Endless));
}

/// One floor is a margin, and the other an outage.
#[test]
#[ignore = "needs the gate"]
fn the_guard_fails_when_a_fix_is_removed() {
    for (keys, fix, without_it) in [
        ("workload = 'create'\njob = { lease = '3s', work = '500ms' }", "gate = 'once-per-key'", ""),
        ("workload = 'repeatable'\njob.work = '500ms'", "settings.expiry = true", "settings.expiry = false"),
    ] {
        let project = TempProject::new();
        project.write("lock.toml", format!("lock = 'redis'\n{fix}\n{keys}\n"));
        project.run("compare lock.toml --accept").expect(0, &["Passed"]);
        edit(&project, "lock.toml", fix, without_it);
        project.run("compare lock.toml").expect(1, &["Failed"]);
    }
}
