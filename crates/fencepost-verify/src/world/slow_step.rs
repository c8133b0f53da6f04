//! Draws worlds in which one step of a call is slow, such as the second request of an acquire.
//!
//! Other worlds rarely combine that with a holder that uses its whole lease, or with rivals that go on meanwhile.

use super::dice::{Dice, percent, range};
use super::frame::ordinary_latency;
use super::workload;
use crate::subject::Subject;
use fencepost_model::{Direction, Distribution, Fault, PointKind, Span, WorkloadPlan};
use fencepost_scenario::Vocabulary;
use fencepost_scenario::drawn::{Conditions, TargetSpec, Timing};

/// The time in which a server answers, beside the way there and back.
const SERVICE_TIME: Span = Span::from_millis(10);

pub(super) fn draw(subject: &Subject, vocabulary: &Vocabulary, number: u64) -> Conditions {
    let dice = Dice::new(number);
    let lease = subject.lease().unwrap_or(Span::from_secs(1));
    let latency = subject.job.latency.unwrap_or(percent(ordinary_latency(subject), 20));
    let is_overtaken = dice.one_in(3);
    let calls: &[&str] = match (is_overtaken, subject.features.extend) {
        (false, false) => &["acquire"],
        (false, true) => &["acquire", "acquire", "extend"],
        (true, false) => &["acquire", "release", "release"],
        (true, true) => &["acquire", "extend", "release", "release"],
    };
    let call = dice.pick(calls);
    let mut work = WorkloadPlan { patience: percent(lease, 400), ..workload::plain(subject, vocabulary) };
    work.think = range(Span::ZERO, percent(lease, 2));
    work.extend_every = (call == "extend").then(|| workload::at_least_a_millisecond(percent(lease, 20)));
    let (clients, length, direction, by) = if is_overtaken {
        // Rivals take turns while the request is under way.
        work.hold = range(percent(lease, 25), percent(lease, 70));
        (3, percent(lease, 350), Direction::From, range(percent(lease, 105), percent(lease, 250)))
    } else {
        // The holder works until its deadline, and a rival waits for that.
        work.hold = Distribution::constant(percent(lease, 160));
        work.per_owner = Some(1);
        work.last_arrives = Some(percent(lease, 10));
        let by = percent(lease, dice.pick(&[15, 20, 24, 33, 48, 80]));
        (
            2,
            percent(lease, 180),
            dice.pick(&[Direction::To, Direction::To, Direction::From]),
            range(percent(by, 75), by),
        )
    };

    let who = TargetSpec::Machine("c1".to_owned());
    let requests_in_step =
        dice.pick(&[1, subject.servers.len().max(1) as u64, subject.servers.len().max(1) as u64]);
    let steps_before = dice.pick(&[0, 0, 1, 1, 1, 2, 3]);
    let nth = (steps_before * requests_in_step + 1) as u32;
    let moment = Timing::AtPoint {
        kind: PointKind::Send,
        message: Some(call.to_owned()),
        who: Some(who.clone()),
        nth,
    };
    let step = Distribution::constant(latency.saturating_mul(2) + SERVICE_TIME);
    let mut faults = vec![(moment.clone(), Fault::Delay { who: who.clone(), by, direction, hold: step })];
    if call == "extend" && !is_overtaken {
        // A later extension would hide the wrong deadline of this one.
        let moment = super::triggers::nth(moment, u64::from(nth) + requests_in_step);
        let hold = Distribution::constant(length);
        let split = fencepost_model::Split::Between(super::targets::all_servers());
        faults.push((moment, Fault::Partition { who, split, direction: Direction::From, hold }));
    }
    let latency = range(percent(latency, 50), latency);
    Conditions { length, clients, owners: 1, latency, sync: None, workload: work, faults }
}
