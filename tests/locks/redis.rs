//! Tests the Redis lock under faults. Messages take 1 ms, so an acquire without an open connection
//! is applied after 3 ms and answered after 4 ms.

use crate::support::{ScriptedRun, acquire_once, wait_and_release};
use fencepost_model::{Instant, Span, property_name};

/// One client that tries to take the lock once, and holds it for 100 ms if it succeeds.
fn one_acquire(settings: &str) -> ScriptedRun {
    ScriptedRun::with_redis(settings).client("c1", async |me| me.try_to_hold("100ms").await)
}

/// The same client, whose time is up after its first attempt.
fn one_attempt(settings: &str) -> ScriptedRun {
    one_acquire(settings).set("workload.patience = '1ms'")
}

#[test]
fn an_acquire_goes_on_after_a_lost_reply() {
    for wait_by in ["poll", "notify"] {
        let run = one_acquire(&format!("ttl = '8s', wait-by = '{wait_by}'"))
            .fault("message = { kind = 'acquire-reply', lose = true }")
            .run();
        assert!(run.first_time_of("c1: has it") < Instant(70_000_000));
        run.assert_all_hold();
    }
}

#[test]
fn the_last_attempt_comes_when_the_wait_ends() {
    let run = one_acquire("ttl = '8s', retry-min = '2s', retry-max = '2s'")
        .set("workload.patience = '1s'")
        .client_after("10ms", "c2", async |me| me.try_to_hold("100ms").await)
        .run();
    assert_eq!(run.lines(&["c2: has it"]), ["1s 12ms c2: has it"]);
}

/// The server is back 5 s after the release. By then, only a key without an expiry can be left.
#[test]
fn a_clean_up_gives_up_once_its_key_has_expired() {
    for (settings, is_deleted) in [("ttl = '1s'", false), ("ttl = '1s', expiry = false", true)] {
        let run = one_acquire(&format!("{settings}, persistence = 'aof-always'"))
            .fault("at = '50ms'\nkill = { who = 'store', restart-after = '5s' }")
            .run();
        let is_late = |(sent, _): &(Instant, Instant)| (5_000_000_000..9_000_000_000).contains(&sent.0);
        assert_eq!(run.message_times("release").iter().any(is_late), is_deleted, "{settings}");
    }
}

/// If the reply to a successful acquire is lost, the client deletes the key, so that others need not wait for
/// the lease to expire.
#[test]
fn an_unknown_acquire_is_cleaned_up() {
    let run = one_attempt("ttl = '8s'").fault("message = { kind = 'acquire-reply', lose = true }").run();
    assert_eq!(run.lines(&["c1:"]), ["4ms c1: Unknown"]);
    assert_eq!(run.first_time_of("orders created"), Instant(3_000_000));
    // Deleting the key needs a new connection, so the command arrives after three network delays.
    assert_eq!(run.first_time_of("orders removed: Deleted"), Instant(7_000_000));
    assert_eq!(run.lines(&["grant 0 gone"]), ["7ms grant 0 gone: Released"], "its own acquire removes it");
    run.assert_all_hold();
}

/// If the reply to an acquire comes after the time-out, the client deletes the key.
#[test]
fn an_acquire_that_timed_out_is_cleaned_up() {
    let run = one_attempt("ttl = '8s', command-timeout = '200ms'")
        .fault("message = { kind = 'acquire-reply', delay = '1s' }")
        .run();
    assert_eq!(run.lines(&["c1:"]), ["200ms c1: Unknown"]);
    assert_eq!(run.first_time_of("orders removed: Deleted"), Instant(203_000_000));
    run.assert_all_hold();
}

/// After an acquire times out, the client tries to delete its key. If the delayed acquire reaches Redis after
/// that, a repeated deletion removes the key, so it does not block the lock for a whole lease.
#[test]
fn an_acquire_that_comes_after_its_clean_up_is_removed_too() {
    let run = one_attempt("ttl = '8s', command-timeout = '200ms'")
        .fault("message = { kind = 'acquire', delay = '1s' }")
        .run();
    let created = run.first_time_of("orders created");
    assert_eq!(created, Instant(1_003_000_000));
    assert!(run.message_times("release")[0].1 < created, "the first clean-up arrives earlier");
    let gone = run.first_time_of("orders removed: Deleted");
    assert!(gone.since(created) <= Span::from_millis(210));
    run.assert_all_hold();
}

/// A killed client cannot clean up, so its key stays until the lease expires.
#[test]
fn a_killed_client_leaves_its_key() {
    let run = one_acquire("ttl = '2s'").fault("at = '3ms 500us'\nkill = { who = 'c1' }").run();
    assert_eq!(run.message_times("release").len(), 1, "only the probe releases");
    let expired = run.first_time_of("orders removed: Expired");
    assert!(expired > Instant(2_003_000_000), "{expired:?}");
    assert!(expired <= Instant(2_103_000_000), "Redis expires keys ten times a second: {expired:?}");
}

/// The release is repeated until the store has answered.
#[test]
fn an_unknown_release_is_tried_again() {
    let run = one_acquire("ttl = '8s'").fault("message = { kind = 'release', lose = true }").run();
    assert_eq!(run.lines(&["c1:"])[1..], ["105ms c1: Unknown"]);
    assert_eq!(run.first_time_of("orders removed: Deleted"), Instant(108_000_000));
    run.assert_all_hold();
}

/// A release that could not reach the store is retried when the store is back, so the lock is freed before
/// its lease expires.
#[test]
fn a_release_is_retried_when_the_store_is_back() {
    let run = one_acquire("ttl = '8s', persistence = 'aof-always'")
        .fault("at = '50ms'\nkill = { who = 'store', restart-after = '1s' }")
        .run();
    assert!(run.has_line("c1: Unreachable"));
    let gone = run.first_time_of("orders removed: Deleted");
    assert!(gone > Instant(1_050_000_000));
    assert!(gone < Instant(1_600_000_000));
}

/// An extension resets the key's TTL to a full lease, counted from its arrival at the server.
#[test]
fn an_extension_keeps_the_key() {
    let run = ScriptedRun::with_redis("ttl = '1s'")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            for _ in 0..3 {
                me.sleep("700ms").await;
                me.extend(&mut guard).await;
            }
            me.sleep("1h").await;
        })
        .client_after("100ms", "c2", wait_and_release)
        .run();
    assert_eq!(run.lines(&["c1:"])[1..], ["706ms c1: Ok(())", "1s 408ms c1: Ok(())", "2s 110ms c1: Ok(())"]);
    // The last extension arrived at 2.109 s, so `c2` cannot get the lock until one lease (1 s) later.
    assert!(run.time_of("c2: has it") > Instant(3_109_000_000));
    run.assert_all_hold();
}

/// An extension after the expiry fails, and does not recreate the key.
#[test]
fn a_late_extension_creates_nothing() {
    let run = ScriptedRun::with_redis("ttl = '1s'")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.sleep("1s 500ms").await;
            me.extend(&mut guard).await;
            me.status().await;
            me.release(guard).await;
        })
        .run();
    assert_eq!(
        run.lines(&["c1:"])[1..],
        ["1s 506ms c1: Err(Notified)", "1s 508ms c1: Free", "1s 510ms c1: NotHeld"]
    );
    // The key is created a second time only by the simulator's final check that the lock can be acquired.
    assert_eq!(run.times_of("orders created").len(), 2);
    run.assert_all_hold();
}

#[test]
fn without_an_expiry_nothing_is_extended() {
    let run = ScriptedRun::with_redis("expiry = false")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.log(format!("{:?} {:?}", guard.deadline(), guard.extend().await));
            me.sleep("9s").await;
            me.release(guard).await;
        })
        .run();
    assert_eq!(run.lines(&["c1:"])[1..], ["4ms c1: None Err(Unknown)", "9s 6ms c1: Released"]);
    assert_eq!(run.message_times("extend"), []);
}

#[test]
fn a_restart_loses_what_was_in_memory_only() {
    let restarted = |persistence: &str| {
        ScriptedRun::with_redis(&format!("ttl = '5s', persistence = '{persistence}'"))
            .fault("at = '1s'\nrestart = { who = 'store' }")
            .client("c1", async |me| me.must_hold("3s").await)
            .client_after("1s 500ms", "c2", async |me| {
                me.status().await;
                me.acquire_with_retry().await.release().await;
            })
            .run()
    };
    let lost = restarted("none");
    assert_eq!(lost.lines(&["orders removed: LostInRestart"]), ["1s orders removed: LostInRestart"]);
    assert_eq!(lost.lines(&["c2:"]), ["1s 504ms c2: Free", "1s 506ms c2: has it"]);
    assert_eq!(lost.lines(&["c1:"])[1..], ["3s 8ms c1: NotHeld"]);
    assert!(lost.verdict(property_name::EXCLUSIVE_GRANT).is_violated());
    let kept = restarted("aof-always");
    assert_eq!(kept.lines(&["c2:"])[..1], ["1s 504ms c2: Held { by_me: false }"]);
    assert!(kept.time_of("c2: has it") > kept.time_of("grant 0 gone: Released"));
    kept.assert_all_hold();
}

/// After a power cut, the key and its fencing counter both survive or are both lost. Otherwise a token could
/// be issued twice.
#[test]
fn a_power_cut_keeps_all_of_a_script_or_nothing() {
    let lost = |seed| {
        let run = one_acquire("ttl = '8s', fencing = true, persistence = 'aof-everysec'")
            .seed(seed)
            .fault("at = '50ms'\npower-cut = { who = 'store', restart-after = '100ms' }")
            .run();
        ["orders", "fence:orders"].map(|key| run.has_line(&format!("{key} removed: LostInRestart")))
    };
    let lost: Vec<[bool; 2]> = (0..60).map(lost).collect();
    assert!(lost.iter().all(|[key, counter]| key == counter), "{lost:?}");
    assert!(lost.contains(&[true, true]) && lost.contains(&[false, false]), "both outcomes occur");
}

#[test]
fn status_tells_who_has_it() {
    let run = ScriptedRun::with_redis("ttl = '5s'")
        .fault("at = '2s'\nkill = { who = 'store' }")
        .client("c1", async |me| {
            me.status().await;
            let guard = me.must_acquire().await;
            me.status().await;
            me.release(guard).await;
            me.status().await;
            me.sleep("3s").await;
            me.status().await;
        })
        .run();
    assert_eq!(
        run.lines(&["c1: F", "c1: H", "c1: U"]),
        ["4ms c1: Free", "8ms c1: Held { by_me: false }", "12ms c1: Free", "3s 14ms c1: Unknown"]
    );
}

/// An acquire that times out while another client holds the lock returns a definite refusal, not an unknown
/// outcome.
#[test]
fn an_acquire_is_refused_after_its_time_limit() {
    let run = ScriptedRun::with_redis("ttl = '9s'")
        .set("workload.patience = '2s'")
        .client("c1", async |me| me.must_hold("5s").await)
        .client_after("100ms", "c2", acquire_once)
        .run();
    let refused = run.time_of("c2: Refused(Held)");
    assert!(refused > Instant(2_000_000_000), "{refused:?}");
    assert!(refused <= Instant(2_110_000_000), "{refused:?}");
}

/// A delayed deletion of a failed acquire's key does not remove the key of the next attempt, because each
/// attempt writes a different value.
#[test]
fn the_clean_up_of_one_try_leaves_the_next_one_alone() {
    let mut retried = 0;
    for seed in 0..8 {
        let run = retry_after_a_pause(seed, false).run();
        retried += u32::from(run.times_of("orders created").len() > 1 && run.has_line("c1: has it"));
        for property in [property_name::EXCLUSIVE_GRANT, property_name::EXCLUSIVE_BELIEF] {
            assert!(!run.verdict(property).is_violated(), "seed {seed}: {property}");
        }
    }
    assert!(retried > 0, "no seed caused a retry");
}

/// Each attempt of an acquire is a separate tenure. Otherwise one tenure would seem to have two tokens.
#[test]
fn a_second_try_is_a_tenure_of_its_own() {
    let mut retried = 0;
    for seed in 0..8 {
        let run = retry_after_a_pause(seed, true).variant("gate = 'token'").run();
        if run.times_of("orders created").len() > 1 && run.has_line("c1: has it") {
            retried += 1;
            assert_eq!(run.times_of("grant 0 to c1.1").len(), 1, "seed {seed}");
            assert_eq!(run.times_of("grant 1 to c1.1").len(), 1, "seed {seed}");
            assert!(run.has_line("belief 1 of c1.1"), "seed {seed}");
        }
        assert!(!run.verdict(property_name::FENCING).is_violated(), "seed {seed}");
    }
    assert!(retried > 0, "no seed caused a retry");
}

/// Builds a run in which a client is paused just after sending its acquire, until the lease has expired. On
/// resuming, it finds both the reply and its time-out pending. The reply comes first in about half of the
/// seeds.
fn retry_after_a_pause(seed: u64, fencing: bool) -> ScriptedRun {
    ScriptedRun::with_redis(&format!("ttl = '1s', command-timeout = '500ms', fencing = {fencing}"))
        .seed(seed)
        .fault("at = '2ms 500us'\npause = { who = 'c1', hold = '1s 100ms' }")
        .fault("message = { kind = 'release', client = 'c1', delay = '300ms' }")
        .client("c1", async |me| {
            let guard = me.acquire().await;
            me.sleep("800ms").await;
            if let Some(guard) = guard {
                me.release(guard).await;
            }
        })
        .client_after("1s 250ms", "c2", wait_and_release)
}

/// If a power cut undoes an unsynced release, the restored key counts as a new grant to its original owner.
#[test]
fn a_restored_key_is_a_new_grant_to_its_owner() {
    let run = ScriptedRun::with_redis("ttl = '5s', persistence = 'aof-everysec'")
        .fault("at = '1500ms'\npower-cut = { who = 'store', restart-after = '100ms' }")
        // Redis syncs its log every second. Release between the first and second sync, so that the key is on
        // disk but its deletion is not.
        .client("c1", async |me| me.must_hold("1200ms").await)
        .client_after("2s", "c2", wait_and_release)
        .run();
    assert_eq!(run.lines(&["grant 0 to", "grant 0 gone"]).len(), 2);
    assert_eq!(run.time_of("grant 1 to c1.1"), Instant(1_600_000_000));
    assert!(run.time_of("grant 2 to c2.1") > Instant(5_000_000_000));
    assert_eq!(run.lines(&["belief"]).iter().filter(|line| line.ends_with("of c1.1")).count(), 1);
    run.assert_all_hold();
}
