//! Reads the moments that matter off one undisturbed tenure. They are events and messages, not times, so they hold for
//! every seed and every length of the work.

use super::attempt::{EXCHANGES, Moment, SHARES, share_of};
use fencepost_model::{
    ClientEvent, EventKind, Instant, Placement, Plan, Point, PointKind, Span, Trigger, TriggerEvent,
};
use fencepost_scenario::MESSAGE_KINDS;
use fencepost_sim::{FaultPlaceKind, RunResult};

/// The number of messages in the longest exchange between a client and the servers.
pub(super) const MESSAGES: u64 = 12;
/// The messages between a grant and the work: a new connection, and the read.
pub(super) const BEFORE_WORK: u64 = 4;

/// The indices of the first two steps.
pub(super) const WRITE: usize = 0;
pub(super) const GRANT: usize = 1;

pub(super) struct Moments {
    /// The steps of the first tenure, each with the number of its kind in a tenure.
    steps: Vec<(Placement, u32)>,
    /// The first so many steps decide most: the write, the grant, a renewal, and the deadline.
    pub decisive: usize,
    /// The times from the grant to the first renewals and the deadline, as far as the work can end there.
    pub timers: Vec<Span>,
    pub first_renewal: Option<Span>,
}

impl Moments {
    /// `run` is that of one owner with the longest work.
    pub fn of(run: &RunResult, written: &Plan) -> Moments {
        let mut points: Vec<(PointKind, &str, Vec<Instant>)> = Vec::new();
        for place in &run.places {
            let FaultPlaceKind::Point { kind, message: Some(message), .. } = &place.what else { continue };
            match points.iter_mut().find(|known| (known.0, known.1) == (*kind, message)) {
                Some((.., times)) => times.push(place.at),
                None if MESSAGE_KINDS.contains(&message.as_str()) => {
                    points.push((*kind, message, vec![place.at]))
                }
                None => {}
            }
        }
        let sent = |message| {
            points.iter().find(|it| (it.0, it.1) == (PointKind::Send, message)).map_or(&[][..], |it| &it.2)
        };
        let (granted, exchange) = (first_grant(run), exchange(written));
        let mut renewals: Vec<Span> = sent("extend").iter().map(|at| at.since(granted)).collect();
        let send = |message, nth| (point(PointKind::Send, message, nth), sent(message).len().max(1) as u32);
        let mut steps = vec![send("write", 1), (after(TriggerEvent::Acquired, Span::ZERO), 1)];
        if let Some(index) = renewals.iter().position(|time| *time > Span::ZERO) {
            steps.push(send("extend", index as u32 + 1));
        } else {
            // The messages of a real client have no names, so only the answer shows its renewal.
            let answers = times_of(run, |event| matches!(event, ClientEvent::BeliefExtended { .. }));
            renewals = answers.map(|at| at.since(granted).saturating_sub(Span(exchange.0 / 4))).collect();
            steps.extend(renewals.first().map(|time| (after(TriggerEvent::Acquired, *time), 1)));
        }
        let deadline = times_of(run, |event| matches!(event, ClientEvent::DeadlineReached { .. })).next();
        let deadline = deadline.map(|at| at.since(granted));
        // A slower acquire than this run's leaves less time until the deadline.
        for ahead in [Span::from_micros(1), Span(exchange.0 / 3)] {
            steps.extend(deadline.map(|time| (after(TriggerEvent::Acquired, time.saturating_sub(ahead)), 1)));
        }
        let decisive = steps.len();
        let events = [
            TriggerEvent::Granted,
            TriggerEvent::WriteSent,
            TriggerEvent::Released,
            TriggerEvent::AcquireSent,
        ];
        steps.extend(events.map(|event| (after(event, Span::ZERO), 1)));
        steps.push((Placement::At(Span::ZERO), 0));
        for (kind, message, times) in &points {
            for nth in [1, times.len() as u32] {
                let step = (point(*kind, message, nth), times.len() as u32);
                steps.extend((!steps.contains(&step)).then_some(step));
            }
        }
        renewals
            .dedup_by(|later, earlier| later.saturating_sub(*earlier) < exchange.min(Span(earlier.0 / 4)));
        let can_end = |time: &Span| *time > written.workload.hold.min();
        let deadline = deadline.filter(can_end);
        Moments {
            steps,
            decisive,
            first_renewal: renewals.iter().copied().find(|time| *time > Span::ZERO),
            timers: renewals.into_iter().filter(can_end).take(2).chain(deadline).collect(),
        }
    }

    /// The step at which a server has granted the lock, and its answer is still under way.
    pub fn answer(&self) -> Moment {
        Moment::Step(self.decisive)
    }

    pub fn count(&self) -> usize {
        self.steps.len()
    }

    /// The place of a moment in a plan, for a fault that lasts this long.
    pub fn place(&self, moment: Moment, tenure: u32, plan: &Plan, lasts: Span) -> Placement {
        let work = plan.workload.hold.max();
        let in_work = |time: u64| (after(TriggerEvent::Acquired, Span(time)), 1);
        let (mut place, per_tenure) = match moment {
            Moment::Step(index) => self.steps[index % self.steps.len()].clone(),
            Moment::Tenure(nth) => (
                Placement::On(Trigger { event: TriggerEvent::Acquired, owner: None, nth, after: Span::ZERO }),
                0,
            ),
            Moment::WriteArrives => {
                (after(TriggerEvent::WriteSent, plan.network.latency.max().saturating_sub(Span(1_000))), 1)
            }
            Moment::AfterGrant(time) => in_work(time.0),
            Moment::InWork(share) => in_work(share_of(work.0, share)),
            Moment::AcrossEnd(share) => in_work(work.0 - share_of(lasts.min(work).0, share)),
            Moment::AcrossRenewal(share) => {
                let renewal = self.first_renewal.unwrap_or(work).min(work);
                in_work(renewal.0 - share_of(lasts.min(renewal).0, share))
            }
            Moment::Outlasting(time) if lasts <= time => self.steps[WRITE].clone(),
            Moment::Outlasting(time) => {
                let begins = plan.network.latency.max().saturating_mul(BEFORE_WORK) + Span(1_000);
                in_work((begins + (work + time).saturating_sub(lasts)).0)
            }
            Moment::InHandOver(nth, messages) => {
                let median = plan.network.latency.quantile(u64::MAX / 2)
                    + Span(plan.disk.sync.quantile(u64::MAX / 2).0 / 4);
                let after = Span(share_of(median.0 * messages + median.0 / 2, SHARES));
                (Placement::On(Trigger { event: TriggerEvent::Released, owner: None, nth, after }), 0)
            }
            Moment::InExchange(event, share) => {
                (after(EXCHANGES[event], Span(share_of(exchange(plan).0 / 4, share))), 1)
            }
        };
        if let Placement::On(Trigger { nth, .. }) | Placement::AtPoint(Point { nth, .. }) = &mut place {
            *nth += per_tenure * (tenure - 1);
        }
        place
    }
}

/// The longest time for the messages of one call.
pub(super) fn exchange(plan: &Plan) -> Span {
    plan.network.latency.max().saturating_mul(MESSAGES)
}

/// The time at which an owner first had the lock, or else the end of the run.
pub(super) fn first_grant(run: &RunResult) -> Instant {
    times_of(run, |event| matches!(event, ClientEvent::BeliefStarted { .. })).next().unwrap_or(run.ended_at)
}

fn times_of(run: &RunResult, is_it: fn(&ClientEvent) -> bool) -> impl Iterator<Item = Instant> {
    run.history
        .iter()
        .filter(move |event| matches!(&event.kind, EventKind::Client(it) if is_it(it)))
        .map(|event| event.at)
}

fn after(event: TriggerEvent, after: Span) -> Placement {
    Placement::On(Trigger { event, owner: None, nth: 1, after })
}

fn point(kind: PointKind, message: &str, nth: u32) -> Placement {
    Placement::AtPoint(Point { kind, message: Some(message.to_owned()), who: None, nth })
}
