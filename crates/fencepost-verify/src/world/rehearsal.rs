//! One run before the search, which shows what a data sheet does not say: the triggers that a lock has, and how long
//! its elections take. Busy clients use every call, the leader is cut off, and a holder dies.

use super::dice::{percent, range};
use super::frame::ordinary_latency;
use super::targets::role;
use super::triggers::{REQUESTS, at_point, nth, on};
use super::workload;

use crate::cause::is_flood;
use crate::subject::Subject;
use fencepost_model::{
    Direction, Distribution, EventKind, Fault, Instant, LogChange, PointKind, Span, Split, Standing,
    StoreEvent, TriggerEvent, WorkloadPlan,
};
use fencepost_scenario::Vocabulary;
use fencepost_scenario::drawn::{Conditions, TargetSpec, Timing};
use fencepost_sim::{FaultOutcome, RunResult};

/// The results of that run. The default knows nothing.
#[derive(Default)]
pub(crate) struct Rehearsal {
    seen: Vec<Timing>,
    /// The triggers that a whole run did not show.
    lacking: Vec<Timing>,
    /// The time from the cut to the next leader.
    pub(super) election: Option<Span>,
    /// The longest latency with which a lone client gets the lock; `None` if it is not known or has no limit.
    pub slowest_latency: Option<Span>,
    /// Whether the run has broken a promise, so that the search has to include it.
    pub has_finding: bool,
}

/// Every trigger that a world may draw.
fn all_triggers() -> Vec<Timing> {
    let events = TriggerEvent::ALL.iter().map(|(event, ..)| on(*event, Span::ZERO));
    let points = [PointKind::ClockRead, PointKind::Wake, PointKind::Sync].map(|kind| at_point(kind, None));
    let both = |request: &str| {
        [
            at_point(PointKind::Send, Some(request.to_owned())),
            at_point(PointKind::Deliver, Some(format!("{request}-reply"))),
        ]
    };
    events.chain(points).chain(REQUESTS.into_iter().flat_map(both)).collect()
}

impl Rehearsal {
    /// Its first faults are harmless, one for each trigger. The cut follows them.
    pub(super) fn conditions(subject: &Subject, vocabulary: &Vocabulary) -> Conditions {
        let (nothing, direction) = (|| Distribution::constant(Span::ZERO), Direction::Both);
        let harmless = Fault::Delay { who: TargetSpec::AnyClient, by: nothing(), direction, hold: nothing() };
        let mut faults =
            Vec::from_iter(all_triggers().into_iter().map(|trigger| (trigger, harmless.clone())));
        let (long, short) =
            (subject.lease().unwrap_or_default().max(Span::from_secs(2)), Span::from_millis(40));
        let acquired = |count| nth(on(TriggerEvent::Acquired, Span::ZERO), count);
        let hold = Distribution::constant(long.saturating_mul(2));
        faults.extend(subject.has_leader().then(|| {
            (acquired(6), Fault::Partition { who: role("leader"), split: Split::Isolate, direction, hold })
        }));
        faults.push((acquired(12), Fault::Kill { who: TargetSpec::Holder, restart_after: None }));
        let workload = WorkloadPlan {
            hold: range(short, short),
            think: range(Span::ZERO, short),
            per_owner: Some(30),
            extend_every: subject.features.extend.then_some(Span::from_millis(25)),
            ask_status: if subject.features.status { 500_000 } else { 0 },
            ..workload::plain(subject, vocabulary)
        };
        let (clients, latency) =
            (2 + subject.features.permits.unwrap_or(1) as u64, range(Span::ZERO, ordinary_latency(subject)));
        Conditions {
            length: long.saturating_mul(8),
            clients,
            owners: 1,
            latency,
            sync: None,
            workload,
            faults,
        }
    }

    /// Reads the recorded run, which was planned with this length.
    pub fn of(subject: &Subject, length: Span, run: &RunResult) -> Rehearsal {
        let fired = |index: usize| match run.fault_outcomes.get(index) {
            Some(FaultOutcome::Fired { at, .. }) => Some(*at),
            _ => None,
        };
        let is_whole = run.ended_at >= Instant::START + length
            && fired(run.fault_outcomes.len().saturating_sub(1)).is_some();
        let (mut learned, triggers) = (Rehearsal::default(), all_triggers());
        let mut violations = run.judgement.properties.iter().flat_map(|it| it.verdict.violations());
        learned.has_finding = violations.any(|it| it.standing == Standing::Inside && !is_flood(it));
        learned.election = fired(triggers.len()).and_then(|cut| {
            let mut later = run.history.iter().filter(|event| event.at > cut);
            later
                .find(|it| {
                    matches!(
                        it.kind,
                        EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. })
                    )
                })
                .map(|it| it.at.since(cut))
        });
        // These can take longer than the run's work and its cut.
        let is_slow = |trigger: &Timing| match trigger {
            Timing::AtPoint { message: Some(message), .. } => {
                message.starts_with("extend") && subject.features.keep_alive
            }
            other => matches!(other, Timing::On { event: TriggerEvent::Failover, .. }),
        };
        for (index, trigger) in triggers.into_iter().enumerate() {
            if fired(index).is_some() {
                learned.seen.push(trigger);
            } else if is_whole && !is_slow(&trigger) {
                learned.lacking.push(trigger);
            }
        }
        learned
    }

    /// The time of an election; without one, a part of the lease.
    pub(super) fn election_time(&self, lease: Span) -> Span {
        self.election.unwrap_or(percent(lease, 25)).max(Span::from_millis(20))
    }

    pub(super) fn has(&self, trigger: &Timing) -> bool {
        self.seen.contains(&anywhere(trigger))
    }

    pub(super) fn rules_out(&self, trigger: &Timing) -> bool {
        self.lacking.contains(&anywhere(trigger))
    }
}

fn anywhere(trigger: &Timing) -> Timing {
    match trigger {
        Timing::On { event, .. } => on(*event, Span::ZERO),
        Timing::AtPoint { kind, message, .. } => at_point(*kind, message.clone()),
        other => other.clone(),
    }
}
