//! Faults as data: what goes wrong, where and when.

use crate::Span;
use serde::{Deserialize, Serialize};

/// A fault of a plan, with all random values already drawn.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct PlannedFault {
    /// The fault's number in the scenario, such as `1`, or `2.3` for the third occurrence of recurring fault
    /// 2.
    pub name: String,
    pub place: Placement,
    pub what: Fault,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Placement {
    /// At this true time after the start of the run.
    At(Span),
    On(Trigger),
    AtPoint(Point),
    /// When the message selected by the fault is sent (see [`Fault::Message`]).
    WithMessage,
}

/// An event after which a fault fires.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Trigger {
    pub event: TriggerEvent,
    /// The name of the owner concerned, or of its client; `None` for any.
    pub owner: Option<String>,
    /// The occurrence of the event that triggers the fault, counting from 1.
    pub nth: u32,
    /// The time between the event and the fault.
    pub after: Span,
}

/// A decision point: a place between two actions of the code where a fault can be injected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Point {
    pub kind: PointKind,
    /// The kind of message, for points that concern messages; `None` for any.
    pub message: Option<String>,
    /// The name of the process or owner; `None` for any.
    pub who: Option<String>,
    /// The matching decision point that triggers the fault, counting from 1.
    pub nth: u32,
}

named! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum PointKind {
        /// a client's code has decided to send a message, and has not sent it yet
        Send = "send",
        /// a message is about to be handed to a process
        Deliver = "deliver",
        /// a client's code is about to read a clock
        ClockRead = "clock-read",
        /// a client's sleep is over, and its code has not gone on yet
        Wake = "wake",
        /// a server is about to sync its disk
        Sync = "sync",
    }
}

named! {
    /// An event that a fault can wait for.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum TriggerEvent {
        /// the service promised the lock; the owner does not know yet
        Granted = "granted",
        /// acquire returned, and the owner has done nothing yet
        Acquired = "acquired",
        /// the owner called release, and nothing has been sent yet
        Released = "released",
        /// a write to the resource left the machine
        WriteSent = "write-sent",
        /// the first request of an acquire left the machine
        AcquireSent = "acquire-sent",
        /// a promise ran out
        Expired = "expired",
        /// a replica took over
        Failover = "failover",
    }
}

/// The process or machine that a fault hits.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Target {
    /// A machine or process by name, such as `c1`, `redis` or `resource`. Each machine runs one
    /// process of the same name.
    Named(String),
    /// The newest owner that thinks it holds the lock. The fault waits until there is one.
    Holder,
    /// The server that was elected or promoted last. The fault waits until there is one.
    Leader,
    /// A role that this system does not have. The fault never fires, and is reported as *not
    /// offered*.
    Lacking(String),
}

/// The direction of the affected messages, as seen from the target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Direction {
    #[default]
    Both,
    To,
    From,
}

/// The links that a partition cuts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Split<Who = Target> {
    /// All links of the target.
    Isolate,
    /// Only the link between the target and this machine.
    Between(Who),
}

/// The effect of a fault on one chosen message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PacketFault<Time = Span> {
    Delay(Time),
    /// It never arrives. A datagram is just lost; on a stream, the connection breaks at this
    /// message.
    Lose,
    /// It arrives twice. Only possible for datagrams.
    Duplicate,
}

/// A kind of fault, with its parameters.
///
/// The type parameters let plans and scenario files share this enum. A plan has concrete targets, times and
/// clock offsets; a scenario has descriptions, such as distributions, from which they are drawn.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault<Who = Target, Time = Span, Offset = i64> {
    /// Kills a process. Its peers see the connection close; the machine and its clocks go on.
    Kill {
        who: Who,
        /// The delay until it restarts. With `None`, a server restarts when all faults end, and a client
        /// never does.
        restart_after: Option<Time>,
    },
    /// Cuts the power of a machine. Unsynced writes are lost or torn, peers hear nothing, and the
    /// monotonic clock starts again.
    PowerCut {
        who: Who,
        /// The delay until it restarts. With `None`, a server restarts when all faults end, and a client
        /// never does.
        restart_after: Option<Time>,
    },
    /// Kills a process and starts it again at once.
    Restart { who: Who },
    /// Stops a process for a while. Its clocks keep running, and incoming messages are queued.
    Pause { who: Who, hold: Time },
    /// Suspends a machine for a while. Nothing runs and its monotonic clock stands still, but its
    /// wall clock goes on.
    Suspend { who: Who, hold: Time },
    /// Cuts links for a while. Streams retransmit afterwards what was in flight.
    Partition { who: Who, split: Split<Who>, direction: Direction, hold: Time },
    /// Delays all messages of the target for a while.
    Delay { who: Who, by: Time, direction: Direction, hold: Time },
    /// Shifts the machine's wall clock before the run begins.
    Skew {
        who: Who,
        /// In nanoseconds; positive is ahead.
        by: Offset,
    },
    /// Sets the machine's wall clock forward or back, once.
    Jump {
        who: Who,
        /// In nanoseconds; positive is forward.
        by: Offset,
    },
    Drift {
        who: Who,
        /// The rate error in parts per million; positive if it runs fast.
        ppm: i32,
        /// The time for which the drift lasts; `None` means until all faults end.
        hold: Option<Time>,
    },
    /// Slows down the machine's disk: every sync takes longer, or hangs.
    Stall {
        who: Who,
        /// The additional time for each sync; `None` if syncs hang until the fault is over.
        slower: Option<Time>,
        hold: Time,
    },
    /// Puts the store under memory pressure, so that it evicts something if its settings allow
    /// that.
    Evict { who: Who },
    /// Cancels the owner's pending acquire. If there is none, the fault waits for one.
    Cancel {
        /// An owner or a client, by name.
        who: Who,
    },
    /// Loses some of the target's datagrams for a while.
    Loss {
        who: Who,
        /// In millionths of all datagrams.
        rate: u32,
        direction: Direction,
        hold: Time,
    },
    /// Delivers some of the target's datagrams twice for a while.
    Duplicate {
        who: Who,
        /// In millionths of all datagrams.
        rate: u32,
        direction: Direction,
        hold: Time,
    },
    /// Delays each of the target's datagrams by a different time, so that they overtake each other.
    Reorder {
        who: Who,
        /// The largest additional delay.
        by: Time,
        direction: Direction,
        hold: Time,
    },
    Message {
        /// For example `acquire-reply` or `write`.
        kind: String,
        /// The position among the messages of that kind, from 1.
        nth: u32,
        /// The client that sends or receives it, by name; `None` for any.
        client: Option<String>,
        #[serde(alias = "upset")]
        effect: PacketFault<Time>,
    },
    /// Stops one task of a holder for a while. The fault waits until the target holds a lock.
    Hang {
        who: Who,
        hold: Time,
        /// Whether the lock's work in the background hangs, instead of the owner's own work.
        background: bool,
    },
}

impl<Who, Time, Offset> Fault<Who, Time, Offset> {
    /// The name in scenario files and in `sometimes = ["fired:…"]`.
    pub fn word(&self) -> &'static str {
        match self {
            Fault::Kill { .. } => "kill",
            Fault::Restart { .. } => "restart",
            Fault::Pause { .. } => "pause",
            Fault::Suspend { .. } => "suspend",
            Fault::Partition { .. } => "partition",
            Fault::Delay { .. } => "delay",
            Fault::Skew { .. } => "skew",
            Fault::Jump { .. } => "jump",
            Fault::Drift { .. } => "drift",
            Fault::PowerCut { .. } => "power-cut",
            Fault::Stall { .. } => "stall",
            Fault::Evict { .. } => "evict",
            Fault::Cancel { .. } => "cancel",
            Fault::Hang { .. } => "hang",
            Fault::Loss { .. } => "loss",
            Fault::Duplicate { .. } => "duplicate",
            Fault::Reorder { .. } => "reorder",
            Fault::Message { .. } => "message",
        }
    }

    /// The fault's target; `None` if the fault affects a single message.
    pub fn target(&self) -> Option<&Who> {
        match self {
            Fault::Kill { who, .. }
            | Fault::Restart { who }
            | Fault::Pause { who, .. }
            | Fault::Suspend { who, .. }
            | Fault::Partition { who, .. }
            | Fault::Delay { who, .. }
            | Fault::Skew { who, .. }
            | Fault::Jump { who, .. }
            | Fault::Drift { who, .. }
            | Fault::PowerCut { who, .. }
            | Fault::Stall { who, .. }
            | Fault::Evict { who }
            | Fault::Cancel { who }
            | Fault::Hang { who, .. }
            | Fault::Loss { who, .. }
            | Fault::Duplicate { who, .. }
            | Fault::Reorder { who, .. } => Some(who),
            Fault::Message { .. } => None,
        }
    }

    /// Mutable access to the target and to all times and durations.
    pub fn parts_mut(&mut self) -> (Option<&mut Who>, Vec<&mut Time>) {
        let (who, times) = match self {
            Fault::Kill { who, restart_after: time }
            | Fault::PowerCut { who, restart_after: time }
            | Fault::Drift { who, hold: time, .. } => (who, time.iter_mut().collect()),
            Fault::Pause { who, hold }
            | Fault::Suspend { who, hold }
            | Fault::Hang { who, hold, .. }
            | Fault::Partition { who, hold, .. }
            | Fault::Loss { who, hold, .. }
            | Fault::Duplicate { who, hold, .. } => (who, vec![hold]),
            Fault::Delay { who, by, hold, .. } | Fault::Reorder { who, by, hold, .. } => {
                (who, vec![by, hold])
            }
            Fault::Stall { who, slower, hold } => (who, slower.iter_mut().chain([hold]).collect()),
            Fault::Restart { who }
            | Fault::Skew { who, .. }
            | Fault::Jump { who, .. }
            | Fault::Evict { who }
            | Fault::Cancel { who } => (who, Vec::new()),
            Fault::Message { effect: PacketFault::Delay(by), .. } => return (None, vec![by]),
            Fault::Message { .. } => return (None, Vec::new()),
        };
        (Some(who), times)
    }
}
