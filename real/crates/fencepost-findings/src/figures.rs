//! The values behind the sentences of a report, for programs that read its JSON.

use super::facts::Tried;
use super::faults::FaultType;
use super::words::long_time;
use fencepost_model::Span;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// A duration as a number, and rounded as the sentences give it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Time {
    pub millis: u64,
    pub text: String,
}

impl From<Span> for Time {
    fn from(span: Span) -> Time {
        Time { millis: span.as_millis(), text: long_time(span) }
    }
}

/// The behaviour of workers after a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerFigures {
    /// The shortest pause after which another copy takes the job over.
    pub takeover: Option<Time>,
    /// The longest time from a kill to the second run of the job.
    pub recovery: Option<Time>,
    /// Whether these times depend on chance or on a number of polls.
    pub times_vary: bool,
    /// Whether SIGTERM ends a copy at once.
    pub deployment_is_kill: bool,
}

impl WorkerFigures {
    /// Combines the figures of two parts of one search.
    pub fn join(self, other: WorkerFigures) -> WorkerFigures {
        WorkerFigures {
            takeover: self.takeover.into_iter().chain(other.takeover).min(),
            recovery: self.recovery.max(other.recovery),
            times_vary: self.times_vary || other.times_vary,
            deployment_is_kill: self.deployment_is_kill || other.deployment_is_kill,
        }
    }
}

/// The parts of a finding about workers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerFinding {
    /// The result without its evidence, such as `the job runs twice`.
    pub effect: String,
    /// The fault without its place, such as `a pause of 249 s`.
    pub fault: String,
    /// The shortest pause that can have this result; `None` for other faults.
    pub pause: Option<Time>,
    /// The number of places at which the fault has this result, and at which it was tried.
    pub places: Option<(usize, usize)>,
}

impl Tried {
    pub fn all() -> impl Iterator<Item = Tried> {
        let others = [Tried::Order, Tried::Deployment, Tried::Kill, Tried::Delay];
        others.into_iter().chain(FaultType::ALL.map(Tried::Fault))
    }

    /// The key in `tried_counts`.
    const fn name(self) -> &'static str {
        match self {
            Tried::Order => "order",
            Tried::Deployment => "deployment",
            Tried::Kill => "worker-kill",
            Tried::Delay => "delay",
            Tried::Fault(kind) => kind.name(),
        }
    }
}

impl Serialize for Tried {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Tried {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Tried, D::Error> {
        let name = String::deserialize(deserializer)?;
        let kind = Tried::all().find(|kind| kind.name() == name);
        kind.ok_or_else(|| de::Error::custom(format!("`{name}` is no kind of run")))
    }
}
