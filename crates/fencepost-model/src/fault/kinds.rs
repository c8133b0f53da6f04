//! Every kind of fault, with its parameters and its [`FaultFacts`].

use super::parameter::{ClientName, Flag, MessageKind, Nth, OptionalTime, Ppm, Rate};
use super::{Direction, DrawParameters, FaultFacts, FaultParameter, PacketFault, Split, Target};
use super::{FaultEnd::*, FaultImpact::*, FaultScope::*, ShownAs::*};
use crate::Span;
use serde::{Deserialize, Serialize};

faults! {
    /// Kills a process. Its peers see the connection close; the machine and its clocks go on. Without
    /// `restart_after`, a server restarts when all faults end, and a client never does.
    Kill = "kill" at who { restart_after: OptionalTime<Time> as "restart-after" }
    noun: "crash", hits: ClientOrServer, ends: Restarted, impact: Crash, size: None, shown_as: Events;

    /// Cuts the power of a machine. Unsynced writes are lost or torn, peers hear nothing, and the
    /// monotonic clock starts again. The machine restarts like a killed process.
    PowerCut = "power-cut" at who { restart_after: OptionalTime<Time> as "restart-after" }
    noun: "power cut", hits: ClientOrServer, ends: Restarted, impact: Crash, size: None, shown_as: Events;

    /// Kills a process and starts it again at once.
    Restart = "restart" at who {}
    noun: "restart", hits: ClientOrServer, ends: Restarted, impact: Crash, size: None, shown_as: Events;

    /// Stops a process for a while. Its clocks keep running, and incoming messages are queued.
    Pause = "pause" at who { hold: Time }
    noun: "pause", hits: Anybody, ends: Healed, impact: Stop, size: Some("hold"), shown_as: Events;

    /// Suspends a machine for a while. Nothing runs and its monotonic clock stands still, but its
    /// wall clock goes on.
    Suspend = "suspend" at who { hold: Time }
    noun: "suspended machine", hits: ClientOrServer, ends: Healed, impact: Sleep, size: Some("hold"),
    shown_as: Events;

    /// Cuts links for a while. Streams retransmit afterwards what was in flight.
    Partition = "partition" at who { split: Split<Who> as "from", direction: Direction, hold: Time }
    noun: "partition", hits: Anybody, ends: Healed, impact: Silence, size: Some("hold"), shown_as: Band;

    /// Delays all messages of the target for a while.
    Delay = "delay" at who { by: Time, direction: Direction, hold: Time }
    noun: "delay", hits: Anybody, ends: Healed, impact: Silence, size: Some("by"), shown_as: Band;

    /// Shifts the machine's wall clock before the run begins.
    Skew = "skew" at who { by: Offset }
    noun: "clock skew", hits: ClientOrServer, ends: AtOnce, impact: ClockOffset, size: Some("by"),
    shown_as: Events;

    /// Sets the machine's wall clock forward or back, once.
    Jump = "jump" at who { by: Offset }
    noun: "clock jump", hits: ClientOrServer, ends: AtOnce, impact: ClockStep, size: Some("by"),
    shown_as: Events;

    /// Changes the rate of the machine's clocks. Without `hold`, this lasts until all faults end.
    Drift = "drift" at who { ppm: Ppm, hold: OptionalTime<Time> }
    noun: "clock drift", hits: ClientOrServer, ends: Healed, impact: ClockRate, size: Some("ppm"),
    shown_as: Events;

    /// Slows down every sync of the machine's disk. Without `slower`, syncs hang until the fault is over.
    Stall = "stall" at who { slower: OptionalTime<Time>, hold: Time }
    noun: "slow disk", hits: Server, ends: Healed, impact: Silence, size: Some("hold"), shown_as: Band;

    /// Puts the store under memory pressure, so that it evicts something if its settings allow that.
    Evict = "evict" at who {}
    noun: "key eviction", hits: Server, ends: AtOnce, impact: Eviction, size: None, shown_as: Text;

    /// Cancels the owner's pending acquire. If there is none, the fault waits for one.
    Cancel = "cancel" at who {}
    noun: "cancelled acquire", hits: Caller, ends: AtOnce, impact: Ordinary, size: None, shown_as: Text;

    /// Loses some of the target's datagrams for a while.
    Loss = "loss" at who { rate: Rate, direction: Direction, hold: Time }
    noun: "loss of messages", hits: DatagramUser, ends: Healed, impact: RandomLoss, size: Some("hold"),
    shown_as: Band;

    /// Delivers some of the target's datagrams twice for a while.
    Duplicate = "duplicate" at who { rate: Rate, direction: Direction, hold: Time }
    noun: "duplication of messages", hits: DatagramUser, ends: Healed, impact: RandomLoss,
    size: Some("hold"), shown_as: Band;

    /// Delays each of the target's datagrams by a different time up to `by`, so that they overtake each other.
    Reorder = "reorder" at who { by: Time, direction: Direction, hold: Time }
    noun: "reordering of messages", hits: DatagramUser, ends: Healed, impact: Lateness, size: Some("by"),
    shown_as: Band;

    /// Delays, loses or duplicates the `nth` message of a kind that `client` sends or receives.
    Message = "message" {
        kind: MessageKind,
        nth: Nth,
        client: ClientName,
        #[serde(flatten, with = "crate::compat::json::effect")]
        effect: PacketFault<Time> as "delay",
    }
    noun: "message", hits: OneMessage, ends: AtOnce, impact: Lateness, size: Some("delay"), shown_as: Text;

    /// Stops the work of a holder for a while or, with `background`, the lock's own tasks. The fault waits
    /// until the target holds a lock.
    Hang = "hang" at who { hold: Time, background: Flag }
    noun: "hung task", hits: Client, ends: Healed, impact: Unclaimed, size: Some("hold"), shown_as: Text;

    /// Cuts links like a partition, and restores them, in turns that each last for `turn`.
    Flap = "flap" at who { split: Split<Who> as "from", direction: Direction, turn: Time, hold: Time }
    noun: "flapping partition", hits: Anybody, ends: Healed, impact: Silence, size: Some("hold"), shown_as: Band;

    /// Makes writes and syncs of a server's files fail for a while. A server that stops for that is started again.
    DiskError = "disk-error" at who { hold: Time }
        noun: "disk error", hits: Server, ends: Healed, impact: Crash, size: Some("hold"), shown_as: Band;

    /// Cuts the power of a server, and damages a block of one of its files.
    Corrupt = "corrupt" at who { restart_after: OptionalTime<Time> as "restart-after" }
        noun: "damaged block", hits: Server, ends: Restarted, impact: Crash, size: None, shown_as: Events;

    /// Cuts the power of a server, and replaces its disk with an empty one.
    Wipe = "wipe" at who { restart_after: OptionalTime<Time> as "restart-after" }
        noun: "replaced disk", hits: Server, ends: Restarted, impact: Crash, size: None, shown_as: Events;
}

impl FaultKind {
    /// The kinds that need a program with files.
    pub const OF_FILES: [FaultKind; 3] = [FaultKind::DiskError, FaultKind::Corrupt, FaultKind::Wipe];

    /// Whether a system that tolerates these faults has to survive this one. A bad network can hit any one message.
    #[doc(hidden)]
    pub fn is_among(self, tolerated: &[FaultKind]) -> bool {
        let covers = |it: &FaultKind| {
            self == FaultKind::Message && matches!(it, FaultKind::Partition | FaultKind::Delay)
        };
        tolerated.contains(&self) || tolerated.iter().any(covers)
    }
}

impl<Who, Time, Offset> Fault<Who, Time, Offset> {
    /// The name of this kind of fault, such as `pause`, as it is written in scenario files.
    pub const fn word(&self) -> &'static str {
        self.kind().word()
    }

    /// General facts about this kind of fault, such as what it can target and what impact it has. Losing or
    /// duplicating a single message has a different impact than delaying it.
    pub const fn facts(&self) -> FaultFacts {
        let mut facts = self.kind().facts();
        if let Fault::Message { effect: PacketFault::Lose | PacketFault::Duplicate, .. } = self {
            facts.impact = SingleLoss;
        }
        facts
    }
}

impl Fault {
    /// The delay of a fault that a real client has to take as ordinary latency; `None` for any other fault.
    #[doc(hidden)]
    pub fn ordinary_delay(&self) -> Option<Span> {
        let (Fault::Delay { by, .. } | Fault::Message { effect: PacketFault::Delay(by), .. }) = *self else {
            return None;
        };
        (by <= Span::from_millis(10)).then_some(by)
    }

    /// Whether a real client has to work through this fault as if there were none.
    #[doc(hidden)]
    pub fn is_ordinary_use(&self) -> bool {
        self.ordinary_delay().is_some() || matches!(self, Fault::Cancel { .. })
    }
}
