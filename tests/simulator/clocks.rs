//! Tests clocks and timers that drift, are set, or stand still. Times are exact to the nanosecond.

use crate::support::{Run, ScriptedRun};
use fencepost_lock::Env;
use fencepost_model::{Event, EventKind, Instant, Span, WorldEvent};
use fencepost_sim::EPOCH;
use std::collections::BTreeSet;

/// One client that sleeps once, and then reports how far its clocks have advanced.
fn sleeper(span: &'static str) -> ScriptedRun {
    ScriptedRun::with_echo().client("c1", async move |me| {
        let (mono, wall) = (me.env().mono(), me.env().wall());
        me.sleep(span).await;
        me.log("awake");
        me.log(format!("mono +{}", me.env().mono().since(mono)));
        let wall = me.env().wall().0 - wall.0;
        me.log(format!("wall {}{}", if wall < 0 { "-" } else { "+" }, Span(wall.unsigned_abs())));
    })
}

fn wake_up_time(run: &Run) -> Instant {
    run.time_of("c1: awake")
}

/// On a clock that runs fast by 1000 ppm, a second takes 0.999 000 999 s, rounded up.
#[test]
fn a_sleep_takes_local_time() {
    let run = ScriptedRun::with_echo()
        .fault("at = '0s'\ndrift = { who = 'c1', ppm = '+1000ppm' }")
        .client("c1", async |me| {
            // Sleep briefly before the measured sleep, because a fault at time 0 takes effect only after the
            // script has started.
            me.sleep("1001us").await;
            me.log("lies down");
            me.sleep("1s").await;
            me.log("awake");
        })
        .run();
    assert_eq!(run.time_of("c1: lies down"), Instant(1_000_000));
    assert_eq!(wake_up_time(&run), Instant(1_000_000 + 999_000_999 + 1));
}

/// If a clock starts to drift while a timer is pending, the timer's remaining time passes at the new rate.
#[test]
fn a_change_of_rate_reschedules_a_pending_timer() {
    let fast = sleeper("2s").fault("at = '1s'\ndrift = { who = 'c1', ppm = '500000ppm' }").run();
    assert_eq!(wake_up_time(&fast), Instant(1_666_666_667), "the second half at 1.5 times the speed");
    let slow = sleeper("2s").fault("at = '1s'\ndrift = { who = 'c1', ppm = '-500000ppm' }").run();
    assert_eq!(wake_up_time(&slow), Instant(3_000_000_000), "the second half at half the speed");
}

#[test]
fn a_drift_ends_after_its_duration() {
    let run =
        sleeper("2s").fault("at = '500ms'\ndrift = { who = 'c1', ppm = '-500000ppm', hold = '1s' }").run();
    assert_eq!(wake_up_time(&run), Instant(2_500_000_000));
    assert!(run.has_line("c1: mono +2s"));
}

#[test]
fn an_opposed_drift_moves_all_other_clocks_the_other_way_until_it_ends() {
    let wakes = |opposed: bool| {
        let drift =
            format!("drift = {{ who = 'servers', ppm = '-500000ppm', hold = '1s', opposed = {opposed} }}");
        wake_up_time(&sleeper("3s").fault(&format!("at = '500ms'\n{drift}")).run())
    };
    assert_eq!([false, true].map(wakes), [Instant(3_000_000_000), Instant(2_500_000_000)]);
}

/// While two clock drifts overlap, the newer one applies, and the older one resumes afterwards. In four
/// successive seconds, the clock here advances by 1 s, 1.5 s, 0.5 s and 1.5 s.
#[test]
fn a_drift_outlives_one_that_began_later() {
    let run = sleeper("4500ms")
        .fault("at = '1s'\ndrift = { who = 'c1', ppm = '500000ppm', hold = '8s' }")
        .fault("at = '2s'\ndrift = { who = 'c1', ppm = '-500000ppm', hold = '1s' }")
        .run();
    assert_eq!(wake_up_time(&run), Instant(4_000_000_000));
}

/// When a clock drift ends, the most recently started remaining drift applies, whatever the order in the
/// scenario file. In five successive seconds, the clock here advances by 1 s, 0.5 s, 1.5 s, 1.1 s and 1.5 s.
#[test]
fn after_a_drift_the_newest_other_one_counts() {
    let run = sleeper("5600ms")
        .fault("at = '2s'\ndrift = { who = 'c1', ppm = '500000ppm', hold = '7s' }")
        .fault("at = '1s'\ndrift = { who = 'c1', ppm = '-500000ppm', hold = '8s' }")
        .fault("at = '3s'\ndrift = { who = 'c1', ppm = '100000ppm', hold = '1s' }")
        .run();
    assert_eq!(wake_up_time(&run), Instant(5_000_000_000));
}

/// A wall-clock step does not affect timers, which use the monotonic clock.
#[test]
fn a_step_of_the_wall_clock_moves_no_timer() {
    for (by, wall) in [("+1h", "c1: wall +1h 1s"), ("-1h", "c1: wall -59m 59s")] {
        let run = sleeper("1s").fault(&format!("at = '500ms'\njump = {{ who = 'c1', by = '{by}' }}")).run();
        assert_eq!(wake_up_time(&run), Instant(1_000_000_000));
        assert!(run.has_line(wall));
        assert!(run.has_line("c1: mono +1s"));
    }
}

#[test]
fn a_skew_is_there_before_the_run_begins() {
    let wall_of = |by: &str| {
        let run = ScriptedRun::with_echo()
            .fault(&format!("skew = {{ who = 'c1', by = '{by}' }}"))
            .client("c1", async |me| {
                me.log(me.env().wall().0 - EPOCH);
                me.sleep("2s").await;
                me.log(me.env().wall().0 - EPOCH);
            })
            .run();
        let steps = |event: &Event| matches!(event.kind, EventKind::World(WorldEvent::Stepped { .. }));
        assert!(!run.result.history.iter().any(steps), "nobody sets a clock");
        run.lines(&["c1: "])
    };
    assert_eq!(wall_of("+5s"), ["0s c1: 5000000000", "2s c1: 7000000000"]);
    assert_eq!(wall_of("-5s"), ["0s c1: -5000000000", "2s c1: -3000000000"]);
}

/// While a machine is suspended, its monotonic clock stops but its wall clock keeps running. So a lease can
/// expire unnoticed.
#[test]
fn a_suspended_machine_sleeps_the_rest_after_it_wakes() {
    let run = sleeper("2s").fault("at = '500ms'\nsuspend = { who = 'c1', hold = '3s' }").run();
    assert_eq!(
        run.lines(&["c1 sleeps", "c1 wakes", "c1:"]),
        ["500ms c1 sleeps", "3s 500ms c1 wakes", "5s c1: awake", "5s c1: mono +2s", "5s c1: wall +5s"]
    );
}

/// Clocks keep running while a process is paused, so an overdue timer fires when it resumes.
#[test]
fn clocks_keep_running_during_a_pause() {
    let run = sleeper("2s").fault("at = '500ms'\npause = { who = 'c1', hold = '3s' }").run();
    assert_eq!(
        run.lines(&["c1 stops", "c1 goes on", "c1:"]),
        [
            "500ms c1 stops",
            "3s 500ms c1 goes on",
            "3s 500ms c1: awake",
            "3s 500ms c1: mono +3s 500ms",
            "3s 500ms c1: wall +3s 500ms",
        ]
    );
}

#[test]
fn a_timer_is_unaffected_by_an_earlier_pause_and_by_faults_elsewhere() {
    for fault in [
        "at = '500ms'\npause = { who = 'c1', hold = '1s' }",
        "at = '500ms'\npause = { who = 'store', hold = '3s' }",
        "at = '1s'\ndrift = { who = 'store', ppm = '500000ppm' }",
    ] {
        assert_eq!(wake_up_time(&sleeper("2s").fault(fault).run()), Instant(2_000_000_000), "{fault}");
    }
}

#[test]
fn messages_wait_for_a_paused_server() {
    let run = ScriptedRun::with_echo()
        .fault("at = '100ms'\npause = { who = 'store', hold = '1s' }")
        .client("c1", async |me| {
            me.ask_and_log("one", "5s").await;
            me.sleep("196ms").await;
            me.ask_and_log("two", "5s").await;
        })
        .run();
    assert_eq!(run.lines(&["c1:"]), ["4ms c1: answered one", "1s 101ms c1: answered two"]);
}

/// If a reply and its time-out are both pending when a client resumes, either may be handled first, as in
/// real runtimes.
#[test]
fn an_answer_and_its_time_out_wake_up_in_either_order() {
    let mut ends = BTreeSet::new();
    for seed in 0..20 {
        let run = ScriptedRun::with_echo()
            .seed(seed)
            .fault("at = '10ms'\npause = { who = 'c1', hold = '1s' }")
            .client("c1", async |me| me.ask_and_log("late 50ms", "100ms").await)
            .run();
        ends.extend(run.lines(&["c1:"]));
    }
    assert_eq!(Vec::from_iter(ends), ["1s 10ms c1: answered late 50ms", "1s 10ms c1: late 50ms unknown"]);
}

/// When a paused server resumes, it may handle an overdue timer and a pending message in either order.
#[test]
fn a_servers_timer_and_a_message_wake_up_in_either_order() {
    let mut orders = BTreeSet::new();
    for seed in 0..20 {
        let run = ScriptedRun::with_echo()
            .seed(seed)
            .fault("at = '10ms'\npause = { who = 'store', hold = '1s' }")
            .client("c1", async |me| me.ask_and_log("late 50ms", "5s").await)
            .client("c2", async |me| {
                me.ask_and_log("one", "5s").await;
                me.sleep("50ms").await;
                me.ask_and_log("two", "5s").await;
            })
            .run();
        orders.insert(run.lines(&["store: answers", "store: heard two"]));
    }
    let (timer, message) = ("1s 10ms store: answers late 50ms", "1s 10ms store: heard two");
    assert_eq!(Vec::from_iter(orders), [[timer, message], [message, timer]]);
}

/// If the run's final fault-free period cuts a pause short, the clock shows the pause's actual end, not the
/// planned one.
#[test]
fn a_clock_shows_the_actual_end_of_a_shortened_pause() {
    let run = ScriptedRun::with_echo()
        .set("length = '1s'")
        .fault(
            "at-point = { kind = 'clock-read', who = 'c1', nth = 3 }\npause = { who = 'c1', hold = '30s' }",
        )
        .client("c1", async |me| {
            me.sleep("900ms").await;
            let read = me.env().mono();
            me.sleep("1ms").await;
            me.log(format!("later by {}", me.env().mono().since(read)));
        })
        .run();
    assert_eq!(run.lines(&["c1: later"])[..], ["1s 1ms c1: later by 1ms"]);
}
