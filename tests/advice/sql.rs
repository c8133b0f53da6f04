//! Tests that the results of `advise` for SQL locks match the libraries' documented and measured behaviour.

use crate::support::advice::Advised;
use fencepost_job::advise::Headroom;
use fencepost_model::Hazard;

/// Runs `advise` for a preset whose lock is held for up to 500 ms.  
fn advice(lock: &str) -> Advised {
    let environment = "holds = { max = '500ms' }\npause = { max = '2s' }\nunreachable = { max = '2s' }\n\
                       clock = { step = '1s' }\nfailover = { lag = '100ms' }";
    Advised::of(&format!("lock = {{ preset = {lock} }}\n[environment]\n{environment}"))
}

/// For table-based locks, `advise` finds a tolerance at most 250 ms below the pause that the real library
/// survived in `reports/libraries/results`.
#[test]
#[ignore = "needs the gate"]
fn a_lock_table_tolerates_a_little_less_than_the_real_library() {
    for (preset, survived) in [("'shedlock', lockAtMostFor = '30s'", 29_530), ("'spring-jdbc'", 9_635)] {
        let advised = advice(&format!("{preset}, replication = 'none'"));
        for hazard in [Hazard::Pause, Hazard::ClockStep] {
            let safe = advised.safe_millis(hazard);
            assert!((survived - 250..=survived).contains(&safe), "{preset}: {safe} ms");
            assert!(advised.row(hazard).failing_run.is_some(), "{preset}: no failing run for {hazard}");
        }
        assert_eq!(advised.result.is_safe(), Some(true));
    }
}

#[test]
fn shedlock_runs_a_task_twice_that_outlasts_its_lock() {
    let advised = advice("'shedlock', lockAtMostFor = '400ms'");
    assert!(advised.result.long_work.is_some_and(|work| work.does_harm()));
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_table_is_safe_only_if_its_replication_is_known_to_be() {
    for (replication, is_safe) in
        [("", Some(false)), (", replication = 'async'", Some(false)), (", replication = 'sync'", Some(true))]
    {
        let advised = advice(&format!("'shedlock', lockAtMostFor = '30s', usingDbTime = true{replication}"));
        assert_eq!(advised.result.is_safe(), is_safe);
    }
    let without_lag = "lock = { preset = 'shedlock', lockAtMostFor = '30s', usingDbTime = true }\n[environment]\n\
                       holds.max = '500ms'\npause.max = '2s'\nunreachable.max = '2s'\nclock.step = '1s'\n\
                       failover.detect = '5s'";
    assert_eq!(Advised::of(without_lag).result.is_safe(), None);
}

#[test]
fn an_advisory_lock_behind_a_pooler_breaks_without_a_fault() {
    let advised = advice("'pg-advisory-lock', pooler = 'transaction'");
    assert!(advised.headline().starts_with("No: the pooler"));
    let (_, failing_run) = advised.row(Hazard::Pause).failing_run.as_ref().expect("a failing run was found");
    assert!(failing_run.plan.faults.is_empty());
}

/// `advise` finds that locks tied to a database session survive a pause but not a server restart, as measured
/// with the libraries PALs and PyMySQLLock.
#[test]
fn the_lock_of_a_session_survives_a_pause_but_no_restart() {
    for preset in [
        "'pg-advisory-lock'",
        "'pg-advisory-lock', pooler = 'transaction', xact = true",
        "'pymysqllock'",
        "'quartz'",
    ] {
        let advised = advice(&format!("{preset}, replication = 'none'"));
        assert!(matches!(advised.row(Hazard::Pause).headroom, Headroom::Unlimited | Headroom::Left(_)));
        assert_eq!(advised.row(Hazard::Failover).headroom, Headroom::None);
        assert!(advised.row(Hazard::Failover).failing_run.is_some());
    }
}
