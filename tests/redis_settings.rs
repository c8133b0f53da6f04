//! Tests the Redis lock with settings of client libraries: retries, and notifications of releases.
//! Messages take 1 ms.

use crate::support::{ScriptedClient, ScriptedRun};
use fencepost_model::{Instant, Span, property_name};

const MILLISECOND: Span = Span::from_millis(1);

/// Builds a run in which one client gets the lock at 4 ms and keeps it for `hold`, and a second client asks
/// for it at 20 ms.
fn one_after_the_other(settings: &str, hold: &'static str) -> ScriptedRun {
    ScriptedRun::with_redis(settings)
        .clients(2)
        .workload("patience = '9s'")
        .client("c1", async move |me| me.must_hold(hold).await)
        .client_after("20ms", "c2", async |me| {
            let guard = me.acquire_with_retry().await;
            me.release(guard).await;
        })
}

/// A release wakes a waiting client, because the script that deletes the key also publishes a message.
#[test]
fn a_release_wakes_who_waits() {
    let run = one_after_the_other("ttl = '8s', wait-by = 'notify'", "500ms").run();
    let gone = run.first_time_of("orders removed: Deleted");
    assert_eq!(run.time_of("c2: has it"), gone + MILLISECOND.saturating_mul(3), "{}", run.all());
    assert_eq!(run.message_times("subscribe").len(), 1, "it was told the first time");
    run.assert_all_hold();
}

/// A client that subscribes just after the release still gets the lock promptly, because it retries after
/// subscribing.
#[test]
fn a_release_before_the_subscription_is_not_missed() {
    let run = one_after_the_other("ttl = '8s', wait-by = 'notify'", "20ms").run();
    let gone = run.first_time_of("orders removed: Deleted");
    assert!(run.message_times("subscribe")[0].1 >= gone, "{}", run.all());
    assert!(run.time_of("c2: has it") <= gone + MILLISECOND.saturating_mul(10), "{}", run.all());
    run.assert_all_hold();
}

/// If the release notification is lost, a waiting client retries when the key would have expired.
#[test]
fn a_message_that_is_lost_costs_the_rest_of_the_lease() {
    let run = one_after_the_other("ttl = '2s', wait-by = 'notify'", "500ms")
        .fault("message = { kind = 'listen-reply', delay = '8s' }")
        .run();
    let (set, has) = (run.first_time_of("orders created"), run.time_of("c2: has it"));
    assert!(has >= set + Span::from_secs(2), "{}", run.all());
    assert!(has <= set + Span::from_secs(2) + MILLISECOND.saturating_mul(20), "{}", run.all());
    run.assert_all_hold();
}

/// After a server restart, a waiting client notices the closed connection and subscribes again.
#[test]
fn a_subscription_ends_with_the_server() {
    let run = one_after_the_other("ttl = '8s', wait-by = 'notify', persistence = 'aof-always'", "1s")
        .fault("at = '100ms'\nrestart = { who = 'store' }")
        .run();
    assert!(run.message_times("subscribe").len() >= 2, "{}", run.all());
    let gone = run.first_time_of("orders removed: Deleted");
    assert!(run.time_of("c2: has it") <= gone + MILLISECOND.saturating_mul(10), "{}", run.all());
    run.assert_all_hold();
}

/// An unanswered release is retried. The retry finds no key, so the outcome is unknown, and no clean-up
/// follows.
#[test]
fn a_release_without_an_answer_is_sent_again() {
    let run = ScriptedRun::with_redis("ttl = '8s', command-retries = 2, command-retry-interval = '50ms'")
        .client("c1", async |me| {
            let guard = me.acquire().await.expect("it is free");
            me.release(guard).await;
        })
        .fault("message = { kind = 'release-reply', lose = true }")
        .run();
    assert_eq!(run.lines(&["c1:"]), ["4ms c1: has it", "60ms c1: Unknown"]);
    assert_eq!(run.times_of("orders removed: Deleted").first(), Some(&Instant(5_000_000)));
    run.assert_all_hold();
}

/// An unanswered renewal is retried immediately, without waiting for the next interval.
#[test]
fn a_renewal_without_an_answer_is_sent_again() {
    let settings = "ttl = '900ms', renew = '500ms', command-timeout = '100ms', deadline = false";
    let hold = async |me: ScriptedClient| me.must_hold("1300ms").await;
    let late = "message = { kind = 'extend', delay = '700ms' }";
    let once = ScriptedRun::with_redis(settings).client("c1", hold).fault(late).run();
    assert!(once.has_line("orders removed: Expired"), "{}", once.all());
    let again =
        ScriptedRun::with_redis(settings).setting("command-retries = 1").client("c1", hold).fault(late).run();
    assert!(!again.has_line("orders removed: Expired"), "{}", again.all());
    again.assert_all_hold();
    assert!(once.violations(property_name::EXCLUSIVE_GRANT).is_empty());
}
