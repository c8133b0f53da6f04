//! One tenure of a recorded run, with the moments at which a fault can strike it.

use super::candidate::World;
use super::ends::{EventId, exchange};
use super::faults::{Faults, RangedFault};
use super::recipe::Work;
use super::sizes::Sizes;
use super::stage::Speed;
use super::starts::{Action, Actor, Phase, Start, Turn};
use crate::search::names_any_client;
use fencepost_model::{EventKind, Instant, Plan, PlannedFault, PointKind, Span, TenureEvent};
use fencepost_sim::RunResult;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The number of the holder's timers before which the work ends.
const TIMERS: usize = 3;

/// One tenure of a recorded run.
pub(super) struct Tenure {
    pub world: Arc<World>,
    /// The faults of the run that stay where they are.
    pub fixed: Vec<RangedFault>,
    pub client: String,
    /// The servers that granted it.
    pub voters: BTreeSet<String>,
    pub starts: Vec<Start>,
    /// The kinds of events in its run.
    pub usual: BTreeSet<EventId>,
    /// The time at which the lock was first granted in its run; `None` if it never was.
    pub first_grant: Option<Span>,
    pub released: Instant,
    /// The time from the first server's grant until the holder released the lock.
    pub used: Span,
    pub shape: Shape,
    /// The part of the lease that was left when the holder released the lock, in hundredths.
    pub left: u64,
}

/// Tenures of one shape stand for each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Shape {
    pub speed: Speed,
    pub work: Work,
    /// A later holder has waited, and its session and its token are not new.
    pub is_later: bool,
    /// Whether it has waited for as long as behind a queue.
    pub has_queued: bool,
    /// Whether a fault names its holder.
    pub is_named: bool,
    /// Whether it has only the starts at the messages of its release.
    pub is_only_release: bool,
}

impl Tenure {
    /// Leaves the starts and the usual events empty, because only one tenure of a run needs them.
    pub fn of(faults: &Faults, lease: Span, world: &Arc<World>, run: &RunResult, turn: &Turn) -> Tenure {
        let (mut voters, mut expires) = (BTreeSet::new(), Instant::NEVER);
        for event in run.history.iter().take_while(|event| event.at <= turn.released) {
            let EventKind::Tenure(
                TenureEvent::Granted { tenure, node, promised, .. }
                | TenureEvent::Extended { tenure, node, promised },
            ) = event.kind
            else {
                continue;
            };
            if tenure == turn.tenure {
                voters.insert(run.roster.process(node).to_owned());
                expires = promised.map_or(Instant::NEVER, |promised| event.at + promised);
            }
        }
        let client = turn.client(run).to_owned();
        let mut movable = faults.groups.iter().flatten();
        let is_named = movable.any(|it| names_any_client(&it.largest, std::slice::from_ref(&client)));
        Tenure {
            world: world.clone(),
            fixed: Vec::new(),
            client,
            voters,
            starts: Vec::new(),
            usual: BTreeSet::new(),
            first_grant: run
                .measures
                .as_ref()
                .and_then(|it| Some(Span::from_micros(it.grants.first()?.at_us))),
            released: turn.released,
            used: turn.released.since(Instant::START + turn.first_vote(run)),
            shape: Shape {
                speed: Speed::Uneven,
                work: Work::Longest,
                is_later: false,
                has_queued: false,
                is_named,
                is_only_release: false,
            },
            left: expires.since(turn.released).0 / (lease.0 / 100).max(1),
        }
    }

    /// Otherwise it has only those near the end of its work.
    pub fn has_all_starts(&self) -> bool {
        !matches!(self.shape.work, Work::BeforeTimer(_)) && !self.shape.is_only_release
    }

    pub fn weakness(&self) -> (usize, u64) {
        (self.voters.len(), self.left)
    }

    /// The fixed faults with their largest sizes.
    pub fn fixed_faults(&self, sizes: Sizes) -> Vec<PlannedFault> {
        self.fixed.iter().map(|fault| fault.sized(fault.range(sizes).1)).collect()
    }

    fn holders_steps(&self) -> impl Iterator<Item = &Start> + Clone {
        self.starts
            .iter()
            .filter(|start| (start.step.phase, start.step.actor) == (Phase::Holding, Actor::Holder))
    }

    /// The time at which the holder has read, or else has got the lock; `None` if it never has.
    pub fn work_begins(&self) -> Option<Instant> {
        let has_read = Action::Point(PointKind::Deliver, Some("read-reply".to_owned()));
        let read = self.holders_steps().find(|it| it.step.action == has_read);
        read.or(self.holders_steps().next()).map(|start| start.at)
    }

    /// The lengths of work that end just before the holder's timers, as far as the scenario's work can end there.
    pub fn timers(&self, written: &Plan) -> Vec<Span> {
        let Some(begins) = self.work_begins() else { return Vec::new() };
        let steps = Vec::from_iter(self.holders_steps());
        let round_trip = self.world.plan.network.longest_latency().saturating_mul(2);
        let is_timer = |pair: &&[&Start]| {
            pair[1].step.action == Action::Deadline
                || pair[1].at.since(pair[0].at) > round_trip.saturating_mul(2)
        };
        let times = steps.windows(2).filter(is_timer).map(|pair| match pair[1].step.action {
            // The timers of a real client are not seen, only the answers to what it sends then.
            Action::Point(PointKind::Deliver, _) => pair[1].at.since(begins).saturating_sub(round_trip),
            _ => pair[1].at.since(begins),
        });
        // The calls at earlier timers may not count as work.
        let times = times
            .zip(0..)
            .map(|(time, calls)| time.saturating_sub(exchange(&self.world.plan).saturating_mul(calls)));
        let hold = &written.workload.hold;
        let can_end = |time: &Span| hold.min() < *time && *time < hold.max();
        let just_before =
            |time: Span| Span::from_millis(time.saturating_sub(Span(1)).as_millis()).max(hold.min());
        times.filter(can_end).map(just_before).take(TIMERS).collect()
    }
}
