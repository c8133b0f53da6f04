//! Tests which locks survive a failover of Redis. Messages take 1 ms. A first command takes 8 ms,
//! because the client first has to ask for the primary.

use crate::support::{Run, ScriptedClient, ScriptedRun, acquire_once};
use fencepost_catalogue::redis_failover;
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT};
use fencepost_model::{Assumption, Span, Standing, Violation};

const MANAGED: &str = "ttl = '5s', replicas = 1, promotion = 'managed', detect = '300ms', promote = '200ms', \
                       redirect = '100ms', persistence = 'aof-always'";
const SENTINEL: &str = "ttl = '5s', replicas = 1, down-after = '300ms', persistence = 'aof-always'";
const KEYS: &[&str] = &["orders", "redis-2 copies orders", "redis-1 copies orders"];

fn with_failover(settings: &str) -> ScriptedRun {
    ScriptedRun::with(redis_failover::shipped(), settings)
}

/// Two clients that ask for the lock at these times, and keep it for `hold`.
fn two_clients(settings: &str, at: [&'static str; 2], hold: &'static str) -> ScriptedRun {
    let want = async move |me: ScriptedClient| me.hold(hold).await;
    with_failover(settings).client_after(at[0], "c1", want).client_after(at[1], "c2", want)
}

/// The assumption that explains each violation of a property.
fn broken_assumptions(run: &Run, property: &str) -> Vec<Assumption> {
    let violations = run.violations(property).iter();
    let excess = |standing: &Standing| match standing {
        Standing::Outside(exceeded) => exceeded[0].assumption,
        other => panic!("{other:?}"),
    };
    violations.map(|violation| excess(&violation.standing)).collect()
}

/// A replica applies each change one network delay after the primary. Its copy of the key does not count as a
/// grant.
#[test]
fn a_replica_lags_by_one_network_delay() {
    let run = two_clients("ttl = '5s', replicas = 1", ["100ms", "9s"], "100ms").set("length = '5s'").run();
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
    let run = two_clients("ttl = '500ms', replicas = 1", ["100ms", "9s"], "5s")
        .set("length = '5s'")
        .fault(cut)
        .run();
    let expired = run.first_time_of("orders removed: Expired");
    let copied = run.first_time_of("redis-2 copies orders removed: Deleted");
    assert!(expired.0 < 800_000_000 && copied.0 > 3_200_000_000);
}

/// A demoted primary stops expiring keys, even if an expiry cycle was already scheduled.
#[test]
fn a_primary_that_was_demoted_expires_nothing() {
    for ttl in (600..1_800).step_by(20) {
        let run = two_clients(&MANAGED.replace("'5s'", &format!("'{ttl}ms'")), ["100ms", "9s"], "3s")
            .set("length = '4s'")
            .fault("at = '150ms'\npartition = { who = 'store', from = 'manager', hold = '800ms' }")
            .fault("at = '150ms'\npartition = { who = 'store', from = 'replica', hold = '3s' }")
            .run();
        assert!(run.has_line("redis-1 is demoted"));
        assert!(!run.has_line("redis-1 copies orders removed: Expired"), "ttl {ttl}ms");
    }
}

#[test]
fn a_replica_that_lost_its_memory_copies_everything_again() {
    let kill = "at = '200ms'\nkill = { who = 'replica', restart-after = '100ms' }";
    let run =
        two_clients("ttl = '5s', replicas = 1", ["100ms", "9s"], "1s").set("length = '5s'").fault(kill).run();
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
fn a_replicated_key_survives_a_failover() {
    for settings in [MANAGED, SENTINEL] {
        let cut = "at = '107ms 500us'\npower-cut = { who = 'store' }";
        let run = two_clients(settings, ["100ms", "300ms"], "4s").fault(cut).run();
        assert!(run.has_line("redis-2 is promoted") && run.has_line("redis-2 copies orders created"));
        assert!(run.first_time_of("c2: has it") > run.first_time_of("c1.1 calls release"));
        run.assert_all_hold();
    }
}

/// A grant that was not replicated is lost in a failover. The old primary discards it too, although it is on
/// its disk.
#[test]
fn an_unreplicated_key_is_lost_in_a_failover() {
    for settings in [MANAGED, SENTINEL] {
        let run = two_clients(settings, ["100ms", "300ms"], "4s")
            .set("length = '20s'")
            .fault("at = '50ms'\npartition = { who = 'store', from = 'replica', hold = '3s' }")
            .fault("at = '200ms'\npower-cut = { who = 'store', restart-after = '3s' }")
            .run();
        assert!(run.first_time_of("c2: has it") < run.first_time_of("c1.1 calls release"));
        assert!(run.has_line("redis-1 is demoted"));
        // The old primary rejoins as a replica, and the new primary's data overwrites its key. With Sentinel,
        // rejoining takes so long that the key expires first.
        assert!(settings == SENTINEL || run.has_line("redis-1 copies orders changed"));
        for property in [EXCLUSIVE_GRANT, EXCLUSIVE_BELIEF] {
            assert_eq!(broken_assumptions(&run, property), [Assumption::SynchronousReplication]);
        }
    }
}

/// If extensions were not replicated before a failover, the promoted replica expires the key too early.
#[test]
fn an_extension_that_was_not_copied_is_lost() {
    let run = two_clients(
        &MANAGED.replace("'5s'", "'2s', renew = '300ms', loss-notice = false"),
        ["100ms", "300ms"],
        "6s",
    )
    .set("length = '12s'")
    .fault("at = '200ms'\npartition = { who = 'store', from = 'replica', hold = '9s' }")
    .fault("at = '1700ms'\npower-cut = { who = 'store' }")
    .fault("at = '1600ms'\npartition = { who = 'c1', hold = '3s' }")
    .run();
    assert_eq!(broken_assumptions(&run, EXCLUSIVE_GRANT), [Assumption::SynchronousReplication]);
}

/// If the promoted replica's clock is ahead, the lease expires early, and the violation is blamed on clock
/// skew.
#[test]
fn the_promoted_replicas_clock_decides() {
    let run = two_clients(MANAGED, ["100ms", "300ms"], "4s")
        .fault("skew = { who = 'replica', by = '3s' }")
        .fault("at = '500ms'\npower-cut = { who = 'store' }")
        .run();
    assert!(run.first_time_of("orders removed: Expired").0 < 2_600_000_000);
    assert_eq!(broken_assumptions(&run, EXCLUSIVE_GRANT), [Assumption::BoundedSkew]);
}

/// If no replica confirms the grant in time, the acquire is refused and its key is removed.
#[test]
fn a_wait_that_times_out_is_no_grant() {
    let run = with_failover(&format!("{MANAGED}, wait = 1"))
        .set("workload.patience = '50ms'")
        .fault("at = '50ms'\npartition = { who = 'store', from = 'replica', hold = '5s' }")
        .client_after("100ms", "c1", acquire_once)
        .run();
    assert_eq!(run.lines(&["c1:"]), ["208ms c1: Refused(TimedOut)"]);
    let created = run.first_time_of("orders created");
    // The client asks for the primary again before it deletes the key.
    assert_eq!(run.first_time_of("orders removed: Deleted"), created + Span::from_millis(104));
    run.assert_all_hold();
}

/// The retry finds its own key, of which no replica has a copy.
#[test]
fn a_repeated_acquire_waits_for_a_copy_too() {
    let run = with_failover(&format!("{MANAGED}, wait = 1, command-retries = 1, command-timeout = '300ms'"))
        .set("workload.patience = '50ms'")
        .fault("at = '50ms'\npartition = { who = 'store', from = 'replica', hold = '5s' }")
        .fault("message = { kind = 'acquire-reply', lose = true }")
        .client_after("100ms", "c1", acquire_once)
        .run();
    assert!(run.lines(&["c1:"])[0].ends_with("Refused(TimedOut)"));
}

/// The old primary is back at 4 s, and the sentinels demote it 8 s later. The first client has been idle since 0.2 s.
#[test]
fn an_idle_client_does_not_go_back_to_a_replaced_primary() {
    let run = with_failover(SENTINEL)
        .fault("at = '1s'\nkill = { who = 'store', restart-after = '3s' }")
        .client_after("100ms", "c1", async |me| {
            me.hold("100ms").await;
            me.sleep("5s").await;
            me.hold("100ms").await;
        })
        .client_after("4s", "c2", async |me| me.hold("2s").await)
        .run();
    assert_eq!(run.lines(&["c1: has it"]).len(), 2);
    assert!(run.violations(EXCLUSIVE_GRANT).is_empty() && run.violations(EXCLUSIVE_BELIEF).is_empty());
}

#[test]
fn a_wait_for_a_copy_costs_a_round_trip() {
    let run = two_clients("ttl = '5s', replicas = 1, wait = 1", ["100ms", "300ms"], "100ms").run();
    assert_eq!(run.lines(&["c1: has it"]), ["110ms c1: has it"]);
    run.assert_all_hold();
}

/// A violation is blamed on failed renewals even if the holder still got replies from Redis, as long as those
/// only answered its deletions of keys from earlier failed acquires.
#[test]
fn late_replies_to_clean_ups_do_not_count_as_renewals() {
    let settings = format!("{MANAGED}, renew = '1s', deadline = false, loss-notice = false");
    let mut run = two_clients(&settings, ["100ms", "1s"], "8s").set("workload.patience = '9s'");
    run = run.fault("message = { kind = 'acquire-reply', lose = true }");
    for nth in 1..=6 {
        run = run.fault(&format!("message = {{ kind = 'extend', nth = {nth}, lose = true }}"));
    }
    let run = run.run();
    assert!(run.message_times("release-reply").len() > 8, "the clean-up goes on for a lease");
    let blamed = |violation: &Violation| match &violation.standing {
        Standing::Outside(exceeded) => exceeded.iter().map(|one| one.assumption).collect(),
        other => panic!("{other:?} at {}", violation.at),
    };
    let blamed: Vec<Vec<Assumption>> = run.violations(EXCLUSIVE_BELIEF).iter().map(blamed).collect();
    assert!(blamed.iter().any(|one| one.contains(&Assumption::RenewalsGetThrough)), "{blamed:?}");
}
