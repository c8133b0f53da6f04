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

#[test]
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
        let mut has_fired = BTreeMap::new();
        for mut plan in plans(&catalogue, lock, 0..3_000) {
            // A rare point may be drawn only once, and then for a turn that its short run lacks.
            for fault in &mut plan.faults {
                if let Placement::AtPoint(point) = &mut fault.place {
                    (point.nth, point.who) = (1, None);
                }
            }
            if plan.faults.iter().filter_map(trigger_of).any(|trigger| has_fired.get(&trigger) != Some(&true))
            {
                let run = run_guarded(&catalogue, &plan, Runtime::best(), false).unwrap();
                for (trigger, outcome) in plan
                    .faults
                    .iter()
                    .zip(run.fault_outcomes)
                    .filter_map(|(it, outcome)| Some((trigger_of(it)?, outcome)))
                {
                    *has_fired.entry(trigger).or_default() |= matches!(outcome, FaultOutcome::Fired { .. });
                }
            }
        }
        assert!(
            has_fired.values().all(|it| *it) && required.iter().all(|it| has_fired.contains_key(*it)),
            "{lock}: {has_fired:?}"
        );
    }
}

#[test]
fn leaders_change_in_a_row_and_holders_renew_beside_a_leader_that_is_cut_off() {
    let catalogue = catalogue();
    let (plans, run) = (plans(&catalogue, "raft", 200..240), |plan| {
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
