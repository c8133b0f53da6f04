//! Chooses the attempts of a search. Simple ones come first, so that the first failure has a short story.

use super::aim::{Aim, retransmissions};
use super::attempt::{Attempt, Cast, Moment, SHARES, Shot, Size, Sizes, Speed, Work};
use super::dice::{Dice, MAX_BURST};
use super::moments::exchange;
use crate::search::SearchTarget;
use fencepost_model::{FaultEnd, Target};

/// The size of a drawn round. A short lease gets more attempts, because they are cheap, and because the luck of a few
/// messages then decides its margin.
#[derive(Clone, Copy, Default)]
struct Effort {
    least: usize,
    most: usize,
    /// The steps of the simulator after which the round ends, between the least and the most attempts.
    steps: u64,
}

/// The reason for varying attempts.
#[derive(Clone, Copy)]
pub(super) enum Goal {
    /// A failure at a size that the lead only just passes.
    Edge,
    /// The same for a lead that passes with other seeds.
    LuckyEdge,
    LongerOutage,
    AnyFailure,
    Damage,
    /// Damage that needs tenures of different lengths. At a corner, all have the same.
    DamageByUnevenWork,
}

/// The way in which attempts differ from their lead.
#[derive(Clone, Copy)]
enum Variation {
    /// One or two parts differ.
    Near,
    /// Mostly the seed differs, because a near miss may lack only luck, such as a split vote.
    Luck,
    /// Most also get more clients, other work, or a fault that ends at another moment.
    Wide,
    /// The seed differs, and each tenure draws its work.
    Work,
}

impl Goal {
    /// Locks with replicas get more seeds, because a promotion goes wrong in about one of 300 runs.
    fn method(self, has_replicas: bool) -> (Variation, Effort) {
        let (variation, least, most, steps) = match self {
            Goal::Edge => (Variation::Near, 12, 96, 20_000),
            Goal::LuckyEdge if has_replicas => (Variation::Luck, 24, 256, 250_000),
            Goal::LuckyEdge => (Variation::Wide, 24, 160, 100_000),
            Goal::LongerOutage if has_replicas => (Variation::Luck, 8, 1_024, ROUND_STEPS),
            Goal::LongerOutage => (Variation::Luck, 8, 192, 500_000),
            Goal::AnyFailure => (Variation::Luck, 0, 256, 150_000),
            Goal::Damage => (Variation::Wide, 96, 512, 500_000),
            Goal::DamageByUnevenWork => (Variation::Work, 0, 192, 1_000_000),
        };
        (variation, Effort { least, most, steps })
    }
}

const DUELS: Effort = Effort { least: 32, most: 128, steps: 50_000 };
const LATE_STARTS: Effort = Effort { steps: 200_000, ..DUELS };
const CROWDS: Effort = Effort { least: 4, most: 32, steps: 25_000 };
/// The most steps that luck can give a round.
const ROUND_STEPS: u64 = 7_000_000;
/// The steps after which a quarter of the least attempts is enough. Runs are that long only if the lease dwarfs all luck.
const MOST_STEPS: u64 = 200_000;
/// The cost of setting up a run, in steps.
const SETUP_STEPS: u64 = 300;

#[derive(Clone)]
pub(super) struct Round {
    pub attempts: Vec<Attempt>,
    pub least: usize,
    /// The number of attempts that are made whatever they cost.
    floor: usize,
    steps: u64,
    /// The part of `steps` that may be saved.
    spare: u64,
}

impl Round {
    pub fn all(attempts: Vec<Attempt>) -> Round {
        Round { least: attempts.len(), floor: attempts.len(), attempts, steps: 0, spare: 0 }
    }

    /// A step of real programs takes far longer than one of a model, so they get only the least attempts.
    fn drawn(
        aim: &Aim,
        target: &SearchTarget<'_>,
        Effort { least, most, steps }: Effort,
        shot: impl FnMut(usize) -> Shot,
    ) -> Round {
        let luck = luck(aim, target);
        let count = if target.variant.kind.is_real() { least } else { most * luck.min(4) as usize };
        Round {
            attempts: (0..count).map(shot).map(Attempt::Aimed).collect(),
            least,
            floor: least.min(CROWDS.least).max(least / 4),
            steps: (steps * luck).min(ROUND_STEPS),
            spare: steps,
        }
    }

    /// The round without the cheap attempts that it adds for any scenario. Those for a scenario with much luck remain.
    pub fn shortened(self) -> Round {
        Round { steps: self.steps - self.spare, ..self }
    }

    pub fn is_over(&self, attempts: usize, steps: u64) -> bool {
        let least = if steps >= MOST_STEPS { self.floor } else { self.least };
        attempts >= least && steps + attempts as u64 * SETUP_STEPS >= self.steps
    }
}

/// A factor for the weight of chance in a scenario. It grows with the number of rivals, and with the share of the lease
/// that the messages of a call take. Sessions double it, because they are renewed at times of their own.
fn luck(aim: &Aim, target: &SearchTarget<'_>) -> u64 {
    let written = &aim.stage.written;
    let sessions = if target.variant.features().keep_alive { 2 } else { 1 };
    sessions
        * aim.stage.owners().saturating_sub(2).clamp(1, 6)
        * (exchange(written).0.saturating_mul(16) / target.lease().0.max(1)).clamp(1, 6)
}

/// The rounds that every search makes.
pub(super) fn opening(aim: &Aim, target: &SearchTarget<'_>) -> Vec<Round> {
    let mut dice = Dice::new(aim, 0);
    let shots =
        [dice.each_moment(), dice.special_forms(target.lease()), dice.at_shortest_gap(), dice.giving_up()]
            .concat();
    let each = shots.into_iter().map(|shot| Attempt::Aimed(aim.at_holder(target, shot))).collect();
    let duels = Round::drawn(aim, target, DUELS, |_| dice.shot(Cast::Duel));
    let crowds = Round::drawn(aim, target, CROWDS, |nth| {
        let shot =
            dice.shot(if nth % 2 == 0 && !aim.faults.written.is_empty() { Cast::Whole } else { Cast::Crowd });
        let corners = [
            (Size::Harshest, Work::Longest),
            (Size::Harshest, Work::Drawn),
            (Size::Harshest, Work::Shortest),
            (Size::Mildest, Work::Longest),
        ];
        corners.get(nth).map_or(shot.clone(), |&(size, work)| Shot { size, work, ..shot })
    });
    // An answer that a fault holds up leaves less of the lease for the work. A fault at the holder cannot do that.
    let delays_answers = aim.faults.movable.iter().any(|fault| {
        fault.harsh.what.target() != Some(&Target::Holder)
            && fault.harsh.what.facts().ends != FaultEnd::AtOnce
    });
    let is_tight = delays_answers && aim.stage.written.workload.hold.max().saturating_mul(4) > target.lease();
    let late = Round::drawn(aim, target, if is_tight { LATE_STARTS } else { Effort::default() }, |nth| {
        dice.late_start(nth as u64, target.lease())
    });
    let lacks_target = aim.faults.written.is_empty()
        && aim.faults.groups.is_empty()
        && !target.scenario.fault_kinds().is_empty();
    if lacks_target && !target.scenario.within_claims {
        vec![Round::all(each)]
    } else {
        vec![Round::all(each), duels, late, crowds]
    }
}

/// Variations of attempts that have failed.
pub(super) fn around(aim: &Aim, target: &SearchTarget<'_>, leads: &[&Attempt], goal: Goal) -> Round {
    let (variation, effort) = goal.method(target.has_replicas());
    let shots =
        leads.iter().filter_map(|lead| if let Attempt::Aimed(shot) = lead { Some(shot) } else { None });
    let shots: Vec<&Shot> = shots.collect();
    // Unless a timer can stop a holder, the longest work is the worst for each tenure.
    let is_useless = matches!(variation, Variation::Work) && aim.moments.timers.is_empty();
    let Some(first) = shots.first().filter(|_| !is_useless) else { return Round::all(Vec::new()) };
    let mut dice = Dice::new(aim, first.seed + 1);
    Round::drawn(aim, target, effort, |nth| {
        let lead = dice.one(&shots);
        let shot = dice.varied(lead);
        let size = Size::Share(dice.below(SHARES));
        match (variation, nth % 8) {
            (Variation::Near, _) => shot,
            (Variation::Work, _) => Shot { work: Work::Drawn, seed: dice.seed(), ..lead.clone() },
            (Variation::Luck, 0..6) => {
                let (work, speed) = (
                    dice.one(&[lead.work, Work::Shortest]),
                    dice.one(&[lead.speed, Speed::Drawn, Speed::Drawn]),
                );
                let cast = if nth % 8 == 0 { lead.cast } else { Cast::Duel };
                Shot { cast, seed: dice.seed(), size: Size::Harshest, work, speed, ..lead.clone() }
            }
            (_, 1 | 5) => Shot { size, tenure: 2, ..shot },
            // A holder that a renewal or its deadline would stop does harm only if its work ends just before.
            (_, 2 | 4) if !aim.moments.timers.is_empty() => Shot {
                work: Work::BeforeTimer(nth / 8, 0),
                speed: dice.one(&[Speed::Slowest, shot.speed]),
                seed: dice.seed(),
                ..shot
            },
            (_, 3) => Shot { cast: Cast::Crowd, size: dice.one(&[Size::Mildest, shot.size]), ..shot },
            (_, 6) => Shot { work: Work::Drawn, tenure: 3, ..shot },
            (_, 7) => Shot { cast: Cast::Crowd, size, ..shot },
            _ => shot,
        }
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
    let sized = |strikes: Vec<_>| {
        [Size::Harshest, Size::Share(SHARES * 3 / 5)]
            .map(|size| Shot { size, ..lead.with_strikes(strikes.clone()) })
    };
    Round::all(lead.strikes.iter().flat_map(each).flat_map(sized).map(Attempt::Aimed).collect())
}

/// An attempt that fails at the size `breaks`, with its faults at other times. Halving has only cut off their ends, so
/// the first cuts off their beginnings. Others strike later tenures, where sessions are at another point of their renewal,
/// and ahead of a renewal, so that its connection has broken by then. `breaks` is `None` if a setting is varied.
pub(super) fn shifted(lead: &Attempt, breaks: Option<u64>) -> Round {
    let Attempt::Aimed(lead) = lead else { return Round::all(Vec::new()) };
    let shot = |tenure, speed| Shot { tenure, speed, size: Size::Harshest, ..lead.clone() };
    let shots = [
        Shot { ends_as: lead.ends_as.max(breaks.unwrap_or(0)), ..shot(lead.tenure, lead.speed) },
        shot(2, Speed::Slowest),
        shot(3, lead.speed),
        shot(1, Speed::Slowest).at(Moment::AcrossRenewal(SHARES / 2)),
    ];
    Round::all(shots.map(Attempt::Aimed).into())
}

/// A failing attempt with the smallest fault, with those that end just past each time-out, and with the latest start.
pub(super) fn smaller(aim: &Aim, lead: &Attempt, sizes: Sizes) -> Round {
    let (Attempt::Aimed(lead), Sizes::Between { mild, harsh }) = (lead, sizes) else {
        return Round::all(Vec::new());
    };
    let inside = aim.timeouts.iter().filter(|time| (mild..harsh).contains(&time.0)).count();
    let sizes = std::iter::once(Size::Mildest).chain((0..inside).map(Size::PastTimeout));
    let with_other_luck = |(size, nth)| {
        let (speed, seed) = (if nth <= 2 { Speed::Uneven } else { Speed::Fastest }, lead.seed + nth);
        [Shot { size, ..lead.clone() }, Shot { size, speed, seed, ..lead.clone() }]
    };
    let in_flight = |(speed, nth)| Shot {
        size: Size::Harshest,
        speed,
        seed: lead.seed + nth,
        ..lead.at(Moment::WriteArrives)
    };
    let late = [Speed::Slowest, Speed::Slowest, Speed::Fastest].into_iter().zip(0..).map(in_flight);
    Round::all(sizes.zip(1..).flat_map(with_other_luck).chain(late).map(Attempt::Aimed).collect())
}

/// Other attempts that have failed, with a silence that ends just past the last retransmission within these sizes. That
/// holds a message up as long as the harshest size does, and leaves the most time to overtake it.
pub(super) fn other_failures(aim: &Aim, failed: &[&Attempt], sizes: Sizes) -> Round {
    const MOST: usize = 8;
    let time = retransmissions(&aim.stage.written).take_while(|time| Some(time.0) < sizes.harshest()).last();
    let shortened = |attempt: &&Attempt| {
        let Attempt::Aimed(shot) = attempt else { return None };
        Some(Attempt::Aimed(Shot { size: Size::Near(time?), ..shot.clone() }))
    };
    Round::all(failed.iter().step_by(failed.len().div_ceil(MOST).max(1)).filter_map(shortened).collect())
}
