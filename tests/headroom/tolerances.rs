//! Tests that the search for headroom gives the known answers, and that formulas match simulated tolerances.
//!
//! The expected behaviour after a failed renewal comes from each library's source code and from runs of the
//! real clients.

use crate::support::headroom::{ORDINARY, Searched, THOROUGH, parsed};
use crate::support::{CATALOGUE, sample};
use fencepost_job::headroom_search::{Headroom, MeasuredTolerance, MissingFigure, formula};
use fencepost_model::{Hazard, Quantity, Site, Span, ToleratedAmount, property_name};

#[test]
fn the_environment_decides_whether_a_lock_is_safe() {
    let lock = "lock = { preset = 'redsync', WithExpiry = '30s', replicas = 0, persistence = 'aof-always' }";
    for (environment, is_safe) in [
        (ORDINARY, Some(true)),
        ("[environment]\nholds = { max = '1s' }", None),
        ("[environment]\nholds = { max = '40s' }", Some(false)),
    ] {
        assert_eq!(Searched::of(&format!("{lock}\n{environment}")).is_safe(), is_safe);
    }
}

/// Even with persistence, only a short restart is tolerated, because the key expires while the server is
/// down.
#[test]
#[ignore = "needs the gate"]
fn a_restart_must_not_outlast_the_lease() {
    let headroom = |takes: &str| {
        let file = format!(
            "lock = {{ preset = 'redisson-rlock', replicas = 0, persistence = 'aof-always' }}\n\
             [environment]\nfailover = {{ detect = '{takes}' }}\nholds = {{ max = '10m' }}"
        );
        Searched::about(&[Hazard::Failover], &file).row(Hazard::Failover).headroom
    };
    assert!(matches!(headroom("5s"), Headroom::Left(_)));
    assert!(matches!(headroom("40s"), Headroom::Short(_)));
}

#[test]
fn work_that_outlives_its_lease_does_damage_without_a_fault() {
    for (lock, hold, option) in [
        ("preset = 'redsync', WithExpiry = '15s'", "2m", "WithExpiry"),
        ("preset = 'python-redis-lock', expire = '10s'", "1m", "auto_renewal"),
        ("preset = 'redisson-rlock', leaseTime = '10s'", "45s", "leaseTime"),
        ("preset = 'node-redlock', duration = '3s'", "8s", "using"),
        ("preset = 'redis-py', timeout = '6s'", "30s", "timeout"),
    ] {
        let file = format!("lock = {{ {lock} }}\n[environment]\nholds = {{ max = '{hold}' }}");
        let searched = Searched::about(&[Hazard::Pause], &file);
        assert_eq!(searched.row(Hazard::Pause).headroom, Headroom::BrokenAnyway);
        assert!(searched.changes().iter().any(|change| change.option == option));
        // Control: the same lock with work that fits into the lease.
        let searched = Searched::about(&[Hazard::Pause], &file.replace(hold, "1s"));
        assert!(searched.result.long_work.is_none());
    }
}

/// If the work outlasts the lease but the owner stops at its deadline, the work stays unfinished and does no damage.
#[test]
#[ignore = "needs the gate"]
fn work_that_stops_at_its_deadline_is_never_finished() {
    let file = "lock = { preset = 'redsync' }\nobeys-deadline = true\n[environment]\nholds = { max = '1m' }";
    let searched = Searched::of(file);
    assert_eq!(searched.is_safe(), Some(false));
    assert!(searched.result.long_work.is_some_and(|work| work.stops && !work.does_harm()));
}

/// If the file gives no hold times (`holds`), results that depend on them are "not known". For a lock with a
/// watchdog, the worst case is assumed.
#[test]
#[ignore = "needs the gate"]
fn results_that_need_hold_times_are_unknown_without_them() {
    let file = |lock: &str| {
        format!(
            "lock = {{ {lock} }}\n[environment]\npause = {{ max = '1s' }}\nunreachable = {{ max = '40s' }}"
        )
    };
    let searched = Searched::of(&file("preset = 'redis-py', timeout = '20s'"));
    for hazard in [Hazard::Pause, Hazard::Unreachable, Hazard::LostReply] {
        assert_eq!(searched.row(hazard).headroom, Headroom::NotKnown(MissingFigure::Holds), "{hazard}");
    }
    let watchdog = Searched::about(
        &[Hazard::Unreachable],
        &file("preset = 'redisson-rlock', lockWatchdogTimeout = '60s'"),
    );
    assert!(matches!(watchdog.row(Hazard::Unreachable).headroom, Headroom::Short(_)));
}

/// The longest store outage that a holder tolerates during long work, in milliseconds.
fn tolerated_outage(lock: &str) -> u64 {
    let environment = "[environment]\nholds = { max = '10m' }\nunreachable = { max = '1s' }";
    Searched::about(&[Hazard::Unreachable], &format!("lock = {{ {lock} }}\n{environment}"))
        .safe_millis(Hazard::Unreachable)
}

/// The tolerated outage reflects how each library retries a failed renewal, and whether it keeps renewing
/// afterwards.
#[test]
#[ignore = "needs the gate"]
fn renewal_fails_as_it_does_in_each_library() {
    let python = "preset = 'python-redis-lock', expire = '12s', auto_renewal = true";
    for (lock, millis) in [
        // python-redis-lock without retries: the first failed renewal ends the renewal thread.
        (format!("{python}, version = '5.0.8'"), 0..=0),
        // Nor has a client from `from_url` or with a `ConnectionPool` any, so that is the default.
        (python.to_owned(), 0..=0),
        // redis-py 6.4 retries commands, but not after a refused connection.
        (format!("{python}, version = '6.4.0', retries = 3"), 0..=0),
        // redis-py 7.4 retries three times, seconds apart, and two retries come before the lease expires.
        // Version 8 retries ten times, with a back-off that starts at milliseconds.
        (format!("{python}, version = '7.4.0', retries = 3"), 1_500..=2_000),
        (format!("{python}, version = '8.0.0', retries = 10"), 1_000..=1_500),
        ("preset = 'redisson-rlock'".to_owned(), 17_000..=17_600),
        // Redisson 3.17's watchdog stops once all retries of one renewal have failed.
        // That is after three intervals of 1.5 s. Loading the script takes two round trips of 5 ms.
        ("preset = 'redisson-rlock', version = '3.17.7'".to_owned(), 4_490..=4_490),
        // node-redlock's `using` has no time-out, and waits forever for the reply to an extension.
        ("preset = 'node-redlock', duration = '8s', using = true".to_owned(), 100..=650),
        ("preset = 'node-redlock', duration = '8s', using = true, servers = 3".to_owned(), 100..=650),
    ] {
        let found = tolerated_outage(&lock);
        assert!(millis.contains(&found), "{lock}: {found} ms");
    }
}

/// A lock without an expiry tolerates no lost acquire reply: no owner knows about the key, so it stays
/// forever.
#[test]
fn a_lost_reply_locks_everybody_out_without_an_expiry() {
    let file = "lock = { preset = 'redis-py' }\n[environment]\nholds = { max = '1s' }";
    let searched = Searched::about(&[Hazard::LostReply], file);
    let lost = searched.row(Hazard::LostReply);
    assert_eq!(lost.headroom, Headroom::None);
    assert_eq!(lost.failing_run.as_ref().map(|(property, _)| *property), Some(property_name::PROGRESS));
    let expiring =
        Searched::about(&[Hazard::LostReply], &file.replace("'redis-py'", "'redis-py', timeout = '30s'"));
    assert_ne!(expiring.row(Hazard::LostReply).headroom, Headroom::None);
}

/// If the advice file omits replicas and persistence, a failover is not known to be safe.
#[test]
#[ignore = "needs the gate"]
fn a_missing_deployment_is_asked_for() {
    let headroom = |more: &str| {
        let lock = format!("lock = {{ preset = 'redisson-rlock'{more} }}");
        let searched =
            Searched::about(&[Hazard::Failover], &format!("{lock}\n[environment]\nholds = {{ max = '2s' }}"));
        searched.row(Hazard::Failover).headroom
    };
    assert_eq!(headroom(""), Headroom::NotKnown(MissingFigure::Deployment));
    let durable = headroom(", persistence = 'aof-always'");
    assert!(matches!(durable, Headroom::NotKnown(_)), "there may be replicas");
    assert_eq!(headroom(", persistence = 'none'"), Headroom::None);
    assert_eq!(headroom(", replicas = 1"), Headroom::None, "it does not wait for a replica that is away");
    assert_eq!(headroom(", replicas = 0, persistence = 'aof-always'"), Headroom::Unlimited);
}

/// A commit after the release leaves no room for a pause, and neither do round trips that use up the lease.
#[test]
#[ignore = "needs the gate"]
fn a_lock_that_fails_without_a_fault_has_no_headroom() {
    for file in [
        "lock = { preset = 'redisson-rlock' }\ncommit = 'after-release'\n[environment]\nholds = { max = '1s' }",
        "lock = { preset = 'redis-py', timeout = '8s' }\n[environment]\nholds = { max = '3s' }\n\
         round-trip = { p50 = '90ms', max = '2.5s' }",
    ] {
        assert_eq!(Searched::of(file).row(Hazard::Pause).headroom, Headroom::None);
    }
}

/// Schedulers hold locks for a day or more.
#[test]
fn a_lease_may_last_a_year() {
    for lock in
        ["lock = 'redis'\nsettings = { ttl = '365d' }", "lock = { preset = 'redis-py', timeout = '24h' }"]
    {
        let searched =
            Searched::about(&[Hazard::Pause], &format!("{lock}\n[environment]\nholds = {{ max = '6h' }}"));
        assert!(searched.safe_millis(Hazard::Pause) > 17 * 3_600_000);
    }
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_formula_and_search_agree_for_every_preset() {
    assert_eq!(CATALOGUE.presets().len(), 20);
    for preset in CATALOGUE.presets() {
        let has_replicas = preset.options.iter().any(|option| option.spec.name == "replicas");
        for more in [""].into_iter().chain(has_replicas.then_some(", replicas = 1")) {
            let searched = Searched::ordinary(&format!("lock = {{ preset = '{}'{more} }}", preset.name));
            for row in searched.result.rows {
                assert!(row.placements > 0 || matches!(row.headroom, Headroom::NotKnown(_)), "{row:?}");
            }
        }
    }
}

/// For every kind of check at the resource, the formula matches the simulated tolerance.
/// This includes outages that delay a reply to an owner that ignores its deadline.
#[test]
#[ignore = "needs the gate"]
fn formula_and_search_agree_behind_every_gate() {
    let mut files = Vec::new();
    for lock in [
        "lock = { preset = 'redisson-rlock' }",
        "lock = { preset = 'redis-py', timeout = '10s' }",
        "lock = { preset = 'python-redis-lock', expire = '10s', auto_renewal = true }",
        "lock = { preset = 'redsync' }",
    ] {
        let gates = ["none", "token-seq", "once-per-key"].into_iter();
        for gate in gates.filter(|gate| *gate != "token-seq" || !lock.contains("redsync")) {
            let tokens = if gate == "token-seq" { "settings = { fencing = true }" } else { "" };
            for outside in ["", "provider = 'once-per-key'"] {
                files.push(format!("{lock}\n{tokens}\ngate = '{gate}'\n{outside}"));
            }
        }
    }
    // This step reaches every lock and every gate.
    for file in sample(5, files) {
        assert_eq!(Searched::ordinary(&file).result.rows.len(), Hazard::ALL.len());
    }
}

/// There is no formula for a deliberately flawed check at the resource. With the check
/// `token-strict`, no pause is tolerated if the owner commits after its release.
#[test]
fn a_flawed_gate_gets_no_formula() {
    let lock = "lock = { preset = 'redis-py', timeout = '10s' }\nsettings = { fencing = true }";
    let of = |gate: &str, commit: &str| {
        let file = parsed(&format!("{lock}\ngate = '{gate}'\ncommit = '{commit}'\n{ORDINARY}"));
        formula(&CATALOGUE, &file, Hazard::Pause, THOROUGH).unwrap().map(|formula| formula.limit)
    };
    for flawed in ["token-writes-only", "token-two-step"] {
        assert_eq!((of(flawed, "at-once"), of(flawed, "after-release")), (None, None), "{flawed}");
    }
    assert_eq!(of("token", "at-once"), Some(ToleratedAmount::Everything));
    assert!(matches!(of("token-strict", "at-once"), Some(ToleratedAmount::UpTo(_))), "reads are not checked");
    assert_eq!(of("token-strict", "after-release"), Some(ToleratedAmount::Nothing));
}

/// An owner that ignores its deadline tolerates only a short outage, because a delayed acquire reply makes it
/// work past its lease.
#[test]
#[ignore = "needs the gate"]
fn an_outage_delays_the_reply_to_an_acquire() {
    let searched = Searched::ordinary_about(
        &[Hazard::Unreachable],
        "lock = { preset = 'redis-py', timeout = '10s', version = '7' }",
    );
    let safe = searched.safe_millis(Hazard::Unreachable);
    // The delayed acquire reply must arrive within 5.88 s. TCP retransmits it after 3.2 s and next after
    // 6.4 s, so the outage must be shorter than 3.2 s.
    assert!((3_000..3_200).contains(&safe), "{safe} ms");
    let obedient = Searched::ordinary_about(
        &[Hazard::Unreachable],
        "lock = 'redis'\nsettings = { ttl = '10s' }\nobeys-deadline = true",
    );
    assert!(matches!(obedient.row(Hazard::Unreachable).measured, MeasuredTolerance::Everything { .. }));
}

/// If the work is longer than the lease, a store outage is tolerated only if a renewal or one of its retries
/// still succeeds in time.
#[test]
#[ignore = "needs the gate"]
fn formula_and_search_agree_for_work_that_outlives_its_lease() {
    for (lock, limit) in [
        (r#"{ preset = "redisson-rlock" }"#, 17_000),
        (r#"{ preset = "redisson-rlock", retryAttempts = 0 }"#, 9_950),
        (r#"{ preset = "python-redis-lock", expire = "10s", auto_renewal = true }"#, 0),
    ] {
        let long = ORDINARY.replace("\"4s\"", "\"40s\"");
        let searched = Searched::about(&[Hazard::Unreachable], &format!("lock = {lock}\n{long}"));
        let safe = searched.safe_millis(Hazard::Unreachable);
        assert!((limit..limit + 1_500).contains(&safe), "{lock}: {safe} ms");
    }
}

/// The tolerated pause is about the lease minus the renewal period, the timer's lag, and the second before a renewal is retried.
#[test]
#[ignore = "needs the gate"]
fn a_watchdog_lock_tolerates_its_lease_minus_the_renewal_period() {
    let file = "lock = { preset = 'redisson-rlock' }\n[environment]\nholds = { max = '10m' }";
    let searched = Searched::about(&[Hazard::Pause], file);
    let pause = searched.safe_millis(Hazard::Pause);
    assert!((18_800..19_100).contains(&pause), "expected 30s minus 10.1s minus 1s, found {pause} ms");
}

#[test]
fn asynchronous_replicas_leave_no_headroom_for_a_failover() {
    let searched = Searched::ordinary_about(
        &[Hazard::Failover],
        r#"lock = { preset = "redisson-rlock", replicas = 2, checkLockSyncedSlaves = false }"#,
    );
    let failover = searched.row(Hazard::Failover);
    assert!(matches!(failover.headroom, Headroom::None | Headroom::Short(_)), "{:?}", failover.headroom);
    assert!(failover.failing_run.is_some(), "a failing run was found");
}

#[test]
fn a_hazard_without_any_headroom_gets_a_remedy() {
    let lock = "lock = 'redis'\nsettings = { ttl = '30s', persistence = 'none' }";
    let searched = Searched::ordinary_about(&[Hazard::Failover], lock);
    let failover = searched.row(Hazard::Failover);
    assert_eq!(failover.headroom, Headroom::None);
    assert_eq!(failover.remedy.as_ref().map(|remedy| remedy.changes[0].option.as_str()), Some("persistence"));
}

/// `WAIT` does not guarantee a safe failover, although no single fault breaks the lock.
#[test]
#[ignore = "needs the gate"]
fn waiting_for_a_replica_guarantees_nothing() {
    let lock = "lock = 'redis-failover'\nsettings = { ttl = '30s', renew = '10s', replicas = 1, wait = 1 }";
    let searched =
        Searched::about(&[Hazard::Failover], &format!("{lock}\n[environment]\nholds = {{ max = '2s' }}"));
    assert_eq!(searched.row(Hazard::Failover).headroom, Headroom::NotPromised);
}

#[test]
fn a_lock_without_an_expiry_never_recovers_from_a_dead_holder() {
    let searched =
        Searched::ordinary("lock = 'redis'\nsettings = { expiry = false, persistence = 'aof-always' }");
    assert_eq!(searched.row(Hazard::Death).measured, MeasuredTolerance::Never);
    let death = searched.row(Hazard::Death);
    assert_eq!(death.headroom, Headroom::None);
    let (property, failing_run) = death.failing_run.as_ref().expect("a failing run was found");
    assert_eq!(*property, property_name::PROGRESS);
    assert_eq!(failing_run.plan.faults.len(), 1, "one death is enough");
    let searched =
        Searched::ordinary("lock = 'redis'\nsettings = { ttl = '10s', persistence = 'aof-always' }");
    let MeasuredTolerance::Within(longest) = searched.row(Hazard::Death).measured else {
        panic!("the lock should become free")
    };
    assert!((10_000..10_400).contains(&(longest / 1_000_000)), "{longest}");
}

/// A job runs twice if the holder dies between calling an external provider and
/// recording the result. An idempotency key prevents this.
#[test]
fn a_death_does_harm_at_a_provider_without_keys() {
    let lock = "lock = 'redis'\nsettings = { ttl = '10s', persistence = 'aof-always', fencing = true }";
    let of = |provider: &str| {
        Searched::ordinary_about(
            &[Hazard::Death],
            &format!("{lock}\ngate = 'token-seq'\nprovider = '{provider}'"),
        )
    };
    let open = of("none");
    let death = open.row(Hazard::Death);
    assert!(matches!(death.measured, MeasuredTolerance::Within(_)), "{:?}", death.measured);
    assert_eq!(death.headroom, Headroom::None);
    let (property, failing_run) = death.failing_run.as_ref().expect("a failing run was found");
    assert_eq!(*property, property_name::NO_LOST_UPDATE);
    assert_eq!(failing_run.violation.evidence.site(), Site::Provider);
    let keyed = of("once-per-key");
    assert_eq!(keyed.broken(Hazard::Death), None);
    let floored = Searched::about(
        &[Hazard::Death],
        &format!("{lock}\nprovider = 'none'\n{ORDINARY}\n[floor]\ndeath = 'hold'\n"),
    );
    let short = floored.failures();
    assert!(short.iter().any(|short| short.hazard() == Hazard::Death), "{short:?}");
}

/// 4s of work and a pause of 4.1s outlast the lease of 8s.
#[test]
fn a_pause_beyond_the_lease_gives_two_holders() {
    let searched = Searched::ordinary_about(&[Hazard::Pause], "lock = { preset = 'redsync', replicas = 0 }");
    assert!(matches!(searched.row(Hazard::Pause).headroom, Headroom::Short(_)));
    assert_eq!(searched.broken(Hazard::Pause), Some(property_name::EXCLUSIVE_BELIEF));
}

/// If the lock tolerates too little, the search suggests a new value for an option, and simulation confirms
/// that it is enough.
#[test]
#[ignore = "needs the gate"]
fn a_suggested_remedy_is_confirmed() {
    let text = format!(
        "lock = {{ preset = \"redisson-rlock\", lockWatchdogTimeout = \"5s\" }}\nheadroom = \"1s\"\n{ORDINARY}"
    );
    let searched = Searched::about(&[Hazard::Pause], &text);
    let pause = searched.row(Hazard::Pause);
    assert!(matches!(pause.headroom, Headroom::Short(_)), "{:?}", pause.headroom);
    let remedy = pause.remedy.as_ref().expect("a longer lease helps");
    let [change] = &remedy.changes[..] else { panic!("one option is enough") };
    assert_eq!(change.option, "lockWatchdogTimeout");
    assert!(remedy.confirmed, "{remedy:?}");
    let changed = parsed(&text.replacen("\"5s\"", &change.then.to_toml(), 1));
    let limit = formula(&CATALOGUE, &changed, Hazard::Pause, THOROUGH).unwrap().map(|formula| formula.limit);
    let needed = ToleratedAmount::UpTo(Quantity::Span(Span::from_millis(5_100)));
    assert!(limit >= Some(needed), "a pause of 4.1s and a headroom of 1s: {limit:?}");
}

/// `tests/audit/sessions.rs` has the same margin from the grid: the TTL, minus a third of it and half a second.
#[test]
fn short_work_does_not_widen_the_margin_of_a_session_of_etcd() {
    let file = "lock = { preset = 'etcd-mutex', WithTTL = '60s' }\nenvironment.holds.max = '500ms'";
    let safe = Searched::about(&[Hazard::Pause], file).safe_millis(Hazard::Pause);
    assert!((39_000..=39_500).contains(&safe), "{safe} ms");
}
