//! Tests that the floors directly under `[floor]` fail for a lock that is too weak, and only then.

use crate::support::headroom::{Searched, THOROUGH, all_hazards, parsed};
use fencepost::StopFlag;
use fencepost_job::guard::FloorFailure;
use fencepost_job::headroom_search::Headroom;
use fencepost_model::Hazard;
use fencepost_report::floor_failure::in_words;

const WATCHDOG: &str = r#"
lock = { preset = "redisson-rlock", lockWatchdogTimeout = "30s" }
[environment]
pause = { p50 = "8ms", max = "1s" }
[floor]
pause = "5s"
"#;

#[test]
#[ignore = "needs the gate"]
fn a_weakened_setting_fails_its_floor_and_takes_the_headroom_away() {
    let file = WATCHDOG.replace("1s", "4.1s");
    let [old, new] =
        ["30s", "5s"].map(|lease| Searched::about(&[Hazard::Pause], &file.replace("30s", lease)));
    assert_eq!(old.failures(), []);
    let [failure] = &new.failures()[..] else { panic!("one floor fails") };
    let text = in_words(failure);
    assert!(text.starts_with("safe pause 2.") && text.ends_with(", floor 5s"), "{text}");
    assert!(matches!(old.row(Hazard::Pause).headroom, Headroom::Left(_)));
    assert!(matches!(new.row(Hazard::Pause).headroom, Headroom::Short(_)));
}

#[test]
fn a_stopped_search_reports_no_headroom() {
    let stop = StopFlag::new();
    stop.raise();
    let Searched { result, .. } = Searched::with(parsed(WATCHDOG), &all_hazards(), THOROUGH, &stop);
    assert!(result.stopped && result.rows.is_empty() && result.keeps_lock.is_none());
}

/// The search tries faults as large as the floor, even if that is far longer than the lease.
#[test]
fn the_search_reaches_a_high_floor() {
    let file = "lock = 'redis'\nsettings.ttl = '2s'\nobeys-deadline = true\nfloor.unreachable = '60s'";
    let searched = Searched::about(&[Hazard::Unreachable], file);
    assert_eq!(searched.failures(), [], "the store is not needed while the owner works");
}

#[test]
#[ignore = "needs the gate"]
fn the_keys_beside_a_preset_can_fail_a_floor() {
    for (hazard, strong, weak) in [
        (Hazard::Failover, "settings.persistence = 'aof-always'", "settings.persistence = 'none'"),
        (Hazard::LostReply, "commit = 'before-release'", "commit = 'after-release'"),
    ] {
        let failed_hazards = |key: &str| {
            let environment = "[environment]\nfailover.detect = '1s'\nholds.max = '1s'";
            let lock = "lock = { preset = 'redsync', replicas = 0 }";
            let searched =
                Searched::about(&[hazard], &format!("{lock}\n{key}\nfloor.{hazard} = 'hold'\n{environment}"));
            Vec::from_iter(searched.failures().iter().map(FloorFailure::hazard))
        };
        assert_eq!([strong, weak].map(failed_hazards), [vec![], vec![hazard]], "{weak}");
    }
}

/// `floor.death` is an upper limit: CI fails if taking over from a dead holder takes longer.
#[test]
fn the_floor_of_a_death_limits_the_takeover_time() {
    let failed_hazards = |floor: &str| {
        let text = format!("lock = 'redis'\nsettings = {{ ttl = '2s' }}\n[floor]\ndeath = '{floor}'\n");
        Searched::of(&text).failures().iter().map(FloorFailure::hazard).collect::<Vec<_>>()
    };
    assert_eq!(failed_hazards("4s"), []);
    assert_eq!(failed_hazards("1s"), [Hazard::Death]);
}
