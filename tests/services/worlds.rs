//! Tests the worlds that `verify` draws, for shipped locks and for services.

use fencepost::model::{EventKind, Fault, LogChange, Placement, Plan, PlannedFault, StoreEvent, Target};
use fencepost::sim::{FaultOutcome, Runtime};
use fencepost::{Catalogue, ScenarioIndex};
use fencepost_explore::ScenarioDraft;
use fencepost_sweep::run_guarded;
use fencepost_verify::{Subject, Verifier};
use std::collections::BTreeMap;

fn catalogue() -> Catalogue {
    fencepost::catalogue()
        .with("template", super::template::system())
        .with("on-raft", super::on_raft::service(true).with_tokens())
}

fn plans(catalogue: &Catalogue, lock: &str, worlds: impl Iterator<Item = u64>) -> Vec<Plan> {
    let subjects = Subject::resolve(catalogue, &ScenarioIndex::built_in(catalogue), lock).unwrap();
    let verifier = Verifier::new(catalogue, &subjects[0], Runtime::best());
    worlds.map(|world| verifier.first_plan(world).unwrap()).collect()
}

fn trigger_of(fault: &PlannedFault) -> Option<String> {
    match (&fault.place, &fault.what) {
        (Placement::On(trigger), _) => Some(trigger.event.word().to_owned()),
        (Placement::AtPoint(point), _) => Some(
            format!("{} {}", point.kind.word(), point.message.as_deref().unwrap_or("")).trim().to_owned(),
        ),
        (_, Fault::Message { kind, .. }) if kind == "data" => Some(kind.clone()),
        _ => None,
    }
}

/// A fault with the same trigger, which fits into any plan.
fn at_its_first_turn(fault: &PlannedFault) -> PlannedFault {
    let mut harmless = PlannedFault { what: Fault::Jump { who: Target::Clients, by: 0 }, ..fault.clone() };
    match &mut harmless.place {
        Placement::On(trigger) => (trigger.nth, trigger.owner) = (1, None),
        Placement::AtPoint(point) => (point.nth, point.who) = (1, None),
        _ => return fault.clone(),
    }
    harmless
}

#[test]
#[ignore = "needs the gate"]
fn every_trigger_that_is_drawn_does_fire() {
    let (catalogue, of_logs) =
        (catalogue(), ["failover", "elected", "voted", "committed", "snapshot", "sync", "data"]);
    for (lock, required) in [
        ("raft", &of_logs[..]),
        ("on-raft", &of_logs),
        ("redis-failover", &["failover", "expired"]),
        ("redlock", &["granted", "send extend"]),
        ("template", &["sync", "deliver acquire-reply"]),
    ] {
        let (plans, mut waiting) = (plans(&catalogue, lock, 0..3_000), BTreeMap::new());
        for fault in plans.iter().flat_map(|plan| &plan.faults) {
            waiting.extend(trigger_of(fault).map(|name| (name, at_its_first_turn(fault))));
        }
        assert!(required.iter().all(|name| waiting.contains_key(*name)), "{lock}: {:?}", waiting.keys());
        // A rare trigger may be drawn only for a world that ends too soon, so every run gets those that still wait.
        for mut plan in plans.into_iter().take(300) {
            if !waiting.is_empty() {
                plan.faults.splice(..0, waiting.values().cloned());
                let mut outcomes = run_guarded(&catalogue, &plan, Runtime::best(), false)
                    .unwrap()
                    .fault_outcomes
                    .into_iter();
                waiting.retain(|_, _| !matches!(outcomes.next(), Some(FaultOutcome::Fired { .. })));
            }
        }
        assert!(waiting.is_empty(), "{lock}: {:?}", waiting.keys());
    }
}

#[test]
fn leaders_change_in_a_row_and_holders_renew_beside_a_leader_that_is_cut_off() {
    let catalogue = catalogue();
    let (plans, run) = (plans(&catalogue, "raft", 200..400), |plan| {
        run_guarded(&catalogue, plan, Runtime::best(), true).unwrap()
    });
    let is_election = |kind: &EventKind| {
        matches!(kind, EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }))
    };
    assert!(
        plans.iter().any(|plan| run(plan).history.iter().filter(|it| is_election(&it.kind)).count() >= 5)
    );
    let together = Target::Group(vec![Target::Leader, Target::Holder]);
    let mut splits =
        plans.iter().filter(|plan| plan.faults.iter().any(|it| it.what.target() == Some(&together)));
    assert!(splits.any(|plan| {
        let seen = run(plan).judgement.seen;
        ["extension", "failover", "hand-over"].iter().all(|word| seen.iter().any(|it| it == word))
    }));
}

#[test]
fn a_few_servers_also_get_a_steadily_slow_network_and_absences_in_turn() {
    const FIRST_BARE_MAJORITY: u64 = 1 << 60;
    for servers in 1..=3 {
        let catalogue = fencepost::catalogue().with("mine", super::template::system_of(servers));
        let plans = plans(&catalogue, "mine", FIRST_BARE_MAJORITY..FIRST_BARE_MAJORITY + 20);
        assert!(plans.iter().any(|plan| plan.network.latency.min().as_millis() > 20), "{servers}");
        assert!(
            plans.iter().any(|plan| plan.workload.think.max() > plan.workload.hold.max().saturating_mul(10))
        );
        assert!(
            plans.iter().flat_map(|plan| &plan.faults).all(|fault| !fault.what.lacks_target()),
            "{servers}"
        );
    }
}

#[test]
fn the_plan_of_each_world_can_be_kept_as_a_scenario_file() {
    let catalogue = catalogue();
    let (vocabulary, faults) = (catalogue.vocabulary(), |plan: &Plan| {
        Vec::from_iter(
            plan.faults
                .iter()
                .filter(|it| !it.what.lacks_target())
                .map(|it| (it.place.clone(), it.what.clone())),
        )
    });
    for lock in ["raft", "redis-rwlock", "redis-semaphore", "template"] {
        for plan in plans(&catalogue, lock, 140..260) {
            let read = |text: &str| {
                fencepost::scenario::parse(&plan.case.scenario, "world", text, &vocabulary).ok().unwrap()
            };
            let text = ScenarioDraft::written(
                &catalogue,
                &read(&format!("title = 'Alone'\nlock = '{lock}'")),
                &plan,
                &[],
            );
            let kept = read(&text.unwrap_or_else(|| panic!("{plan:?}"))).plan(lock, 0);
            assert_eq!(faults(&kept), faults(&plan));
            assert_eq!(Plan { faults: plan.faults.clone(), ..kept }, plan);
        }
    }
}
