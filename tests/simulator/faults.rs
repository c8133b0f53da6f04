//! Tests when faults fire, and which processes they hit.

use crate::support::{ScriptedClient, ScriptedRun, record_plan, sampled_plans, seeds};
use fencepost_model::{EventKind, Fault, Instant, LockId, Mode, Span, Split, Target, TraceEvent, WorldEvent};
use fencepost_sim::FaultOutcome;

/// A fault that is easy to see and harmless: it sets a wall clock that nobody reads.
fn harmless_fault(place: &str) -> String {
    format!("{place}\njump = {{ who = 'c1', by = '1s' }}")
}

/// One client that holds the lock twice for a second, and writes in the middle.
fn one_holder(ttl: &str) -> ScriptedRun {
    ScriptedRun::with_redis(&format!("ttl = '{ttl}'")).clients(2).client("c1", async |me| {
        for _ in 0..2 {
            let guard = me.must_acquire().await;
            let version = guard.read().await.expect("the deadline has not passed");
            me.sleep("500ms").await;
            me.log("writes");
            let _ = guard.write(version).await;
            me.sleep("500ms").await;
            me.release(guard).await;
        }
    })
}

/// The `expired` trigger fires once per lease, and not again when the store removes the key.
#[test]
fn a_lease_expires_once() {
    let expires = |nth: u32| {
        let run = ScriptedRun::with_redis("ttl = '500ms'")
            .fault(&harmless_fault(&format!("on = {{ event = 'expired', nth = {nth} }}")))
            .client("c1", async |me| me.must_hold("5s").await)
            .run();
        assert!(run.has_line("grant 0 ran out") && run.has_line("grant 0 gone: Expired"));
        run.fired_at(0).is_some()
    };
    assert!(expires(1));
    assert!(!expires(2));
}

#[test]
fn a_fault_follows_its_trigger() {
    for (event, line) in [
        ("granted", "grant 0 to c1.1"),
        ("acquired", "c1.1 acquire: granted"),
        ("released", "c1.1 calls release"),
        ("expired", "grant 0 ran out"),
    ] {
        let ttl = if event == "expired" { "800ms" } else { "5s" };
        let place = format!("on = {{ event = '{event}', after = '7ms' }}");
        let run = one_holder(ttl).fault(&harmless_fault(&place)).run();
        assert_eq!(run.fired_at(0), Some(run.first_time_of(line) + Span::from_millis(7)), "{event}");
    }
    for (event, kind) in [("acquire-sent", "acquire"), ("write-sent", "write")] {
        let place = format!("on = {{ event = '{event}', after = '7ms' }}");
        let run = one_holder("5s").fault(&harmless_fault(&place)).run();
        let (sent, _) = run.message_times(kind)[0];
        assert_eq!(run.fired_at(0), Some(sent + Span::from_millis(7)), "{event}");
    }
}

/// A pause triggered by a grant begins at that instant, before the owner can use the lock.
#[test]
fn a_fault_fires_at_the_instant_of_its_trigger() {
    let run =
        one_holder("5s").fault("on = { event = 'acquired' }\npause = { who = 'c1', hold = '500ms' }").run();
    assert_eq!(run.times_of("c1.1 acquire: granted")[0], run.time_of("c1 stops"));
    assert!(run.position_of("c1 stops") > run.position_of("belief 0 of c1.1"));
    assert_eq!(run.times_of("c1: has it")[0], run.time_of("c1 goes on"));
}

/// A pause that an event such as `acquired` triggers always falls between the same two requests of the
/// client. This holds in the first tenure, which has to open connections, and in the second.
#[test]
fn a_fault_fires_at_the_same_point_of_every_tenure() {
    for (event, before, after) in [
        ("acquire-sent", "acquire", "read"),
        ("acquired", "acquire", "read"),
        ("write-sent", "write", "release"),
        ("released", "write", "release"),
    ] {
        for nth in 1..=2 {
            let place = format!("on = {{ event = '{event}', nth = {nth} }}");
            let run =
                one_holder("9s").fault(&format!("{place}\npause = {{ who = 'c1', hold = '100ms' }}")).run();
            let (mut sent, mut stops) = (Vec::new(), None);
            for event in &run.result.history {
                match &event.kind {
                    EventKind::World(WorldEvent::Paused { .. }) => stops = Some(sent.len()),
                    EventKind::Trace(TraceEvent::Sent { source, label, .. })
                        if run.result.roster.process(*source) == "c1" && *label != "open" =>
                    {
                        sent.push(*label);
                    }
                    _ => {}
                }
            }
            let stops = stops.unwrap_or_else(|| panic!("no pause on {event} {nth}"));
            assert_eq!([sent[stops - 1], sent[stops]], [before, after], "{event} {nth}");
        }
    }
}

#[test]
fn a_fault_waits_for_the_occurrence_that_it_names() {
    let run = one_holder("5s").fault(&harmless_fault("on = { event = 'acquired', nth = 2 }")).run();
    assert_eq!(run.fired_at(0), Some(run.times_of("c1: has it")[1]));
    let run = one_holder("5s").fault(&harmless_fault("on = { event = 'acquired', nth = 9 }")).run();
    assert_eq!(
        run.result.fault_outcomes,
        [FaultOutcome::NotFired],
        "the lock is acquired fewer than nine times"
    );
}

/// Two clients that hold the lock one after the other, each for longer than its lease.
fn two_holders() -> ScriptedRun {
    let holder = async |me: ScriptedClient| me.try_to_hold("1500ms").await;
    ScriptedRun::with_redis("ttl = '1s'").client_after("0ms", "c1", holder).client_after("2s", "c2", holder)
}

/// A fault's trigger can be restricted to one owner's events, including the expiry of its lease.
#[test]
fn a_trigger_can_name_an_owner() {
    for event in ["acquire-sent", "granted", "acquired", "released", "expired"] {
        let fired = |owner: &str| {
            let place = format!("on = {{ event = '{event}', owner = '{owner}' }}");
            let run = two_holders().fault(&harmless_fault(&place)).run();
            run.fired_at(0).unwrap_or_else(|| panic!("{event} of {owner} did not fire"))
        };
        assert!(fired("c1.1") < Instant(2_000_000_000), "{event}");
        assert!(fired("c2.1") >= Instant(2_000_000_000), "{event}");
    }
}

#[test]
fn a_fault_at_the_holder_waits_for_one() {
    let run = two_holders().fault("at = '1s 800ms'\npause = { who = 'holder', hold = '10ms' }").run();
    let granted = run.time_of("c2.1 acquire: granted");
    assert_eq!(run.result.fault_outcomes, [FaultOutcome::Fired { at: granted, target: "c2".into() }]);
}

#[test]
fn a_fault_at_the_holder_hits_the_holder_of_the_moment() {
    let run = two_holders().fault("at = '500ms'\npause = { who = 'holder', hold = '10ms' }").run();
    assert_eq!(run.lines(&["fault 1 at"]), ["500ms fault 1 at c1"]);
}

#[test]
fn the_newest_holder_is_the_holder() {
    let holder = async |me: ScriptedClient| me.must_hold("3s").await;
    let run = ScriptedRun::with_echo()
        .client_after("100ms", "c1", holder)
        .client_after("300ms", "c2", holder)
        .client_after("200ms", "c3", holder)
        .fault("at = '1s'\npause = { who = 'holder', hold = '10ms' }")
        .run();
    assert_eq!(run.lines(&["fault 1 at"]), ["1s fault 1 at c2"]);
}

#[test]
fn a_fault_without_a_target_does_not_fire() {
    let run = ScriptedRun::with_echo().fault("at = '1s'\npause = { who = 'holder', hold = '1s' }").run();
    assert_eq!(run.result.fault_outcomes, [FaultOutcome::NotFired]);
}

#[test]
fn no_fault_fires_in_the_calm_tail() {
    for place in ["at = '10s'", "on = { event = 'released', nth = 2, after = '8s' }"] {
        let run = one_holder("5s").set("length = '10s'").fault(&harmless_fault(place)).run();
        assert_eq!(run.result.fault_outcomes, [FaultOutcome::NotFired], "{place}");
    }
    let run = one_holder("5s").set("length = '10s'").fault(&harmless_fault("at = '9s 999ms'")).run();
    assert_eq!(run.fired_at(0), Some(Instant(9_999_000_000)));
}

/// Simultaneous faults fire in file order, so a pause listed after a kill does not fire.
#[test]
fn faults_of_one_instant_fire_in_the_order_of_the_file() {
    let (kill, pause) =
        ("at = '1s'\nkill = { who = 'c1' }", "at = '1s'\npause = { who = 'c1', hold = '1s' }");
    let run = |first: &str, second: &str| ScriptedRun::with_echo().fault(first).fault(second).run();
    assert_eq!(run(kill, pause).lines(&["fault"]), ["1s fault 1 at c1"]);
    assert_eq!(run(pause, kill).lines(&["fault"])[..2], ["1s fault 1 at c1", "1s fault 2 at c1"]);
}

#[test]
fn a_fault_at_a_dead_process_does_not_fire() {
    for what in ["kill = { who = 'c1' }", "pause = { who = 'c1', hold = '1s' }", "restart = { who = 'c1' }"] {
        let run = ScriptedRun::with_echo()
            .fault("at = '1s'\nkill = { who = 'c1' }")
            .fault(&format!("at = '2s'\n{what}"))
            .run();
        assert!(run.fired_at(0).is_some());
        assert_eq!(run.fired_at(1), None, "{what}");
    }
}

#[test]
fn a_fault_at_a_missing_role_is_not_offered() {
    let plan_of = |what: &str| {
        let mut plan = ScriptedRun::with_echo().fault(what).plan();
        let lacking = Target::Lacking("replica".to_owned());
        match &mut plan.faults[0].what {
            Fault::Kill { who, .. } => *who = lacking,
            Fault::Partition { split, .. } => *split = Split::Between(lacking),
            other => panic!("{other:?}"),
        }
        plan
    };
    for what in ["kill = { who = 'store' }", "partition = { who = 'c1', from = 'store', hold = '1s' }"] {
        let run = ScriptedRun::with_echo().run_plan(&plan_of(&format!("at = '1s'\n{what}")));
        assert_eq!(run.result.fault_outcomes, [FaultOutcome::NotOffered], "{what}");
    }
}

/// The result of a run and its history agree on which faults fired, when and where.
#[test]
fn fault_outcomes_match_the_history_in_every_shipped_scenario() {
    let mut fired = 0;
    for plan in sampled_plans(seeds(1, 3)) {
        let result = record_plan(&plan);
        assert_eq!(result.fault_outcomes.len(), plan.faults.len(), "{}", plan.case);
        for (index, outcome) in result.fault_outcomes.iter().enumerate() {
            let in_history = result.history.iter().find_map(|event| match &event.kind {
                EventKind::World(WorldEvent::Fired { fault, target, .. }) if fault.index() == index => {
                    Some(FaultOutcome::Fired { at: event.at, target: target.clone() })
                }
                _ => None,
            });
            // These two are delivered even to a lock that ignores them.
            let is_ignored = *outcome == FaultOutcome::NotOffered
                && ["evict", "deploy"].contains(&plan.faults[index].what.kind().word());
            let in_history = in_history.filter(|_| !is_ignored);
            fired += u32::from(in_history.is_some());
            let in_result = matches!(outcome, FaultOutcome::Fired { .. }).then_some(outcome);
            assert_eq!(in_result, in_history.as_ref(), "{} fault {index}", plan.case);
        }
        assert!(result.history.is_sorted_by_key(|event| event.at), "{}: time goes back", plan.case);
    }
    assert!(fired > 50, "only {fired} faults fired");
}

/// Two leases expire 1 ms apart, and the first expiry triggers a fault. The fault is recorded before the
/// second expiry, so the history stays in time order.
#[test]
fn a_fault_triggered_by_an_expiry_precedes_the_next_expiry() {
    let hold = async |me: ScriptedClient, lock| {
        let guard = me.owner.acquire(LockId(lock), Mode::Exclusive).await.expect("the lock is free");
        me.sleep("5s").await;
        guard.release().await;
    };
    let run = ScriptedRun::with_redis("ttl = '950ms'")
        .set("workload.locks = ['orders', 'stock']")
        .client_after("10ms", "c1", async move |me| hold(me, 0).await)
        .client_after("11ms", "c2", async move |me| hold(me, 1).await)
        .fault("on = { event = 'expired' }\npause = { who = 'c1', hold = '1s' }")
        .run();
    assert_eq!(run.time_of("c1 stops"), run.time_of("grant 0 ran out"));
    assert!(run.position_of("c1 stops") < run.position_of("grant 1 ran out"));
    assert!(run.result.history.is_sorted_by_key(|event| event.at));
}
