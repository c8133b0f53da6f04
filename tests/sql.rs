//! Tests that the results of `advise` for SQL locks match the libraries' documented and measured behaviour.

use crate::support::advice::{advised, parse_file};
use fencepost::advise::{AdviceResult, Headroom, MeasuredTolerance};
use fencepost::report;
use fencepost_model::{Hazard, Span};

/// Runs `advise` for a preset whose lock is held for up to 500 ms. Returns the result and the report's
/// headline.
fn advice(lock: &str) -> (AdviceResult, String) {
    let catalogue = fencepost::catalogue();
    let environment = "holds = { max = '500ms' }\npause = { max = '2s' }\nunreachable = { max = '2s' }\n\
                       clock = { step = '1s' }\nfailover = { lag = '100ms' }";
    let file = parse_file(&catalogue, &format!("lock = {{ preset = {lock} }}\n[environment]\n{environment}"));
    let result = advised(&catalogue, &file);
    assert_eq!(result.disagreements().count(), 0, "{}", report::advice::derivation(&result));
    let headline = report::advice::headline(&file, &result);
    (result, headline)
}

fn row(result: &AdviceResult, hazard: Hazard) -> &fencepost::advise::HazardResult {
    result.rows.iter().find(|row| row.hazard == hazard).expect("every hazard has a row")
}

/// For table-based locks, `advise` finds a tolerance at most 250 ms below the pause that the real library
/// survived in `reports/libraries/results`.
#[test]
fn a_lock_table_tolerates_a_little_less_than_the_real_library() {
    for (preset, survived) in [("'shedlock', lockAtMostFor = '30s'", 29_530), ("'spring-jdbc'", 9_635)] {
        let (result, _) = advice(&format!("{preset}, replication = 'none'"));
        for hazard in [Hazard::Pause, Hazard::ClockStep] {
            let row = row(&result, hazard);
            let MeasuredTolerance::UpTo { safe, .. } = row.measured else { panic!("{:?}", row.measured) };
            assert!(
                (survived - 250..=survived).contains(&Span(safe).as_millis()),
                "{preset}: {}",
                Span(safe)
            );
            assert!(row.failing_run.is_some(), "{preset}: no run shows the harm of a {hazard}");
        }
        assert_eq!(result.is_safe(), Some(true), "{preset}");
    }
}

#[test]
fn shedlock_runs_a_task_twice_that_outlasts_its_lock() {
    let (result, _) = advice("'shedlock', lockAtMostFor = '400ms'");
    assert!(result.long_work.is_some_and(|work| work.does_harm()));
}

#[test]
fn a_lock_table_is_safe_only_if_its_replication_is_known_to_be() {
    for (replication, is_safe) in
        [("", None), (", replication = 'async'", Some(false)), (", replication = 'sync'", Some(true))]
    {
        let (result, headline) =
            advice(&format!("'shedlock', lockAtMostFor = '30s', usingDbTime = true{replication}"));
        assert_eq!(result.is_safe(), is_safe, "{headline}");
    }
}

#[test]
fn an_advisory_lock_behind_a_pooler_breaks_without_a_fault() {
    let (result, headline) = advice("'pg-advisory-lock', pooler = 'transaction'");
    assert!(headline.starts_with("No: the pooler"), "{headline}");
    assert!(
        row(&result, Hazard::Pause).failing_run.as_ref().is_some_and(|(_, run)| run.plan.faults.is_empty())
    );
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
        let (result, _) = advice(preset);
        assert!(
            matches!(row(&result, Hazard::Pause).headroom, Headroom::Unlimited | Headroom::Left(_)),
            "{preset}"
        );
        assert_eq!(row(&result, Hazard::Failover).headroom, Headroom::None, "{preset}");
        assert!(row(&result, Hazard::Failover).failing_run.is_some(), "{preset}");
    }
}
