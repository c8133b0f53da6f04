//! Tests that `fencepost advise` fails in CI on changes that weaken a lock, and points at their lines.

use crate::support::advice::{Advised, THOROUGH};
use fencepost::advise::{HeadroomLossReason, changes};
use fencepost::{StopFlag, report};
use fencepost_model::Hazard;

const WATCHDOG: &str = r#"
lock = { preset = "redisson-rlock", lockWatchdogTimeout = "30s" }
[environment]
pause = { p50 = "8ms", max = "1s" }
[floor]
pause = "5s"
"#;

#[test]
fn a_weakened_setting_closes_the_gate_at_its_line() {
    let (old, new) = (Advised::of(WATCHDOG), Advised::of(&WATCHDOG.replace("30s", "5s")));
    let closed = new.losses(Some(&old));
    assert_eq!(closed.len(), 1);
    assert_eq!((closed[0].hazard, closed[0].line), (Hazard::Pause, 2));
    let annotation = report::advice::annotations(&new.file, Some(&old.file), &closed, Some("lock.toml"));
    assert!(annotation.starts_with("::error file=lock.toml,line=2,"), "{annotation}");
    assert!(annotation.contains("lockWatchdogTimeout 30s → 5s: safe pause 19.9"), "{annotation}");
    assert!(annotation.contains(", floor 5s"), "{annotation}");
    assert_eq!(old.losses(Some(&new)), []);
    assert_eq!(changes(&new.file, &old.file).len(), 1);
}

/// Even without a `[floor]` section, CI fails if a change makes the lock too weak for the user's environment.
#[test]
fn what_is_not_enough_any_more_closes_the_gate() {
    let text = WATCHDOG.replace("1s", "4.1s").replace("pause = \"5s\"", "");
    let (old, new) = (Advised::of(&text), Advised::of(&text.replace("30s", "5s")));
    let closed = new.losses(Some(&old));
    assert_eq!(closed.iter().map(|one| one.why).collect::<Vec<_>>(), [HeadroomLossReason::NotEnoughAnyMore]);
    assert_eq!(old.losses(Some(&old)), []);
}

/// After an early stop the report lists the hazards as not tried and claims no headroom.
#[test]
fn what_was_stopped_tells_no_room() {
    let stop = StopFlag::new();
    stop.raise();
    let Advised { result, text, .. } = Advised::with(WATCHDOG, THOROUGH, &stop);
    assert!(result.stopped && result.rows.is_empty());
    assert!(text.contains("not tried: pause, unreachable,"), "{text}");
    assert!(!text.contains("enough"), "{text}");
}

/// The search tests up to the tolerance that `[floor]` requires, even if it is far larger than the lease.
#[test]
fn a_high_floor_is_tried() {
    let file = "lock = 'redis'\nsettings.ttl = '2s'\nobeys-deadline = true\nfloor.unreachable = '60s'";
    assert_eq!(Advised::of(file).losses(None), [], "the store is not needed while the owner works");
}

/// If `settings`, `obeys-deadline` or `commit` weakens the lock, the CI failure points at that line.
#[test]
fn every_key_that_weakens_is_pointed_at() {
    let environment = "[environment]\nfailover = { detect = '1s' }\nholds = { max = '1s' }";
    let with = |more: &str| Advised::of(&format!("lock = {{ preset = 'redsync' }}\n{more}\n{environment}"));
    let old = with("settings = { persistence = \"aof-always\" }");
    let new = with("settings = { persistence = \"none\" }");
    let closed = new.losses(Some(&old));
    let failures: Vec<_> = closed.iter().map(|one| (one.hazard, one.why, one.line)).collect();
    assert_eq!(failures, [(Hazard::Failover, HeadroomLossReason::NotEnoughAnyMore, 2)]);
    let cautious = with("obeys-deadline = true");
    let careless = with("obeys-deadline = false");
    assert_eq!(
        changes(&careless.file, &cautious.file).iter().map(|change| &change.option).collect::<Vec<_>>(),
        ["obeys-deadline"]
    );
    let late = with("commit = \"after-release\"");
    let early = with("commit = \"before-release\"");
    let closed = late.losses(Some(&early));
    assert!(closed.iter().any(|one| (one.hazard, one.line) == (Hazard::LostReply, 2)), "{closed:?}");
    assert!(early.losses(Some(&late)).is_empty());
}

/// `floor.death` is an upper limit: CI fails if taking over from a dead holder takes longer.
#[test]
fn a_death_has_a_floor_in_time() {
    let undercut = |floor: &str| {
        let text = format!("lock = 'redis'\nsettings = {{ ttl = '2s' }}\n[floor]\ndeath = '{floor}'\n");
        Advised::of(&text).losses(None).iter().map(|one| one.hazard).collect::<Vec<_>>()
    };
    assert_eq!(undercut("4s"), []);
    assert_eq!(undercut("1s"), [Hazard::Death]);
}
