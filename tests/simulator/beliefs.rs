//! Tests exactly when an owner stops believing that it holds a lock, and when the store's grant ends.

use crate::support::ScriptedRun;
use fencepost_model::{Instant, property_name};

/// One client that takes the lock at once and holds it for `span`.
fn single_holder(settings: &str, span: &'static str) -> ScriptedRun {
    ScriptedRun::with_redis(settings).client("c1", async move |me| {
        let guard = me.must_acquire().await;
        me.sleep(span).await;
        me.log("done");
        me.release(guard).await;
    })
}

/// The deadline for a TTL of 2 s, if the acquire is sent at 0 s. A thousandth of the lease is kept
/// for clocks that run at different rates.
const DEADLINE_OF_2S: Instant = Instant(1_998_000_000);

/// The owner stops relying on the lock before the store has heard of the release.
#[test]
fn a_belief_ends_when_release_is_called() {
    let run = single_holder("ttl = '2s'", "1s").run();
    assert_eq!(run.time_of("belief 0 ended: Released"), run.time_of("c1.1 calls release"));
    assert!(run.time_of("grant 0 gone: Released") > run.time_of("belief 0 ended: Released"));
    run.assert_all_hold();
}

#[test]
fn a_belief_ends_when_the_owner_is_told_of_a_loss() {
    let run = ScriptedRun::with_redis("ttl = '5s', persistence = 'none'")
        .fault("at = '1s'\nrestart = { who = 'store' }")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.sleep("2s").await;
            me.extend(&mut guard).await;
            me.release(guard).await;
        })
        .run();
    assert_eq!(run.time_of("belief 0 ended: Lost"), run.time_of("c1: Err(Notified)"));
    assert_eq!(run.lines(&["grant 0 gone"]), ["1s grant 0 gone: LostInRestart"]);
}

#[test]
fn a_belief_ends_at_its_deadline() {
    let run = single_holder("ttl = '2s'", "3s").run();
    assert_eq!(run.time_of("belief 0 ended: DeadlinePassed"), DEADLINE_OF_2S);
    assert_eq!(run.time_of("deadline of 0"), DEADLINE_OF_2S);
}

#[test]
fn a_reserve_brings_the_deadline_forward() {
    let run = single_holder("ttl = '2s', reserve = '300ms'", "3s").run();
    assert_eq!(run.time_of("belief 0 ended: DeadlinePassed"), Instant(1_698_000_000));
}

#[test]
fn a_belief_outlasts_an_ignored_deadline() {
    let run = single_holder("ttl = '2s'", "3s").set("workload.obeys-deadline = false").run();
    assert_eq!(run.time_of("deadline of 0"), DEADLINE_OF_2S);
    assert_eq!(run.lines(&["belief 0 ended"]), ["3s 4ms belief 0 ended: Released"]);
}

#[test]
fn a_belief_ends_with_its_process() {
    let run = single_holder("ttl = '2s'", "1s").fault("at = '500ms'\nkill = { who = 'c1' }").run();
    assert_eq!(run.lines(&["belief 0 ended"]), ["500ms belief 0 ended: Died"]);
}

#[test]
fn a_belief_ends_with_its_guard() {
    let run = ScriptedRun::with_redis("ttl = '2s'")
        .client("c1", async |me| {
            let guard = me.must_acquire().await;
            me.sleep("1s").await;
            drop(guard);
            me.sleep("1s").await;
        })
        .run();
    assert_eq!(run.lines(&["belief 0 ended"]), ["1s 4ms belief 0 ended: TaskEnded"]);

    let run = ScriptedRun::with_redis("ttl = '2s'")
        .client("c1", async |me| {
            let _guard = me.must_acquire().await;
            me.sleep("1s").await;
            panic!("planted");
        })
        .run();
    assert_eq!(run.lines(&["belief 0 ended"]), ["1s 4ms belief 0 ended: TaskEnded"]);
    assert!(run.verdict(property_name::WELL_BEHAVED).is_violated());
}

/// The deadline passes while the process is paused, so the owner learns of it when it resumes.
#[test]
fn a_paused_owner_notices_its_deadline_when_it_resumes() {
    let run = single_holder("ttl = '2s'", "2s").fault("at = '1s'\npause = { who = 'c1', hold = '3s' }").run();
    assert_eq!(run.time_of("deadline of 0"), DEADLINE_OF_2S);
    assert_eq!(
        run.lines(&["c1 goes on", "belief 0 ended", "c1: done"]),
        ["4s c1 goes on", "4s belief 0 ended: DeadlinePassed", "4s c1: done"]
    );
}

#[test]
fn a_pause_before_the_deadline_ends_no_belief() {
    let run =
        single_holder("ttl = '2s'", "3s").fault("at = '1s'\npause = { who = 'c1', hold = '900ms' }").run();
    assert_eq!(run.time_of("belief 0 ended: DeadlinePassed"), DEADLINE_OF_2S);
}

/// The clock of a suspended machine stands still, so the owner still has the rest of its lease when
/// the machine wakes up.
#[test]
fn a_suspension_postpones_the_deadline() {
    let run =
        single_holder("ttl = '2s'", "9s").fault("at = '1s'\nsuspend = { who = 'c1', hold = '3s' }").run();
    assert_eq!(run.time_of("belief 0 ended: DeadlinePassed"), Instant(DEADLINE_OF_2S.0 + 3_000_000_000));
    assert_eq!(run.lines(&["grant 0 ran out"]), ["2s 3ms grant 0 ran out"]);
}

#[test]
fn a_fast_clock_reaches_its_deadline_early() {
    let run =
        single_holder("ttl = '2s'", "9s").fault("at = '1s'\ndrift = { who = 'c1', ppm = '500000ppm' }").run();
    // The client's clock runs through the remaining 998 ms of the lease at 1.5 times the normal speed.
    assert_eq!(run.time_of("belief 0 ended: DeadlinePassed"), Instant(1_665_333_334));
}

/// A 2 s grant is timed by the store's hardware clock: drift affects it, but wall-clock steps do not.
#[test]
fn a_grant_expires_by_the_hardware_clock_of_the_store() {
    let ran_out =
        |fault: &str| single_holder("ttl = '2s'", "9s").fault(fault).run().time_of("grant 0 ran out");
    assert_eq!(ran_out("at = '0s'\ndrift = { who = 'c1', ppm = '500000ppm' }"), Instant(2_003_000_000));
    // The store's clock runs 0.1 % fast, and the 2 s lease starts at 3 ms. So it expires at 3 ms + 2 s /
    // 1.001, rounded up to a nanosecond.
    assert_eq!(ran_out("at = '0s'\ndrift = { who = 'store', ppm = '1000ppm' }"), Instant(2_001_001_999));
    // With the store's clock at half speed, the remaining 1.003 s of the lease take twice as long.
    assert_eq!(ran_out("at = '1s'\ndrift = { who = 'store', ppm = '-500000ppm' }"), Instant(3_006_000_000));
    assert_eq!(ran_out("at = '1s'\njump = { who = 'store', by = '+1h' }"), Instant(2_003_000_000));
    // A grant keeps running out while the store's machine is suspended.
    assert_eq!(ran_out("at = '1s'\nsuspend = { who = 'store', hold = '5s' }"), Instant(2_003_000_000));
    assert_eq!(ran_out("at = '1s'\npause = { who = 'store', hold = '5s' }"), Instant(2_003_000_000));
}

#[test]
fn a_released_or_extended_grant_does_not_expire_at_its_old_time() {
    let run = single_holder("ttl = '2s'", "1s").run();
    assert_eq!(run.times_of("grant 0 ran out"), []);
    let run = ScriptedRun::with_redis("ttl = '2s'")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.sleep("1s").await;
            me.extend(&mut guard).await;
            me.sleep("1h").await;
        })
        .run();
    assert_eq!(run.time_of("grant 0 extended"), Instant(1_005_000_000));
    assert_eq!(run.times_of("grant 0 ran out"), [Instant(3_005_000_000)]);
    // The new deadline counts from 1.004 s, when the extension was sent.
    assert_eq!(run.time_of("belief 0 ended: DeadlinePassed"), Instant(1_004_000_000 + DEADLINE_OF_2S.0));
}

/// If the reply to an extension arrives after the owner's deadline, the lock still counts as lost.
#[test]
fn a_late_extension_does_not_restore_the_belief() {
    let run = ScriptedRun::with_redis("ttl = '2s'")
        .fault("message = { kind = 'extend-reply', delay = '400ms' }")
        .client("c1", async |me| {
            let mut guard = me.must_acquire().await;
            me.sleep("1s 700ms").await;
            me.extend(&mut guard).await;
            me.release(guard).await;
        })
        .run();
    assert!(run.has_line("grant 0 extended"));
    assert_eq!(run.lines(&["c1: Err"]), ["2s 106ms c1: Err(DeadlinePassed)"]);
    assert_eq!(run.lines(&["belief 0"])[1..], ["1s 998ms belief 0 ended: DeadlinePassed"]);
}

#[test]
fn observing_does_not_change_a_run() {
    let builder =
        || single_holder("ttl = '2s'", "3s").fault("at = '1s'\npause = { who = 'c1', hold = '3s' }");
    let (watched, unwatched) = (builder().run(), builder().unobserved().run());
    assert_eq!(watched.result.digest, unwatched.result.digest);
    assert!(unwatched.result.history.is_empty());
    assert_ne!(watched.result.digest, single_holder("ttl = '2s'", "3s").run().result.digest);
}

/// An owner that is paused just before checking its deadline believes that it holds the lock until it
/// resumes.
#[test]
fn a_belief_does_not_end_during_a_pause() {
    let mut overlaps = 0;
    for nth in 1.. {
        let run = ScriptedRun::with_redis("ttl = '1s'")
            .fault(&format!(
                "at-point = {{ kind = 'clock-read', who = 'c1', nth = {nth} }}\n\
                 pause = {{ who = 'c1', hold = '3s' }}"
            ))
            .client("c1", async |me| {
                let Some(guard) = me.acquire().await else { return };
                let _ = guard.read().await;
            })
            .client_after("500ms", "c2", async |me| me.hold("500ms").await)
            .run();
        let Some(stops) = run.times_of("c1 stops").first().copied() else { break };
        let resumes = run.time_of("c1 goes on");
        let ended = run.times_of("belief 0 ended: TaskEnded");
        assert!(ended.iter().all(|at| *at <= stops || *at >= resumes), "read {nth}");
        overlaps += run.violations(property_name::EXCLUSIVE_BELIEF).len();
    }
    assert!(overlaps > 0, "no pause came between the grant and the end of the work");
}
