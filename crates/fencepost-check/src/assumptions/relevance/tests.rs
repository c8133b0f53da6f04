//! Tests pairs of histories with the same excess: in one it is part of the violation, in the other it is not.

use crate::history_builder::{HistoryBuilder, span};
use crate::property::{ExclusiveBelief, Property};
use fencepost_model::Assumption::{self, *};
use fencepost_model::property_name::*;
use fencepost_model::{Bounds, Call, EndOfRun, EndReason, Outcome, Quantity, ServiceLevel, Span, Standing};

const NEVER: Quantity = Quantity::Times(0);
const NO_TIME: Quantity = Quantity::Span(Span::ZERO);

/// `a` gets the lock at 1 s. The lock claims the property under one assumption.
fn held(property: &'static str, assumption: Assumption, limit: Quantity) -> HistoryBuilder {
    let claimed = HistoryBuilder::new().claim(property, &[&[(assumption, limit)]]);
    claimed.at("1s").asks("a1").granted("a1").believes("a1")
}

fn is_excused(history: HistoryBuilder, property: &str) -> bool {
    matches!(history.judged().standing(property), Standing::Outside(_))
}

impl HistoryBuilder {
    fn lets_b_in(self) -> HistoryBuilder {
        self.asks("b1").granted("b1").believes("b1")
    }

    fn lease_ends(self) -> HistoryBuilder {
        self.deadline_reached("a1").promise_ends("a1")
    }
}

#[test]
fn a_delay_counts_only_if_it_carries_a_write_past_the_end_of_its_tenure() {
    let held = || held(EXCLUSIVE_EFFECT, BoundedDelay, NO_TIME).at("2s");
    let races = |history: HistoryBuilder| {
        let read = history.lets_b_in().reads("b1", 0);
        is_excused(read.at("2012ms").writes_sent_at("a1", 0, "2s"), EXCLUSIVE_EFFECT)
    };
    assert!(races(held().releases("a1").gone("a1", EndReason::Released)));
    assert!(!races(held()), "the lock let `b` in during the lease");
    assert!(!races(held().promise_ends("a1")), "the deadline was too late");
    assert!(!races(held().lease_ends()), "`a` did not stop");
}

#[test]
fn the_delays_of_the_other_owner_do_not_count() {
    let claimed = HistoryBuilder::new().claim(NO_LOST_UPDATE, &[&[(BoundedDelay, NO_TIME)]]);
    let other = claimed.at("1s").asks("a1").granted("a1").at("3s").promise_ends("a1").lets_b_in();
    let done = other.releases("b1").at("4s").writes_sent_at("b1", 0, "3s").gone("b1", EndReason::Released);
    assert!(!is_excused(done.at("5s").believes("a1").writes("a1", 0), NO_LOST_UPDATE));
}

#[test]
fn a_pause_counts_only_if_the_lease_was_over_when_the_other_came_in() {
    let paused = || held(EXCLUSIVE_EFFECT, BoundedPause, NO_TIME).paused("a").at("2s");
    let wakes = |it: HistoryBuilder| it.reads("b1", 0).at("9s").resumed("a").writes("a1", 0);
    assert!(is_excused(wakes(paused().lease_ends().at("3s").lets_b_in()), EXCLUSIVE_EFFECT));
    assert!(!is_excused(wakes(paused().lets_b_in().at("3s").lease_ends()), EXCLUSIVE_EFFECT));
}

#[test]
fn a_pause_does_not_excuse_the_write_that_a_false_extension_allowed() {
    let history = |reply| {
        let paused =
            held(EXCLUSIVE_EFFECT, BoundedPause, NO_TIME).claim(TRUTHFUL, &[&[]]).paused("a").at("2s");
        let next = paused.lease_ends().gone("a1", EndReason::Expired).at("3s").lets_b_in().reads("b1", 0);
        let woken = next.at("9s").resumed("a").invokes("a1", Call::Extend);
        woken.returns("a1", Call::Extend, reply).writes("a1", 0)
    };
    assert!(is_excused(history(Outcome::Unknown), EXCLUSIVE_EFFECT));
    assert!(!is_excused(history(Outcome::Extended { deadline: None }), EXCLUSIVE_EFFECT));
}

/// The lock does not renew a lease of 10 s in time, and `a` is paused from `pause` until `b` is in.
fn unrenewed(pause: &str, met: &str) -> HistoryBuilder {
    let claimed =
        held(EXCLUSIVE_BELIEF, BoundedPause, NO_TIME).claim(KEEPS_RENEWING, &[&[]]).rules(|rules| {
            rules.needs.lease = span("10s");
            let level = ServiceLevel::of_lease(span("10s"), span("1s"));
            rules.features.service_level = Some(level.renewed_every(span("3s")));
        });
    claimed.at(pause).paused("a").at("11s").lease_ends().at(met).lets_b_in()
}

#[test]
fn after_a_missed_renewal_a_pause_counts_only_if_no_renewed_lease_is_sure_to_outlast_it() {
    assert!(!is_excused(unrenewed("10s", "12s"), EXCLUSIVE_BELIEF));
    assert!(is_excused(unrenewed("10s", "18s"), EXCLUSIVE_BELIEF));
    assert!(is_excused(unrenewed("2s", "12s"), EXCLUSIVE_BELIEF), "no renewal was missed");
}

#[test]
fn blame_is_the_same_whichever_other_properties_are_checked() {
    let only_belief: Vec<Box<dyn Property>> = vec![Box::new(ExclusiveBelief)];
    let judged = unrenewed("10s", "12s").judged_by(EndOfRun::Complete, only_belief);
    assert_eq!(*judged.standing(EXCLUSIVE_BELIEF), Standing::Inside);
}

#[test]
fn forgotten_ballots_count_until_every_server_has_stored_a_later_tenure() {
    let history = |voters: &[&str]| {
        let durable: &[&[_]] = &[&[(DurableNodes, NEVER)]];
        let claimed = HistoryBuilder::new().claim(EXCLUSIVE_BELIEF, durable).claim(OWNERSHIP, durable);
        let forgot = claimed.at("1s").restarts_without_rows("n1").at("2s").asks("c1");
        let between = voters.iter().fold(forgot, |it, node| it.granted_on("c1", node, None));
        between.gone("c1", EndReason::Released).at("3s").asks("a1").granted("a1").believes("a1").lets_b_in()
    };
    assert!(is_excused(history(&["n1", "n2"]), EXCLUSIVE_BELIEF));
    assert!(!is_excused(history(&["n1", "n2", "n3"]), EXCLUSIVE_BELIEF));
}

#[test]
fn clocks_count_only_if_their_error_covers_the_late_deadline() {
    let suspended = |woken| {
        let history = held(EXCLUSIVE_BELIEF, MonotonicCountsSuspension, NO_TIME).suspended("a");
        history.at(woken).woken("a").at("3s").promise_ends("a1").at("3500ms").lets_b_in()
    };
    assert!(is_excused(suspended("2s"), EXCLUSIVE_BELIEF));
    assert!(!is_excused(suspended("1100ms"), EXCLUSIVE_BELIEF));
    let stepped = |by| {
        let history = held(EXCLUSIVE_BELIEF, NoWallStep, NEVER).stepped("n1", by);
        history.at("3s").promise_ends("a1").at("3500ms").lets_b_in()
    };
    assert_eq!(["1s", "100ms"].map(|by| is_excused(stepped(by), EXCLUSIVE_BELIEF)), [true, false]);
    let slow = |ppm| {
        let history = held(EXCLUSIVE_BELIEF, BoundedDrift, Quantity::Ppm(100)).drifts("a", ppm);
        history.at("3s").promise_ends("a1").at("3500ms").lets_b_in()
    };
    assert!(is_excused(slow(-300_000), EXCLUSIVE_BELIEF));
    assert!(!is_excused(slow(-1_000), EXCLUSIVE_BELIEF));
}

#[test]
fn a_step_or_a_restart_counts_only_if_it_took_the_lock_away() {
    for (assumption, lost) in [(NoWallStep, EndReason::Expired), (DurableNodes, EndReason::LostInRestart)] {
        let hit =
            || held(EXCLUSIVE_BELIEF, assumption, NEVER).stepped("n1", "1s").restarts_without_rows("n1");
        let excuses = |history| is_excused(history, EXCLUSIVE_BELIEF);
        assert!(excuses(hit().gone("a1", lost).lets_b_in()));
        assert!(!excuses(hit().lets_b_in()));
        assert!(!excuses(hit().gone("a1", EndReason::RemovedByOther).lets_b_in()));
        assert!(!excuses(hit().gone("a1", lost).believes("b1")), "nobody granted `b` the lock");
    }
}

#[test]
fn a_restart_counts_if_it_lost_a_vote_that_the_owner_had_counted() {
    let history = |first_voter: &str| {
        let claimed = HistoryBuilder::new().claim(EXCLUSIVE_BELIEF, &[&[(DurableNodes, NEVER)]]);
        let voted = claimed.rules(|rules| rules.quorum = 2).asks("a1").granted_on("a1'", first_voter, None);
        let lost = voted.restarts_without_rows("n3").gone_from("a1'", first_voter, EndReason::LostInRestart);
        let held = lost.granted_on("a1", "n1", None).believes("a1");
        held.granted_on("b1", "n2", None).granted_on("b1", "n3", None).believes("b1")
    };
    assert!(is_excused(history("n3"), EXCLUSIVE_BELIEF));
    assert!(!is_excused(history("n1"), EXCLUSIVE_BELIEF), "`a` was content with one node");
}

#[test]
fn a_restart_counts_if_it_made_tokens_repeat() {
    let history = |token| {
        let claimed = HistoryBuilder::new().claim(EXCLUSIVE_EFFECT, &[&[(DurableNodes, NEVER)]]);
        let old = claimed.at("1s").asks("a1").granted_on("a1", "n1", Some(5)).believes("a1").at("2s");
        let new = old.lease_ends().restarts_without_rows("n1").granted_on("b1", "n1", Some(token));
        new.believes("b1").reads("b1", 0).writes("a1", 0)
    };
    assert!(is_excused(history(1), EXCLUSIVE_EFFECT));
    assert!(!is_excused(history(6), EXCLUSIVE_EFFECT));
}

#[test]
fn a_duplicate_counts_only_if_it_is_the_harmful_write() {
    let held = || held(NO_LOST_UPDATE, NoLossOrDuplicate, NEVER);
    assert!(is_excused(held().writes("a1", 0).duplicated(), NO_LOST_UPDATE));
    let read_twice = held().reads("a1", 0).duplicated().lets_b_in();
    assert!(!is_excused(read_twice.writes("b1", 0).writes("a1", 0), NO_LOST_UPDATE));
}

#[test]
fn a_lock_that_is_never_freed_is_excused_only_by_a_clock_that_was_set_back_that_far() {
    let history = |by: i64| {
        let bounds = Bounds { hand_over: span("1s"), dead_holder: span("2s"), orphan: span("1s") };
        let dead = held(PROGRESS, NoWallStep, NEVER).rules(|rules| rules.bounds = Some(bounds)).killed("a");
        let machine = fencepost_model::MachineId(3);
        let stepped = dead.world(fencepost_model::WorldEvent::Stepped { machine, by: by * 1_000_000 });
        stepped.calm_tail().probes("b").at("9s")
    };
    assert_eq!([-10_000, -10, 10_000].map(|by| is_excused(history(by), PROGRESS)), [true, false, false]);
}

#[test]
fn a_clock_that_was_set_back_excuses_a_late_hand_over_only_in_a_lock_with_readers() {
    let excuses = |(shared, by): (bool, i64)| {
        let bounds = Bounds { hand_over: span("1s"), dead_holder: span("2s"), orphan: span("1s") };
        let claimed = HistoryBuilder::new().claim(PROGRESS, &[&[(NoWallStep, NEVER)]]);
        let free = claimed.rules(|rules| (rules.bounds, rules.features.shared) = (Some(bounds), shared));
        let machine = fencepost_model::MachineId(3);
        let stepped =
            free.at("1s").world(fencepost_model::WorldEvent::Stepped { machine, by: by * 1_000_000 });
        is_excused(stepped.calm_tail().probes("b").at("9s"), PROGRESS)
    };
    assert_eq!([(true, -10_000), (true, -10), (false, -10_000)].map(excuses), [true, false, false]);
}

#[test]
fn drift_excuses_a_takeover_only_at_the_end_of_the_extended_lease() {
    let claimed = HistoryBuilder::new().claim(EXCLUSIVE_GRANT, &[&[(BoundedDrift, Quantity::Ppm(0))]]);
    let extended = claimed.drifts("n1", 1_000).lease("10s").asks("a1").granted("a1").at("5s").extended("a1");
    assert!(is_excused(extended.clone().at("14990ms").lets_b_in(), EXCLUSIVE_GRANT));
    assert!(!is_excused(extended.at("11s").lets_b_in(), EXCLUSIVE_GRANT));
}

#[test]
fn a_pause_counts_although_a_late_request_has_revived_the_tenure() {
    let paused = || held(EXCLUSIVE_EFFECT, BoundedPause, NO_TIME).paused("a").at("2s").deadline_reached("a1");
    let wakes = |it: HistoryBuilder| {
        let between = it.at("3s").lets_b_in().reads("b1", 0);
        between.at("8s").granted("a1").at("9s").resumed("a").writes("a1", 0)
    };
    assert!(is_excused(wakes(paused().promise_ends("a1").gone("a1", EndReason::Expired)), EXCLUSIVE_EFFECT));
    assert!(!is_excused(wakes(paused()), EXCLUSIVE_EFFECT));
}
