//! Tests which locks survive a failover of Redis. Messages take 1 ms. A first command takes 8 ms,
//! because the client first has to ask for the primary.

use crate::support::{Run, ScriptedClient, ScriptedRun, plan_of_case, run_plan};
use fencepost_model::{Assumption, Span, Standing, Violation, property_name};
use fencepost_sim::RunOptions;

const MANAGED: &str = "ttl = '5s', replicas = 1, promotion = 'managed', detect = '300ms', promote = '200ms', \
                       redirect = '100ms', persistence = 'aof-always'";
const SENTINEL: &str = "ttl = '5s', replicas = 1, down-after = '300ms', persistence = 'aof-always'";
const KEYS: &[&str] = &["orders", "redis-2 copies orders", "redis-1 copies orders"];

/// Two clients that ask for the lock at these times, in milliseconds, and keep it for `hold`.
fn two_clients(settings: &str, at: [u64; 2], hold: &'static str) -> ScriptedRun {
    let want = move |at: u64| {
        async move |me: ScriptedClient| {
            me.sleep(&format!("{at}ms")).await;
            me.hold(hold).await;
        }
    };
    ScriptedRun::with_failover(settings).clients(2).client("c1", want(at[0])).client("c2", want(at[1]))
}

/// The assumption that explains each violation of a property.
fn broken_assumptions(run: &Run, property: &str) -> Vec<Assumption> {
    let violations = run.violations(property).iter();
    let excess = |standing: &Standing| match standing {
        Standing::Outside(exceeded) => exceeded[0].assumption,
        other => panic!("{other:?}\n{}", run.all()),
    };
    violations.map(|violation| excess(&violation.standing)).collect()
}

/// A replica applies each change one network delay after the primary. Its copy of the key does not count as a
/// grant.
#[test]
fn a_replica_follows_one_flight_behind() {
    let run = two_clients("ttl = '5s', replicas = 1", [100, 9_000], "100ms").length("5s").run();
    assert_eq!(
        run.lines(KEYS)[..4],
        [
            "107ms orders created",
            "108ms redis-2 copies orders created",
            "209ms orders removed: Deleted",
            "210ms redis-2 copies orders removed: Deleted",
        ]
    );
    assert_eq!(run.lines(&["grant 0"]), ["107ms grant 0 to c1.1", "209ms grant 0 gone: Released"]);
    run.assert_all_hold();
}

/// A replica does not expire keys by itself. Otherwise it could lose locks that its primary has extended.
#[test]
fn a_replica_expires_nothing_by_itself() {
    let cut = "at = '200ms'\npartition = { who = 'store', from = 'replica', hold = '3s' }";
    let run = two_clients("ttl = '500ms', replicas = 1", [100, 9_000], "5s").length("5s").fault(cut).run();
    let (expired, copied) = (
        run.first_time_of("orders removed: Expired"),
        run.first_time_of("redis-2 copies orders removed: Deleted"),
    );
    assert!(expired.0 < 800_000_000 && copied.0 > 3_200_000_000, "{}", run.all());
}

/// A demoted primary stops expiring keys, even if an expiry cycle was already scheduled.
#[test]
fn a_primary_that_was_demoted_expires_nothing() {
    for ttl in (600..1_800).step_by(20) {
        let run = two_clients(&MANAGED.replace("'5s'", &format!("'{ttl}ms'")), [100, 9_000], "3s")
            .length("4s")
            .fault("at = '150ms'\npartition = { who = 'store', from = 'manager', hold = '800ms' }")
            .fault("at = '150ms'\npartition = { who = 'store', from = 'replica', hold = '3s' }")
            .run();
        assert!(run.has_line("redis-1 is demoted"), "{}", run.all());
        assert!(!run.has_line("redis-1 copies orders removed: Expired"), "ttl {ttl}ms:\n{}", run.all());
    }
}

#[test]
fn a_replica_that_lost_its_memory_copies_everything_again() {
    let kill = "at = '200ms'\nkill = { who = 'replica', restart-after = '100ms' }";
    let run = two_clients("ttl = '5s', replicas = 1", [100, 9_000], "1s").length("5s").fault(kill).run();
    assert_eq!(
        run.lines(&["redis-2 copies"])[..3],
        [
            "108ms redis-2 copies orders created",
            "200ms redis-2 copies orders removed: LostInRestart",
            // The restarted replica needs one round trip to connect to the primary, and one to copy the data.
            "304ms redis-2 copies orders created",
        ]
    );
    run.assert_all_hold();
}

/// The lock survives a failover if the key was sent to the replica before the primary lost power.
#[test]
fn what_was_sent_before_the_end_is_kept() {
    for settings in [MANAGED, SENTINEL] {
        let cut = "at = '107ms 500us'\npower-cut = { who = 'store' }";
        let run = two_clients(settings, [100, 300], "4s").fault(cut).run();
        assert!(run.has_line("redis-2 is promoted") && run.has_line("redis-2 copies orders created"));
        assert!(run.first_time_of("c2: has it") > run.first_time_of("c1.1 calls release"), "{}", run.all());
        run.assert_all_hold();
    }
}

/// A grant that was not replicated is lost in a failover. The old primary discards it too, although it is on
/// its disk.
#[test]
fn what_was_not_copied_is_lost_and_the_old_primary_forgets_it() {
    for settings in [MANAGED, SENTINEL] {
        let run = two_clients(settings, [100, 300], "4s")
            .length("20s")
            .fault("at = '50ms'\npartition = { who = 'store', from = 'replica', hold = '3s' }")
            .fault("at = '200ms'\npower-cut = { who = 'store', restart-after = '3s' }")
            .run();
        assert!(run.first_time_of("c2: has it") < run.first_time_of("c1.1 calls release"), "{}", run.all());
        assert!(run.has_line("redis-1 is demoted"), "{}", run.all());
        // The old primary's key is overwritten when it resynchronises, except with sentinels, which take so
        // long that the key expires first.
        assert!(settings == SENTINEL || run.has_line("redis-1 copies orders changed"), "{}", run.all());
        assert_eq!(
            broken_assumptions(&run, property_name::EXCLUSIVE_GRANT),
            [Assumption::SynchronousReplication]
        );
        assert_eq!(
            broken_assumptions(&run, property_name::EXCLUSIVE_BELIEF),
            [Assumption::SynchronousReplication]
        );
    }
}

/// If extensions were not replicated before a failover, the promoted replica expires the key too early.
#[test]
fn an_extension_that_was_not_copied_is_lost() {
    let run =
        two_clients(&MANAGED.replace("'5s'", "'2s', renew = '300ms', loss-notice = false"), [100, 300], "6s")
            .length("12s")
            .fault("at = '200ms'\npartition = { who = 'store', from = 'replica', hold = '9s' }")
            .fault("at = '1700ms'\npower-cut = { who = 'store' }")
            .fault("at = '1600ms'\npartition = { who = 'c1', hold = '3s' }")
            .run();
    assert_eq!(
        broken_assumptions(&run, property_name::EXCLUSIVE_GRANT),
        [Assumption::SynchronousReplication],
        "{}",
        run.all()
    );
}

/// If the promoted replica's clock is ahead, the lease expires early, and the violation is blamed on clock
/// skew.
#[test]
fn the_promoted_replicas_clock_decides() {
    let run = two_clients(MANAGED, [100, 300], "4s")
        .fault("skew = { who = 'replica', by = '3s' }")
        .fault("at = '500ms'\npower-cut = { who = 'store' }")
        .run();
    assert!(run.first_time_of("orders removed: Expired").0 < 2_600_000_000, "{}", run.all());
    assert_eq!(broken_assumptions(&run, property_name::EXCLUSIVE_GRANT), [Assumption::BoundedSkew]);
}

/// If no replica confirms the grant in time, the acquire is refused and its key is removed.
#[test]
fn a_wait_that_times_out_is_no_grant() {
    let run = ScriptedRun::with_failover(&format!("{MANAGED}, wait = 1"))
        .workload("patience = '50ms'")
        .fault("at = '50ms'\npartition = { who = 'store', from = 'replica', hold = '5s' }")
        .client_after("100ms", "c1", async |me| {
            me.acquire().await;
        })
        .run();
    assert_eq!(run.lines(&["c1:"]), ["208ms c1: Refused(TimedOut)"]);
    assert_eq!(
        run.first_time_of("orders removed: Deleted").since(run.first_time_of("orders created")),
        Span::from_millis(102)
    );
    run.assert_all_hold();
}

#[test]
fn a_wait_for_a_copy_costs_a_round_trip() {
    let run = two_clients("ttl = '5s', replicas = 1, wait = 1", [100, 300], "100ms").run();
    assert_eq!(run.lines(&["c1: has it"]), ["110ms c1: has it"]);
    run.assert_all_hold();
}

/// A violation is blamed on failed renewals even if the holder still received late replies to earlier
/// clean-ups.
#[test]
fn late_answers_to_clean_ups_are_no_signs_of_life() {
    let result = run_plan(&plan_of_case("failover-storm/managed-wait@2826"), RunOptions::default());
    let judged = result.judgement.of(property_name::EXCLUSIVE_BELIEF).expect("it is judged");
    let blamed = |violation: &Violation| match &violation.standing {
        Standing::Outside(exceeded) => exceeded.iter().map(|one| one.assumption).collect(),
        other => panic!("{other:?} at {}", violation.at),
    };
    let blamed: Vec<Vec<Assumption>> = judged.violations().iter().map(blamed).collect();
    assert!(blamed.iter().any(|one| one.contains(&Assumption::RenewalsGetThrough)), "{blamed:?}");
}
