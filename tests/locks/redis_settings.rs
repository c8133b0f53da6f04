//! Tests the Redis lock with settings of client libraries: retries, and notifications of releases.
//! Messages take 1 ms.

use crate::support::{ScriptedClient, ScriptedRun, wait_and_release};
use fencepost_model::{Instant, Span, property_name};

/// Builds a run in which one client gets the lock at 4 ms and keeps it for `hold`, and a second client asks
/// for it at 20 ms.
fn one_after_the_other(settings: &str, hold: &'static str) -> ScriptedRun {
    ScriptedRun::with_redis(settings)
        .set("workload.patience = '9s'")
        .client("c1", async move |me| me.must_hold(hold).await)
        .client_after("20ms", "c2", wait_and_release)
}

/// A release wakes a waiting client, because the script that deletes the key also publishes a message.
#[test]
fn a_release_wakes_a_waiter() {
    let run = one_after_the_other("ttl = '8s', wait-by = 'notify'", "500ms").run();
    let gone = run.first_time_of("orders removed: Deleted");
    assert_eq!(run.time_of("c2: has it"), gone + Span::from_millis(3));
    assert_eq!(run.message_times("subscribe").len(), 1, "the first subscription is notified");
    run.assert_all_hold();
}

/// A client that subscribes just after the release still gets the lock promptly, because it retries after
/// subscribing.
#[test]
fn a_release_before_the_subscription_is_not_missed() {
    let run = one_after_the_other("ttl = '8s', wait-by = 'notify'", "20ms").run();
    let gone = run.first_time_of("orders removed: Deleted");
    assert!(run.message_times("subscribe")[0].1 >= gone);
    assert!(run.time_of("c2: has it") <= gone + Span::from_millis(10));
    run.assert_all_hold();
}

/// If the release notification is lost, a waiting client retries when the key would have expired.
#[test]
fn a_message_that_is_lost_costs_the_rest_of_the_lease() {
    let run = one_after_the_other("ttl = '2s', wait-by = 'notify'", "500ms")
        .fault("message = { kind = 'listen-reply', delay = '8s' }")
        .run();
    let (set, has) = (run.first_time_of("orders created"), run.time_of("c2: has it"));
    assert!(has >= set + Span::from_secs(2));
    assert!(has <= set + Span::from_secs(2) + Span::from_millis(20));
    run.assert_all_hold();
}

/// After a server restart, a waiting client notices the closed connection and subscribes again.
#[test]
fn a_subscription_ends_with_the_server() {
    let run = one_after_the_other("ttl = '8s', wait-by = 'notify', persistence = 'aof-always'", "1s")
        .fault("at = '100ms'\nrestart = { who = 'store' }")
        .run();
    assert!(run.message_times("subscribe").len() >= 2);
    let gone = run.first_time_of("orders removed: Deleted");
    assert!(run.time_of("c2: has it") <= gone + Span::from_millis(10));
    run.assert_all_hold();
}

/// An unanswered release is retried. The retry finds no key, so the outcome is unknown, and no clean-up
/// follows.
#[test]
fn a_release_without_an_answer_is_sent_again() {
    let run = ScriptedRun::with_redis("ttl = '8s', command-retries = 2, command-retry-interval = '50ms'")
        .client("c1", async |me| {
            let guard = me.must_acquire().await;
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
    assert!(once.has_line("orders removed: Expired"));
    let again = ScriptedRun::with_redis(&format!("{settings}, command-retries = 1"));
    let again = again.client("c1", hold).fault(late).run();
    assert!(!again.has_line("orders removed: Expired"));
    again.assert_all_hold();
    assert!(once.violations(property_name::EXCLUSIVE_GRANT).is_empty());
}
