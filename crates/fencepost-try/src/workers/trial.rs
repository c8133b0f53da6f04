//! The plan of one run with a fault, and the record of a run.

use super::pace::Pace;
use crate::fault::FaultType;
use crate::record::{RunEvent, RunRecord};
use crate::schedule::Place;
use fencepost_model::{Instant, Span};
use fencepost_wire::Statement;
use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    pub spot: Spot,
    pub fault: WorkerFault,
    /// Another copy that is deployed anew before the fault, and the time of that; `None` if there is none.
    pub redeployed: Option<(usize, Instant)>,
}

/// The point of a run at which the fault strikes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Spot {
    Statement(Place),
    /// A time at which the copy sleeps: just after a printed line, or just before a timer wakes it.
    Time {
        copy: usize,
        at: Instant,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkerFault {
    /// SIGTERM, SIGKILL if the copy outlives its grace period, and a new copy.
    Deployment {
        grace: Span,
    },
    /// SIGKILL, and a restart as by a supervisor.
    Kill,
    Pause(PauseEnd),
    /// One statement is late, while the copy's timers and its other connections go on.
    Delay,
    /// The connection breaks before the reply to a statement of the queue.
    Cut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PauseEnd {
    /// The pause ends as soon as another copy has taken over.
    TakenOver,
    /// The pause ends when another copy has finished the job.
    Finished,
    After(Span),
    /// The same as `TakenOver`, but no later than another copy needs to start. That is only an order.
    Brief,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct WorkerRun {
    /// `None` for a run without a fault.
    pub trial: Option<Trial>,
    pub pace: Pace,
    /// The events and the data. Most repeats of a statement that changes nothing are left out.
    pub record: RunRecord,
    /// The index of the fault among the events; `None` if none was injected.
    pub fault: Option<usize>,
    /// The end of the pause or the delay; `None` if there was none.
    pub resumed: Option<Instant>,
    /// The start of the first leap after the fault; `None` if time ran normally from there on.
    pub first_leap: Option<Instant>,
    /// The end of the observation.
    pub end: Instant,
    /// The time of day at the start, as the time since 1970.
    #[serde(deserialize_with = "crate::record::time_since_1970")]
    pub wall_at_start: Span,
    /// The statements that still waited for their answer at the end.
    pub waiting: Vec<Statement>,
    /// Whether a copy listened on a port at the end.
    pub listens: bool,
}

impl Spot {
    pub const fn copy(&self) -> usize {
        match self {
            Spot::Statement(Place { copy, .. }) | Spot::Time { copy, .. } => *copy,
        }
    }
}

impl WorkerFault {
    pub const ORDER: WorkerFault = WorkerFault::Pause(PauseEnd::Brief);

    /// The value of `--faults` that selects this fault; `None` for an order.
    pub const fn kind(self) -> Option<FaultType> {
        match self {
            WorkerFault::ORDER => None,
            WorkerFault::Deployment { .. } => Some(FaultType::Terminate),
            WorkerFault::Kill => Some(FaultType::Kill),
            WorkerFault::Cut => Some(FaultType::Cut),
            WorkerFault::Pause(_) | WorkerFault::Delay => Some(FaultType::Pause),
        }
    }

    pub const fn name(self) -> &'static str {
        match self {
            WorkerFault::Deployment { .. } => "deployment",
            WorkerFault::Kill => "kill",
            WorkerFault::Cut => "cut",
            WorkerFault::ORDER => "order",
            WorkerFault::Pause(_) => "pause",
            WorkerFault::Delay => "delay",
        }
    }
}

impl Trial {
    pub fn with(&self, fault: WorkerFault) -> Trial {
        Trial { fault, ..self.clone() }
    }
}

impl WorkerRun {
    /// The time of the fault; the start of the run if there was none.
    pub fn struck_at(&self) -> Instant {
        self.fault.map_or(Instant::START, |fault| self.record.events[fault].at)
    }

    /// The attempt that met the fault; `None` if there was none.
    pub fn victim(&self) -> Option<usize> {
        self.fault.map(|fault| self.record.events[fault].attempt)
    }

    pub fn fault(&self) -> Option<WorkerFault> {
        self.trial.as_ref().map(|trial| trial.fault)
    }

    /// Whether an event of a run without faults comes so late that no job can be its cause.
    pub const fn is_late(&self, event: &RunEvent) -> bool {
        event.at.0 >= self.end.0 / 3
    }

    /// The name for `--replay`.
    pub fn name(&self) -> String {
        self.trial.as_ref().map_or("together".to_owned(), Trial::to_string)
    }
}

impl fmt::Display for Trial {
    /// Writes a name such as `w1-3f9a1c:pause:taken-over`, which needs no quotes in a shell.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((copy, _)) = self.redeployed {
            write!(f, "new-w{}:", copy + 1)?;
        }
        match &self.spot {
            Spot::Statement(place) => write!(f, "{place}")?,
            Spot::Time { copy, at } => {
                write!(f, "w{}-at-{}ms", copy + 1, at.since(Instant::START).as_millis())?
            }
        }
        write!(f, ":{}", self.fault.name())?;
        match self.fault {
            WorkerFault::Deployment { grace: length } | WorkerFault::Pause(PauseEnd::After(length)) => {
                write!(f, ":{}ms", length.as_millis())
            }
            WorkerFault::Pause(PauseEnd::TakenOver) => f.write_str(":taken-over"),
            _ => Ok(()),
        }
    }
}
