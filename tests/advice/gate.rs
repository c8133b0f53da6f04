//! Tests that `fencepost advise` fails in CI on changes that weaken a lock, and points at their lines.

use crate::support::advice::{Advised, THOROUGH};
use fencepost::StopFlag;
use fencepost_job::guard::{HeadroomLossReason, changes};
use fencepost_model::Hazard;
use fencepost_report as report;

const WATCHDOG: &str = r#"
lock = { preset = "redisson-rlock", lockWatchdogTimeout = "30s" }
[environment]
pause = { p50 = "8ms", max = "1s" }
[floor]
pause = "5s"
"#;

#[test]
#[ignore = "needs the gate"]
fn a_weakened_setting_fails_ci_at_its_line() {
    let (old, new) = (Advised::of(WATCHDOG), Advised::of(&WATCHDOG.replace("30s", "5s")));
    let losses = new.losses(Some(&old));
    assert_eq!(losses.len(), 1);
    assert_eq!((losses[0].hazard, losses[0].line), (Hazard::Pause, 2));
    let annotation = report::advice::annotations(&new.file, Some(&old.file), &losses, Some("lock.toml"));
    assert!(annotation.starts_with("::error file=lock.toml,line=2,"), "{annotation}");
    assert!(annotation.contains("lockWatchdogTimeout 30s → 5s: safe pause 18.8"), "{annotation}");
    assert!(annotation.contains(", floor 5s"), "{annotation}");
    assert_eq!(old.losses(Some(&new)), []);
    assert_eq!(changes(&new.file, &old.file).len(), 1);
}

/// Even without a `[floor]` section, CI fails if a change makes the lock too weak for the user's environment.
#[test]
fn a_lock_that_becomes_too_weak_fails_ci() {
    let text = WATCHDOG.replace("1s", "4.1s").replace("pause = \"5s\"", "");
    let (old, new) = (
        Advised::about(&[Hazard::Pause], &text),
        Advised::about(&[Hazard::Pause], &text.replace("30s", "5s")),
    );
    let losses = new.losses(Some(&old));
    assert_eq!(losses.iter().map(|one| one.why).collect::<Vec<_>>(), [HeadroomLossReason::NotEnoughAnyMore]);
    assert_eq!(old.losses(Some(&old)), []);
}

/// If `advise` is interrupted before it tests anything, its report lists the hazards as "not tried" and calls
/// no tolerance sufficient.
#[test]
fn a_stopped_search_reports_no_headroom() {
    let stop = StopFlag::new();
    stop.raise();
    let Advised { result, text, .. } = Advised::with(WATCHDOG, THOROUGH, &stop);
    assert!(result.stopped && result.rows.is_empty());
    assert!(text.contains("not tried: pause, partition,"), "{text}");
    assert!(!text.contains("enough"), "{text}");
}

/// `advise` tests faults as large as the minimum tolerance in the file's `[floor]` section, even if that is
/// far longer than the lease.
#[test]
fn the_search_reaches_a_high_floor() {
    let file = "lock = 'redis'\nsettings.ttl = '2s'\nobeys-deadline = true\nfloor.unreachable = '60s'";
    let advised = Advised::about(&[Hazard::Unreachable], file);
    assert_eq!(advised.losses(None), [], "the store is not needed while the owner works");
}

/// If `settings`, `obeys-deadline` or `commit` weakens the lock, the CI failure points at that line.
#[test]
#[ignore = "needs the gate"]
fn ci_points_at_every_key_that_weakens_the_lock() {
    let environment = "[environment]\nfailover = { detect = '1s' }\nholds = { max = '1s' }";
    let with = |more: &str| Advised::of(&format!("lock = {{ preset = 'redsync' }}\n{more}\n{environment}"));
    let old = with("settings = { persistence = \"aof-always\" }");
    let new = with("settings = { persistence = \"none\" }");
    let losses = new.losses(Some(&old));
    let failures: Vec<_> = losses.iter().map(|one| (one.hazard, one.why, one.line)).collect();
    assert_eq!(failures, [(Hazard::Failover, HeadroomLossReason::NotEnoughAnyMore, 2)]);
    let cautious = with("obeys-deadline = true");
    let careless = with("obeys-deadline = false");
    assert_eq!(
        changes(&careless.file, &cautious.file).iter().map(|change| &change.option).collect::<Vec<_>>(),
        ["obeys-deadline"]
    );
    let late = with("commit = \"after-release\"");
    let early = with("commit = \"before-release\"");
    let losses = late.losses(Some(&early));
    assert!(losses.iter().any(|one| (one.hazard, one.line) == (Hazard::LostReply, 2)), "{losses:?}");
    assert!(early.losses(Some(&late)).is_empty());
}

/// `floor.death` is an upper limit: CI fails if taking over from a dead holder takes longer.
#[test]
fn the_floor_of_a_death_limits_the_takeover_time() {
    let failed_hazards = |floor: &str| {
        let text = format!("lock = 'redis'\nsettings = {{ ttl = '2s' }}\n[floor]\ndeath = '{floor}'\n");
        Advised::of(&text).losses(None).iter().map(|one| one.hazard).collect::<Vec<_>>()
    };
    assert_eq!(failed_hazards("4s"), []);
    assert_eq!(failed_hazards("1s"), [Hazard::Death]);
}
