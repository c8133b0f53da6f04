//! Faults for running programs, and the places at which they can be injected.

use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// A place of the lock search: a moment at which a copy is about to send to the store or receive from it.
/// Faults are injected only at these moments.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultMoment {
    /// The 0-based index of the copy.
    pub copy: usize,
    /// The 1-based position among this copy's sends and receives.
    pub number: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum InjectedFault {
    /// The program stops for this long, while time goes on for everything else.
    Pause(Span),
    /// The work takes this much longer: the thread that is about to send is delayed, while the others
    /// continue. For a single-threaded program, this equals [`InjectedFault::Pause`].
    SlowWork(Span),
    /// The connection breaks. A command that was about to be sent never arrives, and the reply to a
    /// command that was executed is lost.
    Cut,
    /// The store does not execute the command and answers with an error, as after a failover.
    Error,
    /// The store closes all connections and refuses new ones for this long.
    Refuse(Span),
    /// Everything between the program and the store is lost for this long, and neither gets an
    /// error. Both send it again afterwards, as TCP does.
    Silence(Span),
    Kill,
    /// The program gets SIGTERM, as in a deployment.
    Terminate,
    /// The program's wall clock is moved by this many nanoseconds; back if negative.
    SetClock(i64),
    /// The store's wall clock is moved by this many nanoseconds; back if negative.
    SetStoreClock(i64),
    /// Replication to the Redis replica stops. Shortly afterwards, the primary dies and the replica takes
    /// over.
    Failover,
    /// The store stops and starts again.
    Restart {
        /// Whether the store's data survives the restart.
        keeps_data: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PlacedFault {
    pub place: FaultMoment,
    pub fault: InjectedFault,
}

impl InjectedFault {
    /// One fault for each name that `--fault` accepts. Those with an amount have zero.
    pub const KINDS: [InjectedFault; 13] = [
        InjectedFault::Pause(Span::ZERO),
        InjectedFault::SlowWork(Span::ZERO),
        InjectedFault::Cut,
        InjectedFault::Error,
        InjectedFault::Refuse(Span::ZERO),
        InjectedFault::Silence(Span::ZERO),
        InjectedFault::Kill,
        InjectedFault::Terminate,
        InjectedFault::SetClock(0),
        InjectedFault::SetStoreClock(0),
        InjectedFault::Failover,
        InjectedFault::Restart { keeps_data: true },
        InjectedFault::Restart { keeps_data: false },
    ];

    /// The name of the fault on the command line.
    pub const fn name(&self) -> &'static str {
        match self {
            InjectedFault::Pause(_) => "pause",
            InjectedFault::SlowWork(_) => "slow-work",
            InjectedFault::Cut => "cut",
            InjectedFault::Error => "error",
            InjectedFault::Refuse(_) => "refuse",
            InjectedFault::Silence(_) => "silence",
            InjectedFault::Kill => "kill",
            InjectedFault::Terminate => "term",
            InjectedFault::SetClock(_) => "clock",
            InjectedFault::SetStoreClock(_) => "server-clock",
            InjectedFault::Failover => "failover",
            InjectedFault::Restart { keeps_data: true } => "restart",
            InjectedFault::Restart { keeps_data: false } => "restart-empty",
        }
    }

    /// Whether the fault affects a server rather than the program under test.
    pub const fn affects_server(&self) -> bool {
        matches!(
            self,
            InjectedFault::Error
                | InjectedFault::Refuse(_)
                | InjectedFault::SetStoreClock(_)
                | InjectedFault::Restart { .. }
                | InjectedFault::Failover
        )
    }

    /// Whether the fault only makes the program late.
    pub const fn is_delay(&self) -> bool {
        matches!(self, InjectedFault::Pause(_) | InjectedFault::SlowWork(_))
    }

    /// The duration of the fault; `None` if it has none.
    pub const fn length(&self) -> Option<Span> {
        match self {
            InjectedFault::Pause(length)
            | InjectedFault::SlowWork(length)
            | InjectedFault::Refuse(length)
            | InjectedFault::Silence(length) => Some(*length),
            _ => None,
        }
    }

    /// Returns this fault with its duration set to `length`. Faults without a duration are returned
    /// unchanged.
    pub const fn with_length(self, length: Span) -> InjectedFault {
        match self {
            InjectedFault::Pause(_) => InjectedFault::Pause(length),
            InjectedFault::SlowWork(_) => InjectedFault::SlowWork(length),
            InjectedFault::Refuse(_) => InjectedFault::Refuse(length),
            InjectedFault::Silence(_) => InjectedFault::Silence(length),
            other => other,
        }
    }
}

impl fmt::Display for FaultMoment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "w{}:{}", self.copy + 1, self.number)
    }
}

impl FromStr for FaultMoment {
    type Err = String;

    fn from_str(text: &str) -> Result<FaultMoment, String> {
        let wrong = || {
            format!("`{text}` is not a place; a place looks like `w1:9`, and the story of a run shows them")
        };
        let (copy, number) =
            text.strip_prefix('w').and_then(|text| text.split_once(':')).ok_or_else(wrong)?;
        match (copy.parse::<usize>(), number.parse()) {
            (Ok(copy @ 1..), Ok(number @ 1..)) => Ok(FaultMoment { copy: copy - 1, number }),
            _ => Err(wrong()),
        }
    }
}

/// The length of an injected outage.
pub const OUTAGE: Span = Span::from_secs(3);

/// The kinds of faults, in the order in which they are tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultType {
    Pause,
    Cut,
    SlowWork,
    /// [`InjectedFault::Restart`], with and without data.
    Restart,
    Kill,
    Error,
    Refuse,
    Silence,
    /// [`InjectedFault::SetClock`] and [`InjectedFault::SetStoreClock`].
    Clock,
    Failover,
    Terminate,
}

impl FaultType {
    pub const ALL: [FaultType; 11] = [
        FaultType::Pause,
        FaultType::Cut,
        FaultType::SlowWork,
        FaultType::Restart,
        FaultType::Kill,
        FaultType::Error,
        FaultType::Refuse,
        FaultType::Silence,
        FaultType::Clock,
        FaultType::Failover,
        FaultType::Terminate,
    ];

    /// The value for `--faults` that selects this kind.
    pub const fn name(self) -> &'static str {
        match self {
            FaultType::Pause => "pause",
            FaultType::Cut => "cut",
            FaultType::SlowWork => "slow-work",
            FaultType::Restart => "restart",
            FaultType::Kill => "kill",
            FaultType::Error => "error",
            FaultType::Refuse => "refuse",
            FaultType::Silence => "silence",
            FaultType::Clock => "clock",
            FaultType::Failover => "failover",
            FaultType::Terminate => "term",
        }
    }
}

impl InjectedFault {
    pub const fn kind(&self) -> FaultType {
        match self {
            InjectedFault::Pause(_) => FaultType::Pause,
            InjectedFault::SlowWork(_) => FaultType::SlowWork,
            InjectedFault::Cut => FaultType::Cut,
            InjectedFault::Error => FaultType::Error,
            InjectedFault::Refuse(_) => FaultType::Refuse,
            InjectedFault::Silence(_) => FaultType::Silence,
            InjectedFault::Failover => FaultType::Failover,
            InjectedFault::Kill => FaultType::Kill,
            InjectedFault::Terminate => FaultType::Terminate,
            InjectedFault::SetClock(_) | InjectedFault::SetStoreClock(_) => FaultType::Clock,
            InjectedFault::Restart { .. } => FaultType::Restart,
        }
    }
}
