//! The user's answers to what a history does not say itself.

use super::Format;
use super::own::{LinePattern, Op, Role};
use std::fmt;
use std::str::FromStr;

/// The options of a [`Reader`](super::Reader). By default it infers what is certain, and refuses the rest.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ReadOptions {
    pub format: Option<Format>,
    /// The unit of times that are numbers.
    pub time_unit: Option<TimeUnit>,
    /// The zone of times that name none.
    pub time_zone: Option<UtcOffset>,
    pub date_order: Option<DateOrder>,
    /// The evidence that counts if lines and times disagree.
    pub order: Option<EventOrder>,
    pub fields: Vec<FieldName>,
    pub ops: Vec<OpName>,
    /// Patterns for lines that are not read otherwise, or read wrongly. The first one that matches counts.
    pub patterns: Vec<LinePattern>,
    /// The names of the files. Where a line names no owner, its file does.
    pub file_names: Vec<String>,
    /// Lines that contain one of these texts are no events.
    pub skip: Vec<String>,
    /// Whether to load all events and sort them by their times, instead of reading one at a time.
    pub sort: bool,
}

impl ReadOptions {
    pub(super) fn skips(&self, line: &str) -> bool {
        self.skip.iter().any(|text| line.contains(text))
    }

    /// The user's name for the field with this role.
    pub(super) fn given(&self, role: Role) -> Option<&FieldName> {
        self.fields.iter().find(|given| given.role == role)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TimeUnit {
    Seconds,
    Milliseconds,
    Microseconds,
    Nanoseconds,
    /// Days since 30 December 1899, as spreadsheets count them.
    Days,
}

impl TimeUnit {
    pub(super) const ALL: [TimeUnit; 4] =
        [TimeUnit::Nanoseconds, TimeUnit::Microseconds, TimeUnit::Milliseconds, TimeUnit::Seconds];

    /// The length of the unit in nanoseconds, and its name.
    pub(super) const fn facts(self) -> (i64, &'static str) {
        match self {
            TimeUnit::Seconds => (1_000_000_000, "seconds"),
            TimeUnit::Milliseconds => (1_000_000, "milliseconds"),
            TimeUnit::Microseconds => (1_000, "microseconds"),
            TimeUnit::Nanoseconds => (1, "nanoseconds"),
            TimeUnit::Days => (86_400_000_000_000, "days"),
        }
    }

    pub(super) fn named(name: &[u8]) -> Option<TimeUnit> {
        Some(match name {
            b"s" | b"sec" | b"secs" | b"second" | b"seconds" => TimeUnit::Seconds,
            b"ms" | b"milli" | b"millis" | b"milliseconds" => TimeUnit::Milliseconds,
            b"us" | b"\xc2\xb5s" | b"micro" | b"micros" | b"microseconds" => TimeUnit::Microseconds,
            b"ns" | b"nano" | b"nanos" | b"nanoseconds" => TimeUnit::Nanoseconds,
            _ => return None,
        })
    }
}

impl FromStr for TimeUnit {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<TimeUnit, Self::Err> {
        let days = matches!(text, "d" | "days").then_some(TimeUnit::Days);
        days.or(TimeUnit::named(text.as_bytes())).ok_or("give s, ms, us, ns or days")
    }
}

/// A time zone, as the seconds by which its clocks are ahead of UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UtcOffset(pub(super) i64);

impl FromStr for UtcOffset {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<UtcOffset, Self::Err> {
        match super::calendar::zone(text) {
            Some((seconds, "")) => Ok(UtcOffset(seconds)),
            _ => Err("give UTC, or an offset such as +01:00"),
        }
    }
}

/// The meaning of a date such as 01/02/2025.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateOrder {
    DayFirst,
    MonthFirst,
}

impl FromStr for DateOrder {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<DateOrder, Self::Err> {
        match text {
            "dmy" => Ok(DateOrder::DayFirst),
            "mdy" => Ok(DateOrder::MonthFirst),
            _ => Err("give dmy or mdy"),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventOrder {
    Times,
    Lines,
}

impl FromStr for EventOrder {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<EventOrder, Self::Err> {
        match text {
            "times" => Ok(EventOrder::Times),
            "lines" => Ok(EventOrder::Lines),
            _ => Err("give times or lines"),
        }
    }
}

/// The user's name for one of our fields, parsed from `who=pod`. `who=host+thread` joins two fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldName {
    pub(super) role: Role,
    pub(super) names: Vec<String>,
}

impl FieldName {
    /// Whether it names the field of the owner.
    pub fn is_owner(&self) -> bool {
        self.role == Role::Who
    }
}

impl fmt::Display for FieldName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", Role::NAMES[self.role as usize], self.names.join("+"))
    }
}

impl FromStr for FieldName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<FieldName, Self::Err> {
        let parsed = text.split_once('=').and_then(|(ours, theirs)| {
            Some(FieldName {
                role: Role::named(ours)?,
                names: theirs.split('+').map(str::to_owned).collect(),
            })
        });
        parsed.ok_or(
            "give FIELD=NAME, where FIELD is t, who, lock, op, token, mode, accepted, tenure or if_version",
        )
    }
}

/// The user's word for one of our ops, parsed from `acquired=got`. `skip=ping` marks a word that is no event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpName {
    pub(super) op: Option<Op>,
    pub(super) word: String,
}

impl FromStr for OpName {
    type Err = String;

    fn from_str(text: &str) -> Result<OpName, String> {
        let parsed = text.split_once('=').and_then(|(ours, word)| {
            let op = if ours == "skip" { None } else { Some(Op::named(ours)?) };
            Some(OpName { op, word: word.to_owned() })
        });
        parsed.ok_or_else(|| format!("give OP=WORD, where OP is skip or one of {}", Op::NAMES))
    }
}
