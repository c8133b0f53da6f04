//! Tests that `fencepost remedies` names changes that really help, and says when no lock is needed.

use crate::support::CATALOGUE;
use crate::support::advice::{Advised, ORDINARY, THOROUGH};
use fencepost::StopFlag;
use fencepost_job::remedies::{REPORTED_PROPERTIES, Remedies, RemedyChange, RemedyResult, remedies};
use fencepost_model::property_name::{
    EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT, EXCLUSIVE_GRANT, NO_LOST_UPDATE, PROGRESS,
};
use fencepost_model::{Gate, Hazard, Span, ToleratedAmount};
use fencepost_report as report;

struct RemedyReport {
    remedies: Remedies,
    text: String,
}

/// Tries every remedy against these hazards, for a lock in the [`ORDINARY`] environment.
fn remedies_for(hazards: &[Hazard], lock: &str) -> RemedyReport {
    let Advised { file, result, .. } = Advised::ordinary_about(hazards, lock);
    let remedies = remedies(&CATALOGUE, &file, &result, THOROUGH, &StopFlag::new(), &mut |_| {}).unwrap();
    let text = report::remedies::describe(&file, &result, &remedies);
    // Cargo shows this output only if the test fails.
    println!("{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
    // Undo the report's line wrapping.
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    RemedyReport { remedies, text }
}

fn all_hazards() -> Vec<Hazard> {
    Hazard::ALL.iter().map(|(hazard, ..)| *hazard).collect()
}

impl RemedyReport {
    fn row(&self, is: impl Fn(&RemedyChange) -> bool) -> &RemedyResult {
        let row = self.remedies.rows.iter().find(|row| is(&row.change));
        row.unwrap_or_else(|| panic!("this remedy was not tried\n{}", self.text))
    }

    /// The properties that `hazard` still violates after applying the remedy that the predicate `is` selects.
    fn broken(&self, hazard: Hazard, is: impl Fn(&RemedyChange) -> bool) -> Vec<&'static str> {
        let nth = self.remedies.hazards.iter().position(|(known, _)| *known == hazard);
        let cell = &self.row(is).cells[nth.unwrap_or_else(|| panic!("{hazard} was not tried"))];
        REPORTED_PROPERTIES.into_iter().filter(|property| cell.broken.contains(property)).collect()
    }
}

fn is_unchanged(change: &RemedyChange) -> bool {
    *change == RemedyChange::AsItIs
}

fn is_gate(gate: Gate) -> impl Fn(&RemedyChange) -> bool {
    move |change| *change == RemedyChange::Gate(gate)
}

fn is_lock(wanted: &str) -> impl Fn(&RemedyChange) -> bool + '_ {
    move |change| matches!(change, RemedyChange::Lock { name, .. } if *name == wanted)
}

#[test]
#[ignore = "needs the gate"]
fn a_check_or_a_unique_key_cures_pauses_that_outlast_the_lease() {
    let tried = remedies_for(
        &[Hazard::Pause],
        "lock = { preset = \"redisson-rlock\", lockWatchdogTimeout = \"5s\" }",
    );
    a_check_at_the_resource_cures_the_effect_and_not_the_belief(&tried);
    with_a_unique_key_no_lock_is_needed(tried);
}

/// If pauses outlast the lease, `remedies` reports that a check at the resource prevents the damage, although
/// two owners still think that they hold the lock.
fn a_check_at_the_resource_cures_the_effect_and_not_the_belief(tried: &RemedyReport) {
    let pause = |is: &dyn Fn(&RemedyChange) -> bool| tried.broken(Hazard::Pause, is);
    let all = [EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT, NO_LOST_UPDATE];
    assert_eq!(pause(&is_unchanged), all);
    assert_eq!(pause(&is_gate(Gate::TokenSeq)), [EXCLUSIVE_BELIEF]);
    assert_eq!(pause(&|change| matches!(change, RemedyChange::Option(_))), [""; 0]);
    for gate in [Gate::OncePerKey, Gate::IfVersion] {
        assert!(!pause(&is_gate(gate)).contains(&NO_LOST_UPDATE));
    }
}

/// Switching to the Raft lock prevents the double grant that a Redis failover causes.
#[test]
#[ignore = "needs the gate"]
fn another_lock_cures_a_failover() {
    let tried =
        remedies_for(&[Hazard::Failover], "lock = { preset = \"redis-py\", timeout = \"5s\", replicas = 1 }");
    let failover = |is: &dyn Fn(&RemedyChange) -> bool| tried.broken(Hazard::Failover, is);
    assert!(failover(&is_unchanged).contains(&EXCLUSIVE_GRANT));
    assert_eq!(failover(&is_lock("raft")), [""; 0]);
    assert!(tried.text.contains("`raft` instead"));
    let raft = RemedyChange::Lock { name: "raft", ttl: Some(Span::from_secs(8)) };
    assert_eq!(tried.row(is_lock("raft")).change, raft, "nothing renews it, so it lasts for twice the work");
}

#[test]
fn an_expiry_cures_a_dead_holder_and_a_check_does_not() {
    let tried = remedies_for(&[Hazard::Death], "lock = { preset = \"python-redis-lock\" }");
    let death = |is: &dyn Fn(&RemedyChange) -> bool| tried.broken(Hazard::Death, is);
    let expires = |change: &RemedyChange| matches!(change, RemedyChange::Expiry(_));
    assert_eq!(death(&is_unchanged), [PROGRESS]);
    assert_eq!(tried.row(is_unchanged).free_after, None);
    assert_eq!(death(&expires), [""; 0]);
    assert!(tried.row(expires).free_after.is_some());
    let twice = RemedyChange::Expiry(Span::from_secs(17));
    assert_eq!(tried.row(expires).change, twice, "twice the work of 4s and the pause of 4.1s");
    assert_eq!(death(&is_gate(Gate::OncePerKey)), [PROGRESS]);
    assert!(tried.row(is_gate(Gate::OncePerKey)).harm().contains(&PROGRESS));
}

/// With an idempotency key, no run loses an update even without a lock, so the report says that no lock is
/// needed.
fn with_a_unique_key_no_lock_is_needed(mut tried: RemedyReport) {
    for row in tried.remedies.rows.iter().filter(|row| row.gate == Gate::OncePerKey) {
        let broken = row.cells.iter().flat_map(|cell| &cell.broken);
        let mut broken = broken.chain(row.stress_runs.iter().flat_map(|days| &days.broken));
        assert!(broken.all(|property| *property != NO_LOST_UPDATE));
    }
    let none = tried.row(|change| *change == RemedyChange::NoLock(Gate::OncePerKey));
    let days = none.stress_runs.as_ref().expect("a remedy without a lock is tested under random faults");
    assert_eq!(days.plans, 200);
    assert!(days.broken.contains(EXCLUSIVE_BELIEF), "owners should overlap:  {:?}", days.broken);
    assert!(none.costs[1].in_vain > 0, "without a lock some work is wasted");
    assert_eq!(tried.row(is_unchanged).costs[1].in_vain, 0, "with a lock no work is wasted");
    assert!(tried.text.contains("The lock only avoids wasted work"));
    for row in &mut tried.remedies.rows {
        if let Some(days) = &mut row.stress_runs {
            days.broken.insert(NO_LOST_UPDATE);
        }
    }
    assert!(!report::remedies::markdown(&tried.remedies).contains("The lock only avoids wasted work"));
}

/// Control: with no lock and no check at the resource, the injected faults do cause lost updates.
#[test]
fn random_faults_lose_updates_without_a_lock() {
    let tried = remedies_for(&[Hazard::Death], "lock = \"none\"");
    let days = |is: &dyn Fn(&RemedyChange) -> bool| {
        tried.row(is).stress_runs.clone().expect("there is no lock").broken
    };
    assert!(days(&is_unchanged).contains(NO_LOST_UPDATE));
    for gate in [Gate::OncePerKey, Gate::IfVersion] {
        assert!(!days(&is_gate(gate)).contains(NO_LOST_UPDATE));
    }
}

#[test]
fn a_stopped_search_suggests_nothing() {
    let stop = StopFlag::new();
    stop.raise();
    let Advised { file, result, .. } = Advised::with(&format!("lock = 'redis'\n{ORDINARY}"), THOROUGH, &stop);
    let remedies = remedies(&CATALOGUE, &file, &result, THOROUGH, &stop, &mut |_| {}).unwrap();
    assert!(remedies.stopped && remedies.rows.is_empty());
    let text = report::remedies::describe(&file, &result, &remedies);
    assert_eq!(text, "`redis`\nStopped before anything was tried.\n");
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_that_tolerates_everything_needs_no_remedy() {
    let tried =
        remedies_for(&all_hazards(), "lock = \"raft\"\nobeys-deadline = true\nsettings = { ttl = \"10s\" }");
    assert_eq!(tried.row(is_unchanged).harm(), [""; 0]);
    assert!(tried.text.contains("There is nothing to remedy"));
    let others = tried.remedies.rows.iter();
    let others = others.filter(|row| !matches!(row.change, RemedyChange::AsItIs | RemedyChange::NoLock(_)));
    assert_eq!(others.count(), 0, "nothing is tried that is not needed");
}

/// An owner that releases the lock before it commits loses updates under any lock. Committing first
/// helps, and so does a resource that checks.
#[test]
fn no_other_lock_cures_a_commit_that_comes_too_late() {
    let lock =
        "lock = { preset = \"redis-py\", timeout = \"10s\", replicas = 0 }\ncommit = \"after-release\"";
    let tried = remedies_for(&[Hazard::Pause], lock);
    let loses = |is: &dyn Fn(&RemedyChange) -> bool| tried.row(is).harm().contains(&NO_LOST_UPDATE);
    assert!(loses(&is_unchanged));
    assert!(loses(&is_lock("raft")));
    assert!(!loses(&|change| *change == RemedyChange::CommitFirst));
    assert!(!loses(&is_gate(Gate::IfVersion)));
    assert!(tried.text.contains("the owner commits, then releases"));
}

/// Only an idempotency key protects an external provider; fencing tokens and other locks do not.
#[test]
#[ignore = "needs the gate"]
fn a_provider_is_cured_by_a_key_and_by_nothing_else() {
    let lock = "lock = { preset = \"redisson-rlock\", lockWatchdogTimeout = \"5s\", replicas = 0, \
                persistence = \"aof-always\" }";
    let mut tried =
        remedies_for(&all_hazards(), &format!("{lock}\ngate = \"once-per-key\"\nprovider = \"none\""));
    let loses = |change: &RemedyChange| tried.row(|known| known == change).harm().contains(&NO_LOST_UPDATE);
    assert!(loses(&RemedyChange::AsItIs));
    assert!(!loses(&RemedyChange::Provider));
    let others = tried.remedies.rows.iter().map(|row| &row.change);
    for change in others.filter(|change| !matches!(change, RemedyChange::Provider | RemedyChange::NoLock(_)))
    {
        assert!(loses(change), "{change:?}\n{}", tried.text);
    }
    assert!(!loses(&RemedyChange::NoLock(Gate::OncePerKey)), "this remedy includes a key at the provider");
    assert!(tried.text.contains("Stops all harm: a unique key at the provider"));
    assert!(tried.text.contains(", and the provider takes a key for each job: without any lock"));
    tried.remedies.rows.retain(|row| !matches!(row.change, RemedyChange::Provider | RemedyChange::NoLock(_)));
    let without = report::remedies::markdown(&tried.remedies);
    for claim in ["The lock only avoids wasted work", "Stops all harm"] {
        assert!(!without.contains(claim), "{without}");
    }
}

#[test]
fn a_version_check_covers_a_failover_only_if_a_forgotten_release_expires() {
    let is_covered = |preset: &str, gate: &str| {
        let advised = Advised::ordinary_about(
            &[Hazard::Failover],
            &format!("lock = {{ preset = '{preset}', replicas = 1 }}\ngate = '{gate}'"),
        );
        let formula = advised.row(Hazard::Failover).formula.as_ref();
        formula.is_some_and(|it| it.limit == ToleratedAmount::Everything)
    };
    assert!(is_covered("redisson-rlock", "if-version"));
    assert!(!is_covered("redis-py", "if-version"));
}
