//! Tests crashes, restarts, overlapping pauses, and the fault-free period at the end of a run.

use crate::support::{ScriptedClient, ScriptedRun};
use fencepost_lock::{Env, TaskHandle};
use fencepost_model::{ClientEvent, EventKind, Instant, Span, TraceEvent, property_name};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// One client that logs each of its starts, and then logs `works` every second.
fn worker() -> ScriptedRun {
    ScriptedRun::with_echo().client("c1", async |me| {
        me.log(format!("life {}", me.life));
        loop {
            me.sleep("1s").await;
            me.log("works");
        }
    })
}

/// Calls a function when it is dropped.
struct OnDrop(Option<Box<dyn FnOnce()>>);

fn on_drop(action: impl FnOnce() + 'static) -> OnDrop {
    OnDrop(Some(Box::new(action)))
}

impl Drop for OnDrop {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(|action| action());
    }
}

/// Returns a guard whose destructor spawns a task that sends `goodbye` to the server.
fn goodbye_on_drop(me: &ScriptedClient) -> OnDrop {
    let (env, goodbye) = (me.env().clone(), me.ask("goodbye", "1s"));
    on_drop(move || {
        env.spawn(async move {
            goodbye.await;
        });
    })
}

/// A restarted client runs its script from the start, and no timer of the old process fires.
#[test]
fn a_restarted_client_starts_from_the_beginning() {
    let run = worker().fault("at = '1s 500ms'\nkill = { who = 'c1', restart-after = '1s' }").run();
    assert_eq!(
        run.lines(&["c1:", "c1 "])[..6],
        [
            "0s c1 starts, life 0",
            "0s c1: life 0",
            "1s c1: works",
            "1s 500ms c1 dies",
            "2s 500ms c1 starts, life 1",
            "2s 500ms c1: life 1",
        ]
    );
    assert_eq!(run.times_of("c1: works")[1], Instant(3_500_000_000));
}

/// A process restart that falls due while the machine is suspended happens when the machine wakes up.
#[test]
fn a_restart_waits_for_a_suspended_machine() {
    let run = worker()
        .fault("at = '1s'\nsuspend = { who = 'c1', hold = '2s' }")
        .fault("at = '1500ms'\nkill = { who = 'c1', restart-after = '200ms' }")
        .run();
    assert_eq!(
        run.lines(&["c1 ", "c1:"])[..8],
        [
            "0s c1 starts, life 0",
            "0s c1: life 0",
            "1s c1 stops",
            "1s c1 sleeps",
            "1s 500ms c1 dies",
            "3s c1 wakes",
            "3s c1 starts, life 1",
            "3s c1: life 1",
        ]
    );
}

/// The owner's belief ends with its process, but the store keeps the key until the lease ends.
#[test]
fn a_restarted_client_waits_for_its_old_lease() {
    let run = ScriptedRun::with_redis("ttl = '3s'")
        .fault("on = { event = 'acquired', after = '100ms' }\nkill = { who = 'c1', restart-after = '100ms' }")
        .client("c1", async |me| me.hold("500ms").await)
        .run();
    assert_eq!(run.lines(&["belief 0"]), ["4ms belief 0 of c1.1", "104ms belief 0 ended: Died"]);
    // The lock was granted at 3 ms for 3 s, so the restarted client cannot get it until after 3.003 s.
    assert!(run.time_of("belief 1 of c1.1") > Instant(3_003_000_000));
    assert!(run.time_of("belief 1 of c1.1") < Instant(3_200_000_000));
    let lives = run.select_events(|kind| match kind {
        EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) => Some(tag.incarnation),
        _ => None,
    });
    assert_eq!([lives[0].1, lives[1].1], [0, 1], "the second belief starts after the restart");
    assert!(run.has_line("c1: Released"));
    run.assert_all_hold();
}

/// A killed client's destructors send nothing, because a real dead process could not clean up its lock.
#[test]
fn destructors_of_a_killed_client_send_nothing() {
    let dropped = Arc::new(AtomicBool::new(false));
    let is_dropped = dropped.clone();
    let run = ScriptedRun::with_echo()
        .fault("at = '1s'\nkill = { who = 'c1' }")
        .client("c1", async move |me| {
            let dropped = dropped.clone();
            me.ask_and_log("one", "1s").await;
            let log = me.logger();
            let _goodbye = goodbye_on_drop(&me);
            let _last_words = on_drop(move || {
                dropped.store(true, Ordering::Relaxed);
                log("dropped");
            });
            me.sleep("1h").await;
        })
        .run();
    assert!(is_dropped.load(Ordering::Relaxed), "the destructor ran");
    assert_eq!(run.lines(&["c1:"])[..], ["4ms c1: answered one"], "the destructor logs nothing");
    assert_eq!(run.lines(&["store:"]), ["3ms store: heard one", "1s 1ms store: lost c1"]);
}

/// Control: a message sent by a destructor does reach the store if the client is alive.
#[test]
fn destructors_of_a_live_client_send_messages() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            drop(goodbye_on_drop(&me));
            me.sleep("100ms").await;
        })
        .run();
    assert_eq!(run.lines(&["store:"]), ["3ms store: heard goodbye"]);
}

#[test]
fn messages_sent_before_a_kill_arrive() {
    let run = ScriptedRun::with_echo()
        .fault("at = '2ms 500us'\nkill = { who = 'c1' }")
        .client("c1", async |me| me.ask_and_log("last", "1s").await)
        .run();
    assert_eq!(run.lines(&["c1:", "store:"]), ["3ms store: heard last", "3ms 500us store: lost c1"]);
}

/// Tasks that are still pending when the run ends are dropped. Their destructors must not send messages or
/// end an owner's belief.
#[test]
fn dropping_tasks_at_the_end_causes_no_events() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            let _guard = me.must_acquire().await;
            let (env, inner_env) = (me.env().clone(), me.env().clone());
            // The destructor starts a task whose own destructor starts another one.
            let nested = on_drop(move || drop(inner_env.spawn(std::future::pending())));
            let _outer = on_drop(move || {
                env.spawn(async move {
                    let _nested = nested;
                    std::future::pending::<()>().await;
                });
            });
            me.ask_and_log("quiet", "1h").await;
        })
        .run();
    assert_eq!(run.lines(&["belief 0"]), ["0s belief 0 of c1.1"], "the belief never ends");
    let is_close =
        |kind: &EventKind| matches!(kind, EventKind::Trace(TraceEvent::Sent { label: "close", .. }));
    assert!(!run.result.history.iter().any(|event| is_close(&event.kind)), "no connection is closed");
}

#[test]
fn a_paused_process_that_is_killed_and_restarted_runs() {
    let run = worker()
        .fault("at = '500ms'\npause = { who = 'c1', hold = '1h' }")
        .fault("at = '1s 500ms'\nkill = { who = 'c1', restart-after = '1s' }")
        .run();
    assert_eq!(run.lines(&["c1:"])[..3], ["0s c1: life 0", "2s 500ms c1: life 1", "3s 500ms c1: works"]);
}

/// If a paused process is restarted and paused again, the scheduled end of the first pause does not end the
/// second.
#[test]
fn a_pause_from_before_a_restart_resumes_nothing() {
    let run = worker()
        .fault("at = '500ms'\npause = { who = 'c1', hold = '3s' }")
        .fault("at = '1s'\nkill = { who = 'c1', restart-after = '100ms' }")
        .fault("at = '1500ms'\npause = { who = 'c1', hold = '4s' }")
        .run();
    assert_eq!(run.times_of("c1: works")[0], Instant(5_500_000_000));
}

#[test]
fn a_paused_server_that_is_restarted_serves() {
    let run = ScriptedRun::with_echo()
        .fault("at = '500ms'\npause = { who = 'store', hold = '1h' }")
        .fault("at = '1s'\nrestart = { who = 'store' }")
        .client_after("2s", "c1", async |me| me.ask_and_log("hello", "1s").await)
        .run();
    assert!(run.has_line("c1: answered hello"));
}

#[test]
fn overlapping_pauses_end_with_the_last() {
    let run = worker()
        .fault("at = '500ms'\npause = { who = 'c1', hold = '2s' }")
        .fault("at = '1s'\npause = { who = 'c1', hold = '500ms' }")
        .run();
    assert_eq!(
        run.lines(&["c1 stops", "c1 goes", "c1: works"])[..3],
        ["500ms c1 stops", "2s 500ms c1 goes on", "2s 500ms c1: works"]
    );
}

/// When a pause and a suspension overlap, the monotonic clock stops only during the suspension.
#[test]
fn a_pause_and_a_suspension_overlap() {
    let works = |pause: &str, suspension: &str| {
        let run = worker()
            .fault(&format!("at = '500ms'\npause = {{ who = 'c1', hold = '{pause}' }}"))
            .fault(&format!("at = '750ms'\nsuspend = {{ who = 'c1', hold = '{suspension}' }}"))
            .run();
        run.times_of("c1: works")[0]
    };
    assert_eq!(works("1s", "2s"), Instant(3_000_000_000), "250 ms were left at the suspension");
    assert_eq!(works("3s", "500ms"), Instant(3_500_000_000), "the timer fell due during the pause");
}

#[test]
fn overlapping_suspensions_end_with_the_last() {
    let run = worker()
        .fault("at = '500ms'\nsuspend = { who = 'c1', hold = '1s' }")
        .fault("at = '1s'\nsuspend = { who = 'c1', hold = '2s' }")
        .run();
    assert_eq!(run.lines(&["c1 wakes"]), ["3s c1 wakes"]);
    assert_eq!(run.times_of("c1: works")[0], Instant(3_500_000_000));
}

#[test]
fn the_calm_tail_ends_all_faults() {
    for what in [
        "pause = { who = 'c1', hold = '1h' }",
        "suspend = { who = 'c1', hold = '1h' }",
        "drift = { who = 'c1', ppm = '-400000ppm' }",
        "partition = { who = 'store', hold = '1h' }",
        "delay = { who = 'store', by = '10s', hold = '1h' }",
    ] {
        let run = ScriptedRun::with_echo().set("length = '5s'").fault(&format!("at = '1s'\n{what}")).run();
        assert_eq!(run.lines(&["fault 1 over"]), ["5s fault 1 over"], "{what}");
        assert!(run.position_of("fault 1 over") < run.position_of("calm tail"), "{what}");
    }
}

/// The run's final fault-free period restarts dead servers but not dead clients. An extra client then checks
/// that the lock can be acquired.
#[test]
fn the_calm_tail_restarts_servers_and_probes_the_lock() {
    let run = ScriptedRun::with_redis("ttl = '2s'")
        .set("length = '5s'")
        .fault("at = '1s'\nkill = { who = 'store' }")
        .fault("at = '1s'\nkill = { who = 'c1' }")
        .run();
    assert_eq!(run.lines(&["redis starts"])[1..], ["5s redis starts, life 1"]);
    assert_eq!(run.lines(&["c1 starts"]), ["0s c1 starts, life 0"]);
    assert_eq!(run.lines(&["belief 0 of"]), ["5s 4ms belief 0 of probe.orders"]);
    run.assert_all_hold();
}

/// Restarts scheduled for the run's final fault-free period are skipped: dead clients stay down, and servers
/// restart only once.
#[test]
fn scheduled_restarts_are_skipped_in_the_calm_tail() {
    let run = ScriptedRun::with_redis("ttl = '2s'")
        .set("length = '5s'")
        .fault("at = '4s'\nkill = { who = 'store', restart-after = '1s 1ms' }")
        .fault("at = '4s'\nkill = { who = 'c1', restart-after = '1s 1ms' }")
        .run();
    assert_eq!(run.lines(&["redis starts"])[1..], ["5s redis starts, life 1"]);
    assert_eq!(run.times_of("c1 starts, life 1"), []);
}

/// A cancelled task is dropped immediately, which closes the connection of its pending request.
#[test]
fn a_cancelled_task_is_dropped_where_it_waits() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            let (asked, log) = (me.ask("quiet", "1h"), me.logger());
            let task = me.env().spawn(async move {
                let _last_words = on_drop(move || log("dropped"));
                asked.await;
            });
            me.sleep("100ms").await;
            task.cancel();
            me.sleep("100ms").await;
            me.log("goes on");
            // Cancelling the task a second time must do nothing, even if another task has reused its slot in
            // the executor.
            task.cancel();
            me.ask_and_log("hello", "1s").await;
        })
        .run();
    assert_eq!(
        run.lines(&["c1:", "store: lost"]),
        ["100ms c1: dropped", "101ms store: lost c1", "200ms c1: goes on", "204ms c1: answered hello",]
    );
}

/// A server that panics dies: clients see a closed connection, and the run continues.
#[test]
fn a_server_that_panics_is_dead() {
    let run = ScriptedRun::with_echo()
        .client("c1", async |me| {
            me.ask_and_log("panic", "1s").await;
            me.ask_and_log("hello", "1s").await;
        })
        .run();
    assert_eq!(
        run.lines(&["store dies", "c1:"]),
        ["3ms store dies", "4ms c1: panic unknown", "6ms c1: hello refused"]
    );
    assert!(run.verdict(property_name::WELL_BEHAVED).is_violated());
}

/// Ten thousand clients that read the clock at the same instant are not mistaken for one client in a busy
/// loop.
#[test]
fn many_clients_are_not_mistaken_for_a_busy_loop() {
    let run = ScriptedRun::with_echo()
        .clients(10_000)
        .set("length = '1s'")
        .unrecorded()
        .each_client(async |me| {
            for _ in 0..12 {
                assert!(me.env().mono().0 > Span::ZERO.0);
            }
        })
        .run();
    assert!(!run.verdict(property_name::WELL_BEHAVED).is_violated(), "{:?}", run.misbehaviour());
}

/// Two of three disks are stuck from 2 s to 5 s, and their servers are killed and start again in that time.
#[test]
fn a_kill_does_not_finish_a_sync_on_a_stuck_disk() {
    let grants_meanwhile = |lock: &str, defects: &str| {
        let project = crate::support::TempProject::new();
        let stuck = if lock == "raft" { "'followers'" } else { "['node-1', 'node-2']" };
        project.write(
            "s.toml",
            format!(
                "title = 't'\nlength = '6s'\nlock = '{lock}'\nvariant.it.defects = [{defects}]\nclients.count = 2\n\
                 workload = {{ hold = '10ms', think = '0ms' }}\n\
                 fault = [{{ at = '2s', stall = {{ who = {stuck}, hold = '3s' }} }}, \
                 {{ at = '2100ms', kill = {{ who = {stuck}, restart-after = '10ms' }} }}]"
            ),
        );
        let lines = (0..8).map(|seed| project.run(&format!("replay s.toml@{seed} --export jsonl")).stdout);
        let lines = String::from_iter(lines);
        let events = lines.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
        let grants =
            Vec::from_iter(events.filter(|it| it["op"] == "granted").map(|it| it["t"].as_f64().unwrap()));
        assert!(!grants.is_empty());
        grants.iter().any(|at| (2.1e9..5e9).contains(at))
    };
    assert!(!grants_meanwhile("raft", "") && !grants_meanwhile("quorum", ""));
    assert!(grants_meanwhile("raft", "'no-sync-at-start'"));
}
