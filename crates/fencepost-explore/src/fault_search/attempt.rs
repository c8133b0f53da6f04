//! Describes one attempt of the search, apart from the size of its faults, so that it can be repeated at any size.

use fencepost_model::{Span, TriggerEvent};

/// The denominator of every share in an attempt.
pub(super) const SHARES: u64 = 1 << 16;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Attempt {
    Aimed(Shot),
    /// The fault of an axis at one step of a recorded run.
    Step(usize),
    /// One of the scenario's own runs.
    Seed(u64),
}

/// Faults at chosen moments of a run, and the corner of the scenario's ranges in which that run lies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Shot {
    pub cast: Cast,
    /// Each movable fault by its index, with its moment.
    pub strikes: Vec<(usize, Moment)>,
    /// The tenure that the moments belong to, from 1.
    pub tenure: u32,
    pub size: Size,
    /// A smaller fault than this begins later, so that it ends when one of this size would. Zero to keep the beginning.
    pub ends_as: u64,
    pub work: Work,
    pub speed: Speed,
    /// Whether clients rest as little as they can, so that they ask at once and split the votes of servers.
    pub races: bool,
    pub seed: u64,
}

/// The clients of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cast {
    /// The fewest clients that can compete. Each waits until it gets the lock, and then leaves.
    Duel,
    /// The scenario's clients keep their patience, and ask until one lease after the faults.
    Crowd,
    /// The scenario's clients run for its whole length, and the faults strike at their drawn times.
    Whole,
    /// A duel whose rival gives up this many messages before it would get the lock, and then asks again.
    GivingUp(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Moment {
    /// A step of a tenure, by its index.
    Step(usize),
    /// The beginning of the tenure with this number.
    Tenure(u32),
    AfterGrant(Span),
    /// Just before the slowest write would arrive.
    WriteArrives,
    /// After this share of the work.
    InWork(u64),
    /// The fault begins so that this share of it is over when the work ends.
    AcrossEnd(u64),
    /// The fault begins so that this share of it is over at the first renewal, if there is one.
    AcrossRenewal(u64),
    /// The fault begins so that it ends this long after the work.
    Outlasting(Span),
    /// After the release with this number and this many messages, while the lock passes to a client that has waited.
    InHandOver(u32, u64),
    /// This share of a few round trips after the event with this index in [`EXCHANGES`].
    InExchange(usize, u64),
}

/// The events after which servers talk to each other.
pub(super) const EXCHANGES: [TriggerEvent; 4] =
    [TriggerEvent::AcquireSent, TriggerEvent::Granted, TriggerEvent::Acquired, TriggerEvent::Released];

/// The size of a fault within its range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Size {
    Harshest,
    Mildest,
    Share(u64),
    Near(Span),
    /// Just past one of the time-outs that lie in the range, counting from the shortest.
    PastTimeout(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    Longest,
    /// It ends this many messages before the renewal or deadline with this index, where the least of the lease is left.
    BeforeTimer(usize, u64),
    Drawn,
    Shortest,
}

/// The times of messages and syncs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Speed {
    Drawn,
    /// Slow ones are as frequent as fast ones.
    Uneven,
    Slowest,
    Fastest,
}

/// The range of the varied faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sizes {
    /// Each fault has the range that the scenario gives it.
    Written,
    Between {
        mild: u64,
        harsh: u64,
    },
}

impl Shot {
    /// A duel of racing clients in the first tenure, with the harshest faults and the longest work.
    pub fn duel(strikes: Vec<(usize, Moment)>, speed: Speed, seed: u64) -> Shot {
        let (cast, size, work) = (Cast::Duel, Size::Harshest, Work::Longest);
        Shot { cast, strikes, tenure: 1, size, ends_as: 0, work, speed, races: true, seed }
    }

    /// The same attempt with all its faults beginning at this moment.
    pub fn at(&self, moment: Moment) -> Shot {
        self.with_strikes(self.strikes.iter().map(|(fault, _)| (*fault, moment)).collect())
    }

    pub fn with_strikes(&self, strikes: Vec<(usize, Moment)>) -> Shot {
        Shot { strikes, ends_as: 0, ..self.clone() }
    }
}

impl Moment {
    /// The number of tenures that have to begin for this moment to come.
    pub fn tenures(self) -> u32 {
        match self {
            Moment::Tenure(number) => number,
            Moment::InHandOver(release, _) => release + 1,
            _ => 1,
        }
    }
}

impl Sizes {
    pub fn exactly(size: u64) -> Sizes {
        Sizes::Between { mild: size, harsh: size }
    }

    pub fn harshest(self) -> Option<u64> {
        match self {
            Sizes::Written => None,
            Sizes::Between { harsh, .. } => Some(harsh),
        }
    }

    /// Whether these sizes end within a tenth of `safe`, on the side of `breaks`.
    pub fn is_just_beyond(self, safe: Sizes, breaks: u64) -> bool {
        let ends = self.harshest().zip(safe.harshest());
        ends.is_some_and(|(own, safe)| own.cmp(&safe) == breaks.cmp(&safe) && own.abs_diff(safe) <= safe / 10)
    }
}

pub(super) fn share_of(whole: u64, share: u64) -> u64 {
    let exact = (u128::from(whole) * u128::from(share) / u128::from(SHARES)) as u64;
    // Three digits are enough, and are easier to read in a story.
    exact - exact % 10_u64.pow(exact.max(100).ilog10() - 2)
}
