//! Holds the cells of presets against what is known about their libraries, from their source code and from real runs.

use crate::support::hazards::{floor, safe_millis, verdict};
use crate::support::job::request_of_file;
use crate::support::{CATALOGUE, ROOT, TempProject};
use fencepost_explore::grid::Outage;
use fencepost_job::JobScenario::{ClockJumps, HolderDies, HolderPauses, ServersLost, ServersRefuse};
use fencepost_job::guard::FloorVerdict::{Broken, Kept};
use std::path::Path;

/// A preset with work of this length, on a network like that of the real runs.
fn file(preset: &str, work: &str) -> String {
    format!(
        "lock = {{ preset = {preset} }}\njob = {{ work = '{work}', latency = '2ms', write-timeout = '1day' }}"
    )
}

fn safe_pause(preset: &str, work: &str) -> u64 {
    safe_millis(&file(preset, work), &[HolderPauses]).expect("a long pause does harm")
}

fn safe_outage(preset: &str, work: &str) -> u64 {
    safe_millis(&file(preset, work), &[ServersLost, ServersRefuse]).expect("a long outage does harm")
}

/// A library's result in the published survey, in milliseconds.
fn surveyed(id: &str, question: &str) -> u64 {
    let path = format!("{ROOT}/real/reports/libraries/results/{id}.json");
    let result: serde_json::Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let text = result["answers"][question]["text"].as_str().expect("the survey has this answer");
    (text.trim_end_matches(" s").parse::<f64>().expect("the answer is a time") * 1e3) as u64
}

/// Asks the random runs, because the idle periods of the search lengthen an outage.
fn is_free_after_death(file: &str, millis: u64) -> bool {
    let selection = request_of_file(file).selection(&CATALOGUE, Path::new("scenarios")).unwrap();
    let chosen = selection.scenarios.iter().find(|it| it.scenario.id == HolderDies.word()).unwrap();
    let project = TempProject::new();
    project.write(
        "dies.toml",
        format!("{}\n[floor]\noutage = '{millis}ms'\njobs-per-second = 0\n", chosen.scenario.text()),
    );
    project.run("run dies.toml --seeds 20").code == 0
}

/// The comparison allows for the survey's rounding to 0.1 s.
#[test]
#[ignore = "needs the gate"]
fn cells_are_close_to_real_libraries_and_never_more_optimistic() {
    let mut differences = Vec::new();
    for (id, preset, work) in [
        ("redis-py", "'redis-py', timeout = '30s'", "500ms"),
        ("redsync", "'redsync'", "500ms"),
        ("redlock4", "'node-redlock', version = '4', duration = '30s'", "500ms"),
        // The survey pauses before a renewal. A pause during one would also run into the socket's time-out.
        (
            "python-redis-lock",
            "'python-redis-lock', expire = '30s', auto_renewal = true, socket_timeout = '1m'",
            "1m",
        ),
        ("redisson", "'redisson-rlock'", "1m"),
        ("etcd-concurrency", "'etcd-mutex', members = 1", "2m"),
        ("curator", "'curator-mutex', members = 1", "1m"),
        ("consul-api", "'consul-lock', members = 1, agent-fails-too = false", "500ms"),
    ] {
        let pause = safe_pause(preset, work);
        let death = floor(&format!("{}\nfloor.death = 'hold'", file(preset, work))).outage;
        let Some(Outage::Lasts(death)) = death else { panic!("{id}: {death:?}") };
        let (real_pause, real_death) = (surveyed(id, "pause"), surveyed(id, "dead-holder"));
        println!("{id}: pause {pause} ms");
        let is_close = (real_pause * 9 / 10..=real_pause + 100).contains(&pause)
            && death.as_millis() >= real_death - 100
            && is_free_after_death(&file(preset, work), real_death * 115 / 100);
        if !is_close {
            differences.push(format!(
                "{id}: simulated {pause} ms and {death}, measured {real_pause} and {real_death} ms"
            ));
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

/// The tolerated outage reflects how each library retries a failed renewal, and whether it keeps renewing afterwards.
#[test]
#[ignore = "needs the gate"]
fn renewal_fails_as_it_does_in_each_library() {
    let python = "'python-redis-lock', expire = '12s', auto_renewal = true";
    let mut differences = Vec::new();
    for (preset, work, millis) in [
        // Without retries, the first failed renewal ends the thread that renews. That is the default.
        (python.to_owned(), "20s", 0..=0),
        // redis-py 6.4 retries commands, but not after a refused connection.
        (format!("{python}, version = '6.4.0', retries = 3"), "20s", 0..=0),
        // redis-py 7.4 retries three times, seconds apart. Version 8 retries ten times, with a back-off that starts at
        // milliseconds. The pauses are random, and the real library survived 3.1 s.
        (format!("{python}, version = '7.4.0', retries = 3"), "20s", 100..=4_000),
        (format!("{python}, version = '8.0.0', retries = 10"), "20s", 100..=3_100),
        ("'redisson-rlock'".to_owned(), "40s", 17_000..=18_000),
        ("'redisson-rlock', retryAttempts = 0".to_owned(), "40s", 9_900..=11_000),
        // The real library survived 4 s, and not 8 s.
        (
            "'redisson-rlock', version = '3.52.0', lockWatchdogTimeout = '15s'".to_owned(),
            "20s",
            4_000..=7_999,
        ),
        // Redisson 3.17's watchdog stops once all retries of one renewal have failed, after three intervals of 1.5 s.
        ("'redisson-rlock', version = '3.17.7'".to_owned(), "45s", 4_400..=4_500),
        // node-redlock's `using` has no time-out, and waits for ever for the reply to an extension.
        ("'node-redlock', duration = '8s', using = true".to_owned(), "12s", 100..=650),
    ] {
        let found = safe_outage(&preset, work);
        println!("{preset}: {found} ms");
        differences.extend((!millis.contains(&found)).then(|| format!("{preset}: {found} ms")));
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

/// The delayed reply must arrive within 6 s. TCP sends it again after 3.2 s, and next after 6.4 s.
#[test]
fn an_outage_delays_the_reply_to_an_acquire() {
    let safe = safe_millis(&file("'redis-py', timeout = '10s', version = '7'", "4s"), &[ServersLost]);
    assert!(safe.is_some_and(|it| (3_000..=3_200).contains(&it)), "{safe:?}");
}

/// The real libraries survived 29.53 and 9.635 s, in `real/reports/libraries/results`. A cell has two digits.
#[test]
#[ignore = "needs the gate"]
fn a_lock_table_tolerates_a_little_less_than_the_real_library() {
    for (preset, sizes) in
        [("'shedlock', lockAtMostFor = '30s'", 29_000..=29_530), ("'spring-jdbc'", 9_300..=9_635)]
    {
        let safe = safe_pause(&format!("{preset}, replication = 'none'"), "500ms");
        assert!(sizes.contains(&safe), "{preset}: {safe} ms");
    }
}

/// As measured with the libraries PALs and PyMySQLLock.
#[test]
#[ignore = "needs the gate"]
fn the_lock_of_a_session_survives_a_pause_but_no_restart() {
    for preset in [
        "'pg-advisory-lock'",
        "'pg-advisory-lock', pooler = 'transaction', xact = true",
        "'pymysqllock'",
        "'quartz'",
    ] {
        let with = |floor| {
            verdict(&format!("{}\nfloor.{floor}", file(&format!("{preset}, replication = 'none'"), "500ms")))
        };
        assert_eq!(["pause = '2s'", "failover = 'hold'"].map(with), [Kept, Broken], "{preset}");
    }
}

/// `tests/audit/sessions.rs` has the same arithmetic: the TTL, minus a third of it and half a second.
#[test]
#[ignore = "needs the gate"]
fn short_work_does_not_widen_the_margin_of_a_session_of_etcd() {
    assert_eq!(safe_pause("'etcd-mutex', WithTTL = '60s', members = 1", "500ms"), 39_000);
}

#[test]
#[ignore = "needs the gate"]
fn a_late_keep_alive_of_etcd_leaves_little_room_for_a_pause() {
    let with = |times: &str| {
        verdict(&format!("lock = 'etcd'\nsettings = {{ members = 1, {times} }}\nfloor.pause = '1s'"))
    };
    assert_eq!(["ttl = '5s', renew = '4500ms'", "ttl = '10s', renew = '7s'"].map(with), [Broken, Kept]);
}

/// A pause uses up the session, which lasts 30 s. An outage fails the health check after 6 s.
#[test]
#[ignore = "needs the gate"]
fn the_lock_delay_of_consul_does_not_protect_long_work() {
    let preset = "'consul-lock', members = 1";
    assert!(safe_pause(preset, "1m") < 30_000 && safe_outage(preset, "1m") < 6_000);
    assert!(safe_pause(preset, "1s") >= 30_000);
}

/// With their default settings, these libraries fail after a long pause unless the resource checks writes. Their
/// maintainers say the same; see `fencepost explain PRESET`.
#[test]
#[ignore = "needs the gate"]
fn the_defaults_of_libraries_fail_as_their_maintainers_say() {
    for (preset, gate) in [("client-go", "if-version"), ("etcd-mutex", "token"), ("curator-mutex", "token")] {
        let with = |gate| {
            verdict(&format!(
                "lock.preset = '{preset}'\nsettings.members = 1\ngate = '{gate}'\njob.work = '2s'\nfloor.pause = 'hold'"
            ))
        };
        assert_eq!(["none", gate].map(with), [Broken, Kept], "{preset}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_leader_that_does_not_stop_at_once_does_not_survive_a_long_outage() {
    for option in ["ReleaseOnCancel = true", "stops-leading = false"] {
        let lock = file(&format!("'client-go', {option}"), "40s");
        assert_eq!(
            verdict(&format!("{lock}\nsettings.members = 1\nfloor.unreachable = '20s'")),
            Broken,
            "{option}"
        );
    }
}

#[test]
#[ignore = "needs the gate"]
fn lock_files_and_dynamodb_are_not_called_safe_too_soon() {
    for (preset, floor, expected) in [
        ("'filelock', mount = 'local'", "pause = 'hold'", Kept),
        ("'filelock', mount = 'local'", "death = 'hold'", Kept),
        ("'go-lockfile', mount = 'local'", "death = 'hold'", Broken),
        ("'dynamodb-lock-client'", "lost-reply = 'hold'", Broken),
    ] {
        assert_eq!(
            verdict(&format!("{}\nfloor.{floor}", file(preset, "40s"))),
            expected,
            "{preset}: {floor}"
        );
    }
}

/// A holder may use nearly all of its lease, and the key ends by the server's clock.
#[test]
#[ignore = "needs the gate"]
fn a_deadline_does_not_prevent_a_second_grant_after_a_clock_step() {
    let safe = safe_millis(&format!("{}\nobeys-deadline = true", file("'redsync'", "7800ms")), &[ClockJumps]);
    assert!(safe.is_some_and(|it| it <= 200), "{safe:?}");
}

/// go-redis waits for a silent server as long as its own time-out says, unless it is told to obey redsync's.
#[test]
#[ignore = "needs the gate"]
fn a_silent_server_uses_up_the_lease_of_redsync() {
    let with = |more: &str| {
        let preset = format!("'redsync', servers = 3, persistence = 'aof-always'{more}");
        verdict(&format!("{}\nfloor.failover = 'hold'", file(&preset, "4s")))
    };
    assert_eq!(["", ", ContextTimeoutEnabled = true"].map(with), [Broken, Kept]);
}

#[test]
#[ignore = "needs the gate"]
fn redlock_stops_renewing_after_its_extensions() {
    let safe = |extensions: u64| {
        let settings =
            format!("nodes = 1, ttl = '3s', renew = '1s', loss-notice = false, extensions = {extensions}");
        safe_millis(
            &format!(
                "lock = 'redlock'\nsettings = {{ {settings} }}\njob = {{ work = '10s', latency = '2ms' }}"
            ),
            &[HolderPauses],
        )
    };
    assert!(safe(12) > Some(0) && safe(4) == Some(0));
}

/// Schedulers hold locks for a day or more.
#[test]
fn a_lease_may_last_a_year() {
    let safe = safe_millis("lock = 'redis'\nsettings.ttl = '365d'\njob.work = '6h'", &[HolderPauses]);
    assert!(safe > Some(300 * 24 * 3_600_000), "{safe:?}");
}

#[test]
fn redsync_gets_a_warning_unless_it_tries_only_once() {
    for (tries, warns) in [(32, true), (1, false)] {
        let request = request_of_file(&format!("lock = {{ preset = 'redsync', WithTries = {tries} }}"));
        let chosen = request.rows[0].lock.preset.as_ref().expect("the lock is a preset");
        let warnings = (chosen.preset.warnings)(&chosen.options);
        assert_eq!(warnings.concat().contains("redsync.WithTries(1)"), warns);
    }
}
