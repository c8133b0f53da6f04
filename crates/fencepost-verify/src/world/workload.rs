//! Draws what the owners of a world do, from the features of the lock.

use super::dice::percent;
use super::frame::{Frame, WorldKind};
use crate::subject::Subject;
use fencepost_model::{Span, UseCase, WorkloadPlan};
use fencepost_scenario::Vocabulary;

/// Pairs of lock names. After the plain one come those that a careless key confuses: by a prefix, by case, and by
/// the 32-bit hashes of Java, CRC and FNV-1a.
const NAMES: [[&str; 2]; 6] = [
    ["orders", "stock"],
    ["job-1", "job-10"],
    ["job", "Job"],
    ["Aa", "BB"],
    ["plumless", "buckeroo"],
    ["costarring", "liquid"],
];

/// The workload in which owners ask together. Only routines use it.
pub(super) const IN_STEP: &str = "in-step";
/// The workload in which owners ask for the status, and stay after a loss. Only routines use it.
pub(super) const STATUS_CALLS: &str = "status-calls";

/// The default work for this lock.
pub(super) fn plain(subject: &Subject, vocabulary: &Vocabulary) -> WorkloadPlan {
    let fitting = subject.features.permits.map(|_| UseCase::Pool);
    let name = vocabulary.workloads.iter().map(|it| it.name).find(|name| UseCase::of(name) == fitting);
    let name = subject.job.workload.or(name).unwrap_or_default();
    WorkloadPlan { name: name.to_owned(), ..WorkloadPlan::default() }
}

pub(super) fn draw(frame: &Frame<'_>, vocabulary: &Vocabulary) -> WorkloadPlan {
    let Frame { dice, kind, pace, subject, .. } = frame;
    let mut work = WorkloadPlan {
        hold: dice.up_to(frame.hold),
        think: dice.up_to(frame.think),
        datagrams: frame.has_datagrams,
        ..WorkloadPlan::default()
    };
    let patience = match dice.between(1, 8) {
        1 => frame.size(),
        // The lock stays wanted through the longest fault and the queue after it.
        3.. if *kind == WorldKind::Series => percent(frame.lease, 600),
        2 | 3 => dice.percent_of(*pace, 20, 100),
        _ => dice.percent_of(frame.lease, 100, 600).max(frame.size().saturating_mul(2)),
    };
    let least = if frame.is_easy() { percent(frame.lease, 25) } else { Span::ZERO };
    work.patience = at_least_a_millisecond(patience.max(least));
    work.per_owner = matches!(kind, WorldKind::Crowd | WorldKind::Tiny).then(|| dice.between(1, 2) as u32);
    work.obeys_deadline = frame.is_tame || !dice.one_in(5);
    if frame.extends {
        let interval =
            percent(dice.pick(&[*pace, frame.hold.min(*pace)]), dice.pick(&[10, 33, 50, 90, 99, 120]));
        work.extend_every = Some(at_least_a_millisecond(interval));
    }
    if frame.asks_status {
        work.ask_status = dice.pick(&[300_000, 1_000_000]);
    }
    if subject.features.shared && !dice.one_in(3) {
        work.readers = dice.pick(&[200_000, 500_000, 800_000]);
    }
    // A job that names its workload has one lock.
    if let Some(name) = subject.job.workload {
        return WorkloadPlan { name: name.to_owned(), ..work };
    }
    if dice.one_in(4) {
        (work.takes, work.locks) = (dice.pick(&[1, 2]), dice.pick(&NAMES).map(str::to_owned).into());
        // Owners that take locks in different orders deadlock with any lock.
        work.ordered = true;
    }
    WorkloadPlan { name: draw_use(frame, vocabulary).to_owned(), ..work }
}

pub(super) fn at_least_a_millisecond(time: Span) -> Span {
    time.max(Span::from_millis(1))
}

fn draw_use(Frame { dice, subject, .. }: &Frame<'_>, vocabulary: &Vocabulary) -> &'static str {
    let features = subject.features;
    let weight = |name: &str| match UseCase::of(name) {
        Some(UseCase::Pool) => usize::from(features.permits.is_some()),
        _ if features.permits.is_some() => 0,
        Some(UseCase::Recursive) => 6 * usize::from(features.reentrant),
        Some(UseCase::Downgrade) => 6 * usize::from(features.shared),
        // Two readers that both ask to write deadlock with any lock.
        Some(UseCase::Upgrade) => 0,
        // These ask nothing of a lock that the others do not.
        Some(UseCase::Repeatable | UseCase::Create | UseCase::ResumableSteps) => 0,
        Some(UseCase::ClaimFirst | UseCase::Tick | UseCase::ReadBeforeLock | UseCase::Uninterrupted) => 0,
        Some(UseCase::Call | UseCase::ClaimCallRecord | UseCase::TransferWithId) => 0,
        Some(_) => 1,
        None if [IN_STEP, STATUS_CALLS].contains(&name) => 0,
        None => 8,
    };
    let all = vocabulary.workloads.iter().flat_map(|it| std::iter::repeat_n(it.name, weight(it.name)));
    dice.pick(&Vec::from_iter(all))
}
