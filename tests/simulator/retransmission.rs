//! Tests that streams retransmit as Linux does, and that plans up to format 3 keep their older rules. Every message
//! takes 1 ms.

use super::links::send_commands;
use crate::support::{Run, ScriptedRun};

/// Runs a script with today's rules, and with those of a stored plan of format 3.
fn new_and_old(script: impl Fn() -> ScriptedRun) -> [Run; 2] {
    let mut old = script().plan();
    old.rules = fencepost_model::SimulationRules::of_format(3);
    [script().run(), script().run_plan(&old)]
}

/// The client opens a connection, and sends the request `two` at 1 s, during a partition.
fn asks_during_cut(hold: &str, timeout: &'static str) -> ScriptedRun {
    ScriptedRun::with_echo()
        .set("length = '500s'")
        .fault(&format!("at = '1s'\npartition = {{ who = 'c1', hold = '{hold}' }}"))
        .client("c1", async move |me| {
            me.ask("one", "1s").await;
            me.sleep("996ms").await;
            me.ask_and_log("two", timeout).await;
        })
}

fn arrivals(runs: [Run; 2], line: &str) -> [Vec<String>; 2] {
    runs.map(|run| run.lines(&[line]))
}

#[test]
fn a_request_is_sent_again_on_the_schedule_of_linux() {
    for (hold, new, old) in [
        ("300ms", "1s 401ms", "1s 601ms"),
        ("700ms", "1s 801ms", "2s 401ms"),
        ("1s", "2s 601ms", "2s 401ms"),
        ("220s", "5m 25s 801ms", "6m 50s 401ms"),
    ] {
        let runs = new_and_old(|| asks_during_cut(hold, "450s"));
        let expected = [new, old].map(|time| vec![format!("{time} store: heard two")]);
        assert_eq!(arrivals(runs, "store: heard two"), expected, "{hold}");
    }
}

#[test]
fn a_closed_socket_gives_up_after_its_attempt_at_51_seconds() {
    let run = asks_during_cut("40s", "1s").run();
    assert_eq!(run.lines(&["store: heard two"]), ["52s 201ms store: heard two"]);
    let [new, old] = new_and_old(|| asks_during_cut("60s", "1s"));
    assert!(!new.has_line("store: heard two") && !new.has_line("store: lost c1"));
    assert!(old.has_line("store: heard two") && old.has_line("store: lost c1"));
}

/// The peer is not told of the death until it writes, and gets a reset.
#[test]
fn the_sockets_of_a_killed_process_give_up_too() {
    let run = |death: &str, commands| {
        send_commands(commands)
            .set("length = '120s'")
            .fault("at = '100ms'\npartition = { who = 'a', from = 'b', hold = '60s' }")
            .fault(&format!("at = '200ms'\nkill = {{ who = '{death}' }}"))
            .run()
    };
    assert_eq!(run("a", &[(10, "open"), (150, "one")]).lines(&["b:"]), ["11ms b: linked to a"]);
    assert_eq!(
        run("b", &[(10, "open"), (110_000, "one")]).lines(&["a: unlinked"]),
        ["1m 50s 2ms a: unlinked"]
    );
}

#[test]
fn all_messages_of_a_stream_follow_the_oldest_one() {
    let runs = new_and_old(|| {
        send_commands(&[(10, "open"), (200, "one"), (1_600, "two")])
            .fault("at = '100ms'\npartition = { who = 'a', from = 'b', hold = '3200ms' }")
    });
    let [new, old] = arrivals(runs, "b: hears");
    assert_eq!(new, ["3s 401ms b: hears one", "3s 401ms b: hears two"]);
    assert_eq!(old, ["6s 401ms b: hears one", "6s 401ms b: hears two"]);
}

/// A second partition does not begin the back-off again, because no attempt has got through between the two.
#[test]
fn a_stream_keeps_its_timer_until_an_attempt_gets_through() {
    let run = send_commands(&[(10, "open"), (200, "one"), (2_150, "two"), (5_050, "three")])
        .fault("at = '100ms'\npartition = { who = 'a', from = 'b', hold = '1900ms' }")
        .fault("at = '2100ms'\npartition = { who = 'a', from = 'b', hold = '1s' }")
        .fault("at = '5s'\npartition = { who = 'a', from = 'b', hold = '100ms' }")
        .run();
    assert_eq!(
        run.lines(&["b: hears"]),
        ["3s 401ms b: hears one", "3s 401ms b: hears two", "5s 251ms b: hears three"]
    );
}

/// The client first connects at 1 s, during a partition.
fn connects_during_cut(hold: &str) -> ScriptedRun {
    ScriptedRun::with_echo()
        .set("length = '300s'")
        .fault(&format!("at = '1s'\npartition = {{ who = 'c1', hold = '{hold}' }}"))
        .client_after("1s", "c1", async |me| me.ask_and_log("hello", "250s").await)
}

#[test]
fn a_handshake_has_a_schedule_of_its_own() {
    for (hold, new, old) in [
        ("100ms", "2s 3ms", "1s 203ms"),
        ("3500ms", "5s 3ms", "7s 203ms"),
        ("8s", "12s 3ms", "13s 603ms"),
        ("13s", "20s 3ms", "26s 403ms"),
    ] {
        let runs = new_and_old(|| connects_during_cut(hold));
        let expected = [new, old].map(|time| vec![format!("{time} store: heard hello")]);
        assert_eq!(arrivals(runs, "store: heard hello"), expected, "{hold}");
    }
}

/// The last attempt is at 67 s, so it does not help if the partition ends after that.
#[test]
fn a_connect_fails_after_131_seconds() {
    for hold in ["70s", "140s"] {
        let [new, old] = new_and_old(|| connects_during_cut(hold));
        assert_eq!(new.lines(&["c1:", "store: heard"]), ["2m 12s c1: hello refused"], "{hold}");
        assert!(old.has_line("c1: answered hello"), "{hold}");
        let link = send_commands(&[(1_000, "open")])
            .set("length = '300s'")
            .fault(&format!("at = '100ms'\npartition = {{ who = 'a', from = 'b', hold = '{hold}' }}"))
            .run();
        assert_eq!(link.lines(&["a:", "b:"]), ["2m 12s a: unlinked"], "{hold}");
    }
}

const CUTS_ACKNOWLEDGEMENTS: &str =
    "at = '100ms'\npartition = { who = 'b', from = 'a', direction = 'from', hold = '2s' }";

/// Measured on Linux: of writes that are 100 ms apart, three arrive while only the acknowledgements are cut.
#[test]
fn a_stream_stops_while_its_acknowledgements_are_cut() {
    let runs = new_and_old(|| {
        send_commands(&[(10, "open"), (200, "1"), (300, "2"), (400, "3"), (500, "4"), (2_500, "5")])
            .fault(CUTS_ACKNOWLEDGEMENTS)
    });
    let [new, old] = arrivals(runs, "b: hears");
    assert_eq!(new[..3], ["201ms b: hears 1", "301ms b: hears 2", "401ms b: hears 3"]);
    assert_eq!(new[3..], ["3s 401ms b: hears 4", "3s 401ms b: hears 5"]);
    assert_eq!(old[3..], ["501ms b: hears 4", "2s 501ms b: hears 5"]);
}

#[test]
fn a_stream_that_held_nothing_back_starts_afresh_after_a_one_way_partition() {
    let run = send_commands(&[(10, "open"), (200, "one"), (2_550, "two")])
        .fault(CUTS_ACKNOWLEDGEMENTS)
        .fault("at = '2500ms'\npartition = { who = 'a', from = 'b', hold = '100ms' }")
        .run();
    assert_eq!(run.lines(&["b: hears"]), ["201ms b: hears one", "2s 751ms b: hears two"]);
}
