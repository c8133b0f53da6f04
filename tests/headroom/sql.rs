//! Tests that the tolerances of SQL locks match the libraries' documented and measured behaviour.

use crate::support::headroom::Searched;
use fencepost_job::headroom_search::Headroom;
use fencepost_model::Hazard;

/// Searches a preset whose lock is held for up to 500 ms.
fn of_preset(lock: &str) -> Searched {
    let environment = "holds = { max = '500ms' }\npause = { max = '2s' }\nunreachable = { max = '2s' }\n\
                       clock = { step = '1s' }\nfailover = { lag = '100ms' }";
    Searched::of(&format!("lock = {{ preset = {lock} }}\n[environment]\n{environment}"))
}

/// For table-based locks, the search finds a tolerance at most 250 ms below the pause that the real library
/// survived in `real/reports/libraries/results`.
#[test]
#[ignore = "needs the gate"]
fn a_lock_table_tolerates_a_little_less_than_the_real_library() {
    for (preset, survived) in [("'shedlock', lockAtMostFor = '30s'", 29_530), ("'spring-jdbc'", 9_635)] {
        let searched = of_preset(&format!("{preset}, replication = 'none'"));
        for hazard in [Hazard::Pause, Hazard::ClockStep] {
            let safe = searched.safe_millis(hazard);
            assert!((survived - 250..=survived).contains(&safe), "{preset}: {safe} ms");
            assert!(searched.row(hazard).failing_run.is_some(), "{preset}: no failing run for {hazard}");
        }
        assert_eq!(searched.is_safe(), Some(true));
    }
}

#[test]
fn shedlock_runs_a_task_twice_that_outlasts_its_lock() {
    let searched = of_preset("'shedlock', lockAtMostFor = '400ms'");
    assert!(searched.result.long_work.is_some_and(|work| work.does_harm()));
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_table_is_safe_only_if_its_replication_is_known_to_be() {
    for (replication, is_safe) in
        [("", Some(false)), (", replication = 'async'", Some(false)), (", replication = 'sync'", Some(true))]
    {
        let searched =
            of_preset(&format!("'shedlock', lockAtMostFor = '30s', usingDbTime = true{replication}"));
        assert_eq!(searched.is_safe(), is_safe);
    }
    let without_lag = "lock = { preset = 'shedlock', lockAtMostFor = '30s', usingDbTime = true }\n[environment]\n\
                       holds.max = '500ms'\npause.max = '2s'\nunreachable.max = '2s'\nclock.step = '1s'\n\
                       failover.detect = '5s'";
    assert_eq!(Searched::of(without_lag).is_safe(), None);
}

#[test]
fn an_advisory_lock_behind_a_pooler_breaks_without_a_fault() {
    let searched = of_preset("'pg-advisory-lock', pooler = 'transaction'");
    assert_eq!(searched.row(Hazard::Pause).headroom, Headroom::None);
    let (_, failing_run) = searched.row(Hazard::Pause).failing_run.as_ref().expect("a failing run was found");
    assert!(failing_run.plan.faults.is_empty());
}

/// Locks tied to a database session survive a pause but not a server restart, as measured
/// with the libraries PALs and PyMySQLLock.
#[test]
#[ignore = "needs the gate"]
fn the_lock_of_a_session_survives_a_pause_but_no_restart() {
    for preset in [
        "'pg-advisory-lock'",
        "'pg-advisory-lock', pooler = 'transaction', xact = true",
        "'pymysqllock'",
        "'quartz'",
    ] {
        let searched = of_preset(&format!("{preset}, replication = 'none'"));
        assert!(matches!(searched.row(Hazard::Pause).headroom, Headroom::Unlimited | Headroom::Left(_)));
        assert_eq!(searched.row(Hazard::Failover).headroom, Headroom::None);
        assert!(searched.row(Hazard::Failover).failing_run.is_some());
    }
}
