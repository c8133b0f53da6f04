//! Tests the measures of constructed histories.

use super::{Death, GrantTaken, Measures, TimeShares, Victim};
use crate::history_builder::HistoryBuilder;
use fencepost_model::{BeliefEnd, Call, EndReason, FaultId, MachineId, Outcome, Refusal, WorldEvent};

/// `a` asks at 1 s and gets the lock at 2 s. Then `b` asks and waits.
fn one_holds_and_one_waits() -> HistoryBuilder {
    let history = HistoryBuilder::new().at("1s").asks("a1").at("2s").granted("a1").believes("a1");
    history.acquired("a1").asks("b1")
}

/// `a` releases the lock at 4 s, and `b` gets it at 5 s.
fn handed_over() -> HistoryBuilder {
    let history = one_holds_and_one_waits().at("4s").releases("a1").gone("a1", EndReason::Released);
    history.at("5s").granted("b1").believes("b1").acquired("b1")
}

/// Adds a fault of this kind, such as `kill`, that hits `target`.
fn fires(history: HistoryBuilder, word: &'static str, target: &str) -> HistoryBuilder {
    let history = history.rules(|rules| rules.fault_names = vec![word]);
    history.world(WorldEvent::Fired {
        fault: FaultId(0),
        target: target.into(),
        lasts: Default::default(),
        struck: Default::default(),
    })
}

#[test]
fn a_calm_hand_over_is_measured() {
    let measured = handed_over().at("6s").calm_tail().measured();
    let grant = |at_us, took_us, owner| GrantTaken { at_us, took_us, owner, under_fault: false };
    assert_eq!(measured.grants, [grant(2_000_000, 1_000_000, 0), grant(5_000_000, 3_000_000, 1)]);
    assert_eq!(measured.hand_overs_us, [1_000_000]);
    assert_eq!(measured.grants_by_owner(), [1, 1, 0], "owners without a grant are counted too");
    assert_eq!((measured.until_us, measured.owners), (6_000_000, 3));
    assert_eq!((measured.grant_overlaps_us.len(), measured.belief_overlaps_us.len()), (0, 0));
    // Free until 1 s, blocked until 2 s, held until 4 s, blocked until 5 s, then held.
    let time = TimeShares { held_us: 3_000_000, free_us: 1_000_000, blocked_us: 2_000_000 };
    assert_eq!(measured.time, time);
}

#[test]
fn an_optimistic_attempt_whose_write_is_refused_counts_as_waiting() {
    let waits = |optimistic| {
        let enters = |history: HistoryBuilder, name| history.asks(name).believes(name).acquired(name);
        let history = HistoryBuilder::new().rules(|rules| rules.features.optimistic = optimistic);
        let history = enters(history.at("1s"), "a1").at("2s").write_is_refused("a1", 0);
        let history = enters(history.stops_believing("a1", BeliefEnd::Released).at("3s"), "a2");
        Vec::from_iter(history.calm_tail().measured().grants.iter().map(|grant| grant.took_us))
    };
    assert_eq!((waits(true), waits(false)), (vec![2_000_000], vec![0, 0]));
}

#[test]
fn without_anybody_waiting_there_is_no_hand_over() {
    let history = HistoryBuilder::new().at("1s").asks("a1").granted("a1").believes("a1");
    let history = history.acquired("a1").at("2s").releases("a1").gone("a1", EndReason::Released);
    let measured = history.at("9s").asks("b1").granted("b1").believes("b1").measured();
    assert_eq!(measured.hand_overs_us, [0u64; 0]);
}

#[test]
fn failed_acquires_are_counted_by_reason() {
    let refused = |reason| Outcome::Refused { reason };
    let history =
        HistoryBuilder::new().at("1s").asks("a1").returns("a1", Call::Acquire, refused(Refusal::Held));
    let history = history.asks("a2").returns("a2", Call::Acquire, refused(Refusal::TimedOut));
    let history = history.asks("a3").returns("a3", Call::Acquire, refused(Refusal::Cancelled));
    let history = history.asks("a4").returns("a4", Call::Acquire, Outcome::Unknown);
    let measured = history.at("2s").calm_tail().asks("a5").acquired("a5").measured();
    assert_eq!((measured.refused, measured.gave_up, measured.unknown), (1, 2, 1));
    assert_eq!(measured.grants, [], "the calm tail is not measured");
}

/// Recovery from a holder's crash is measured until the waiting owner gets the lock.
#[test]
fn recovery_from_a_dead_holder_is_measured() {
    let history = fires(one_holds_and_one_waits().at("3s"), "kill", "a").killed("a");
    let history = history.stops_believing("a1", BeliefEnd::Died).at("7s").promise_ends("a1");
    let history = history.at("8s").granted("b1").believes("b1").acquired("b1");
    let measured = history.at("9s").calm_tail().measured();
    let [recovery] = measured.recoveries[..] else { panic!("{measured:?}") };
    assert_eq!((recovery.death, recovery.of), (Death::Kill, Victim::Holder));
    assert_eq!((recovery.at_us, recovery.took_us), (3_000_000, Some(5_000_000)));
    let [window] = &measured.windows[..] else { panic!("{measured:?}") };
    assert_eq!((window.word.as_str(), window.target.as_str()), ("kill", "a"));
    assert_eq!((window.from_us, window.until_us), (3_000_000, 8_000_000));
    assert!(measured.grants[1].under_fault && !measured.grants[0].under_fault);
}

#[test]
fn recovery_from_a_power_cut_lasts_until_the_next_grant() {
    let history = fires(handed_over().at("6s"), "power-cut", "n1");
    let history =
        history.world(WorldEvent::PowerLost { machine: MachineId(3) }).killed("n1").at("7s").asks("c1");
    let history = history.at("9s").started("n1", 1);
    let measured = |history: HistoryBuilder| history.at("12s").calm_tail().at("13s").granted("c2").measured();
    let never = measured(history.clone());
    assert_eq!((never.recoveries[0].death, never.recoveries[0].of), (Death::PowerCut, Victim::Server));
    assert_eq!(never.recoveries[0].took_us, None, "a grant in the calm tail is not measured");
    assert_eq!((never.windows[0].from_us, never.windows[0].until_us), (6_000_000, 9_000_000));
    let again = measured(history.at("10s").granted("c1"));
    assert_eq!(again.recoveries[0].took_us, Some(4_000_000));
}

/// A power cut and a later kill of the same server are each reported with their own cause.
#[test]
fn each_death_has_its_own_cause() {
    let cut = handed_over().at("6s").world(WorldEvent::PowerLost { machine: MachineId(3) }).killed("n1");
    let back = cut.at("7s").started("n1", 1).granted("c1");
    let killed = fires(back.at("8s"), "kill", "n1").killed("n1").at("9s").granted("c2").measured();
    let deaths: Vec<Death> = killed.recoveries.iter().map(|recovery| recovery.death).collect();
    assert_eq!(deaths, [Death::PowerCut, Death::Kill]);
}

/// A process that comes back immediately is reported as a restart, not as a kill.
#[test]
fn an_immediate_start_counts_as_a_restart() {
    let history = fires(handed_over().at("6s"), "restart", "n1").killed("n1");
    let history = history.started("n1", 1);
    let measured = history.at("7s").granted("c1").measured();
    let recovery = measured.recoveries[0];
    assert_eq!((recovery.death, recovery.took_us), (Death::Restart, Some(1_000_000)));
}

#[test]
fn a_hang_lasts_until_it_is_healed() {
    let history = fires(one_holds_and_one_waits().at("3s"), "hang", "a");
    let history = history.at("5s").world(WorldEvent::Healed { fault: FaultId(0) });
    assert_eq!(history.at("6s").calm_tail().measured().windows[0].until_us, 5_000_000);
}

/// A clock jump has no duration, and neither does killing a client that holds no lock.
#[test]
fn instantaneous_faults_have_no_duration() {
    for (word, target) in [("kill", "c"), ("jump", "n1")] {
        let history = fires(one_holds_and_one_waits().at("3s"), word, target);
        let history = if word == "kill" { history.killed("c") } else { history };
        let history = history.releases("a1");
        let history = history.at("4s").asks("c1").at("5s").believes("c1").acquired("c1");
        let measured = history.acquired("b1").measured();
        assert_eq!(measured.windows[0].until_us, 3_000_000, "{word}");
        let flags: Vec<_> = measured.grants.iter().map(|grant| grant.under_fault).collect();
        assert_eq!(flags, [false, false, true], "{word}: only the owner that was waiting is affected");
        assert_eq!(measured.recoveries, [], "{word}");
    }
}

#[test]
fn overlaps_last_until_one_of_two_is_left() {
    let history = one_holds_and_one_waits().at("3s").granted("b1").believes("b1");
    let history = history.at("4s").stops_believing("a1", BeliefEnd::Released).at("5s").promise_ends("a1");
    let measured = history.at("6s").granted("c1").at("8s").measured();
    assert_eq!(measured.belief_overlaps_us, [1_000_000]);
    assert_eq!(measured.grant_overlaps_us, [2_000_000, 2_000_000], "the second one lasts to the end");
}

#[test]
fn a_stale_write_is_counted_each_time() {
    let history = one_holds_and_one_waits().at("3s").granted("b1").believes("b1").reads("b1", 0);
    let measured = history.writes("a1", 0).writes("a1", 1).writes("b1", 2).measured();
    assert_eq!(measured.stale_writes, 2);
}

#[test]
fn measures_are_read_as_they_were_written() {
    let measured = fires(handed_over(), "kill", "n1").killed("n1").measured();
    let text = serde_json::to_string(&measured).expect("measures are JSON");
    assert!(text.contains("[2000000,1000000,0,0]"), "{text}");
    let stored = Measures { contention: Default::default(), oldest_lease: Default::default(), ..measured };
    assert_eq!(serde_json::from_str::<Measures>(&text).expect("the JSON can be read back"), stored);
}
