//! Tests the outage in which a healthy holder keeps its lock, and the changes that the search for headroom proposes.

use crate::support::headroom::{Searched, parsed};
use fencepost_job::guard::FloorFailure;
use fencepost_job::headroom_search::{Headroom, MeasuredTolerance};
use fencepost_model::{Hazard, SettingValue};

fn sampled(file: &str) -> Searched {
    Searched::sampled(4, file)
}

fn proposed(searched: &Searched) -> Vec<String> {
    searched.changes().into_iter().map(|change| change.option).collect()
}

/// The file with the proposed values in place of `OPTIONS`, which stands in the table of its preset.
fn mended(file: &str, searched: &Searched) -> String {
    let changes = searched.changes();
    let options: String =
        changes.iter().map(|it| format!(", {} = {}", it.option, it.then.to_toml())).collect();
    file.replace("OPTIONS", &options)
}

fn kept_millis(searched: &Searched) -> u64 {
    match searched.result.keeps_lock.as_ref().map(|row| row.measured) {
        Some(MeasuredTolerance::UpTo { safe, .. }) => safe / 1_000_000,
        other => panic!("there is no limit: {other:?}"),
    }
}

/// A leader of client-go gives up at its renew deadline. That is safe, but it ends the leader.
#[test]
#[ignore = "needs the gate"]
fn a_leader_that_gives_up_is_safe_and_loses_its_lock() {
    let file = "lock = { preset = 'client-go', NewFromKubeconfig = trueOPTIONS }\nsettings.members = 1\nheadroom = '0s'\n\
                floor.keeps-lock = '15s'\n[environment]\npause.max = '500ms'\nunreachable.max = '15s'";
    let short = sampled(&file.replace("OPTIONS", ""));
    assert_eq!((short.is_safe(), short.row(Hazard::Unreachable).headroom), (Some(true), Headroom::Unlimited));
    assert!((5_000..12_000).contains(&kept_millis(&short)));
    assert!(matches!(short.failures()[..], [FloorFailure::LosesLock { .. }]));
    assert_eq!(proposed(&short), ["LeaseDuration", "RenewDeadline"]);
    let long = sampled(&mended(file, &short));
    assert_eq!(long.is_safe(), Some(true));
    assert_eq!(long.failures(), []);
}

/// A fencing token makes every outage safe, but the lease still ends.
#[test]
fn a_token_does_not_keep_the_lock() {
    let of = |hold: &str| {
        sampled(&format!(
            "lock = 'redis'\nsettings = {{ ttl = '3s', renew = '1s', fencing = true }}\ngate = 'token-seq'\n\
             [environment]\nholds.max = '{hold}'"
        ))
    };
    let long = of("1m");
    assert_eq!(long.row(Hazard::Unreachable).headroom, Headroom::Unlimited);
    assert!((1..2_000).contains(&kept_millis(&long)));
    assert_eq!(of("100ms").result.keeps_lock.map(|row| row.headroom), Some(Headroom::Unlimited));
}

#[test]
#[ignore = "needs the gate"]
fn a_failed_floor_gets_a_proposal_that_meets_it() {
    for (preset, floor, hold, options) in [
        ("redisson-rlock", "pause = '25s'", "1m", &["lockWatchdogTimeout"][..]),
        ("redisson-rlock", "death = '10s'", "1m", &["lockWatchdogTimeout"]),
        ("redis-py", "death = 'hold'", "1s", &["timeout"]),
        ("redis-py", "lost-reply = 'hold'", "1s", &["timeout"]),
        // A fixed lease of 10 s would end during the work.
        ("python-redis-lock", "death = '10s'", "1m", &["auto_renewal", "expire"]),
    ] {
        let file = format!(
            "lock = {{ preset = '{preset}'OPTIONS }}\nfloor.{floor}\nenvironment.holds.max = '{hold}'"
        );
        let failed = sampled(&file.replace("OPTIONS", ""));
        assert_eq!(failed.failures().len(), 1);
        assert_eq!(proposed(&failed), options);
        let passed = sampled(&mended(&file, &failed));
        assert!(passed.failures().is_empty() && passed.result.long_work.is_none());
        assert!(proposed(&passed).iter().all(|option| !options.contains(&option.as_str())));
    }
}

#[test]
fn a_proposal_keeps_the_other_floors() {
    let file = |lease: &str, floors: &str| {
        format!(
            "lock = {{ preset = 'redis-py', timeout = '{lease}' }}\nenvironment.holds.max = '1s'\n[floor]\n{floors}"
        )
    };
    let of = |floors: &str| sampled(&file("30s", floors));
    let both = "death = '10s'\npause = '5s'";
    let [shorter] = &of(both).changes()[..] else { panic!("a shorter lease is enough") };
    assert_eq!(sampled(&file(&shorter.then.to_string(), both)).failures(), []);
    // No lease tolerates every pause, and without one a dead holder keeps the lock.
    assert_eq!(proposed(&of("pause = 'hold'")), ["gate"]);
}

/// Curator reports SUSPENDED as soon as a connection breaks. Ignoring every state is no cure for that.
#[test]
fn a_holder_is_never_told_to_ignore_a_loss() {
    let searched = sampled(
        "lock = { preset = 'curator-leader-latch', members = 1, stops-at = 'SUSPENDED' }\n\
         [environment]\nholds.max = '1s'\nunreachable.max = '2s'",
    );
    assert_eq!(kept_millis(&searched), 0);
    let changes = searched.changes();
    assert!(matches!(&changes[..], [one] if one.then.to_string() == "LOST"), "{changes:?}");
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_a_session_without_the_node_check_is_proposed() {
    let file = "lock = { preset = 'consul-lock', SessionTTL = '30s', LockDelay = '0s', members = 1OPTIONS }\n\
                environment.unreachable.max = '10s'";
    let tied = sampled(&file.replace("OPTIONS", ""));
    assert_eq!(proposed(&tied), ["NodeChecks"]);
    assert!(kept_millis(&sampled(&mended(file, &tied))) > 10_000);
}

/// The idle time-out may belong to the host, so the proposal is a query on the lock's connection.
#[test]
fn an_idle_connection_is_kept_alive() {
    let of =
        |lock: &str, hold: &str| sampled(&format!("lock = {{ {lock} }}\nenvironment.holds.max = '{hold}'"));
    let pg = "preset = 'pg-advisory-lock', xact = true";
    let closed = format!("{pg}, idle_in_transaction_session_timeout = '30m'");
    let changes = of(&closed, "70m").changes();
    assert!(matches!(&changes[..], [one] if one.option == "keep-alive" && one.then.to_string() == "10m"));
    let kept = of(&format!("{closed}, keep-alive = '10m'"), "70m");
    assert!(
        kept.result.long_work.is_none()
            && matches!(kept.row(Hazard::Pause).measured, MeasuredTolerance::UpTo { .. })
    );
    assert_eq!(proposed(&of("preset = 'pymysqllock', wait_timeout = '6s'", "1m")), ["refresh_interval_secs"]);
}

#[test]
fn redsync_gets_a_warning_unless_it_tries_only_once() {
    for (tries, warns) in [(32, true), (1, false)] {
        let file = parsed(&format!("lock = {{ preset = 'redsync', WithTries = {tries} }}"));
        let chosen = file.variant.preset.expect("the lock is a preset");
        let warnings = (chosen.preset.warnings)(&chosen.options);
        assert_eq!(warnings.concat().contains("redsync.WithTries(1)"), warns);
    }
}

/// go-redis waits for a silent server as long as its own time-out says, unless it is told to obey redsync's.
#[test]
#[ignore = "needs the gate"]
fn a_silent_server_uses_up_the_lease_of_redsync() {
    let of = |more: &str| {
        Searched::of(&format!(
            "lock = {{ preset = 'redsync', servers = 3, persistence = 'aof-always'{more} }}\n\
             [environment]\nholds.max = '4s'\nfailover.detect = '10s'"
        ))
    };
    let (ignored, obeyed) = (of(""), of(", ContextTimeoutEnabled = true"));
    assert_eq!(
        ignored.file.variant.settings.get("node-timeout").map(SettingValue::to_string).as_deref(),
        Some("5s")
    );
    assert_eq!(ignored.row(Hazard::Failover).headroom, Headroom::None);
    assert!(ignored.row(Hazard::Failover).failing_run.is_some());
    assert_eq!(obeyed.row(Hazard::Failover).headroom, Headroom::Unlimited);
}
