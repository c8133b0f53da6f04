//! Tests that one finding of `verify` does not hide another, and that a slow network is no bug.

use super::protocol_only::{SOUND, Twist, lease};
use fencepost::model::{Assumption, Descriptor, Quantity, Span};
use fencepost::sim::{Runtime, SimSystem};
use fencepost::{ScenarioIndex, StopFlag};
use fencepost_verify::{BrokenPromise, Effort, FaultFamily, Limit, SearchLimits, Subject, Verifier};

fn verified(system: impl SimSystem + 'static, effort: f64) -> (Vec<BrokenPromise>, Vec<Limit>) {
    let (catalogue, stop) = (fencepost::catalogue().with("mine", system), StopFlag::new());
    let subjects = Subject::resolve(&catalogue, &ScenarioIndex::built_in(&catalogue), "mine").unwrap();
    let verifier = Verifier::new(&catalogue, &subjects[0], Runtime::best());
    let limits = SearchLimits { effort: Effort::times(effort).ok(), partition: None, jobs: None };
    let tally = verifier.search(limits, &|_, _| false).unwrap();
    (verifier.broken_promises(&tally, &stop).unwrap(), verifier.limits(&tally, &stop))
}

#[test]
#[ignore = "needs the gate"]
fn two_bugs_of_one_promise_are_two_findings_and_one_bug_is_one() {
    let needs_a_crash = |checks_owner| {
        let (broken, _) = verified(lease(Twist { waits_after_restart: false, checks_owner, ..SOUND }), 0.01);
        assert!(broken.iter().all(|it| it.property == "exclusive-belief"));
        Vec::from_iter(broken.iter().map(|it| it.cause.faults.contains(&FaultFamily::Crash)))
    };
    assert_eq!(needs_a_crash(true), [true]);
    let both = needs_a_crash(false);
    assert!(both.contains(&true) && both.contains(&false), "{both:?}");
}

#[test]
fn a_network_that_is_slower_than_a_fixed_time_out_is_a_limit_with_its_size() {
    let (broken, limits) = verified(lease(Twist { timeout: Span::from_millis(20), ..SOUND }), 0.01);
    assert_eq!(broken.len(), 0);
    let slow = limits
        .iter()
        .filter_map(|it| it.exceeded.as_ref())
        .find(|it| it.assumption == Assumption::TimelyAnswers);
    // A request on a new connection takes four messages.
    let quarter = Quantity::Span(Span::from_micros(4_900))..=Quantity::Span(Span::from_millis(5));
    assert!(quarter.contains(&slow.unwrap().limit), "{slow:?}");
    let (broken, _) = verified(lease(Twist { timeout: Span::ZERO, ..SOUND }), 0.001);
    assert_eq!(broken[0].property, "progress");
}

#[test]
fn the_wording_of_a_data_sheet_does_not_change_the_verdict() {
    let forgetful = lease(Twist { waits_after_restart: false, ..SOUND });
    let (broken, _) =
        verified(forgetful.with_descriptor(|sheet| Descriptor { not_modelled: "TLS", ..sheet }), 0.005);
    assert_eq!(broken[0].property, "exclusive-belief");
}
