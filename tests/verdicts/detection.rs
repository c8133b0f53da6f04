//! Tests that the property checkers find every expected violation and raise no false alarms.

use crate::support::{
    Misbehaviour, Run, ScriptedRun, TestSystem, acquire_once, quick_scenarios, run_plan, seeds,
    shipped_scenarios,
};
use fencepost_model::Assumption::{
    self, BoundedDelay, BoundedDrift, BoundedPause, ClientClocksAgree, DurableNodes,
    MonotonicCountsSuspension, NoWallStep, OwnerCommitsBeforeRelease, OwnerObeysDeadline, OwnerRecords,
    RenewalsGetThrough, SessionSurvives, SynchronousReplication, WorkWithinLease,
};
use fencepost_model::{EndOfRun, Finding, Standing, UnclearReason, Verdict, property_name};
use fencepost_scenario::{Scenario, Variant};
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex, OnceLock};

/// Number of seeds within which every expected violation must occur.
const MAX_SEEDS: u64 = 60;
/// Minimum number of seeds to run, to look for unexpected violations.
const MIN_SEEDS: u64 = 12;

const GRANT: &str = property_name::EXCLUSIVE_GRANT;
const BELIEF: &str = property_name::EXCLUSIVE_BELIEF;
const EFFECT: &str = property_name::EXCLUSIVE_EFFECT;
const SERVING: &str = property_name::KEEPS_SERVING;
const UPDATE: &str = property_name::NO_LOST_UPDATE;
/// The assumptions that a paused holder breaks, if it then writes without checking its deadline.
const PAUSED: &[Assumption] = &[BoundedPause, OwnerObeysDeadline];
/// The assumption that a failover to a lagging replica breaks.
const FAILOVER: &[Assumption] = &[SynchronousReplication];

/// The expected violations. Each row has a variant, the properties that it violates, and the exceeded
/// assumptions that may explain this. The first assumption must be reported at least once. No assumptions
/// means that the lock does not claim these properties.
#[rustfmt::skip]
const BLAMED: &[(&str, &[&str], &[Assumption])] = &[
    ("debate-pause-after-grant/redlock", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("debate-pause-after-grant/raft-fenced", &[BELIEF], PAUSED),
    ("debate-pause-after-grant/redlock-cas", &[BELIEF], PAUSED),
    ("elections-renew-lease/etcd", &[property_name::LEASE_EXPIRES], &[Assumption::UndisturbedExpiry]),
    ("elections-renew-lease/etcd", &[SERVING], &[Assumption::ShortTimeouts]),
    ("redlock-silent-node/patient", &[SERVING], &[Assumption::ShortTimeouts]),
    ("log-majority-cut/three", &[property_name::LEASE_EXPIRES], &[Assumption::UndisturbedExpiry]),
    ("dead-holder/no-ttl", &[SERVING, property_name::PROGRESS], &[]),
    ("hung-renewal/notice", &[BELIEF, EFFECT, UPDATE], &[BoundedPause, RenewalsGetThrough]),
    ("delayed-write/plain", &[EFFECT, UPDATE], &[BoundedDelay]),
    ("naive-quorum-dead-holder/names", &[SERVING, property_name::PROGRESS], &[]),
    ("naive-quorum-late-undo/one-name", &[BELIEF, EFFECT, UPDATE, property_name::TRUTHFUL], &[]),
    ("naive-quorum-late-undo/fresh-names", &[SERVING, property_name::PROGRESS], &[]),
    ("naive-quorum-race/read-back", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::OWNERSHIP], &[]),
    ("naive-quorum-restart/names-forgotten", &[GRANT, BELIEF, EFFECT, UPDATE], &[DurableNodes]),
    ("naive-quorum-restart/ballots-forgotten", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::FENCING, property_name::OWNERSHIP], &[DurableNodes]),
    ("naive-quorum-split/votes-kept", &[property_name::PROGRESS], &[]),
    ("database-session-lost/advisory", &[BELIEF, EFFECT, UPDATE], &[SessionSurvives]),
    ("database-session-lost/get-lock", &[BELIEF, EFFECT, UPDATE], &[SessionSurvives]),
    ("database-session-lost/for-update", &[BELIEF, EFFECT, UPDATE], &[SessionSurvives]),
    ("database-session-lost/checked", &[BELIEF, EFFECT, UPDATE], &[SessionSurvives]),
    ("advisory-lock-behind-pooler/session-lock", &[GRANT, BELIEF, EFFECT, UPDATE], &[]),
    ("database-failover/async", &[GRANT, BELIEF, EFFECT, UPDATE], FAILOVER),
    ("database-failover/advisory-sync", &[BELIEF, EFFECT, UPDATE], &[SessionSurvives]),
    ("database-holder-paused/lease", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("database-holder-paused/fenced", &[BELIEF], PAUSED),
    ("database-holder-paused/idle-timeout", &[BELIEF, EFFECT, UPDATE], &[SessionSurvives]),
    ("database-holder-dies/row", &[property_name::PROGRESS], &[]),
    ("database-client-clocks/client-time", &[GRANT, BELIEF, EFFECT, UPDATE], &[ClientClocksAgree]),
    ("logical-clock/by-entries", &[GRANT, property_name::PROGRESS], &[]),
    ("logical-clock/by-entries-asking", &[GRANT, BELIEF, EFFECT, UPDATE], &[]),
    ("logical-clock/by-entries-asking-fenced", &[GRANT, BELIEF], &[]),
    ("lease-shorter-than-work/lease-only", &[BELIEF, EFFECT, UPDATE], &[WorkWithinLease]),
    ("etcd-holder-cut-off/unaware", &[BELIEF, EFFECT, UPDATE], &[]),
    ("etcd-holder-cut-off/watches-done", &[BELIEF, EFFECT, UPDATE], &[]),
    ("etcd-holder-cut-off/fenced", &[BELIEF], &[]),
    ("curator-suspended/unaware", &[BELIEF, EFFECT, UPDATE], &[]),
    ("curator-suspended/stops-when-lost", &[BELIEF, EFFECT, UPDATE], &[]),
    ("curator-suspended/fenced", &[BELIEF], &[]),
    ("consul-holder-isolated/told-late", &[BELIEF, EFFECT, UPDATE], &[]),
    ("consul-holder-isolated/fenced", &[BELIEF], &[]),
    ("zookeeper-server-cut-off/short-session", &[BELIEF], &[]),
    ("two-leaders/plain", &[BELIEF, EFFECT, UPDATE], &[BoundedPause]),
    ("two-leaders/compares-versions", &[BELIEF], &[BoundedPause]),
    ("log-owner-paused/plain", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("log-owner-paused/fenced", &[BELIEF], PAUSED),
    ("failover-double-grant/sentinel", &[GRANT, BELIEF, EFFECT, UPDATE], FAILOVER),
    ("failover-double-grant/managed", &[GRANT, BELIEF, EFFECT, UPDATE], FAILOVER),
    ("older-write-after-newer/plain", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("older-write-after-newer/token", &[BELIEF], PAUSED),
    ("older-write-after-newer/compare-version", &[BELIEF], PAUSED),
    ("partition-during-renewal/neither", &[BELIEF, EFFECT, UPDATE], &[RenewalsGetThrough]),
    ("partition-during-renewal/neither-but-fenced", &[BELIEF], &[RenewalsGetThrough]),
    ("pause-before-send/plain", &[BELIEF, EFFECT, UPDATE], &[BoundedPause]),
    ("pause-before-send/fenced", &[BELIEF], &[BoundedPause]),
    ("pause-past-lease/plain", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("pause-past-lease/fenced", &[BELIEF], PAUSED),
    ("pause-past-lease/fenced-seq", &[BELIEF], PAUSED),
    ("redlock-node-clock-jumps/short-lease", &[GRANT, BELIEF, EFFECT, UPDATE], &[NoWallStep]),
    ("redlock-node-clock-jumps/short-lease-five", &[GRANT, BELIEF, EFFECT, UPDATE], &[NoWallStep]),
    ("redlock-node-restarts/memory-only", &[GRANT, BELIEF, EFFECT, UPDATE], &[DurableNodes]),
    ("redlock-node-restarts/memory-only-five", &[GRANT, BELIEF, EFFECT, UPDATE], &[DurableNodes]),
    ("redlock-owner-paused/plain", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("redlock-owner-paused/compare-version", &[BELIEF], PAUSED),
    ("redlock-slow-nodes/no-margin", &[BELIEF, EFFECT, UPDATE], &[BoundedDrift]),
    ("paxos-clock-rates/no-allowance", &[GRANT, BELIEF, EFFECT, UPDATE], &[BoundedDrift]),
    ("split-brain/sentinel", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::TRUTHFUL], FAILOVER),
    ("split-brain/managed", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::TRUTHFUL], FAILOVER),
    ("split-brain/fenced", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::FENCING, property_name::TRUTHFUL], FAILOVER),
    ("split-brain/wait-one", &[property_name::TRUTHFUL], FAILOVER),
    ("store-clock-jump/jump", &[GRANT, BELIEF, EFFECT, UPDATE], &[NoWallStep]),
    ("store-clock-jump/fenced", &[GRANT, BELIEF], &[NoWallStep]),
    ("store-power-cut/aof-everysec", &[GRANT, BELIEF, EFFECT, UPDATE], &[DurableNodes]),
    ("store-power-cut/aof-everysec-fenced", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::FENCING], &[DurableNodes]),
    ("store-restart/memory-only", &[GRANT, BELIEF, EFFECT, UPDATE], &[DurableNodes]),
    ("store-restart/memory-only-fenced", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::FENCING], &[DurableNodes]),
    ("suspended-machine/plain", &[BELIEF, EFFECT, UPDATE], &[MonotonicCountsSuspension]),
    ("suspended-machine/fenced", &[BELIEF], &[MonotonicCountsSuspension]),
    ("charged-not-recorded/fenced", &[UPDATE], &[OwnerRecords]),
    ("outside-provider/fenced", &[BELIEF, EFFECT, UPDATE], PAUSED),
    ("outside-provider/keyed", &[BELIEF], PAUSED),
    ("two-locks/renewed", &[property_name::DEADLOCK_FREE], &[]),
    ("unlock-before-commit/after-release", &[UPDATE], &[OwnerCommitsBeforeRelease]),
    ("wait-is-no-guarantee/wait-none", &[GRANT, BELIEF, EFFECT, UPDATE], FAILOVER),
    ("wait-is-no-guarantee/wait-one", &[GRANT, BELIEF, EFFECT, UPDATE], FAILOVER),
    ("coordinator-restarts/ignores-loss", &[BELIEF, EFFECT, UPDATE], &[OwnerObeysDeadline]),
    ("coordinator-restarts/fenced", &[BELIEF], &[OwnerObeysDeadline]),
    ("dynamodb-heartbeat-lost/unaware", &[property_name::KEEPS_RENEWING], &[]),
    ("dynamodb-heartbeat-lost/session-monitor", &[property_name::KEEPS_RENEWING], &[]),
    ("dynamodb-heartbeat-lost/unaware", &[BELIEF, EFFECT, UPDATE], &[OwnerObeysDeadline]),
    ("leader-only-logs/kubernetes-only-logs", &[BELIEF, EFFECT, UPDATE], &[]),
    ("leader-only-logs/raft-only-logs", &[BELIEF, EFFECT, UPDATE], &[OwnerObeysDeadline]),
    ("leader-only-logs/paxos-only-logs", &[BELIEF, EFFECT, UPDATE], &[OwnerObeysDeadline]),
    ("leader-only-logs/redlock-only-logs", &[BELIEF, EFFECT, UPDATE], &[OwnerObeysDeadline]),
    ("lock-file-on-nfs/process-number", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::OWNERSHIP, property_name::TRUTHFUL], &[]),
    ("lock-file-on-nfs/nolock", &[GRANT, BELIEF, EFFECT, UPDATE], &[]),
    ("lock-file-on-nfs/flock", &[BELIEF, EFFECT, UPDATE], &[RenewalsGetThrough]),
    ("optimistic-side-effects/charges", &[UPDATE], &[]),
    ("stale-lock-file/never-deleted", &[property_name::PROGRESS], &[]),
    ("stale-lock-file/process-number", &[GRANT, BELIEF, EFFECT, UPDATE, property_name::OWNERSHIP, property_name::TRUTHFUL], &[]),
    ("trivial/none", &[BELIEF, EFFECT, UPDATE], &[]),
    ("trivial/always", &[GRANT, BELIEF, EFFECT, UPDATE], &[]),
    ("trivial/never", &[property_name::PROGRESS, property_name::TRUTHFUL], &[]),
];

/// For each violated property: the blamed assumptions, each with its number of violations.
type Found = BTreeMap<&'static str, BTreeMap<String, u32>>;

/// Describes what a violation is blamed on: the names of the exceeded assumptions, or `inside the claims`.
/// Empty if the lock does not claim the property.
fn blame(standing: &Standing) -> String {
    match standing {
        Standing::Inside => "within its assumptions".to_owned(),
        Standing::NotClaimed => String::new(),
        Standing::Outside(exceeded) => {
            let names: Vec<_> = exceeded.iter().map(|one| format!("{:?}", one.assumption)).collect();
            names.join(", ")
        }
    }
}

/// The result of [`run_seeds`]. Two tests need it for most variants, so it is computed only once.
fn sweep(scenario: &Scenario, variant: &Variant) -> Found {
    static SWEPT: Mutex<BTreeMap<String, Arc<OnceLock<Found>>>> = Mutex::new(BTreeMap::new());
    let name = format!("{}/{}", scenario.id, variant.name);
    let found = SWEPT.lock().unwrap().entry(name).or_default().clone();
    found.get_or_init(|| run_seeds(scenario, variant)).clone()
}

/// Runs a variant with one seed after another until every expected violation has occurred, or the seed limit
/// is reached. Returns all violations found.
fn run_seeds(scenario: &Scenario, variant: &Variant) -> Found {
    let mut found = Found::new();
    let name = format!("{}/{}", scenario.id, variant.name);
    for seed in 0..MAX_SEEDS.min(scenario.seeds) {
        let result = run_plan(&scenario.plan(&variant.name, seed));
        for report in &result.judgement.properties {
            if let Verdict::Unclear(why) = &report.verdict {
                panic!("{name}@{seed}: {} is unclear: {why:?}", report.property);
            }
            for violation in report.verdict.violations() {
                let standings = found.entry(report.property).or_default();
                *standings.entry(blame(&violation.standing)).or_default() += 1;
            }
        }
        let broken = scenario.expect.broken.get(&variant.name);
        let all = broken.is_none_or(|all| all.iter().all(|property| found.contains_key(property)));
        let mut listed = BLAMED.iter().filter(|line| line.0 == name).flat_map(|line| line.1);
        if all && listed.all(|property| found.contains_key(property)) && seed + 1 >= seeds(4, MIN_SEEDS) {
            break;
        }
    }
    found
}

/// The built-in scenarios violate only what they expect. Only a planted defect may cause a violation while
/// the lock's assumptions hold.
fn check_shipped_scenarios(family: &str) {
    static SCENARIOS: LazyLock<Vec<Scenario>> = LazyLock::new(quick_scenarios);
    let is_wanted = |variant: &&Variant| family_of(variant.descriptor.name) == family;
    assert!(
        SCENARIOS.iter().flat_map(|it| &it.variants).any(|it| is_wanted(&it)),
        "no scenario has {family}"
    );
    for scenario in &*SCENARIOS {
        for variant in scenario.variants.iter().filter(is_wanted) {
            let (name, found) = (format!("{}/{}", scenario.id, variant.name), sweep(scenario, variant));
            for (property, standings) in &found {
                let is_allowed = scenario.expect.may_violate(&variant.name, property)
                    || scenario.expect.unasked_of(variant).contains(property);
                assert!(is_allowed, "{name} breaks {property}: {standings:?}");
                let inside = standings.contains_key("within its assumptions") && !variant.is_planted();
                assert!(!inside, "{name} breaks {property} within its assumptions");
            }
            for property in scenario.expect.broken.get(&variant.name).into_iter().flatten() {
                assert!(found.contains_key(property), "{name} never breaks {property}");
            }
        }
    }
}

/// Declares a test for each folder of `sims/locks`, so that `cargo test redlock` runs that lock's scenarios.
macro_rules! families {
    ($($family:ident: $locks:pat,)+) => {
        fn family_of(lock: &str) -> &'static str {
            match lock {
                $($locks => stringify!($family),)+
                _ => panic!("add {lock} to `families!`"),
            }
        }

        mod shipped_scenarios_violate_exactly_what_they_expect {$(
            #[test]
            fn $family() {
                super::check_shipped_scenarios(stringify!($family));
            }
        )+}
    };
}

families! {
    redis: "redis" | "redis-semaphore" | "redis-rwlock",
    redis_failover: "redis-failover",
    redlock: "redlock",
    quorum: "paxos",
    raft: "raft",
    naive: "naive-quorum",
    consul: "consul" | "consul-semaphore",
    etcd: "etcd" | "etcd-rwlock",
    kubernetes: "kubernetes",
    zookeeper: "zookeeper" | "zookeeper-semaphore" | "zookeeper-rwlock",
    coordinator: "coordinator",
    dynamodb: "dynamodb",
    file: "file",
    optimistic: "optimistic",
    sql_session: "postgres-advisory" | "mysql-get-lock" | "sql-for-update",
    sql_table: "sql-row" | "sql-lease",
    trivial: "none" | "always" | "never",
}

/// The classic scenarios violate exactly the properties listed in the table `BLAMED`, and each violation is
/// blamed on the assumptions listed there. Variants with a planted defect are skipped.
#[test]
#[ignore = "needs the gate"]
fn the_classics_blame_the_right_assumption() {
    let mut unseen: Vec<(&str, &str)> = Vec::new();
    for (variant, properties, _) in BLAMED {
        unseen.extend(properties.iter().map(|property| (*variant, *property)));
    }
    let mut wrong = Vec::new();
    let has_line = |id: &str| BLAMED.iter().any(|line| line.0.split('/').next() == Some(id));
    let classics = shipped_scenarios().into_iter().filter(|it| {
        ["classics", "variations", "smoke"].iter().any(|folder| it.path.contains(folder)) || has_line(&it.id)
    });
    for scenario in classics {
        for variant in scenario.variants.iter().filter(|variant| !variant.is_planted()) {
            let name = format!("{}/{}", scenario.id, variant.name);
            for (property, standings) in sweep(&scenario, variant) {
                let line = BLAMED.iter().find(|line| line.0 == name && line.1.contains(&property));
                let blamed: Vec<String> =
                    line.iter().flat_map(|line| line.2).map(|it| format!("{it:?}")).collect();
                let first = blamed.first().cloned().unwrap_or_default();
                let named: Vec<String> =
                    standings.keys().flat_map(|it| it.split(", ")).map(String::from).collect();
                let is_unexpected = |it: &String| *it != first && !blamed.contains(it);
                if line.is_none() || !named.contains(&first) || named.iter().any(is_unexpected) {
                    wrong.push(format!("{name} {property}: {standings:?} instead of {blamed:?}"));
                }
                unseen.retain(|entry| *entry != (name.as_str(), property));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}\nnot seen: {unseen:?}");
    assert!(unseen.is_empty(), "no run shows what the table says: {unseen:?}");
}

/// Some scenario violates each property, which shows that its checker works. `well-behaved` has its own tests
/// below.
#[test]
fn every_property_has_been_seen_broken() {
    let scenarios = shipped_scenarios();
    for (property, _) in property_name::PROPERTIES {
        let expected =
            scenarios.iter().any(|it| it.expect.broken.values().flatten().any(|name| name == property));
        assert!(expected || *property == property_name::WELL_BEHAVED, "{property}");
    }
}

/// Runs two clients: the first one's lock code misbehaves, and the second keeps acquiring the lock normally.
fn run_beside_correct_client(how: Misbehaviour) -> Run {
    let builder = ScriptedRun::with(TestSystem::Misbehaving(how), "").set("length = '2s'");
    let builder = builder.client_after("10ms", "c1", async |me| {
        me.acquire().await;
        me.log("goes on");
    });
    let builder = builder.client("c2", async |me| {
        while me.owner.may_begin() {
            me.must_hold("90ms").await;
            me.sleep("10ms").await;
        }
    });
    if how == Misbehaviour::Floods { builder.set("budget.steps = 40000").run() } else { builder.run() }
}

/// Removes the file and line from a panic of the misbehaving test lock.
fn without_place(finding: &Finding) -> Finding {
    let message =
        |text: &str| text.strip_prefix("tests/support/").unwrap().split_once(": ").unwrap().1.to_owned();
    match finding {
        Finding::Panicked(text) => Finding::Panicked(message(text)),
        Finding::ServerPanicked(text) => Finding::ServerPanicked(message(text)),
        other => other.clone(),
    }
}

/// Misbehaving lock code is reported with the name of its owner, and the run continues.
#[test]
fn misbehaving_code_is_a_finding_with_a_name() {
    let panicked = |text: &str| Finding::Panicked(text.to_owned());
    for (how, finding) in [
        (Misbehaviour::Panics, panicked("no idea")),
        (Misbehaviour::PanicsInTask, panicked("no idea, later")),
        (Misbehaviour::SpinsOnClock, Finding::Spun),
        (Misbehaviour::SpinsWithGuard, Finding::Spun),
        (Misbehaviour::WakesItself, Finding::Spun),
        (Misbehaviour::NeverReturns, Finding::NeverReturned("acquire".to_owned())),
    ] {
        let run = run_beside_correct_client(how);
        let [(name, found)] = &run.findings()[..] else { panic!("{how:?}: {:?}", run.findings()) };
        assert_eq!((name.as_deref(), without_place(found)), (Some("c1.1"), finding), "{how:?}");
        let (owner, judged) = run.misbehaviour().unwrap_or_else(|| panic!("{how:?} was not judged"));
        assert_eq!(owner.map(|owner| run.result.roster.owner(owner)), Some("c1.1"), "{how:?}");
        assert_eq!(judged, *found, "{how:?}");
        assert_eq!(run.violations(property_name::WELL_BEHAVED)[0].standing, Standing::Inside, "{how:?}");
        assert_run_goes_on(&run, how);
    }
}

/// Checks that one client's misbehaving lock code does not stop the other client or block the lock. Besides
/// `well-behaved`, only two properties fail: `truthful`, because the test lock grants without a store, and
/// `progress`, if an acquire never returns.
fn assert_run_goes_on(run: &Run, how: Misbehaviour) {
    let mut failing = vec![property_name::WELL_BEHAVED, property_name::TRUTHFUL];
    failing.extend((how == Misbehaviour::NeverReturns).then_some(property_name::PROGRESS));
    assert_eq!(run.result.end, EndOfRun::Complete, "{how:?}");
    assert_eq!(run.times_of("c2: has it").len(), 20, "{how:?}");
    assert!(run.has_line("probe.orders acquire: granted"), "{how:?}");
    for report in &run.result.judgement.properties {
        let fine = matches!(report.verdict, Verdict::Holds | Verdict::NotOffered);
        assert_eq!(fine, !failing.contains(&report.property), "{how:?}: {report:?}");
    }
}

#[test]
fn a_panic_in_a_task_ends_that_task_alone() {
    assert!(run_beside_correct_client(Misbehaviour::PanicsInTask).has_line("c1: goes on"));
    assert!(!run_beside_correct_client(Misbehaviour::Panics).has_line("c1: goes on"));
}

/// A server's panic is reported as a finding. The server stays down, because its state is unknown.
#[test]
fn a_server_that_panics_is_a_finding() {
    let run = run_beside_correct_client(Misbehaviour::BreaksServer);
    let [(None, found)] = &run.findings()[..] else { panic!("{:?}", run.findings()) };
    assert_eq!(without_place(found), Finding::ServerPanicked("asked to panic".to_owned()));
    assert_eq!(run.misbehaviour().map(|(owner, _)| owner), Some(None));
    assert!(run.has_line("c1: goes on"));
    assert!(run.has_line("store dies") && !run.has_line("store starts, life 1"));
    assert_run_goes_on(&run, Misbehaviour::BreaksServer);
}

/// A flood of messages is reported, and ends the run when its budget is used up. `progress` is then unclear.
#[test]
fn a_flood_ends_the_run_and_is_reported() {
    let run = run_beside_correct_client(Misbehaviour::Floods);
    assert_eq!(run.result.end, EndOfRun::OutOfBudget);
    assert!(matches!(&run.findings()[..], [(None, Finding::Flooded(_))]), "{:?}", run.findings());
    assert!(run.verdict(property_name::WELL_BEHAVED).is_violated());
    assert_eq!(*run.verdict(property_name::PROGRESS), Verdict::Unclear(UnclearReason::TailCutShort));
}

/// Control: with a correct lock, nothing is reported and all properties hold.
#[test]
fn a_correct_lock_causes_no_finding() {
    let run = ScriptedRun::with_redis("ttl = '2s'")
        .set("length = '2s'")
        .client_after("10ms", "c1", acquire_once)
        .client("c2", async |me| {
            while me.owner.may_begin() {
                me.try_to_hold("100ms").await;
            }
        })
        .run();
    assert_eq!(run.findings(), []);
    run.assert_all_hold();
}
