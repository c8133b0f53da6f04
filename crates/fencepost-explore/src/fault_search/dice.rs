//! Draws the parts of aimed attempts, with most weight on the harsh corners and the decisive steps.

use super::aim::{Aim, retransmissions};
use super::attempt::{Cast, EXCHANGES, Moment, SHARES, Shot, Size, Speed, Work, share_of};
use super::faults::origin;
use super::moments::{BEFORE_WORK, GRANT, MESSAGES, WRITE};
use fencepost_model::{Cause, DrawKey, DrawPurpose, FaultImpact, Origin, Span, Target};

/// The maximum number of faults that strike together.
pub(super) const MAX_BURST: usize = 5;
/// The number of tenures in a row that a repeated fault strikes.
const SERIES: u32 = 3;

pub(super) struct Dice<'a> {
    aim: &'a Aim,
    key: DrawKey,
    thrown: u32,
}

impl<'a> Dice<'a> {
    pub fn new(aim: &'a Aim, seed: u64) -> Dice<'a> {
        Dice { aim, key: DrawKey::new(0x9e37_79b9_7f4a_7c15, seed), thrown: 0 }
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.thrown += 1;
        self.key.below(
            Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(0), n: self.thrown },
            bound.max(1),
        )
    }

    fn index(&mut self, count: usize) -> usize {
        self.below(count as u64) as usize
    }

    pub fn one<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.index(all.len())]
    }

    pub fn seed(&mut self) -> u64 {
        self.below(1_000_000)
    }

    /// Each fault at each step of a tenure, and at the decisive steps with each end of the ranges.
    pub fn each_moment(&mut self) -> Vec<Shot> {
        let Aim { faults, moments, .. } = self.aim;
        let harshest = |step, work, speed| (Moment::Step(step), Size::Harshest, work, speed);
        let mut corners = vec![(Moment::InWork(SHARES / 2), Size::Harshest, Work::Longest, Speed::Drawn)];
        for step in 0..moments.decisive {
            corners
                .extend([Speed::Fastest, Speed::Slowest].map(|speed| harshest(step, Work::Longest, speed)));
            corners.push((Moment::Step(step), Size::Mildest, Work::Longest, Speed::Uneven));
            corners.push(harshest(step, Work::Shortest, Speed::Drawn));
        }
        for (timer, step) in (0..moments.timers.len()).flat_map(|timer| [(timer, WRITE), (timer, GRANT)]) {
            corners.push(harshest(step, Work::BeforeTimer(timer, MESSAGES), Speed::Fastest));
            corners.push(harshest(step, Work::BeforeTimer(timer, BEFORE_WORK), Speed::Slowest));
        }
        let steps = if faults.groups.is_empty() { 0 } else { moments.count() };
        corners.extend((0..steps).map(|step| harshest(step, Work::Longest, Speed::Uneven)));
        let mut shots = Vec::new();
        for (nth, (moment, size, work, speed)) in corners.into_iter().enumerate() {
            for group in 0..faults.groups.len().max(1) {
                let strike = faults.groups.get(group).map(|group| (group[nth % group.len()], moment));
                let (strikes, seed) = (Vec::from_iter(strike), self.seed());
                shots.push(Shot { size, work, ..Shot::duel(strikes, speed, seed) });
            }
        }
        shots
    }

    /// A burst on several targets, a fault in each of several tenures, a pause after which the lease ends in the work,
    /// and a silence that ends just after each retransmission of the write.
    pub fn special_forms(&mut self, lease: Span) -> Vec<Shot> {
        let Aim { faults, stage, .. } = self.aim;
        let mut all = Vec::new();
        for group in &faults.groups {
            if faults.most() > 1 {
                let burst = group.iter().cycle().take(MAX_BURST).map(|fault| (*fault, Moment::Step(GRANT)));
                all.extend(
                    [Speed::Drawn, Speed::Uneven]
                        .map(|speed| (burst.clone().collect(), Size::Harshest, speed)),
                );
                let series =
                    group.iter().cycle().zip(1..=SERIES).map(|(fault, nth)| (*fault, Moment::Tenure(nth)));
                all.extend(
                    [Size::Harshest, Size::Mildest]
                        .map(|size| (series.clone().collect(), size, Speed::Drawn)),
                );
            }
            let impact = faults.movable[group[0]].harsh.what.facts().impact;
            if impact == FaultImpact::Stop {
                let before_deadline = lease.saturating_sub(Span(stage.written.workload.hold.max().0 / 4));
                all.push((vec![(group[0], Moment::Step(GRANT))], Size::Near(before_deadline), Speed::Drawn));
            }
            if impact == FaultImpact::Silence
                && faults.movable[group[0]].harsh.what.target() != Some(&Target::Holder)
            {
                // A rival's acquire that is retransmitted more than a lease late finds nobody who would undo it.
                let times =
                    retransmissions(&stage.written).filter(|time| time.saturating_mul(2) > lease).take(2);
                for (time, fault) in times.flat_map(|time| [time; 4]).zip(group.iter().cycle()) {
                    all.push((vec![(*fault, Moment::InWork(SHARES / 2))], Size::Near(time), Speed::Drawn));
                }
            }
            if impact == FaultImpact::Silence {
                let times = retransmissions(&stage.written).take_while(|time| *time < stage.takeover).skip(1);
                all.extend(times.map(|time| {
                    (vec![(group[0], Moment::Outlasting(time))], Size::Near(time), Speed::Fastest)
                }));
            }
        }
        let shot = |(strikes, size, speed)| Shot { size, ..Shot::duel(strikes, speed, self.seed()) };
        all.into_iter().map(shot).collect()
    }

    /// Each repeated fault at the short end of its interval, if it then returns before a silent holder has lost the lock.
    /// Both clients of the duel take a turn as that holder, because a partition may put them on different sides.
    pub fn at_shortest_gap(&self) -> Vec<Shot> {
        let Aim { faults, stage, .. } = self.aim;
        let series = faults.groups.iter().filter_map(|group| {
            let gap = faults.written.get(origin(&faults.movable[group[0]].harsh))?.gap;
            let moments = (0..SERIES).map(|nth| Moment::AfterGrant(gap.saturating_mul(nth.into())));
            (gap < stage.takeover)
                .then(|| Shot::duel(group.iter().copied().cycle().zip(moments).collect(), Speed::Drawn, 0))
        });
        series.flat_map(|shot| [1, 2].map(|tenure| Shot { tenure, ..shot.clone() })).collect()
    }

    /// Runs without movable faults in which the rival's patience ends during the hand-over, if the work can outlast it.
    pub fn giving_up(&mut self) -> Vec<Shot> {
        let stage = &self.aim.stage;
        let shot = |cast| Shot { cast, ..Shot::duel(Vec::new(), Speed::Fastest, self.seed()) };
        [1, 3]
            .into_iter()
            .filter(|_| stage.may_give_up(stage.written.workload.hold.max()))
            .map(Cast::GivingUp)
            .map(shot)
            .collect()
    }

    pub fn shot(&mut self, cast: Cast) -> Shot {
        Shot {
            cast,
            strikes: self.strikes(),
            tenure: self.one(&[1, 1, 1, 2]),
            size: self.size(),
            ends_as: 0,
            work: self.work(),
            speed: self.speed(),
            races: self.one(&[true, cast == Cast::Duel, false]),
            seed: self.seed(),
        }
    }

    /// The same attempt with other luck, or with one or two other parts.
    pub fn varied(&mut self, lead: &Shot) -> Shot {
        let mut shot = Shot { size: self.one(&[lead.size, Size::Harshest]), ..lead.clone() };
        for _ in 0..=self.below(2) {
            match self.below(12) {
                0 | 1 => shot.size = self.size(),
                2 | 3 => shot.work = self.work(),
                4 | 5 => shot.speed = self.speed(),
                6 | 7 => shot = shot.at(self.moment()),
                8 => shot = shot.with_strikes(self.strikes()),
                9 => (shot.tenure, shot.races) = (self.one(&[1, 2]), self.one(&[true, false])),
                10 => shot.cast = self.one(&[Cast::Duel, Cast::Crowd]),
                _ => {}
            }
        }
        if shot == *lead || self.below(2) == 0 {
            shot.seed = self.seed();
        }
        shot
    }

    /// One fault, two at different moments, or as many at once as a run has.
    fn strikes(&mut self) -> Vec<(usize, Moment)> {
        let (groups, moment) = (&self.aim.faults.groups, self.moment());
        let Some(group) = groups.get(self.index(groups.len())) else { return Vec::new() };
        let first = self.index(group.len());
        match if self.aim.faults.most() > 1 { self.below(5) } else { 0 } {
            0 => vec![(group[first], moment)],
            1 => vec![(group[first], moment), (self.index(self.aim.faults.movable.len()), self.moment())],
            2 if groups.len() > 1 => groups.iter().map(|group| (self.one(group), self.moment())).collect(),
            2 => (0..MAX_BURST).map(|_| (group[first], self.moment())).collect(),
            _ => {
                let same = (first..first + MAX_BURST).map(|nth| group[nth % group.len()]);
                let all = same.chain(groups.iter().map(|other| other[first % other.len()]));
                all.map(|fault| (fault, moment)).collect()
            }
        }
    }

    /// A fault before the longest work, while the lease already runs. The worst one leaves less of the lease than the work
    /// needs, but not nothing: a client refuses a grant that has run out. So its size follows from the lease, not the range.
    ///
    /// Two of three attempts belong to a sweep over each message of two hand-overs. It keeps one seed and one speed, so
    /// that it leaves out no message, and strikes two different clients. The others are drawn.
    pub fn late_start(&mut self, nth: u64, lease: Span) -> Shot {
        let Aim { stage, moments, .. } = self.aim;
        let needed = stage.written.workload.hold.max().min(moments.first_renewal.unwrap_or(lease));
        let leaving = |share| Size::Near(lease.saturating_sub(Span(share_of(needed.0, share))));
        let shot = self.shot(Cast::Duel).at(self.before_holding());
        let (release, message) = ((nth % 3) as u32, nth / 3);
        if release > 0 && message < MESSAGES {
            // The stride spreads the attempts of a round that ends early.
            let moment = Moment::InHandOver(release, message * 7 % MESSAGES);
            return Shot {
                size: leaving(SHARES / 2),
                ..Shot::duel(shot.strikes, Speed::Fastest, 0).at(moment)
            };
        }
        let sizes = [leaving(self.below(SHARES)), shot.size];
        Shot { size: self.one(&sizes), work: Work::Longest, tenure: 1, ..shot }
    }

    fn before_holding(&mut self) -> Moment {
        match self.below(3) {
            0 => self.aim.moments.answer(),
            _ => Moment::InHandOver(1, self.below(MESSAGES)),
        }
    }

    fn moment(&mut self) -> Moment {
        match self.below(10) {
            0..4 => Moment::Step(self.index(self.aim.moments.decisive)),
            8 | 9 => self.before_holding(),
            4 => Moment::Step(self.index(self.aim.moments.count())),
            5 => Moment::InWork(self.below(SHARES)),
            6 if self.thrown.is_multiple_of(2) => Moment::AcrossRenewal(self.below(SHARES)),
            6 => Moment::AcrossEnd(self.below(SHARES)),
            _ => Moment::InExchange(self.index(EXCHANGES.len()), self.below(SHARES)),
        }
    }

    fn size(&mut self) -> Size {
        match self.below(8) {
            0..4 => Size::Harshest,
            4 => Size::Mildest,
            5 => Size::Share(self.below(SHARES)),
            _ => Size::PastTimeout(self.index(self.aim.timeouts.len())),
        }
    }

    fn work(&mut self) -> Work {
        let timers = self.aim.moments.timers.len();
        match self.below(8) {
            0 | 1 if timers > 0 => {
                Work::BeforeTimer(self.index(timers), self.one(&[0, 2, BEFORE_WORK, MESSAGES]))
            }
            0..6 => Work::Longest,
            6 => Work::Drawn,
            _ => self.one(&[Work::Drawn, Work::Shortest]),
        }
    }

    fn speed(&mut self) -> Speed {
        self.one(&[
            Speed::Drawn,
            Speed::Drawn,
            Speed::Uneven,
            Speed::Uneven,
            Speed::Uneven,
            Speed::Slowest,
            Speed::Fastest,
        ])
    }
}
