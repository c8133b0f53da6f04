//! Chooses the attempts of a search. Simple ones come first, so that the first failure has a short story.

use super::aim::Aim;
use super::attempt::{Attempt, Cast, EXCHANGES, Moment, SHARES, Shot, Size, Sizes, Speed, Work};
use super::moments::{MESSAGES, exchange};
use crate::search::SearchTarget;
use fencepost_model::{Cause, DrawKey, DrawPurpose, Origin};

/// The least and the most attempts of a round, and the steps of the simulator after which it ends between the two. A short
/// lease gets more attempts, because they are cheap, and because the luck of a few messages then decides its margin.
pub(super) type Effort = (usize, usize, u64);

const DUELS: Effort = (32, 128, 50_000);
const CROWDS: Effort = (4, 32, 25_000);
pub(super) const AROUND_EDGE: Effort = (12, 96, 20_000);
pub(super) const AROUND_LUCK: Effort = (24, 160, 100_000);
pub(super) const AROUND_OUTAGE: Effort = (0, 96, 150_000);
pub(super) const TOWARDS_DAMAGE: Effort = (96, 512, 500_000);
/// The cost of setting up a run, in steps.
const SETUP_STEPS: u64 = 300;

/// The maximum number of faults that strike together.
const MAX_BURST: usize = 5;
/// The messages between a grant and the work: a new connection, and the read.
const BEFORE_WORK: u64 = 4;

#[derive(Clone)]
pub(super) struct Round {
    pub attempts: Vec<Attempt>,
    pub least: usize,
    steps: u64,
    /// The part of `steps` that may be saved.
    spare: u64,
}

impl Round {
    pub fn all(attempts: Vec<Attempt>) -> Round {
        Round { least: attempts.len(), attempts, steps: 0, spare: 0 }
    }

    /// A step of real programs takes far longer than one of a model, so they get only the least attempts.
    fn drawn(
        aim: &Aim,
        target: &SearchTarget<'_>,
        (least, most, steps): Effort,
        shot: impl FnMut(usize) -> Shot,
    ) -> Round {
        let luck = luck(aim, target);
        let count = if target.variant.descriptor.is_real() { least } else { most * luck.min(4) as usize };
        Round {
            attempts: (0..count).map(shot).map(Attempt::Aimed).collect(),
            least,
            steps: steps * luck,
            spare: steps,
        }
    }

    /// The round without the cheap attempts that it adds for any scenario. Those for a scenario with much luck remain.
    pub fn shortened(self) -> Round {
        Round { steps: self.steps - self.spare, ..self }
    }

    pub fn is_over(&self, attempts: usize, steps: u64) -> bool {
        attempts >= self.least && steps + attempts as u64 * SETUP_STEPS >= self.steps
    }
}

/// A factor for the weight of chance in a scenario. It grows with the number of rivals, and with the share of the lease
/// that the messages of a call take.
fn luck(aim: &Aim, target: &SearchTarget<'_>) -> u64 {
    let written = &aim.stage.written;
    let owners: u64 = written.clients.iter().map(|client| client.owners.len() as u64).sum();
    owners.saturating_sub(2).clamp(1, 6)
        * (exchange(written).0.saturating_mul(16) / target.lease().0.max(1)).clamp(1, 6)
}

/// The rounds that every search makes.
pub(super) fn opening(aim: &Aim, target: &SearchTarget<'_>) -> Vec<Round> {
    let mut dice = Dice::new(aim, 0);
    let each =
        dice.each_moment().into_iter().map(|shot| Attempt::Aimed(aim.at_holder(target, shot))).collect();
    let duels = Round::drawn(aim, target, DUELS, |_| dice.shot(Cast::Duel));
    let crowds = Round::drawn(aim, target, CROWDS, |nth| {
        let shot =
            dice.shot(if nth % 2 == 0 && !aim.faults.written.is_empty() { Cast::Whole } else { Cast::Crowd });
        let works = [Work::Longest, Work::Drawn, Work::Shortest];
        works.get(nth).map_or(shot.clone(), |work| Shot { work: *work, size: Size::Harshest, ..shot })
    });
    let lacks_target = aim.faults.written.is_empty()
        && aim.faults.groups.is_empty()
        && !target.scenario.fault_kinds().is_empty();
    if lacks_target && !target.scenario.within_claims {
        vec![Round::all(each)]
    } else {
        vec![Round::all(each), duels, crowds]
    }
}

/// Variations of attempts that have failed.
pub(super) fn around(aim: &Aim, target: &SearchTarget<'_>, leads: &[&Attempt], effort: Effort) -> Round {
    let shots =
        leads.iter().filter_map(|lead| if let Attempt::Aimed(shot) = lead { Some(shot) } else { None });
    let shots: Vec<&Shot> = shots.collect();
    let Some(first) = shots.first() else { return Round::all(Vec::new()) };
    let mut dice = Dice::new(aim, first.seed + 1);
    Round::drawn(aim, target, effort, |_| {
        let lead = dice.one(&shots);
        dice.varied(lead)
    })
}

/// A failing attempt with its faults as often as a run has them, so that their effects add up: at once, and at several steps.
pub(super) fn repeated(aim: &Aim, lead: &Attempt) -> Round {
    let (Attempt::Aimed(lead), 2..) = (lead, aim.faults.most()) else { return Round::all(Vec::new()) };
    let each = |&(fault, moment): &(usize, Moment)| {
        [
            vec![(fault, moment); MAX_BURST],
            (0..aim.moments.count().min(MAX_BURST)).map(|step| (fault, Moment::Step(step))).collect(),
        ]
    };
    let shots = lead.strikes.iter().flat_map(each).map(|strikes| Shot {
        strikes,
        size: Size::Harshest,
        ..lead.clone()
    });
    Round::all(shots.map(Attempt::Aimed).collect())
}

/// A failing attempt with the smallest fault, and with those that end just past each time-out.
pub(super) fn smaller(aim: &Aim, lead: &Attempt, sizes: Sizes) -> Round {
    let (Attempt::Aimed(lead), Sizes::Between { mild, harsh }) = (lead, sizes) else {
        return Round::all(Vec::new());
    };
    let inside = aim.timeouts.iter().filter(|time| (mild..harsh).contains(&time.0)).count();
    let sizes = std::iter::once(Size::Mildest).chain((0..inside).map(Size::PastTimeout));
    let both = |(size, nth)| {
        [
            Shot { size, ..lead.clone() },
            Shot { size, speed: Speed::Uneven, seed: lead.seed + nth, ..lead.clone() },
        ]
    };
    Round::all(sizes.zip(1..).flat_map(both).map(Attempt::Aimed).collect())
}

/// Draws the parts of attempts.
struct Dice<'a> {
    aim: &'a Aim,
    key: DrawKey,
    thrown: u32,
}

impl<'a> Dice<'a> {
    fn new(aim: &'a Aim, seed: u64) -> Dice<'a> {
        Dice { aim, key: DrawKey::new(0x9e37_79b9_7f4a_7c15, seed), thrown: 0 }
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.thrown += 1;
        self.key.below(
            Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(0), n: self.thrown },
            bound.max(1),
        )
    }

    fn index(&mut self, count: usize) -> usize {
        self.below(count as u64) as usize
    }

    fn one<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.index(all.len())]
    }

    fn seed(&mut self) -> u64 {
        self.below(1_000_000)
    }

    /// Each fault at each step of a tenure, and at the decisive steps with each end of the ranges.
    fn each_moment(&mut self) -> Vec<Shot> {
        let Aim { faults, moments, .. } = self.aim;
        let harshest = |step, work, speed| (step, Size::Harshest, work, speed);
        let mut corners = Vec::new();
        for step in 0..moments.decisive {
            corners.extend([Speed::Drawn, Speed::Slowest].map(|speed| harshest(step, Work::Longest, speed)));
            corners.push((step, Size::Mildest, Work::Longest, Speed::Uneven));
            corners.push(harshest(step, Work::Shortest, Speed::Drawn));
        }
        for (timer, step) in (0..moments.timers.len()).flat_map(|timer| [(timer, 0), (timer, 1)]) {
            corners.push(harshest(step, Work::BeforeTimer(timer, MESSAGES), Speed::Fastest));
            corners.push(harshest(step, Work::BeforeTimer(timer, BEFORE_WORK), Speed::Slowest));
        }
        let steps = if faults.groups.is_empty() { 0 } else { moments.count() };
        corners.extend((0..steps).map(|step| harshest(step, Work::Longest, Speed::Uneven)));
        let mut shots = Vec::new();
        for (nth, (step, size, work, speed)) in corners.into_iter().enumerate() {
            for group in 0..faults.groups.len().max(1) {
                let strike =
                    faults.groups.get(group).map(|group| (group[nth % group.len()], Moment::Step(step)));
                let (strikes, seed) = (Vec::from_iter(strike), self.seed());
                shots.push(Shot {
                    cast: Cast::Duel,
                    strikes,
                    tenure: 1,
                    size,
                    work,
                    speed,
                    races: true,
                    seed,
                });
            }
        }
        shots
    }

    fn shot(&mut self, cast: Cast) -> Shot {
        Shot {
            cast,
            strikes: self.strikes(),
            tenure: self.one(&[1, 1, 1, 2]),
            size: self.size(),
            work: self.work(),
            speed: self.speed(),
            races: self.one(&[true, cast == Cast::Duel, false]),
            seed: self.seed(),
        }
    }

    /// The same attempt with other luck, or with one or two other parts.
    fn varied(&mut self, lead: &Shot) -> Shot {
        let mut shot = Shot { size: self.one(&[lead.size, Size::Harshest]), ..lead.clone() };
        for _ in 0..=self.below(2) {
            match self.below(12) {
                0 | 1 => shot.size = self.size(),
                2 | 3 => shot.work = self.work(),
                4 | 5 => shot.speed = self.speed(),
                6 | 7 => {
                    let moment = self.moment();
                    shot.strikes.iter_mut().for_each(|strike| strike.1 = moment);
                }
                8 => shot.strikes = self.strikes(),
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

    fn moment(&mut self) -> Moment {
        match self.below(8) {
            0..4 => Moment::Step(self.index(self.aim.moments.decisive)),
            4 => Moment::Step(self.index(self.aim.moments.count())),
            5 => Moment::InWork(self.below(SHARES)),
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
