//! Tests the connection between a client and a server, as the client sees it. Each message takes 1
//! ms, and a new connection 2 ms.

use crate::support::ScriptedRun;
use fencepost_lock::{join_all, race};
use fencepost_model::{EventKind, Instant, Span, WorldEvent};

const CLIENT_AND_STORE: &[&str] = &["c1:", "store:"];

/// The basic case: requests are answered, and the second one reuses the open connection.
#[test]
fn a_request_is_answered() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            me.ask_and_log("hello", "1s").await;
            me.ask_and_log("again", "1s").await;
        })
        .run();
    assert_eq!(
        run.lines(CLIENT_AND_STORE),
        [
            "3ms store: heard hello",
            "4ms c1: answered hello",
            "5ms store: heard again",
            "6ms c1: answered again"
        ]
    );
}

/// Concurrent requests use separate connections, so a slow reply does not delay the others.
#[test]
fn concurrent_requests_use_separate_connections() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            join_all([me.ask("late 100ms", "1s"), me.ask("at once", "1s")]).await;
            me.log("both answered");
        })
        .run();
    assert_eq!(run.time_of("store: heard at once"), run.time_of("store: heard late 100ms"));
    assert_eq!(run.lines(&["c1:"]), ["104ms c1: both answered"]);
}

/// Killing a server closes its connections, so the client does not wait for its time-out.
#[test]
fn a_server_that_is_killed_closes_its_connections() {
    let run = ScriptedRun::with_echo()
        .fault("at = '100ms'\nkill = { who = 'store' }")
        .client("c1", async |me| me.ask_and_log("quiet", "8s").await)
        .run();
    assert_eq!(run.lines(CLIENT_AND_STORE)[..2], ["3ms store: heard quiet", "101ms c1: quiet unknown"]);
}

/// A dead server refuses connections, so the client knows that its request was not sent.
#[test]
fn a_server_that_is_dead_refuses() {
    let run = ScriptedRun::with_echo()
        .fault("at = '1ms'\nkill = { who = 'store' }")
        .client_after("100ms", "c1", async |me| me.ask_and_log("hello", "8s").await)
        .run();
    assert_eq!(run.lines(&["c1:", "store: heard"]), ["102ms c1: hello refused"]);
}

/// If a paused server is killed after its kernel has accepted a connection, the client notices without
/// waiting for its time-out.
#[test]
fn killing_a_paused_server_refuses_waiting_clients() {
    let run = ScriptedRun::with_echo()
        .fault("at = '50ms'\npause = { who = 'store', hold = '8s' }")
        .fault("at = '200ms'\nkill = { who = 'store' }")
        .client_after("100ms", "c1", async |me| me.ask_and_log("hello", "5s").await)
        .run();
    assert_eq!(run.lines(&["c1:", "store: heard"]), ["201ms c1: hello refused"]);
}

/// Builds a run whose client opens a connection with a first request, and sends a second at 99.5 ms.
/// `patience` is the time-out of the second request.
fn asks_at_99_5_ms(patience: &'static str) -> ScriptedRun {
    ScriptedRun::with_echo().client("c1", async move |me| {
        me.ask_and_log("one", "1s").await;
        me.sleep("95ms 500us").await;
        me.ask_and_log("two", patience).await;
    })
}

/// A request sent into a partition is retransmitted at doubling intervals, and arrives long after the client
/// has given up. This is how late writes happen.
#[test]
fn a_request_arrives_after_the_partition_has_healed() {
    let run = asks_at_99_5_ms("500ms").fault("at = '100ms'\npartition = { who = 'c1', hold = '1s' }").run();
    assert_eq!(
        run.lines(CLIENT_AND_STORE)[2..],
        // The request is sent at 99.5 ms, and retransmitted 200, 400, 800 and 1600 ms later.
        ["599ms 500us c1: two unknown", "1s 700ms 500us store: heard two", "1s 700ms 500us store: lost c1",]
    );
}

/// A server learns which of a client's connections was closed, so it can keep the state of the others.
#[test]
fn a_server_learns_which_connection_is_gone() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            join_all([me.ask("keep short", "50ms"), me.ask("keep long", "500ms")]).await;
        })
        .run();
    let lost = run.lines(&["store: lost keep"]);
    assert_eq!(lost, ["51ms store: lost keep short", "501ms store: lost keep long"]);
}

/// A partition delays only messages on the links and in the directions that it cuts. The directions `to` and
/// `from` refer to the partitioned process. Here a blocked message arrives with its retransmission after
/// 1600 ms.
#[test]
fn a_partition_delays_only_the_messages_that_it_blocks() {
    let request_blocked = ["1s 700ms 500us store: heard two", "1s 701ms 500us c1: answered two"];
    let reply_blocked = ["100ms 500us store: heard two", "1s 701ms 500us c1: answered two"];
    let unaffected = ["100ms 500us store: heard two", "101ms 500us c1: answered two"];
    for (partition, expected) in [
        ("who = 'c1'", request_blocked),
        ("who = 'c1', from = 'store'", request_blocked),
        ("who = 'c1', from = 'resource'", unaffected),
        ("who = 'store', direction = 'to'", request_blocked),
        ("who = 'c1', direction = 'from'", request_blocked),
        ("who = 'store', direction = 'from'", reply_blocked),
        ("who = 'c1', direction = 'to'", reply_blocked),
    ] {
        let fault = format!("at = '100ms'\npartition = {{ {partition}, hold = '1s' }}");
        let run = asks_at_99_5_ms("5s").fault(&fault).run();
        assert_eq!(run.lines(CLIENT_AND_STORE)[2..], expected, "{partition}");
    }
}

/// A partition from the `holder` does not begin until somebody holds the lock.
#[test]
fn a_partition_from_the_holder_waits_for_a_holder() {
    let run = ScriptedRun::with_echo()
        .fault("at = '100ms'\npartition = { who = 'store', from = 'holder', hold = '1s' }")
        .client_after("500ms", "c1", async |me| {
            let guard = me.must_acquire().await;
            me.ask_and_log("hello", "400ms").await;
            me.release(guard).await;
        })
        .client_after("600ms", "c2", async |me| me.ask_and_log("hello", "400ms").await)
        .run();
    assert_eq!(run.lines(&["fault 1 at"]), ["500ms fault 1 at store"]);
    assert!(run.has_line("c1: hello refused"));
    assert!(run.has_line("c2: answered hello"));
}

#[test]
fn a_partition_that_outlasts_all_retransmissions_breaks_the_connection() {
    let run = asks_at_99_5_ms("8s")
        .set("network.give-up = '2s'")
        .fault("at = '100ms'\npartition = { who = 'c1', hold = '5s' }")
        .run();
    assert_eq!(run.lines(CLIENT_AND_STORE)[2..], ["2s 99ms 500us c1: two unknown"]);
}

/// If a server restarted unnoticed during a long partition, the client's next request fails promptly with a
/// reset.
#[test]
fn a_reset_arrives_after_a_message_that_was_given_up() {
    let run = ScriptedRun::with_echo()
        .set("network.give-up = '2s'")
        .fault("at = '100ms'\npartition = { who = 'c1', hold = '5s' }")
        .fault("at = '200ms'\nrestart = { who = 'store' }")
        .client("c1", async |me| {
            me.ask_and_log("one", "1s").await;
            me.sleep("5996ms").await;
            me.ask_and_log("two", "3s").await;
        })
        .run();
    assert_eq!(run.lines(&["c1:"]), ["4ms c1: answered one", "6s 2ms c1: two unknown"]);
}

#[test]
fn a_caller_that_never_got_through_is_refused() {
    let run = ScriptedRun::with_echo()
        .fault("at = '0s'\npartition = { who = 'c1', hold = '5s' }")
        .client_after("10ms", "c1", async |me| me.ask_and_log("hello", "300ms").await)
        .run();
    assert_eq!(run.lines(&["c1:"]), ["310ms c1: hello refused"]);
    assert!(!run.has_line("store: heard hello"));
}

/// The late reply to a cancelled request is not mistaken for the reply to the next one.
#[test]
fn the_answer_to_a_dropped_request_reaches_nobody() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            let asked = me.ask("late 50ms", "1s");
            race(asked, me.sleep("20ms")).await;
            me.ask_and_log("late 40ms", "1s").await;
        })
        .run();
    assert_eq!(
        run.lines(CLIENT_AND_STORE),
        [
            "3ms store: heard late 50ms",
            "21ms store: lost c1",
            "23ms store: heard late 40ms",
            "53ms store: answers late 50ms",
            "63ms store: answers late 40ms",
            "64ms c1: answered late 40ms",
        ]
    );
}

/// A restarted server resets old connections, so a request on one has an unknown outcome.
#[test]
fn a_restarted_server_resets_old_connections() {
    let run = ScriptedRun::with_echo()
        .fault("at = '100ms'\nrestart = { who = 'store' }")
        .client("c1", async |me| {
            me.ask_and_log("one", "1s").await;
            me.sleep("96ms 500us").await;
            me.ask_and_log("two", "1s").await;
            me.ask_and_log("three", "1s").await;
        })
        .run();
    assert_eq!(
        run.lines(CLIENT_AND_STORE)[2..],
        [
            "100ms store: up again",
            "101ms c1: two unknown",
            "104ms store: heard three",
            "105ms c1: answered three",
        ]
    );
}

/// A restarted server is not notified when connections from before the restart close. It could mistake them
/// for new sessions.
#[test]
fn a_restarted_server_is_not_notified_about_old_connections() {
    let run = ScriptedRun::with_echo()
        .fault("at = '500ms 500us'\nrestart = { who = 'store' }")
        .client("c1", async |me| me.ask_and_log("quiet", "500ms").await)
        .run();
    assert_eq!(
        run.lines(CLIENT_AND_STORE),
        ["3ms store: heard quiet", "500ms c1: quiet unknown", "500ms 500us store: up again"]
    );
}

/// A lost message breaks its connection. The client cannot know whether the request arrived.
#[test]
fn a_lost_message_makes_the_outcome_unknown() {
    let lose = |kind: &str| {
        let run = ScriptedRun::with_echo()
            .fault(&format!("message = {{ kind = '{kind}', lose = true }}"))
            .client("c1", async |me| me.ask_and_log("hello", "1s").await)
            .run();
        run.lines(&["c1:", "store: heard"])
    };
    assert_eq!(lose("status"), ["3ms c1: hello unknown"]);
    assert_eq!(lose("status-reply"), ["3ms store: heard hello", "4ms c1: hello unknown"]);
}

#[test]
fn a_chosen_message_is_late() {
    let run = ScriptedRun::with_echo()
        .fault("message = { kind = 'status', nth = 2, delay = '50ms' }")
        .client("c1", async |me| {
            for word in ["one", "two", "three"] {
                me.ask_and_log(word, "1s").await;
            }
        })
        .run();
    assert_eq!(
        run.lines(&["c1:"]),
        ["4ms c1: answered one", "56ms c1: answered two", "58ms c1: answered three"]
    );
    assert_eq!(run.lines(&["fault 1"]), ["4ms fault 1 at status from c1 to store"]);
}

#[test]
fn a_delay_slows_the_messages_of_its_target() {
    let slow = |direction: &str| {
        let delay = format!(
            "at = '1ms'\ndelay = {{ who = 'store', by = '10ms', direction = '{direction}', hold = '1s' }}"
        );
        let run = ScriptedRun::with_echo()
            .fault(&delay)
            .client_after("100ms", "c1", async |me| {
                me.ask_and_log("slow", "1s").await;
                me.sleep("2s").await;
                me.ask_and_log("quick", "1s").await;
            })
            .run();
        run.lines(&["c1:"])
    };
    assert_eq!(slow("both"), ["144ms c1: answered slow", "2s 146ms c1: answered quick"]);
    assert_eq!(slow("to"), ["124ms c1: answered slow", "2s 126ms c1: answered quick"]);
}

/// A request always arrives before the close of its connection, although they are sent 5 ms apart with
/// latencies of 1 to 50 ms.
#[test]
fn a_connection_keeps_its_order() {
    let mut caught_up = 0;
    for seed in 0..40 {
        let run = ScriptedRun::with_echo()
            .seed(seed)
            .set("network.latency = { min = '1ms', max = '50ms' }")
            .client("c1", async |me| {
                me.ask_and_log("one", "1s").await;
                me.ask_and_log("quiet", "5ms").await;
            })
            .run();
        assert!(run.position_of("store: heard quiet") < run.position_of("store: lost c1"), "seed {seed}");
        caught_up += u32::from(run.time_of("store: heard quiet") == run.time_of("store: lost c1"));
    }
    assert!(caught_up > 0, "no seed made the close faster than the request");
}

/// Messages delayed by a partition arrive in order and exactly once, whether it delays all of them or only
/// the first.
#[test]
fn a_connection_keeps_its_order_after_a_partition() {
    for (after, hold) in [("3ms", "300ms"), ("7ms", "8ms")] {
        for seed in 0..40 {
            let run = ScriptedRun::with_echo()
                .seed(seed)
                .set("network.latency = { min = '1ms', max = '50ms' }")
                .fault(&format!(
                    "on = {{ event = 'acquired', after = '{after}' }}\npartition = {{ who = 'c1', hold = '{hold}' }}"
                ))
                .client("c1", async |me| {
                    me.ask_and_log("one", "1s").await;
                    let guard = me.must_acquire().await;
                    me.ask_and_log("quiet", "5ms").await;
                    me.release(guard).await;
                })
                .run();
            let kept = run.position_of("store: heard quiet") < run.position_of("store: lost c1");
            assert!(kept, "cut for {hold}, seed {seed}");
        }
    }
}

/// The dedicated connection is opened once, and closed when its handle is dropped.
#[test]
fn a_dedicated_connection_is_not_shared() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            let connection = me.dedicated_connection();
            me.ask_on_connection(&connection, "one", "1s").await;
            me.ask_and_log("beside", "1s").await;
            me.ask_on_connection(&connection, "two", "1s").await;
            drop(connection);
            me.sleep("10ms").await;
            me.log("over");
        })
        .run();
    assert_eq!(
        run.lines(CLIENT_AND_STORE),
        [
            "3ms store: heard one",
            "4ms c1: answered one",
            "7ms store: heard beside",
            "8ms c1: answered beside",
            "9ms store: heard two",
            "10ms c1: answered two",
            "11ms store: lost c1",
            "20ms c1: over"
        ]
    );
}

/// After a time-out the dedicated connection is closed, and the next request opens a new one.
#[test]
fn a_time_out_closes_a_dedicated_connection() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            let connection = me.dedicated_connection();
            me.ask_on_connection(&connection, "quiet", "10ms").await;
            me.ask_on_connection(&connection, "again", "1s").await;
        })
        .run();
    let lines = run.lines(CLIENT_AND_STORE);
    assert_eq!(lines[..3], ["3ms store: heard quiet", "10ms c1: quiet unknown", "11ms store: lost c1"]);
    assert_eq!(lines[3..5], ["13ms store: heard again", "14ms c1: answered again"]);
}

#[test]
fn a_message_that_got_through_does_not_time_out_a_later_one() {
    let run = ScriptedRun::with_echo()
        .set("network.give-up = '2s'")
        .fault("at = '50ms'\npartition = { who = 'c1', hold = '100ms' }")
        .fault("at = '1500ms'\npartition = { who = 'c1', hold = '1s' }")
        .client("c1", async |me| {
            for (pause, text) in [("0s", "one"), ("100ms", "two"), ("1500ms", "three")] {
                me.sleep(pause).await;
                me.ask_and_log(text, "8s").await;
            }
        })
        .run();
    assert!(run.time_of("c1: answered three") > run.time_of("c1: answered two") + Span::from_secs(2));
}

#[test]
fn an_idle_connection_does_not_delay_an_early_end() {
    let run = ScriptedRun::with_echo().set("length = '1m'").with_early_tail();
    let run = run.client("c1", async |me| me.ask_and_log("late 100ms", "1s").await).run();
    let end = run.select_events(|it| matches!(it, EventKind::World(WorldEvent::CalmTail)).then_some(()))[0].0;
    assert_eq!(end, Instant::START + Span::from_millis(104));
}
