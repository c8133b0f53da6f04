//! Tests each property that a [`ServiceLevel`] implies, with a history that violates it and a similar one
//! that does not.

use crate::history_builder::{HistoryBuilder, span};
use fencepost_model::property_name::{AVAILABLE, BOUNDED_HOLD, KEEPS_RENEWING, USABLE_LEASE};
use fencepost_model::{
    BeliefEnd, Bounds, Disturbance, EndReason, FaultId, MachineId, OwnerId, ServiceLevel, Verdict, WorldEvent,
};

/// A lease of 10 s. Unused locks are handed out within 2 s, those of dead owners within 12 s.
fn lock(renewal: Option<&str>) -> HistoryBuilder {
    let level =
        ServiceLevel { renewal: renewal.map(span), ..ServiceLevel::of_lease(span("10s"), span("1s")) };
    HistoryBuilder::new().rules(|rules| {
        rules.features.service_level = Some(level);
        rules.bounds = Some(Bounds { hand_over: span("1s"), orphan: span("1s"), dead_holder: span("11s") });
    })
}

fn held(renewal: Option<&str>) -> HistoryBuilder {
    lock(renewal).asks("a1").granted("a1").believes("a1")
}

fn fault(lasts: &str) -> WorldEvent {
    WorldEvent::Fired {
        fault: FaultId(0),
        target: "a".into(),
        lasts: Disturbance(span(lasts)),
        struck: Default::default(),
    }
}

/// Checks that the history `wrong` violates the property, and that `right` does not.
#[track_caller]
fn assert_pair(property: &str, wrong: HistoryBuilder, right: HistoryBuilder) {
    assert!(wrong.judged().verdict(property).is_violated());
    right.judged().holds(property);
}

#[test]
fn an_owner_does_not_wait_for_its_own_key() {
    let until = |at| lock(None).asks("a1").granted("a1").at(at).gone("a1", EndReason::Expired);
    assert_pair(AVAILABLE, until("2001ms"), until("2s"));
}

#[test]
fn a_wait_counts_from_the_end_of_the_fault() {
    let until = |at| lock(None).asks("a1").world(fault("5s")).at(at).granted("a1");
    assert_pair(AVAILABLE, until("8s"), until("7s"));
    let down = |at| lock(None).asks("a1").killed("n1").at("5s").started("n1", 1).at(at).granted("a1");
    assert_pair(AVAILABLE, down("8s"), down("7s"));
}

#[test]
fn a_later_fault_excuses_nothing() {
    let fault_at = |at| lock(None).asks("a1").at(at).world(fault("5s")).at("6s").granted("a1");
    assert_pair(AVAILABLE, fault_at("3s"), fault_at("1s"));
}

#[test]
fn refusals_in_quick_succession_are_one_wait() {
    let refused = |at| lock(None).asks("a1").at(at).refused("a1").at("2s").asks("a2").at("3s").granted("a2");
    assert_pair(AVAILABLE, refused("1900ms"), refused("1s"));
}

#[test]
fn a_dead_holder_may_block_for_its_lease() {
    let dead = held(None).killed("a").stops_believing("a1", BeliefEnd::Died).asks("b1");
    assert_pair(AVAILABLE, dead.clone().at("13s").refused("b1"), dead.at("12s").refused("b1"));
}

#[test]
fn half_of_the_lease_is_left() {
    let ends = |at| held(None).at(at);
    assert_pair(USABLE_LEASE, ends("4s").deadline_reached("a1"), ends("5s").deadline_reached("a1"));
    assert_pair(USABLE_LEASE, ends("4s").promise_ends("a1"), ends("5s").promise_ends("a1"));
    let extended = |at| ends("8s").extended("a1").belief_extended("a1").at(at).deadline_reached("a1");
    assert_pair(USABLE_LEASE, extended("10s"), extended("18s"));
}

#[test]
fn a_late_reply_excuses_a_short_lease_but_not_an_expired_one() {
    let late = lock(None).asks("a1").granted("a1").world(fault("9s")).at("9s").believes("a1");
    assert_pair(USABLE_LEASE, late.clone().deadline_reached("a1"), late.at("9001ms").deadline_reached("a1"));
}

#[test]
fn a_fault_that_ends_a_lease_in_the_same_instant_excuses_that() {
    let early = held(None).at("4s");
    assert_pair(USABLE_LEASE, early.clone().promise_ends("a1"), early.world(fault("0s")).promise_ends("a1"));
}

#[test]
fn renewal_goes_on_after_a_short_outage() {
    let outage = |lasts| held(Some("3s")).at("2s").world(fault(lasts)).at("10s");
    assert_pair(KEEPS_RENEWING, outage("2s").promise_ends("a1"), outage("5s").promise_ends("a1"));
}

#[test]
fn a_renewal_is_due_one_interval_after_the_owner_heard_of_the_last() {
    let extended = held(Some("3s")).at("3s").extended("a1").at("3500ms").belief_extended("a1");
    let fault_at = |at| extended.clone().at(at).world(fault("20s")).at("13s").deadline_reached("a1");
    assert_pair(KEEPS_RENEWING, fault_at("6600ms"), fault_at("6400ms"));
}

#[test]
fn a_fault_may_catch_a_renewal_that_is_being_retried() {
    let patient =
        held(Some("3s")).rules(|it| it.needs.request_timeout = Some(("command-timeout", span("1s"))));
    let fault_at = |at| patient.clone().at(at).world(fault("20s")).at("10s").deadline_reached("a1");
    assert_pair(KEEPS_RENEWING, fault_at("4100ms"), fault_at("3900ms"));
}

#[test]
fn renewals_may_meet_connections_from_before_a_power_cut() {
    let outage = held(Some("3s")).at("2s").world(fault("2s"));
    let cut = outage.clone().world(WorldEvent::PowerLost { machine: MachineId(3) });
    assert_pair(KEEPS_RENEWING, outage.at("10s").promise_ends("a1"), cut.at("10s").promise_ends("a1"));
}

#[test]
fn a_holder_is_not_stopped_at_the_first_failure() {
    let reported =
        |at| held(Some("3s")).at("2s").world(fault("20s")).at(at).stops_believing("a1", BeliefEnd::Lost);
    assert_pair(KEEPS_RENEWING, reported("4s"), reported("9900ms"));
}

#[test]
fn a_renewal_that_the_lock_does_not_state_is_noticed() {
    let renewed = held(None).at("3s").processed("a1", "n1", "3s").extended("a1");
    assert!(renewed.at("13s").promise_ends("a1").judged().verdict(KEEPS_RENEWING).is_violated());
    assert_eq!(
        *held(None).at("10s").promise_ends("a1").judged().verdict(KEEPS_RENEWING),
        Verdict::NotOffered
    );
}

#[test]
fn the_lock_of_a_hung_worker_becomes_free() {
    let hung = held(None)
        .claim(BOUNDED_HOLD, &[&[]])
        .world(WorldEvent::Hung { owner: OwnerId(0), background: false });
    assert_pair(
        BOUNDED_HOLD,
        hung.clone().at("12s").extended("a1"),
        hung.at("10s").promise_ends("a1").at("1m").calm_tail(),
    );
}

#[test]
fn a_lock_that_states_nothing_does_not_pass() {
    let judged = HistoryBuilder::new().asks("a1").at("1h").granted("a1").judged();
    for property in [AVAILABLE, USABLE_LEASE, KEEPS_RENEWING, BOUNDED_HOLD] {
        assert_eq!(*judged.verdict(property), Verdict::NotOffered);
    }
}

#[test]
fn renewal_may_stop_at_the_longest_hold() {
    let limited = |limit| {
        let history = held(Some("3s"))
            .rules(|it| it.features.service_level.as_mut().unwrap().max_hold = Some(span(limit)));
        history.at("10s").promise_ends("a1")
    };
    assert_pair(KEEPS_RENEWING, limited("11s"), limited("10s"));
}
