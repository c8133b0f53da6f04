//! Faults as data: what goes wrong, where and when.

#[macro_use]
mod declare;
mod facts;
mod kinds;
mod parameter;
mod spec;
mod struck;

pub use facts::{FaultEnd, FaultFacts, FaultImpact, FaultScope, ShownAs};
pub use kinds::{Fault, FaultKind};
pub use parameter::{DrawParameters, FaultParameter};
pub use spec::{ParameterSpec, ParameterType};
pub use struck::{Impairment, Struck};

use crate::Span;
use serde::{Deserialize, Serialize};
use std::fmt;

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
    /// The fault fires this long after the start of the run.
    At(Span),
    On(Trigger),
    AtPoint(Point),
    /// For a fault on a single message ([`Fault::Message`]): it fires when that message is sent.
    WithMessage,
}

impl PlannedFault {
    /// The names of all processes and owners that the fault hits or waits for.
    pub fn names_mut(&mut self) -> Vec<&mut String> {
        let awaited = match &mut self.place {
            Placement::On(trigger) => trigger.owner.as_mut(),
            Placement::AtPoint(point) => point.who.as_mut(),
            Placement::At(_) | Placement::WithMessage => None,
        };
        let hit = self.what.parameters_mut().into_iter().flat_map(|(_, parameter)| parameter.names());
        awaited.into_iter().chain(hit).collect()
    }
}

/// An event after which a fault fires.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Trigger {
    pub event: TriggerEvent,
    /// Only events of the owner or client with this name trigger the fault; `None` for anybody's events.
    pub owner: Option<String>,
    /// The occurrence of the event that triggers the fault: 1 for the first, 2 for the second, and so on.
    pub nth: u32,
    /// The time between the event and the fault.
    pub after: Span,
}

/// A decision point: a place between two actions of the code where a fault can be injected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Point {
    pub kind: PointKind,
    /// Only points that send or deliver this kind of message trigger the fault; `None` for any kind.
    pub message: Option<String>,
    /// Only points in the process or owner with this name trigger the fault; `None` for any.
    pub who: Option<String>,
    /// The fault fires the `nth` time that the run reaches a matching injection point, counting from 1.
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
        /// a replica took over, or another leader was elected
        Failover = "failover",
        /// a server was elected, also the first
        Elected = "elected",
        /// a server is about to send its vote
        Voted = "voted",
        /// the first server applied an entry of the log
        Committed = "committed",
        /// a server saves or installs a snapshot
        Snapshot = "snapshot",
    }
}

impl TriggerEvent {
    /// The events that a server of a replicated log reports. [`Target::ThatServer`] means that server.
    pub const OF_SERVERS: [TriggerEvent; 4] =
        [TriggerEvent::Elected, TriggerEvent::Voted, TriggerEvent::Committed, TriggerEvent::Snapshot];
}

/// The processes or machines that a fault hits.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Target {
    /// A machine or process by name, such as `c1`, `redis` or `resource`. Each machine runs one
    /// process of the same name.
    Named(String),
    /// The newest owner that thinks it holds the lock. The fault waits until there is one.
    Holder,
    /// The server that was elected or promoted last, or else the first primary. The fault waits until there is one.
    Leader,
    /// A target that the system under test does not have. The fault never fires, and is reported as *not
    /// offered*.
    Lacking(String),
    /// One of the servers that keep data and do not lead when the fault fires, counting from 1.
    Follower(u32),
    /// Every client.
    Clients,
    /// Several targets at once. None of them is a group itself.
    Group(Vec<Target>),
    /// The server whose event or sync has set the fault off.
    ThatServer,
}

impl Target {
    /// The target's name in scenario files, such as `holder` or `c1`. Only `to_string` tells followers and groups apart.
    pub fn word(&self) -> &str {
        match self {
            Target::Named(name) | Target::Lacking(name) => name,
            Target::Holder => "holder",
            Target::Leader => "leader",
            Target::Follower(_) => "follower",
            Target::Clients => "clients",
            Target::ThatServer => "that-server",
            Target::Group(_) => "group",
        }
    }

    /// Whether this is a server that is not known before the fault fires.
    pub const fn is_chosen_in_run(&self) -> bool {
        matches!(self, Target::Leader | Target::Follower(_) | Target::ThatServer)
    }

    /// The targets in a group, or else this target alone.
    pub fn members(&self) -> &[Target] {
        match self {
            Target::Group(members) => members,
            single => std::slice::from_ref(single),
        }
    }

    fn names_mut(&mut self) -> Vec<&mut String> {
        match self {
            Target::Named(name) => vec![name],
            Target::Group(members) => members.iter_mut().flat_map(Target::names_mut).collect(),
            _ => Vec::new(),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Follower(number) => write!(f, "follower-{number}"),
            Target::Group(members) => {
                f.write_str(&Vec::from_iter(members.iter().map(Target::to_string)).join(", "))
            }
            single => f.write_str(single.word()),
        }
    }
}

named! {
    /// A known way in which a network falls apart. Everybody still reaches the resource.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    #[non_exhaustive]
    pub enum PartitionShape {
        /// the target is on one side, and the other servers on the other; each side has clients
        TwoSides = "two-sides",
        /// two sides, and one server that both still reach
        Bridge = "bridge",
    }
}

named! {
    /// The direction of the affected messages, as seen from the target.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Direction, default Both {
        /// all messages of the target
        Both = "both",
        /// only what is sent to it
        To = "to",
        /// only what it sends
        From = "from",
    }
}

/// The links that a partition cuts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Split<Who = Target> {
    /// All links between the target and other machines.
    #[default]
    Isolate,
    /// Only the links between the target and these machines.
    Between(Who),
    Shaped(PartitionShape),
}

/// The effect of a fault on a single message: it delays, loses or duplicates it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PacketFault<Time = Span> {
    Delay(Time),
    /// The message never arrives. A datagram is just lost; on a stream, the connection breaks at this
    /// message.
    #[default]
    Lose,
    /// The message arrives twice. Only possible for datagrams.
    Duplicate,
}
