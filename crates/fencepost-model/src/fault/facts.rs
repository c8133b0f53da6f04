//! The facts that every kind of fault declares, so that other code needs no list of kinds.

use crate::Assumption;

/// Everything that parsers, searches and reports have to know about a kind of fault.
#[derive(Clone, Copy)]
pub struct FaultFacts {
    /// The noun for this kind of fault in reports, such as `power cut`.
    pub noun: &'static str,
    pub hits: FaultScope,
    pub ends: FaultEnd,
    pub impact: FaultImpact,
    /// The key of the parameter that makes the fault worse as it grows; `None` if there is none.
    pub size: Option<&'static str>,
    pub shown_as: ShownAs,
    /// The fault in a few words, for lists of keys.
    pub summary: &'static str,
    /// The locks and programs that suffer from it.
    pub harms: &'static str,
    pub cure: &'static str,
    /// A command that shows it.
    pub example: &'static str,
    /// The kind of lock on which the fault has an effect; `None` if it has one on any lock with its target.
    pub needs: Option<&'static str>,
    /// The assumption of every lock that this fault breaks.
    pub exceeds: Option<Assumption>,
    /// The fault's sentence in a story, in which `{who}` stands for the target.
    pub story: Option<&'static str>,
}

impl FaultFacts {
    /// Facts without words, and with defaults for all that a fault need not state.
    pub(super) const fn of(hits: FaultScope, ends: FaultEnd, impact: FaultImpact) -> FaultFacts {
        FaultFacts {
            noun: "",
            summary: "",
            harms: "",
            cure: "",
            example: "",
            hits,
            ends,
            impact,
            size: None,
            shown_as: ShownAs::Text,
            needs: None,
            exceeds: None,
            story: None,
        }
    }
}

/// The targets that a scenario file may give to a kind of fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FaultScope {
    /// Clients, servers, the resource and the provider.
    Anybody,
    ClientOrServer,
    Server,
    /// Only clients. A scenario file names the client, or writes `holder` for the current lock holder.
    Client,
    /// Only callers of the lock: a whole client process, or a single owner within it.
    Caller,
    /// Any process that communicates by datagrams.
    DatagramUser,
    /// The fault hits a single message instead of a process.
    OneMessage,
}

/// The event that ends a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FaultEnd {
    /// The fault has no duration.
    AtOnce,
    Healed,
    /// The target dies, so the fault lasts until it is restarted or replaced.
    Restarted,
}

/// The way in which a fault can exceed a lock's assumptions. It decides how `within = "claims"` limits
/// the fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FaultImpact {
    /// The target crashes, and loses its in-memory state.
    Crash,
    /// The target does not run for the duration of the fault.
    Stop,
    /// The target does not run, and its monotonic clock stands still.
    Sleep,
    /// Some messages are late by up to the fault's size.
    Lateness,
    /// All messages of the target are late, so that a server may look dead.
    Silence,
    /// One message is lost or duplicated. On a stream, the connection breaks.
    SingleLoss,
    /// An unknown number of datagrams is lost or duplicated.
    RandomLoss,
    Eviction,
    /// A wall clock is wrong by the fault's size from the beginning.
    ClockOffset,
    /// A wall clock is changed by the fault's size.
    ClockStep,
    /// A clock's rate is wrong by the fault's size.
    ClockRate,
    /// No lock states how much of this fault it tolerates, so `within = "claims"` always leaves it out.
    Unclaimed,
    /// Every lock has to tolerate this fault, so `within = "claims"` always keeps it.
    Ordinary,
}

/// The way in which a replay shows a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ShownAs {
    /// Only the events that it causes are shown, such as the death of a process.
    Events,
    /// A line of text that describes the fault.
    Text,
    /// A line of text and, in pictures, a hatched band for disturbed links or disks.
    Band,
    /// A line of text, and the events that it causes.
    TextAndEvents,
}
