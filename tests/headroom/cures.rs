//! Tests which changes to a lock or to its program give headroom, and which do not.

use crate::support::headroom::{ORDINARY, Searched, THOROUGH, parsed};
use fencepost::StopFlag;
use fencepost_job::headroom_search::{Headroom, MeasuredTolerance};
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, NO_LOST_UPDATE, PROGRESS};
use fencepost_model::{Hazard, ToleratedAmount};

const SHORT_WATCHDOG: &str = "lock = { preset = 'redisson-rlock', lockWatchdogTimeout = '5s' }";
const RAFT: &str = "lock = 'raft'\nsettings.ttl = '10s'";

/// The property that the hazard breaks first in an ordinary environment; `None` if no size does harm.
fn broken(hazard: Hazard, lock: &str) -> Option<&'static str> {
    Searched::ordinary_about(&[hazard], lock).broken(hazard)
}

#[test]
#[ignore = "needs the gate"]
fn a_check_or_a_unique_key_cures_pauses_that_outlast_the_lease() {
    assert_eq!(broken(Hazard::Pause, SHORT_WATCHDOG), Some(EXCLUSIVE_BELIEF));
    for cure in
        ["gate = 'token-seq'\nsettings.fencing = true", "gate = 'once-per-key'", "gate = 'if-version'"]
    {
        assert_eq!(broken(Hazard::Pause, &format!("{SHORT_WATCHDOG}\n{cure}")), None);
    }
}

#[test]
#[ignore = "needs the gate"]
fn another_lock_cures_a_failover() {
    let redis = "lock = { preset = 'redis-py', timeout = '5s', replicas = 1 }";
    assert_eq!(broken(Hazard::Failover, redis), Some(EXCLUSIVE_GRANT));
    let raft = Searched::ordinary(&format!("{RAFT}\nobeys-deadline = true"));
    assert_eq!((raft.broken(Hazard::Failover), raft.is_safe()), (None, Some(true)));
}

#[test]
fn an_expiry_cures_a_dead_holder_and_a_check_does_not() {
    let lock = "lock.preset = 'python-redis-lock'";
    assert_eq!(broken(Hazard::Death, lock), Some(PROGRESS));
    assert_eq!(broken(Hazard::Death, &format!("{lock}\ngate = 'once-per-key'")), Some(PROGRESS));
    let expiring = Searched::ordinary_about(&[Hazard::Death], &format!("{lock}\nlock.expire = '17s'"));
    assert!(matches!(expiring.row(Hazard::Death).measured, MeasuredTolerance::Within(_)));
}

/// An owner that releases the lock before it commits loses updates under any lock. Committing first
/// helps, and so does a resource that checks.
#[test]
fn no_other_lock_cures_a_commit_that_comes_too_late() {
    let redis = "lock = { preset = 'redis-py', timeout = '10s', replicas = 0 }";
    for (lock, keys, has_headroom) in [
        (redis, "commit = 'after-release'", false),
        (RAFT, "commit = 'after-release'", false),
        (redis, "commit = 'before-release'", true),
        (redis, "commit = 'after-release'\ngate = 'if-version'", true),
    ] {
        let file = parsed(&format!("{lock}\n{keys}\n{ORDINARY}"));
        // With `before-release`, the formula is 23 ms above the search, so only the headroom is checked.
        let searched = Searched::with(file, &[Hazard::Pause], THOROUGH, &StopFlag::new());
        let headroom = searched.row(Hazard::Pause).headroom;
        assert_eq!(matches!(headroom, Headroom::Left(_) | Headroom::Unlimited), has_headroom);
    }
}

/// Only an idempotency key protects an external provider; checks at the data and other locks do not.
#[test]
#[ignore = "needs the gate"]
fn a_provider_is_cured_by_a_key_and_by_nothing_else() {
    for lock in [SHORT_WATCHDOG, RAFT] {
        let with = |provider: &str| {
            broken(Hazard::Death, &format!("{lock}\ngate = 'once-per-key'\nprovider = '{provider}'"))
        };
        assert_eq!(["none", "once-per-key"].map(with), [Some(NO_LOST_UPDATE), None]);
    }
}

#[test]
fn a_version_check_covers_a_failover_only_if_a_forgotten_release_expires() {
    let is_covered = |preset: &str, gate: &str| {
        let searched = Searched::ordinary_about(
            &[Hazard::Failover],
            &format!("lock = {{ preset = '{preset}', replicas = 1 }}\ngate = '{gate}'"),
        );
        let formula = searched.row(Hazard::Failover).formula.as_ref();
        formula.is_some_and(|it| it.limit == ToleratedAmount::Everything)
    };
    assert!(is_covered("redisson-rlock", "if-version"));
    assert!(!is_covered("redis-py", "if-version"));
}
