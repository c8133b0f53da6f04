//! Durations and instants. True time, monotonic clocks and wall clocks have different types, so
//! that their readings cannot be mixed up.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::ops::{Add, AddAssign, Sub};
use std::str::FromStr;

/// A duration in whole nanoseconds. Serialised and printed as text, such as `1s 500ms`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Span(pub u64);

/// True simulated time, in nanoseconds since the run began. Code under test never sees it, only
/// [`Mono`] and [`Wall`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Instant(pub u64);

/// A reading of one machine's monotonic clock, in nanoseconds since that machine started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Mono(pub u64);

/// A reading of one machine's wall clock, in nanoseconds since the Unix epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Wall(pub i64);

impl Span {
    pub const ZERO: Span = Span(0);

    pub const fn from_secs(secs: u64) -> Span {
        Span(secs * 1_000_000_000)
    }

    pub const fn from_millis(millis: u64) -> Span {
        Span(millis * 1_000_000)
    }

    pub const fn from_micros(micros: u64) -> Span {
        Span(micros * 1_000)
    }

    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// The whole milliseconds, rounded down.
    pub const fn as_millis(self) -> u64 {
        self.0 / 1_000_000
    }

    /// The length for a reader, and in hours if need be: `93 ms`, `31 s`, `2 h 11 min`.
    pub fn rounded(self) -> String {
        let millis = self.as_millis();
        let [tenths, seconds, minutes] = [100, 1_000, 60_000].map(|unit| (millis + unit / 2) / unit);
        match millis {
            ..1_000 => format!("{millis} ms"),
            _ if tenths < 100 => format!("{}.{} s", tenths / 10, tenths % 10),
            _ if seconds < 300 => format!("{seconds} s"),
            _ if minutes < 60 => format!("{minutes} min"),
            _ => format!("{} h {} min", minutes / 60, minutes % 60),
        }
    }

    /// The difference; zero if `other` is longer.
    pub const fn saturating_sub(self, other: Span) -> Span {
        Span(self.0.saturating_sub(other.0))
    }

    /// The product, capped at the longest possible span.
    pub const fn saturating_mul(self, factor: u64) -> Span {
        Span(self.0.saturating_mul(factor))
    }

    /// This many millionths of the span, rounded up: the most by which a clock that is off by `ppm`
    /// can be wrong.
    pub const fn millionths(self, ppm: u64) -> Span {
        Span((self.0 as u128 * ppm as u128).div_ceil(1_000_000) as u64)
    }

    /// Formats the span as seconds with three decimals, such as `1.500s`, rounded.
    pub fn in_seconds(self) -> String {
        let millis = (self.0 + 500_000) / 1_000_000;
        format!("{}.{:03}s", millis / 1000, millis % 1000)
    }
}

impl Instant {
    pub const START: Instant = Instant(0);
    /// Later than any event.
    pub const NEVER: Instant = Instant(u64::MAX);

    /// The time since `earlier`; zero if `earlier` is later.
    pub const fn since(self, earlier: Instant) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }

    /// Formats the instant as seconds with three decimals, such as `7.412s`.
    pub fn in_seconds(self) -> String {
        Span(self.0).in_seconds()
    }
}

impl Mono {
    /// The time since `earlier`; zero if `earlier` is later.
    pub const fn since(self, earlier: Mono) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

impl Wall {
    /// Milliseconds since the Unix epoch, rounded down, as stores keep them.
    pub const fn as_millis(self) -> i64 {
        self.0.div_euclid(1_000_000)
    }
}

macro_rules! moves_by_span {
    ($($instant:ty),*) => {$(
        impl Add<Span> for $instant {
            type Output = $instant;
            fn add(self, span: Span) -> $instant {
                Self(self.0.saturating_add(span.0))
            }
        }
        impl AddAssign<Span> for $instant {
            fn add_assign(&mut self, span: Span) {
                *self = *self + span;
            }
        }
        impl Sub<Span> for $instant {
            type Output = $instant;
            fn sub(self, span: Span) -> $instant {
                Self(self.0.saturating_sub(span.0))
            }
        }
    )*};
}
moves_by_span!(Instant, Mono, Span);

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        humantime::format_duration(std::time::Duration::from_nanos(self.0)).fmt(f)
    }
}

impl fmt::Display for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Span(self.0).fmt(f)
    }
}

impl FromStr for Span {
    type Err = String;

    /// Parses text such as `150ms`, `1s 500ms`, `PT30S` or `00:00:30`. The error says what to write instead.
    fn from_str(text: &str) -> Result<Span, String> {
        let advice = "write a number with a unit, such as `150ms`, `2s` or `1m 30s`";
        let parsed = crate::duration_text::parse(text).map_err(|error| format!("{error}; {advice}"))?;
        let nanos = u64::try_from(parsed.as_nanos()).ok().filter(|nanos| *nanos <= Span::LONGEST.0);
        nanos.map(Span).ok_or_else(|| format!("longer than {}; {advice}", Span::LONGEST))
    }
}

impl Span {
    /// The longest span that a user may write: ten years, more than any run needs. A few centuries
    /// would overflow the clock arithmetic.
    pub const LONGEST: Span = Span::from_secs(10 * 365 * 24 * 3600);
}

impl Serialize for Span {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Span, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_reads_what_it_prints() {
        for nanos in [0, 1, 999, 1_000_000, 1_500_000_000, 90_000_000_000, 3_601_000_000_001] {
            assert_eq!(Span(nanos).to_string().parse::<Span>().unwrap(), Span(nanos));
        }
    }

    #[test]
    fn a_span_without_a_unit_is_refused_with_advice() {
        let error = "150".parse::<Span>().unwrap_err();
        assert!(error.contains("150ms"), "{error}");
        assert!("-3s".parse::<Span>().is_err());
        assert!("400y".parse::<Span>().is_err());
    }

    #[test]
    fn millionths_are_rounded_up() {
        assert_eq!(Span(1_000_001).millionths(1), Span(2));
        assert_eq!(Span::from_secs(10).millionths(500), Span::from_millis(5));
    }
}
