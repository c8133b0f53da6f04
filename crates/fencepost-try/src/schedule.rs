//! The pattern of one run, which also gives it its name: who works when, who is held where, and which fault strikes.

use crate::fault::{InjectedFault, PlacedFault, span};
use fencepost_model::{Digest, Span};
pub use fencepost_report::program::facts::Moment;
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
            _ => 0,
        }
    }

    pub const fn overlap(&self) -> Option<&Overlap> {
        match self {
            Schedule::Overlap(overlap) => Some(overlap),
            _ => None,
        }
    }

    /// The first fault; `None` if only the order is changed.
    pub fn fault(&self) -> Option<InjectedFault> {
        match self {
            Schedule::Numbered(numbered) => numbered.faults.first().map(|it| it.fault),
            _ => self.overlap()?.fault,
        }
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
            Schedule::Together => return f.write_str("together"),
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
        }
    }
}
