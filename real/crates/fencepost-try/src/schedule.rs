//! The pattern of one run, which also gives it its name: who works when, who is held where, and which fault strikes.

use crate::fault::{FaultType, InjectedFault, PlacedFault, span};
pub use fencepost_findings::facts::Moment;
use fencepost_model::{Digest, Instant, Span};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A statement of a copy. Its name and count survive changes elsewhere in the program.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    pub copy: usize,
    /// The text of the statement without values.
    pub name: String,
    /// The position among the statements with this name, from 1.
    pub count: u32,
    pub moment: Moment,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Schedule {
    /// All copies begin at once, and nobody is held.
    #[default]
    Together,
    Serial(Serial),
    Overlap(Overlap),
    Numbered(Numbered),
    #[serde(skip)]
    Watched(Watched),
}

/// All copies work at once, and meet these faults at numbered places.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Numbered {
    pub faults: Vec<PlacedFault>,
    /// The time between the starts of two copies; `None` for the user's `--stagger`.
    pub stagger: Option<Span>,
}

impl Numbered {
    /// Reads a name such as `w1:8:cut+w1:12:pause:31s+start:30s`; `None` if it is that of another schedule.
    pub fn named(name: &str) -> Option<Numbered> {
        let (faults, stagger) =
            name.split_once("+start:").map_or((name, None), |(faults, time)| (faults, Some(time)));
        let faults = faults.split('+').map(str::parse).collect::<Result<_, _>>().ok()?;
        Some(Numbered { faults, stagger: stagger.map(span).transpose().ok()? })
    }
}

impl fmt::Display for Numbered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = self.stagger.map(|stagger| format!("start:{}ms", stagger.as_millis()));
        let parts: Vec<String> = self.faults.iter().map(PlacedFault::to_string).chain(start).collect();
        f.write_str(&if parts.is_empty() { Schedule::Together.to_string() } else { parts.join("+") })
    }
}

/// The copies work one after the other.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Serial {
    pub turns: Vec<Turn>,
    /// The time that is skipped before the first turn.
    pub wait: Span,
    /// The time that is skipped between two turns.
    pub gap: Span,
    /// Selects other clocks, random numbers and ids. Overlapping runs always use variation 0.
    pub variation: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Turn {
    pub copy: usize,
    pub extent: Extent,
}

/// The amount of work that a copy does in its turn.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Extent {
    Whole,
    /// The copy is cut off after this many effects.
    Effects(usize),
    /// The copy meets a fault, and does whatever it does then.
    Fault(Place, InjectedFault),
}

/// One copy is stopped at a place, and the others work meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Overlap {
    pub place: Place,
    /// The time that the copy takes to get to the place.
    pub arrival: Span,
    /// The fault at the place; `None` if only the order is changed.
    pub fault: Option<InjectedFault>,
    pub variant: Variant,
}

/// The behaviour of the other copies while the first is stopped.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Variant {
    /// They work until they have finished or are blocked. In a pause, they begin when it is over.
    Plain,
    /// The next copy is held at this place too, until the first has finished or is blocked.
    SecondHold(Place),
    /// The next copy is held at this place too. Then both statements run at once, and take turns row by row.
    Lockstep(Place),
    /// The next copy waits for the first, and is then held at this place while the first does its work again.
    AfterWait(Place),
    /// The next copy does its work twice.
    Again,
    /// The pause ends as soon as the next copy has taken over.
    TakenOver,
    /// The others begin at the start of the pause, and wait.
    Waiting,
    /// The next copy takes over and is held at this place. The first ends its work, and then does it again.
    Third(Place),
    /// The first copy goes on after its fault, and the others begin when this rest of its lease has passed, or
    /// when it has let go of the lock.
    AfterLease(Span),
    /// The others wait, and the fault hits the first of them instead of the copy that is stopped.
    Waiter,
    /// The fault hits the other connections of the copy, which stays held while the others work.
    Idle,
    /// They work as usual. When every lease has ended, the first copy gets its work again.
    Retry,
    /// They work as usual, but in the process of the first copy.
    OneProcess,
    /// They begin when the first copy has ended, and then its client retries.
    First,
    /// They have done their work before the first copy begins.
    Last,
}

/// Copies that never end are kept going and watched, with one fault or none.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Watched {
    pub cast: Cast,
    /// `None` for a run without a fault.
    pub trial: Option<Trial>,
    pub pace: Pace,
}

/// The copies that run from the start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cast {
    Together,
    /// One copy of each program. Without a fault, they start again at the end, with nothing left to do.
    Alone,
    /// One copy of each program, an hour later and with other ids and random numbers.
    Later,
}

/// The haste with which a run skips idle time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Pace {
    /// For the time after the job, in which nothing should happen any more.
    Hasty,
    /// A day takes about 50 leaps. A takeover may come late, and one that depends on a count of polls never.
    #[default]
    Quick,
    /// Time runs normally for 200 s after the fault, and then in short leaps.
    Thorough,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Trial {
    pub spot: Spot,
    pub fault: WorkerFault,
    /// Another copy that is deployed anew before the fault, and the time of that; `None` if there is none.
    pub redeployed: Option<(usize, Instant)>,
}

/// The point of a run at which the fault strikes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Spot {
    Statement(Place),
    /// A time at which the copy sleeps: just after a printed line, or just before a timer wakes it.
    Time {
        copy: usize,
        at: Instant,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum PauseEnd {
    /// The pause ends as soon as another copy has taken over.
    TakenOver,
    /// The pause ends when another copy has finished the job.
    Finished,
    After(Span),
    /// The same as `TakenOver`, but no later than another copy needs to start. That is only an order.
    Brief,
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

    pub const fn injected(self) -> InjectedFault {
        match self {
            WorkerFault::Deployment { .. } => InjectedFault::Terminate,
            WorkerFault::Kill => InjectedFault::Kill,
            WorkerFault::Cut => InjectedFault::Cut,
            WorkerFault::Pause(_) => InjectedFault::Pause(Span::ZERO),
            WorkerFault::Delay => InjectedFault::SlowWork(Span::ZERO),
        }
    }

    /// The value of `--faults` that selects this fault; `None` for an order.
    pub fn kind(self) -> Option<FaultType> {
        match self {
            WorkerFault::ORDER => None,
            WorkerFault::Delay => Some(FaultType::Pause),
            fault => Some(fault.injected().kind()),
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

impl Variant {
    /// The place at which the next copy is held; `None` if it is not held.
    pub const fn second_place(&self) -> Option<&Place> {
        match self {
            Variant::SecondHold(place)
            | Variant::Lockstep(place)
            | Variant::AfterWait(place)
            | Variant::Third(place) => Some(place),
            _ => None,
        }
    }
}

impl Serial {
    /// The whole work of these copies, in this order.
    pub fn whole(copies: impl IntoIterator<Item = usize>) -> Serial {
        let turns = copies.into_iter().map(|copy| Turn { copy, extent: Extent::Whole }).collect();
        Serial { turns, ..Serial::default() }
    }

    pub fn is_whole(&self) -> bool {
        self.turns.iter().all(|turn| turn.extent == Extent::Whole)
    }
}

impl Schedule {
    pub const fn variation(&self) -> u32 {
        match self {
            Schedule::Serial(serial) => serial.variation,
            Schedule::Watched(Watched { cast: Cast::Alone, .. }) => 1,
            _ => 0,
        }
    }

    pub const fn overlap(&self) -> Option<&Overlap> {
        match self {
            Schedule::Overlap(overlap) => Some(overlap),
            _ => None,
        }
    }

    pub const fn trial(&self) -> Option<&Trial> {
        match self {
            Schedule::Watched(watched) => watched.trial.as_ref(),
            _ => None,
        }
    }

    /// The first fault; `None` if only the order is changed, and for workers.
    pub fn fault(&self) -> Option<InjectedFault> {
        match self {
            Schedule::Numbered(numbered) => numbered.faults.first().map(|it| it.fault),
            _ => self.overlap()?.fault,
        }
    }

    /// The value of `--faults` that selects this schedule; `None` if only the order is changed.
    pub fn kind(&self) -> Option<FaultType> {
        self.trial().map_or(self.fault().map(|fault| fault.kind()), |trial| trial.fault.kind())
    }

    /// Whether the fault hits a copy that waits for the lock.
    pub fn hits_waiter(&self) -> bool {
        self.overlap().is_some_and(|overlap| overlap.variant == Variant::Waiter)
    }

    /// Returns this schedule if it has this name, with the length of a fault taken from the name.
    pub fn named(&self, name: &str) -> Option<Schedule> {
        let length =
            name.split(':').find_map(|part| part.strip_suffix("ms")?.parse().ok()).map(Span::from_millis);
        let mut schedule = self.clone();
        if let (Schedule::Overlap(Overlap { fault: Some(fault), .. }), Some(length)) = (&mut schedule, length)
        {
            *fault = fault.with_length(length);
        }
        (schedule.to_string() == name).then_some(schedule)
    }
}

impl fmt::Display for Place {
    /// Writes a name such as `w1-3f9a1c`, which needs no quotes in a shell.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut digest = Digest::default();
        self.name.bytes().for_each(|byte| digest.fold(byte.into()));
        digest.fold(u64::from(self.count) << 2 | self.moment as u64);
        write!(f, "w{}-{:06x}", self.copy + 1, digest.value() >> 40)
    }
}

impl fmt::Display for Schedule {
    /// Writes the name for `--replay`. A run that is derived from another has that one's name as a prefix.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let overlap = match self {
            Schedule::Watched(Watched { trial: Some(trial), .. }) => return trial.fmt(f),
            Schedule::Together | Schedule::Watched(_) => return f.write_str("together"),
            Schedule::Serial(_) => return f.write_str("serial"),
            Schedule::Numbered(numbered) => return numbered.fmt(f),
            Schedule::Overlap(overlap) => overlap,
        };
        write!(f, "{}", overlap.place)?;
        if let Some(fault) = overlap.fault {
            write!(f, ":{}", fault.name())?;
        }
        if let Some(length) = overlap.fault.and_then(|fault| fault.length()) {
            write!(f, ":{}ms", length.as_millis())?;
        }
        match &overlap.variant {
            Variant::Plain => Ok(()),
            Variant::SecondHold(place) => write!(f, ":{place}"),
            Variant::Lockstep(place) => write!(f, ":{place}:lockstep"),
            Variant::AfterWait(place) => write!(f, ":{place}:again"),
            Variant::Again => f.write_str(":again"),
            Variant::TakenOver => f.write_str(":taken-over"),
            Variant::Waiting => f.write_str(":waiting"),
            Variant::Third(_) => f.write_str(":taken-over:third"),
            Variant::AfterLease(_) => f.write_str(":after-lease"),
            Variant::Waiter => f.write_str(":waiter"),
            Variant::Idle => f.write_str(":idle"),
            Variant::Retry => f.write_str(":retry"),
            Variant::OneProcess => f.write_str(":one-process"),
            Variant::First => f.write_str(":first"),
            Variant::Last => f.write_str(":last"),
        }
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
