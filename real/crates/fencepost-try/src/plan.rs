//! The plan of a run as data: a list of moves, which [`Schedule::moves`] makes from a schedule.

use crate::fault::{InjectedFault, PlacedFault};
use crate::schedule::{
    Cast, Extent, Overlap, Pace, PauseEnd, Place, Schedule, Serial, Spot, Trial, Variant, Watched,
    WorkerFault,
};
use crate::testbed::Gate;
use fencepost_model::{Instant, Span};
use std::collections::{BTreeMap, BTreeSet};

/// The time that covers a few messages between a copy and its servers.
pub const SLACK: Span = Span::from_millis(5);
/// The time that a copy gets to react to a fault.
pub const REACTION: Span = Span::from_secs(5);
/// The time between the starts of two statements in lockstep. It is half of the delay for a row.
const HEAD_START: Span = Span::from_micros(500);
/// A copy that takes longer than this to send its first statement is started early.
const SHORT_LEAD: Span = Span::from_millis(50);
/// The time for which a run of workers waits for the other copies after a fault.
pub const HORIZON: Span = Span::from_secs(24 * 3600);
/// The grace period of a deployment, as in Kubernetes.
pub const GRACE: Span = Span::from_secs(30);
/// The time for which a fresh worker is watched, to learn what it does without work.
const IDLE_WATCH: Span = Span::from_secs(300);
/// The time between the starts of two workers, unless the user has set it.
const STAGGER: Span = Span::from_secs(1);
/// The delay of one statement of a worker. A sweep that comes every minute or two falls into it.
const DELAY: Span = Span::from_secs(125);
/// The longest time that a worker is taken to need from its start to its first job.
const LONGEST_START: Span = Span::from_secs(3);
/// The time by which [`Cast::Later`] is later.
const LATER: Span = Span::from_secs(3661);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Move {
    /// Begins an attempt of the copy, unless it is at work.
    Start(usize),
    /// Starts all copies this far apart, and lets them work and meet these faults.
    StartAll(Span, Vec<PlacedFault>),
    /// Lets the process of this copy serve all requests.
    Share(usize),
    /// Sets the condition on which the copy is held next.
    Hold(usize, Gate),
    /// Lets everything run until the copy is held, has answered, or meets the condition.
    Run(usize, Until),
    /// Injects a fault. A pause, slow work and silence last until the copy is resumed.
    Inject(usize, InjectedFault),
    /// Breaks all connections of a held copy but the one on which it is held.
    CutIdle(usize),
    /// Fails the renewal at this place and its quick retries, and waits for at most this rest of the lease.
    FailRenewal(Place, InjectedFault, Span),
    /// Lets the replica take over.
    Promote,
    /// Stops the timers of the copy, if it is held.
    Freeze(usize),
    Resume(usize),
    /// Lets all further writes of the copy fail, and kills it if it does not end by itself.
    CutOff(usize),
    Kill(usize),
    /// Makes statements that run at the same time take turns.
    SlowWrites,
    Wait(Span),
    /// Lets time pass in which only this copy may work.
    Doze(usize, Span),
    /// Lets time pass in which nobody works.
    Skip(Span),
    /// Removes the locks that are left in Redis.
    EndLeases,
    /// Gives a copy that was turned away its work again, once the locks that were left behind have expired.
    ComeBack(usize),
    /// Sends a service its request again, once every lease has ended, and once more if an expiring key refuses it.
    Retry(usize),
    /// Starts a worker after this time, and again whenever it ends.
    Supervise(usize, Span),
    /// Lets a worker stay down when it ends.
    Retire(usize),
    /// Injects the fault that a run of workers is about. The times of takeovers count from the first such move.
    Strike(usize, InjectedFault),
    Pace(Pace),
    /// Sets all wall clocks forward, without counting that as time of the run.
    ShiftClocks(Span),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    For(Span),
    /// The copy has to get to its place, or else the run is missed.
    Place,
    /// The copy may get to its place.
    Held,
    /// The copy has made no progress for longer than it ever does alone.
    Blocked,
    /// The same, or it has begun its work under the lock.
    TakenOver,
    /// The same, or it has printed the line of `--inside`.
    Entered,
    /// The same, but at once as long as a lock is held.
    TakenOverIfFree,
    /// The copy waits for the lock for this long.
    Waited(Span),
    Effects(usize),
    /// The copy has answered, or hangs although every lease has ended. A whole turn that hangs ends a serial run.
    /// Workers have ended when nothing more is to be expected of them.
    Ended,
    /// The worker has to get to this time with its usual progress, or else the run is missed.
    Time(Instant),
    /// The same, but the leap that ends at this time is left out.
    NearTime(Instant),
    /// The worker has ended, or this much time has passed.
    Exited(Span),
    /// Another copy has taken the worker's job over, or this much time has passed.
    Relieved(Span),
    /// Another copy has taken the worker's job over, and finished it.
    Replaced,
}

/// The times that a program takes without overlap, as far as a plan depends on them.
#[derive(Clone, Debug, Default)]
pub struct Timing {
    pub copies: usize,
    pub stagger: Span,
    /// The time from the start of an attempt to its first statement, by copy.
    pub lead: BTreeMap<usize, Span>,
    /// The longest attempt.
    pub duration: Span,
    /// The first copy that is the same program, for each copy.
    pub originals: Vec<usize>,
    /// The copies that end by themselves beside workers.
    pub clients: BTreeSet<usize>,
}

impl Schedule {
    pub fn moves(&self, timing: &Timing) -> Vec<Move> {
        let ends = (0..timing.copies).map(|copy| Move::Run(copy, Until::Ended));
        match self {
            Schedule::Together => {
                let wait = |copy| Move::Wait(if copy == 0 { Span::ZERO } else { timing.stagger });
                (0..timing.copies).flat_map(|copy| [wait(copy), Move::Start(copy)]).chain(ends).collect()
            }
            Schedule::Serial(serial) => serial.moves(),
            Schedule::Watched(watched) => watched.moves(timing),
            Schedule::Numbered(it) => {
                [Move::StartAll(it.stagger.unwrap_or(timing.stagger), it.faults.clone())]
                    .into_iter()
                    .chain(ends)
                    .collect()
            }
            Schedule::Overlap(overlap) => {
                let (copy, mut moves) = (overlap.place.copy, overlap.moves(timing));
                moves.extend(ends);
                moves.extend((overlap.fault == Some(InjectedFault::Terminate)).then_some(Move::Kill(copy)));
                let comes_back = overlap.fault.is_some()
                    && timing.copies > 1
                    && !matches!(overlap.variant, Variant::Waiter | Variant::Last);
                moves.extend(match overlap.variant {
                    Variant::Retry | Variant::First => Some(Move::Retry(copy)),
                    _ => comes_back.then(|| Move::ComeBack((copy + 1) % timing.copies)),
                });
                moves
            }
        }
    }
}

impl Serial {
    fn moves(&self) -> Vec<Move> {
        use Move::{CutOff, Doze, EndLeases, Hold, Inject, Kill, Resume, Run, Skip, Start};
        let mut moves = Vec::new();
        for (index, turn) in self.turns.iter().enumerate() {
            let (copy, ended) = (turn.copy, Run(turn.copy, Until::Ended));
            moves.push(Skip(if index == 0 { self.wait } else { self.gap }));
            match &turn.extent {
                Extent::Whole => moves.extend([Start(copy), ended]),
                Extent::Effects(count) => {
                    moves.extend([
                        Start(copy),
                        Run(copy, Until::Effects(*count)),
                        CutOff(copy),
                        ended,
                        EndLeases,
                    ]);
                }
                Extent::Fault(place, fault) => {
                    moves.extend([Hold(copy, Gate::At(place.clone())), Start(copy), Run(copy, Until::Held)]);
                    moves.push(Inject(copy, *fault));
                    moves
                        .extend(fault.length().filter(|_| fault.is_delay()).map(|length| Doze(copy, length)));
                    moves.extend([Resume(copy), ended]);
                    moves.extend((*fault == InjectedFault::Terminate).then_some(Kill(copy)));
                    moves.push(EndLeases);
                }
            }
        }
        moves
    }
}

impl Overlap {
    fn moves(&self, timing: &Timing) -> Vec<Move> {
        use Move::{Freeze, Hold, Inject, Resume, Run, SlowWrites, Start, Wait};
        let (copy, variant) = (self.place.copy, &self.variant);
        let others: Vec<usize> =
            (1..timing.copies).map(|distance| (copy + distance) % timing.copies).collect();
        if let (Variant::First | Variant::Last, Some(fault)) = (variant, self.fault) {
            let turns =
                Vec::from_iter(others.iter().flat_map(|other| [Start(*other), Run(*other, Until::Ended)]));
            let mut own = vec![Hold(copy, Gate::At(self.place.clone())), Start(copy), Run(copy, Until::Held)];
            own.extend([Inject(copy, fault), Run(copy, Until::Ended)]);
            return if *variant == Variant::First { [own, turns] } else { [turns, own] }.concat();
        }
        let lead =
            others.first().and_then(|next| timing.lead.get(next)).copied().filter(|it| *it > SHORT_LEAD);
        let second = others.first().copied().zip(variant.second_place());
        let mut moves = vec![Hold(copy, Gate::At(self.place.clone()))];
        moves.extend(matches!(variant, Variant::Lockstep(_)).then_some(SlowWrites));
        moves.extend((*variant == Variant::OneProcess).then_some(Move::Share(copy)));
        moves.extend(second.map(|(next, place)| Hold(next, Gate::At(place.clone()))));
        moves.push(Start(copy));
        // Start a slow copy early, so that its start does not count as a delay of the first.
        let early = lead.filter(|_| self.fault.is_none());
        moves.extend(early.into_iter().flat_map(|lead| {
            [Run(copy, Until::For(self.arrival.saturating_sub(lead) + SLACK)), Start(others[0])]
        }));
        moves.push(Run(copy, Until::Place));
        moves.extend(self.strike(lead.unwrap_or(Span::ZERO)));
        // The other threads of an only copy get their chance.
        moves.extend(others.is_empty().then_some(Wait(timing.duration + SLACK)));
        for (index, &other) in others.iter().enumerate() {
            moves.extend((index > 0 || early.is_none()).then_some(Start(other)));
            moves.extend(match variant {
                Variant::Third(_) => vec![Run(other, Until::Blocked), Freeze(other)],
                Variant::Again => vec![Run(other, Until::Blocked), Start(other), Run(other, Until::Blocked)],
                Variant::TakenOver if self.fault.is_none() => vec![Run(other, Until::Entered)],
                Variant::TakenOver => vec![Run(other, Until::TakenOver)],
                Variant::AfterLease(_) => vec![Run(other, Until::TakenOverIfFree)],
                Variant::Waiting => {
                    vec![Run(other, Until::Waited(self.fault.and_then(|it| it.length()).unwrap_or_default()))]
                }
                _ => vec![Run(other, Until::Blocked)],
            });
        }
        if let (Variant::Waiter, &[first, .., last] | &[first @ last]) = (variant, &others[..]) {
            moves.push(Inject(first, InjectedFault::Kill));
            moves.extend((first == last).then_some(Start(last)));
            moves.extend([Wait(SLACK), Run(last, Until::Blocked)]);
        }
        moves.push(Resume(copy));
        if let Some((next, _)) = second {
            // A third attempt is only an extra: if the next copy does not take over, the lock has held.
            let third = [Run(copy, Until::Blocked), Start(copy), Run(copy, Until::Blocked)];
            moves.extend(match variant {
                Variant::AfterWait(_) => [&[Run(next, Until::Held)], &third[..]].concat(),
                Variant::Third(_) => third.into(),
                Variant::Lockstep(_) => vec![Run(next, Until::Place), Wait(HEAD_START)],
                _ => vec![Run(next, Until::Place), Run(copy, Until::Blocked)],
            });
            moves.push(Resume(next));
        }
        moves
    }

    /// The moves that inject the fault of a copy at its place. `lead` is the time that the next copy takes to start.
    fn strike(&self, lead: Span) -> Vec<Move> {
        use Move::{CutIdle, Doze, FailRenewal, Hold, Inject, Promote, Run};
        let copy = self.place.copy;
        match (self.fault, &self.variant) {
            (None, _) | (_, Variant::Waiter) => Vec::new(),
            (Some(_), Variant::Idle) => vec![CutIdle(copy)],
            (Some(fault), Variant::AfterLease(lease)) => {
                vec![FailRenewal(self.place.clone(), fault, lease.saturating_sub(lead))]
            }
            (Some(fault), Variant::Waiting) => vec![Inject(copy, fault)],
            (
                Some(
                    fault @ (InjectedFault::Pause(length)
                    | InjectedFault::SlowWork(length)
                    | InjectedFault::Silence(length)),
                ),
                _,
            ) => {
                vec![Inject(copy, fault), Doze(copy, (length + Span::from_millis(2)).saturating_sub(lead))]
            }
            // Hold the copy again at its next write, which it may now make without its lock.
            (Some(fault), _) => {
                [Hold(copy, Gate::NextWrite), Inject(copy, fault), Run(copy, Until::For(REACTION))]
                    .into_iter()
                    .chain((fault == InjectedFault::Failover).then_some(Promote))
                    .collect()
            }
        }
    }
}

impl Watched {
    fn moves(&self, timing: &Timing) -> Vec<Move> {
        use Move::{Pace, Run, ShiftClocks, Strike, Supervise, Wait};
        let stagger = Some(timing.stagger).filter(|it| *it > Span::ZERO).unwrap_or(STAGGER);
        let (cast, twins): (Vec<usize>, Vec<usize>) = (0..timing.copies)
            .partition(|copy| self.cast == Cast::Together || timing.originals[*copy] == *copy);
        let mut moves = Vec::from_iter((self.cast == Cast::Later).then_some(ShiftClocks(LATER)));
        moves.extend(cast.iter().map(|copy| Supervise(*copy, stagger.saturating_mul(*copy as u64))));
        moves.extend(self.trial.iter().flat_map(|trial| trial.arrival(timing)));
        moves.extend(self.trial.iter().flat_map(|trial| trial.strike(timing, &twins)));
        moves.push(Pace(self.pace));
        moves.extend(self.trial.iter().flat_map(|trial| trial.aftermath(timing)));
        moves.push(Run(0, Until::Ended));
        if self.cast == Cast::Alone && self.trial.is_none() {
            moves
                .extend(cast.iter().map(|copy| Strike(*copy, InjectedFault::Kill)).chain([Wait(IDLE_WATCH)]));
        }
        moves
    }
}

impl Trial {
    /// The moves up to the spot of the fault.
    fn arrival(&self, timing: &Timing) -> Vec<Move> {
        use Move::{Hold, Inject, Retire, Run, Wait};
        let mut moves = Vec::from_iter(timing.clients.iter().copied().map(Retire));
        if let Some((copy, at)) = self.redeployed {
            moves.extend([Wait(at.since(Instant::START)), Inject(copy, InjectedFault::Terminate)]);
            moves.extend(grace_period(copy, GRACE));
        }
        moves.extend(match (&self.spot, self.fault) {
            (Spot::Statement(place), _) => {
                vec![Hold(place.copy, Gate::At(place.clone())), Run(place.copy, Until::Place)]
            }
            // A pause comes just before a timer fires, and in the run without faults a leap may have delayed that.
            (&Spot::Time { copy, at }, WorkerFault::Pause(_)) => vec![Run(copy, Until::NearTime(at))],
            (&Spot::Time { copy, at }, _) => vec![Run(copy, Until::Time(at))],
        });
        moves
    }

    /// The moves that start the copies which do not run yet, and inject the fault.
    fn strike(&self, timing: &Timing, twins: &[usize]) -> Vec<Move> {
        let (copy, fault) = (self.spot.copy(), self.fault.injected());
        // After a kill, the restarted copy plays the part of the twins, which saves a start.
        let twins = twins.iter().filter(|_| fault != InjectedFault::Kill);
        let is_replaced =
            fault == InjectedFault::Terminate && twins.clone().any(|it| timing.originals[*it] == copy);
        let starts = twins.map(|twin| Move::Supervise(*twin, Span::ZERO));
        starts.chain(is_replaced.then_some(Move::Retire(copy))).chain([Move::Strike(copy, fault)]).collect()
    }

    /// The moves up to the end of the fault.
    fn aftermath(&self, timing: &Timing) -> Vec<Move> {
        use Move::{Resume, Run, Wait};
        let copy = self.spot.copy();
        let lead = timing.lead.values().copied().fold(Span::ZERO, Span::max).min(LONGEST_START);
        let pause = |until| vec![Run(copy, until), Resume(copy)];
        match self.fault {
            WorkerFault::Kill => Vec::new(),
            WorkerFault::Cut => vec![Resume(copy)],
            WorkerFault::Deployment { grace } => grace_period(copy, grace).into(),
            WorkerFault::Delay => vec![Wait(DELAY), Resume(copy)],
            WorkerFault::Pause(PauseEnd::After(length)) => pause(Until::For(length)),
            WorkerFault::Pause(PauseEnd::Brief) => pause(Until::Relieved(lead + STAGGER)),
            WorkerFault::Pause(PauseEnd::TakenOver) => pause(Until::Relieved(HORIZON)),
            WorkerFault::Pause(PauseEnd::Finished) => pause(Until::Replaced),
        }
    }
}

/// Gives a copy that got SIGTERM this much time to end, and then kills it.
fn grace_period(copy: usize, grace: Span) -> [Move; 3] {
    [Move::Resume(copy), Move::Run(copy, Until::Exited(grace)), Move::Inject(copy, InjectedFault::Kill)]
}
