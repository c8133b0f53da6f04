//! The faults that `fencepost try` injects.

use fencepost_model::Span;
use serde::{Deserialize, Serialize};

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
    /// Whether the fault makes something fail, and does not only delay the program or move a clock.
    pub const fn is_failure(&self) -> bool {
        use InjectedFault::{Cut, Error, Kill, Refuse, Restart, Terminate};
        matches!(self, Cut | Error | Kill | Refuse(_) | Restart { .. } | Terminate)
    }

    /// The distance by which the fault moves a clock.
    pub const fn clock_step(&self) -> Span {
        match self {
            InjectedFault::SetClock(by) | InjectedFault::SetStoreClock(by) => Span(by.unsigned_abs()),
            _ => Span::ZERO,
        }
    }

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
