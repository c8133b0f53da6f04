//! The kinds of recorded runs: how fast the network is, how long the work takes, and who competes for the lock.

use super::stage::Speed;
use fencepost_model::Span;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    Longest,
    Drawn,
    Shortest,
    /// It ends just before a renewal or the deadline, where the least of the lease is left.
    BeforeTimer(Span),
}

/// The clients that compete for the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rivals {
    /// All ask at once. There are this many tenures before the last rival's.
    Racing(u32),
    /// The last client asks at the worst moment. In the recorded run, it comes after this many tenures.
    Latecomer(u32),
    /// The last client asks when the first server grants the lock, and may take the holder's other votes.
    AtGrant,
    /// Two clients have two tenures each, and stay away for this long in between.
    Returning(Span),
    /// The first holder works until this time, and stands for a queue ahead of the second. The last client asks at the
    /// worst moment.
    Waiting(Span),
    /// The scenario's clients ask again and again, so an earlier holder comes back as a rival, with its connections open.
    Crowd,
}

impl Rivals {
    pub fn tenures(self) -> u32 {
        match self {
            Rivals::Racing(tenures) | Rivals::Latecomer(tenures) => tenures,
            Rivals::AtGrant => 1,
            Rivals::Waiting(_) => 2,
            Rivals::Returning(_) | Rivals::Crowd => 3,
        }
    }
}

/// The kind of a recorded run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Recipe {
    pub speed: Speed,
    pub work: Work,
    pub rivals: Rivals,
}

/// The runs that every search records.
pub(super) const RUNS: [(Speed, Work, Rivals); 16] = [
    (Speed::Fastest, Work::Longest, Rivals::Latecomer(1)),
    (Speed::Slowest, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(1)),
    (Speed::Slowest, Work::Longest, Rivals::Latecomer(1)),
    (Speed::Fastest, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(1)),
    (Speed::Drawn, Work::Longest, Rivals::Racing(1)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(2)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(2)),
    (Speed::Drawn, Work::Longest, Rivals::Racing(2)),
    (Speed::Drawn, Work::Shortest, Rivals::Racing(2)),
    (Speed::Drawn, Work::Drawn, Rivals::Racing(2)),
    (Speed::Uneven, Work::Drawn, Rivals::Racing(3)),
    (Speed::Drawn, Work::Drawn, Rivals::Racing(5)),
    (Speed::Uneven, Work::Longest, Rivals::Racing(5)),
];
