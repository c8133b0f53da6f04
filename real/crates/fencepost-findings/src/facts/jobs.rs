//! The facts about workers, schedulers and leaders.

use super::{Difference, Item, Moment};
use fencepost_model::Span;

/// Something that a job does. A printed line has its text as its name.
pub type Work = Item;

/// The job or the tick in a run without faults, and what the other copies do after one.
#[derive(Clone, Debug, Default)]
pub struct JobFacts {
    pub work: Vec<Work>,
    pub duration: Span,
    /// The time between two ticks; `None` for a job that is done once.
    pub period: Option<Span>,
    /// The data and calls of the framework.
    pub ignored: Vec<String>,
    /// The shortest pause after which another copy takes over, and the longest time to a second run after a kill.
    pub takeover: Option<Span>,
    pub recovery: Option<Span>,
    pub survives: bool,
    /// Whether takeovers depend on chance or on a number of polls.
    pub is_slow: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JobDamage {
    Twice {
        work: Work,
        is_tick: bool,
    },
    TwoLeaders(Work),
    Lost {
        work: Work,
        is_stored: bool,
    },
    NoLeader,
    Data {
        difference: Difference,
        is_surplus: bool,
    },
    /// A client failed with this line, although its job was done.
    ClientFailed {
        copy: usize,
        line: Option<String>,
    },
}

/// A copy that has mishandled a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Culprit {
    pub copy: usize,
    pub key: String,
    pub deed: Misdeed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misdeed {
    /// It removes the lock of another copy.
    Removes,
    /// It keeps the lock of an ended copy alive.
    Renews,
    /// It ends while it has a lock without an expiry.
    Leaves,
}

/// The point of a job at which a fault has struck.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Position {
    Statement(Moment, String),
    /// In the wait after this statement or line; `None` before the job.
    Wait(Option<String>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobFault {
    Order(Span),
    /// `lease` is the time after which the lease ended, if the takeover came clearly later.
    Pause {
        length: Span,
        lease: Option<Span>,
    },
    Delay(Span),
    Kill,
    Cut,
    /// A deployment, with its grace period if that ended too early.
    Deployment(Option<Span>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobTrigger {
    /// A copy that was deployed anew before the fault.
    pub redeployed: Option<usize>,
    pub fault: JobFault,
    pub position: Position,
    /// The time after which the job ran again.
    pub again: Option<Span>,
    /// The number of places at which this fault has this result, and at which it was tried.
    pub places: Option<(usize, usize)>,
}
