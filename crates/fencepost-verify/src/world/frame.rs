//! The choices on which the rest of a world depends: its kind, its clients and its times.

use super::comeback::NEWS_SPREADS;
use super::dice::{Dice, percent};
use super::rehearsal::Rehearsal;
use crate::subject::Subject;
use fencepost_model::{FaultKind, Quantity, SettingValue, Span};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum WorldKind {
    /// Faults of any size. The checkers decide whether the lock is to blame.
    Harsh,
    /// Faults that are reduced to what the lock assumes.
    Tame,
    /// Work and faults that take several leases.
    Slow,
    /// Faults that last to the end, beside a healthy majority.
    Lasting,
    /// Frequent, short faults at the servers, whose disks are slow.
    Storm,
    /// Many clients that begin together.
    Crowd,
    /// Few operations and no faults, for the systematic search.
    Tiny,
    /// A real leader that crashes, is replaced and comes back, and clients that are often idle.
    Comeback,
    /// One fault after another, under a lock that is always held and wanted. They share one start of real servers.
    Series,
    /// Faults at the steps of the protocol, between the servers or in a client's call. These worlds have no [`Frame`].
    Protocol,
    /// One minority after another is away, on a slow network. Clients may starve each other there, so only safety counts.
    BareMajority,
    /// A fixed use of a real library, also without a frame.
    Routine,
}

pub(super) struct Frame<'a> {
    pub subject: &'a Subject,
    pub rehearsal: &'a Rehearsal,
    pub dice: Dice,
    pub kind: WorldKind,
    /// Whether the world is meant to keep what the lock assumes.
    pub is_tame: bool,
    pub clients: u64,
    pub owners: u64,
    /// The lock's lease, or a second if it has none.
    pub lease: Span,
    /// The time by which work and faults are paced: the lease, or another time of the lock.
    pub pace: Span,
    pub length: Span,
    /// The longest work under a lock, and the longest pause before the next.
    pub hold: Span,
    pub think: Span,
    /// The time for which the leader is down in a comeback; zero in other worlds.
    pub downtime: Span,
    /// The longest time that a message travels.
    pub latency: Span,
    /// Whether clients reach the resource by datagrams.
    pub has_datagrams: bool,
    pub extends: bool,
    pub asks_status: bool,
    /// The lock's time-outs, intervals and claimed limits.
    times: Vec<Span>,
}

/// The length of a series.
const SERIES_LEASES: u64 = 12;
const MILLISECOND: Span = Span::from_millis(1);

impl<'a> Frame<'a> {
    pub fn draw(subject: &'a Subject, rehearsal: &'a Rehearsal, number: u64) -> Frame<'a> {
        let (dice, is_model) = (Dice::new(number), !subject.is_real());
        let kind = draw_kind(subject, &dice);
        // The usual promises count only in tame worlds, and a service can afford those of every kind.
        let is_tame = match kind {
            WorldKind::Tame => true,
            WorldKind::Crowd if !is_model => true,
            WorldKind::Comeback => subject.is_tolerated(FaultKind::Kill),
            WorldKind::Series => !dice.one_in(if subject.tolerates.is_some() { 8 } else { 4 }),
            _ => subject.is_service() && subject.has_usual_promises && !dice.one_in(4),
        };
        let lease = subject.lease().unwrap_or(Span::from_secs(1)).max(MILLISECOND);
        let times = times_of(subject, lease);
        let is_brisk = is_model && (kind == WorldKind::Storm || kind != WorldKind::Slow && dice.one_in(3));
        let pace = if is_brisk { dice.pick(&times) } else { lease };
        let downtime =
            if kind == WorldKind::Comeback { dice.percent_of(NEWS_SPREADS, 150, 800) } else { Span::ZERO };
        let length = match kind {
            WorldKind::Comeback => downtime + percent(lease, 300),
            WorldKind::Series => percent(lease, SERIES_LEASES * 100),
            WorldKind::Crowd if !is_model => lease,
            _ if !is_model => dice.percent_of(pace, 300, 500),
            WorldKind::Crowd | WorldKind::Tiny => dice.percent_of(pace, 20, 400),
            WorldKind::Storm => dice.percent_of(pace, 1_000, 6_000).min(percent(lease, 1_000)),
            WorldKind::Slow => dice.percent_of(pace, 600, 1_200),
            _ => dice.percent_of(pace, 200, 1_000),
        };
        let latency = match is_model && kind == WorldKind::Harsh && !is_tame && dice.one_in(8) {
            true => dice.percent_of(dice.pick(&times).min(pace), 2, 60),
            false => dice.percent_of(ordinary_latency(subject), 2, 100),
        };
        let latency = subject.job.latency.unwrap_or(latency);
        let clients = match kind {
            WorldKind::Crowd if !is_model => 6,
            WorldKind::Crowd => dice.spread(6, 16),
            WorldKind::Tiny | WorldKind::Slow => 2,
            WorldKind::Comeback => dice.between(4, 6),
            WorldKind::Series => dice.between(3, 4),
            _ => dice.pick(&[1, 2, 2, 2, 2, 3, 3, 3, 4, 5]),
        };
        let owners = if subject.serves_several_owners() && kind != WorldKind::Crowd {
            dice.pick(&[1, 1, 1, 1, 1, 1, 2, 2, 3])
        } else {
            1
        };
        // Waiting owners cost steps all the time, so a world has either many of them or many leases.
        let affordable = percent(
            lease,
            dice.spread(if kind == WorldKind::Slow { 2_000 } else { 1_000 }, 4_000) / (clients * owners),
        );
        let length = if is_model { length.min(affordable).max(MILLISECOND) } else { length };
        // A semaphore is contended only if more owners ask than it has permits.
        let clients = clients + (subject.features.permits.unwrap_or(1) as u64 - 1) / owners;
        // A transaction needs a connection, and so does the code that `compare` prints for a job.
        let needs_connection = subject.variant.commit.is_transaction() || subject.job.workload.is_some();
        let has_datagrams = is_model && !needs_connection && dice.one_in(10);
        let (hold, think) = match kind {
            WorldKind::Crowd => (dice.percent_of(latency, 100, 2_000), Span::ZERO),
            WorldKind::Comeback => (dice.percent_of(lease, 30, 90), dice.percent_of(downtime, 120, 250)),
            WorldKind::Series => (dice.percent_of(lease, 20, 200), dice.percent_of(lease, 1, 20)),
            _ => (dice.percent_of(pace, 1, 30), dice.percent_of(pace, 1, 200)),
        };
        let (extends, asks_status) =
            (subject.features.extend && dice.one_in(3), subject.features.status && dice.one_in(2));
        let frame = Frame {
            extends,
            asks_status,
            subject,
            rehearsal,
            dice,
            kind,
            is_tame,
            clients,
            owners,
            lease,
            pace,
            length,
            hold,
            think,
            downtime,
            latency,
            has_datagrams,
            times,
        };
        let works_long = !matches!(kind, WorldKind::Crowd | WorldKind::Comeback | WorldKind::Series)
            && !frame.dice.one_in(3);
        let hold = match subject.job.work {
            Some(work) if works_long || kind == WorldKind::Series => work,
            Some(work) => hold.min(work),
            None if works_long => frame.size(),
            None => hold,
        };
        Frame { hold, ..frame }
    }

    /// Whether the lock has to make progress here although it states no time-outs. Its disks are then fast, and its
    /// callers patient.
    pub fn is_easy(&self) -> bool {
        self.is_tame && self.subject.is_service() && self.subject.has_usual_promises
    }

    /// An estimate of how often each owner gets the lock. Faults that wait for a later turn would never strike.
    pub fn turns(&self) -> u64 {
        let round = (self.hold + self.latency.saturating_mul(8)).saturating_mul(self.clients * self.owners);
        (self.length.0 / round.max(self.think).0).max(1)
    }

    /// Draws the size of a fault or a piece of work. It is often just below or above one of the lock's times.
    pub fn size(&self) -> Span {
        let near = |time| percent(time, self.dice.pick(&[50, 90, 99, 101, 110, 150, 200, 300]));
        match self.dice.between(1, 4) {
            _ if self.kind == WorldKind::Slow => self.dice.percent_of(self.pace, 150, 700),
            1 => near(self.dice.pick(&self.times)),
            2 => near(self.pace),
            3 => self.dice.percent_of(self.pace, 100, 500),
            _ => self.dice.percent_of(self.pace, 2, 200),
        }
    }
}

fn draw_kind(subject: &Subject, dice: &Dice) -> WorldKind {
    match dice.between(1, 32) {
        // A system that lists its faults is blamed for any failover, so it needs fewer orderly ones.
        27..=30 if subject.tolerates.is_some() => WorldKind::Series,
        27.. if subject.is_real() && subject.has_leader() => WorldKind::Comeback,
        9.. if subject.is_real() => WorldKind::Series,
        roll if roll > 5 && subject.is_real() => WorldKind::Crowd,
        _ if subject.has_usual_promises && !subject.is_service() && dice.one_in(2) => WorldKind::Tame,
        1..=3 if !subject.is_real() => WorldKind::Tame,
        4..=6 => WorldKind::Lasting,
        _ if subject.is_real() => WorldKind::Harsh,
        7..=12 if !subject.servers.is_empty() => WorldKind::Storm,
        13 => WorldKind::Crowd,
        14 if !subject.has_opaque_client() => WorldKind::Tiny,
        15..=18 => WorldKind::Slow,
        _ => WorldKind::Harsh,
    }
}

/// The longest latency of a network for which the lock is set up: a request on a new connection fits its time-outs.
pub(super) fn ordinary_latency(subject: &Subject) -> Span {
    let timeouts =
        time_settings(subject).filter(|(name, time)| name.ends_with("timeout") && *time > Span::ZERO);
    timeouts.map(|(_, time)| percent(time, 20)).fold(Span::from_millis(10), Span::min)
}

fn time_settings(subject: &Subject) -> impl Iterator<Item = (&str, Span)> {
    subject
        .variant
        .settings
        .iter()
        .filter_map(|(name, it)| if let SettingValue::Span(time) = it { Some((name, *time)) } else { None })
}

fn times_of(subject: &Subject, lease: Span) -> Vec<Span> {
    let settings = time_settings(subject).map(|(_, time)| time);
    let limits =
        subject.limits().filter_map(|it| if let Quantity::Span(time) = it { Some(time) } else { None });
    let renewal = subject.features.service_level.and_then(|level| level.renewal);
    let mut times: Vec<Span> = settings.chain(limits).chain(renewal).chain([lease]).collect();
    // A time-out of hours would use up the effort in one run.
    times.retain(|time| (MILLISECOND..=lease.saturating_mul(30)).contains(time));
    times.sort_unstable();
    times.dedup();
    times
}
