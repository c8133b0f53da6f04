//! Tests that changing a plan does not affect unrelated events or random values. Shrinking and fault
//! placement depend on this.

use crate::support::{Run, ScriptedClient, ScriptedRun, plan_of_case, record_plan};
use fencepost_model::{
    Access, Event, EventKind, Fault, Instant, LockId, Mode, OpTag, Plan, ResourceEvent, Span, StoreEvent,
    TraceEvent, WorldEvent,
};
use fencepost_sim::RunResult;
use std::collections::BTreeMap;

/// Identifies a message by its cause: owner, incarnation, operation, and position within the
/// operation.
type MessageName = (String, u16, u32, usize);

/// The latency of each message that caused an event at the store or the resource. Messages are identified by
/// their position within an operation, so two runs are comparable only if neither loses a message.
fn latencies(result: &RunResult) -> BTreeMap<MessageName, Span> {
    // For each operation: when each of its messages was sent, and when it arrived.
    let mut sends: BTreeMap<OpTag, BTreeMap<Instant, Instant>> = BTreeMap::new();
    for event in &result.history {
        if let EventKind::Resource(ResourceEvent::Decided { tag, sent, .. })
        | EventKind::Store(StoreEvent::Row { tag: Some(tag), sent: Some(sent), .. }) = event.kind
        {
            sends.entry(tag).or_default().entry(sent).or_insert(event.at);
        }
    }
    let mut latencies = BTreeMap::new();
    for (tag, sends) in sends {
        let owner = result.roster.owner(tag.owner);
        for (n, (sent, at)) in sends.into_iter().enumerate() {
            latencies.insert((owner.to_owned(), tag.incarnation, tag.op, n), at.since(sent));
        }
    }
    latencies
}

/// Compares the messages that both runs sent. Returns the number with equal latency, and the names of the
/// others.
fn compare(first: &RunResult, second: &RunResult) -> (usize, Vec<MessageName>) {
    let (first, second) = (latencies(first), latencies(second));
    let both: Vec<_> =
        first.iter().filter_map(|(name, span)| Some((name, span, second.get(name)?))).collect();
    let differ = both.iter().filter(|(_, span, other)| span != other);
    let names: Vec<_> = differ.map(|(name, ..)| (*name).clone()).collect();
    (both.len() - names.len(), names)
}

fn assert_same_draws(first: &RunResult, second: &RunResult, what: &str) {
    let (same, differ) = compare(first, second);
    assert_eq!(differ, [], "{what}");
    assert!(same > 100, "{what}: only {same} messages to compare");
}

/// The cases whose message latencies these tests compare. They lose no messages, so two runs can be matched
/// message by message.
const CASES: [&str; 4] = [
    "pause-past-lease/plain@0",
    "pause-past-lease/fenced@1",
    "suspended-machine/plain@0",
    "store-clock-jump/jump@2",
];

/// The number of events before the first difference between two histories.
fn common_events(first: &RunResult, second: &RunResult) -> usize {
    first.history.iter().zip(&second.history).take_while(|(one, other)| one == other).count()
}

fn fired(event: &Event) -> bool {
    matches!(event.kind, EventKind::World(WorldEvent::Fired { .. }))
}

/// Removing a fault changes no event before it, and no latency of a message that both runs send.
#[test]
fn removing_a_fault_changes_no_random_value() {
    for name in CASES {
        let plan = plan_of_case(name);
        let before = record_plan(&plan);
        for position in [before.history.iter().position(fired), before.history.iter().rposition(fired)] {
            let position = position.expect("faults fired");
            let EventKind::World(WorldEvent::Fired { fault, .. }) = &before.history[position].kind else {
                unreachable!("the event is the start of a fault");
            };
            let mut without = plan.clone();
            without.faults.remove(fault.index());
            let after = record_plan(&without);
            assert_eq!(common_events(&before, &after), position, "{name}");
            assert_same_draws(&before, &after, name);
        }
    }
}

#[test]
fn a_shorter_fault_changes_nothing_before_its_end() {
    for name in ["pause-past-lease/plain@0", "pause-past-lease/fenced@1"] {
        let plan = plan_of_case(name);
        let mut shorter = plan.clone();
        let Fault::Pause { hold, .. } = &mut shorter.faults[0].what else { panic!("{name} pauses") };
        *hold = Span(hold.0 / 2);
        let hold = *hold;
        let (before, after) = (record_plan(&plan), record_plan(&shorter));
        // The two histories first differ at the event that starts the fault, because it records the fault's
        // duration.
        let start = common_events(&before, &after);
        let first = &before.history[start];
        assert!(fired(first), "{name}: {first:?}");
        let differ =
            (start + 1..).find(|at| before.history[*at] != after.history[*at]).expect("the histories differ");
        assert_eq!(after.history[differ].at, first.at + hold, "{name}: {:?}", after.history[differ]);
        assert_same_draws(&before, &after, name);
    }
}

fn without_client(plan: &Plan, name: &str) -> Plan {
    let mut plan = plan.clone();
    plan.clients.retain(|client| client.name != name);
    plan.machines.retain(|machine| machine.name != name);
    plan
}

/// The time that owners worked before each write, counted from the reply to their read.
fn work_times(result: &RunResult) -> BTreeMap<(String, u32), Span> {
    let mut answered = BTreeMap::new();
    let mut holds = BTreeMap::new();
    for event in &result.history {
        match &event.kind {
            EventKind::Trace(TraceEvent::Delivered { target, label: "read-reply", .. }) => {
                answered.insert(*target, event.at);
            }
            EventKind::Resource(ResourceEvent::Decided {
                tag, access: Access::Write { .. }, sent, ..
            }) => {
                let read = answered[&result.roster.process_of(tag.owner)];
                holds.insert((result.roster.owner(tag.owner).to_owned(), tag.op), sent.since(read));
            }
            _ => {}
        }
    }
    holds
}

#[test]
fn removing_a_client_changes_no_random_value_of_the_others() {
    let plan = plan_of_case("smoke/redis@0");
    let before = record_plan(&plan);
    for client in ["c1", "c2", "c3"] {
        let after = record_plan(&without_client(&plan, client));
        assert_same_draws(&before, &after, client);
        let (first, second) = (work_times(&before), work_times(&after));
        let both: Vec<_> = first.iter().filter(|(name, _)| second.contains_key(*name)).collect();
        assert!(both.len() > 50, "only {} holds to compare", both.len());
        for (name, span) in both {
            assert_eq!(second[name], *span, "{name:?} without {client}");
        }
    }
}

/// The variants of a scenario see the same latencies, even if one lock uses more random numbers.
#[test]
fn variants_get_the_same_random_values() {
    let plain = record_plan(&plan_of_case("pause-past-lease/plain@3"));
    let fenced = record_plan(&plan_of_case("pause-past-lease/fenced@3"));
    assert_same_draws(&plain, &fenced, "plain and fenced");
}

/// Control: with a different seed, most latencies differ. Some still match because they are the minimum.
#[test]
fn the_comparison_finds_a_difference() {
    let (first, second) = (plan_of_case("smoke/redis@0"), plan_of_case("smoke/redis@1"));
    let (same, differ) = compare(&record_plan(&first), &record_plan(&second));
    assert!(differ.len() > 100, "{} differ", differ.len());
    assert!(same < differ.len() / 2, "{same} are the same, {} differ", differ.len());
}

async fn use_lock_repeatedly(me: ScriptedClient, lock: u16) {
    while me.owner.may_begin() {
        if let Ok(guard) = me.owner.acquire(LockId(lock), Mode::Exclusive).await {
            me.log("has it");
            if let Ok(version) = guard.read().await {
                me.log(format!("reads {version}"));
                me.sleep("100ms").await;
                me.log(format!("writes {:?}", guard.write(version).await));
            }
            me.release(guard).await;
        }
    }
}

/// Builds a run in which two clients use different locks on the same servers. Only those named in `clients`
/// are active.
fn independent_clients(clients: &[&str]) -> ScriptedRun {
    let builder = ScriptedRun::with_redis("ttl = '2s', command-timeout = '100ms'")
        .clients(2)
        .set("network.latency = { min = '1ms', mean = '3ms', max = '60ms' }")
        .set("workload.locks = ['orders', 'stock']");
    clients.iter().fold(builder, |builder, client| {
        let lock = u16::from(*client == "c2");
        builder.client(client, move |me: ScriptedClient| use_lock_repeatedly(me, lock))
    })
}

/// The history lines about one client, its lock and its register, before the run's final fault-free period.
fn lines_about(client: &str, run: &Run) -> Vec<String> {
    let lines = run.lines(&[client, if client == "c1" { "orders" } else { "stock" }]);
    assert!(lines.len() > 200);
    lines.into_iter().take_while(|line| !line.starts_with("10s")).collect()
}

/// If two clients share only the servers, a fault at one leaves the other's run the same to the
/// nanosecond.
#[test]
fn a_fault_at_an_unrelated_client_changes_nothing() {
    let before = lines_about("c1", &independent_clients(&["c1", "c2"]).run());
    for fault in [
        "at = '2s'\npause = { who = 'c2', hold = '3s' }",
        "at = '2s'\nsuspend = { who = 'c2', hold = '3s' }",
        "at = '2s'\nkill = { who = 'c2', restart-after = '1s' }",
        "at = '2s'\npartition = { who = 'c2', hold = '3s' }",
        "at = '2s'\ndelay = { who = 'c2', by = '30ms', hold = '3s' }",
        "at = '2s'\ndrift = { who = 'c2', ppm = '100000ppm' }",
        "message = { kind = 'acquire-reply', client = 'c2', nth = 3, lose = true }",
        "message = { kind = 'write', client = 'c2', nth = 3, delay = '5s' }",
    ] {
        let after = independent_clients(&["c1", "c2"]).fault(fault).run();
        assert!(after.fired_at(0).is_some(), "{fault}");
        assert_eq!(lines_about("c1", &after), before, "{fault}");
    }
}

#[test]
fn removing_an_unrelated_client_changes_nothing() {
    let both = independent_clients(&["c1", "c2"]);
    let (plan, before) = (both.plan(), both.run());
    for (client, other) in [("c1", "c2"), ("c2", "c1")] {
        let alone = independent_clients(&[client]).run_plan(&without_client(&plan, other));
        assert_eq!(lines_about(client, &alone), lines_about(client, &before), "{client} without {other}");
    }
}

/// Control: a fault at the client itself does change its run, and so does another seed.
#[test]
fn a_fault_at_the_client_itself_changes_its_run() {
    let before = lines_about("c1", &independent_clients(&["c1", "c2"]).run());
    assert_ne!(lines_about("c1", &independent_clients(&["c1", "c2"]).seed(1).run()), before);
    let paused =
        independent_clients(&["c1", "c2"]).fault("at = '2s'\npause = { who = 'c1', hold = '3s' }").run();
    assert_ne!(lines_about("c1", &paused), before);
}
