//! Faults for running programs, and the places at which they can be injected.

pub use fencepost_findings::faults::{FaultType, InjectedFault};
use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// A numbered place: a moment at which a copy is about to send something, or to see an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FaultMoment {
    /// The 0-based index of the copy.
    pub copy: usize,
    /// The 1-based position among this copy's sends and receives.
    pub number: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PlacedFault {
    pub place: FaultMoment,
    pub fault: InjectedFault,
}

impl fmt::Display for FaultMoment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "w{}:{}", self.copy + 1, self.number)
    }
}

impl FromStr for FaultMoment {
    type Err = String;

    fn from_str(text: &str) -> Result<FaultMoment, String> {
        let wrong = || format!("`{text}` is not a place; a numbered place looks like `w1:9`");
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

impl fmt::Display for PlacedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.place, self.fault.name())?;
        match (self.fault, self.fault.length()) {
            (InjectedFault::SetClock(by) | InjectedFault::SetStoreClock(by), _) => {
                write!(f, ":{}ms", by / 1_000_000)
            }
            (_, Some(length)) => write!(f, ":{}ms", length.as_millis()),
            _ => Ok(()),
        }
    }
}

impl FromStr for PlacedFault {
    type Err = String;

    /// Reads a text such as `w1:9:kill` or `w1:9:pause:31s`.
    fn from_str(text: &str) -> Result<PlacedFault, String> {
        let mut parts = text.splitn(4, ':');
        let place: FaultMoment =
            format!("{}:{}", parts.next().unwrap_or(""), parts.next().unwrap_or("")).parse()?;
        let (kind, time) = (parts.next().unwrap_or(""), parts.next());
        let length = || span(time.ok_or_else(|| format!("`{kind}` needs a time, such as `{kind}:31s`"))?);
        let shift = || {
            let time = time.ok_or_else(|| format!("`{kind}` needs a time, such as `{kind}:-31s`"))?;
            let (sign, time) = time.strip_prefix('-').map_or((1, time), |time| (-1, time));
            Ok::<i64, String>(sign * span(time)?.0 as i64)
        };
        let name = if kind == "redis-clock" { "server-clock" } else { kind };
        let fault = match InjectedFault::KINDS.into_iter().find(|fault| fault.name() == name) {
            None => return Err(format!("no fault is called `{kind}`; `--help` lists them")),
            Some(InjectedFault::SetClock(_)) => InjectedFault::SetClock(shift()?),
            Some(InjectedFault::SetStoreClock(_)) => InjectedFault::SetStoreClock(shift()?),
            Some(fault) if fault.length().is_some() => fault.with_length(length()?),
            Some(fault) => fault,
        };
        Ok(PlacedFault { place, fault })
    }
}

pub(crate) fn span(text: &str) -> Result<Span, String> {
    text.parse().map_err(|_| format!("`{text}` is not a duration; a duration looks like `31s` or `500ms`"))
}
