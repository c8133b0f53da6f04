//! Tests that the headroom is a cell minus a measurement.

use crate::support::hazards::{headroom, safe_millis};
use fencepost_job::JobScenario::HolderPauses;
use fencepost_job::{Headroom, MissingFigure};
use fencepost_model::{Hazard, Span};

fn after_pause(lock: &str, measured: &str) -> Headroom {
    headroom(&format!("{lock}\nenvironment.pause.max = '{measured}'"), Hazard::Pause).headroom
}

#[test]
fn the_headroom_is_the_cell_minus_the_measurement() {
    let lock = "lock = 'coordinator'\njob = { lease = '3s', work = '1s', write-timeout = '1m' }";
    assert_eq!(safe_millis(lock, &[HolderPauses]), Some(1_800));
    assert_eq!(after_pause(lock, "500ms"), Headroom::Left(Span::from_millis(1_300).0));
    assert_eq!(after_pause(lock, "1800ms"), Headroom::Left(0));
    assert_eq!(after_pause(lock, "2s"), Headroom::Short(Span::from_millis(200).0));
    assert_eq!(after_pause(&format!("{lock}\ngate = 'if-version'"), "2s"), Headroom::Unlimited);
}

#[test]
fn the_time_out_of_a_write_limits_the_headroom_for_a_pause() {
    let file = "lock = 'coordinator'\njob = { lease = '10s', work = '1s' }\nenvironment.pause.max = '2s'";
    let short = headroom(file, Hazard::Pause);
    assert_eq!(short.headroom, Headroom::Short(Span::from_millis(1_020).0));
    let [change] = &short.changes[..] else { panic!("one change helps") };
    let patient = format!("'1s', write-timeout = '{}' }}", change.now.as_deref().unwrap());
    assert!(headroom(&file.replace("'1s' }", &patient), Hazard::Pause).headroom.is_enough());
}

#[test]
#[ignore = "needs the gate"]
fn the_named_lease_gives_the_wanted_headroom() {
    let file = "lock = { preset = 'redisson-rlock', lockWatchdogTimeout = '5s' }\nheadroom = '1s'\n\
                environment = { holds.max = '4s', pause.max = '4.1s' }";
    let short = headroom(file, Hazard::Pause);
    assert!(matches!(short.headroom, Headroom::Short(_)));
    let change =
        short.changes.iter().find(|it| it.key == "lockWatchdogTimeout").expect("a longer lease helps");
    let longer = file.replacen("5s", change.now.as_deref().unwrap(), 1);
    assert!(safe_millis(&longer, &[HolderPauses]) >= Some(5_000), "{longer}");
}

#[test]
fn a_figure_that_the_file_lacks_is_asked_for() {
    let lock = "lock = { preset = 'redis-py', timeout = '20s', persistence = 'aof-always' }";
    assert_eq!(after_pause(lock, "500ms"), Headroom::NotKnown(MissingFigure::Holds));
    let file = format!("{lock}\njob.work = '1s'\nenvironment.failover.detect = '1s'");
    assert_eq!(headroom(&file, Hazard::Failover).headroom, Headroom::NotKnown(MissingFigure::Deployment));
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_that_fails_without_a_fault_has_no_headroom() {
    for lock in [
        "lock = { preset = 'redsync', WithExpiry = '2s' }\njob.work = '5s'",
        "lock = { preset = 'shedlock', lockAtMostFor = '400ms' }\njob.work = '500ms'",
        "lock = { preset = 'pg-advisory-lock', pooler = 'transaction' }\njob.work = '500ms'",
        "lock = 'redis-semaphore'\nsettings.ttl = '2s'\njob.work = '4s'",
        "lock = { preset = 'filelock', mount = 'nfs-nolock' }\njob.work = '1s'",
        "lock = 'redis'\ncommit = 'after-release'\njob.work = '1s'",
    ] {
        assert_eq!(after_pause(lock, "100ms"), Headroom::BrokenAnyway, "{lock}");
    }
}

/// Even with persistence, the key expires while the server is down.
#[test]
#[ignore = "needs the gate"]
fn a_restart_must_not_outlast_the_lease() {
    let after = |downtime: &str| {
        let lock = "lock = { preset = 'redisson-rlock', replicas = 0, persistence = 'aof-always' }";
        headroom(
            &format!("{lock}\njob.work = '10m'\nenvironment.failover.detect = '{downtime}'"),
            Hazard::Failover,
        )
        .headroom
    };
    assert!(matches!(after("5s"), Headroom::Left(_)));
    assert!(matches!(after("40s"), Headroom::Short(_)));
}

#[test]
#[ignore = "needs the gate"]
fn a_stated_lag_gives_the_store_a_replica_unless_the_file_denies_it() {
    for (lock, denial) in [
        ("preset = 'redis-py', timeout = 10, persistence = 'aof-always'", ", replicas = 0"),
        ("preset = 'shedlock', lockAtMostFor = '30s'", ", replication = 'none'"),
    ] {
        let is_enough = |more| {
            let file = format!(
                "lock = {{ {lock}{more} }}\njob.work = '1s'\nenvironment.failover = {{ detect = '1s', lag = '50ms' }}"
            );
            headroom(&file, Hazard::Failover).headroom.is_enough()
        };
        assert_eq!(["", denial].map(is_enough), [false, true], "{lock}");
    }
}
