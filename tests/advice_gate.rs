//! Tests that `fencepost advise` fails in CI on changes that weaken a lock, and points at their lines.

use crate::support::advice::{advised, parse_file};
use fencepost::advise::{AdviseOptions, HeadroomLossReason, PlaceSample, advise, changes, headroom_losses};
use fencepost::{StopFlag, report};
use fencepost_model::Hazard;
use fencepost_sim::Runtime;

const WATCHDOG: &str = r#"
lock = { preset = "redisson-rlock", lockWatchdogTimeout = "30s" }
[environment]
pause = { p50 = "8ms", max = "1s" }
[floor]
pause = "5s"
"#;

#[test]
fn a_weakened_setting_closes_the_gate_at_its_line() {
    let catalogue = fencepost::catalogue();
    let old = parse_file(&catalogue, WATCHDOG);
    let new = parse_file(&catalogue, &WATCHDOG.replace("\"30s\"", "\"5s\""));
    let (old_advised, new_advised) = (advised(&catalogue, &old), advised(&catalogue, &new));
    let closed = headroom_losses(&new, &new_advised, Some((&old, &old_advised)));
    assert_eq!(closed.len(), 1);
    assert_eq!((closed[0].hazard, closed[0].line), (Hazard::Pause, 2));
    let annotation = report::advice::annotations(&new, Some(&old), &closed, Some("lock.toml"));
    assert!(annotation.starts_with("::error file=lock.toml,line=2,"), "{annotation}");
    assert!(annotation.contains("lockWatchdogTimeout 30s → 5s: safe pause 19.9"), "{annotation}");
    assert!(annotation.contains(", floor 5s"), "{annotation}");
    let strengthened = headroom_losses(&old, &old_advised, Some((&new, &new_advised)));
    assert!(strengthened.is_empty(), "{strengthened:?}");
    assert_eq!(changes(&new, &old).len(), 1);
}

/// Even without a `[floor]` section, CI fails if a change makes the lock too weak for the user's environment.
#[test]
fn what_is_not_enough_any_more_closes_the_gate() {
    let catalogue = fencepost::catalogue();
    let with = |lease: &str| {
        let text =
            WATCHDOG.replace("\"30s\"", lease).replace("\"1s\"", "\"4.1s\"").replace("pause = \"5s\"", "");
        let advice = parse_file(&catalogue, &text);
        let advised = advised(&catalogue, &advice);
        (advice, advised)
    };
    let ((old, old_advised), (new, new_advised)) = (with("\"30s\""), with("\"5s\""));
    let closed = headroom_losses(&new, &new_advised, Some((&old, &old_advised)));
    assert_eq!(closed.iter().map(|one| one.why).collect::<Vec<_>>(), [HeadroomLossReason::NotEnoughAnyMore]);
    let unchanged = headroom_losses(&old, &old_advised, Some((&old, &old_advised)));
    assert!(unchanged.is_empty(), "{unchanged:?}");
}

/// After an early stop the report lists the hazards as not tried and claims no headroom.
#[test]
fn what_was_stopped_tells_no_room() {
    let catalogue = fencepost::catalogue();
    let advice = parse_file(&catalogue, WATCHDOG);
    let stop = StopFlag::new();
    stop.raise();
    let how = AdviseOptions { runtime: Runtime::best(), jobs: None, places: PlaceSample::All };
    let advised = advise(&catalogue, &advice, how, &stop).unwrap_or_else(|error| panic!("{error:?}"));
    assert!(advised.stopped && advised.rows.is_empty());
    let text = report::advice::describe(&advice, &advised);
    assert!(text.contains("not tried: pause, unreachable,"), "{text}");
    assert!(!text.contains("enough"), "{text}");
}

/// The search tests up to the tolerance that `[floor]` requires, even if it is far larger than the lease.
#[test]
fn a_high_floor_is_tried() {
    let catalogue = fencepost::catalogue();
    let floor = |least: &str| {
        let lock = "lock = 'redis'\nsettings = { ttl = '2s' }\nobeys-deadline = true";
        let text = format!("{lock}\n[floor]\nunreachable = '{least}'\n");
        let advice = parse_file(&catalogue, &text);
        let advised = advised(&catalogue, &advice);
        headroom_losses(&advice, &advised, None).len()
    };
    assert_eq!(floor("60s"), 0, "the store is not needed while the owner works");
}

/// If `settings`, `obeys-deadline` or `commit` weakens the lock, the CI failure points at that line.
#[test]
fn every_key_that_weakens_is_pointed_at() {
    let catalogue = fencepost::catalogue();
    let with = |more: &str| {
        let text = format!(
            "lock = {{ preset = \"redsync\" }}\n{more}\n[environment]\nfailover = {{ detect = \"1s\" }}\nholds = {{ max = \"1s\" }}\n"
        );
        let advice = parse_file(&catalogue, &text);
        let advised = advised(&catalogue, &advice);
        (advice, advised)
    };
    let (old, old_advised) = with("settings = { persistence = \"aof-always\" }");
    let (new, new_advised) = with("settings = { persistence = \"none\" }");
    let closed = headroom_losses(&new, &new_advised, Some((&old, &old_advised)));
    let failures: Vec<_> = closed.iter().map(|one| (one.hazard, one.why, one.line)).collect();
    assert_eq!(failures, [(Hazard::Failover, HeadroomLossReason::NotEnoughAnyMore, 2)]);
    let (cautious, _) = with("obeys-deadline = true");
    let (careless, _) = with("obeys-deadline = false");
    assert_eq!(
        changes(&careless, &cautious).iter().map(|change| &change.option).collect::<Vec<_>>(),
        ["obeys-deadline"]
    );
    let (late, late_advised) = with("commit = \"after-release\"");
    let (early, early_advised) = with("commit = \"before-release\"");
    let closed = headroom_losses(&late, &late_advised, Some((&early, &early_advised)));
    assert!(closed.iter().any(|one| (one.hazard, one.line) == (Hazard::LostReply, 2)), "{closed:?}");
    assert!(headroom_losses(&early, &early_advised, Some((&late, &late_advised))).is_empty());
}

/// `floor.death` is an upper limit: CI fails if taking over from a dead holder takes longer.
#[test]
fn a_death_has_a_floor_in_time() {
    let catalogue = fencepost::catalogue();
    let undercut = |floor: &str| {
        let text = format!("lock = 'redis'\nsettings = {{ ttl = '2s' }}\n[floor]\ndeath = '{floor}'\n");
        let advice = parse_file(&catalogue, &text);
        let losses = headroom_losses(&advice, &advised(&catalogue, &advice), None);
        losses.iter().map(|one| one.hazard).collect::<Vec<_>>()
    };
    assert_eq!(undercut("4s"), []);
    assert_eq!(undercut("1s"), [Hazard::Death]);
}
