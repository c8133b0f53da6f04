//! Faults for running programs, and the places at which they can be injected.

use fencepost_model::Span;
pub use fencepost_report::program::faults::{FaultType, InjectedFault};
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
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
