//! Reads `[environment]`: measurements from the user's deployment.

use super::TimeSample;
use super::sample::{Logs, pauses, sample};
use crate::section::{Section, wrong_type};
use crate::{Diagnostics, keys};
use fencepost_model::Span;

/// Measurements from the user's deployment. `None` means that a value is not known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// The lengths of a client's pauses.
    pub pause: Option<TimeSample>,
    /// The lengths of outages in which a client cannot reach the store.
    pub unreachable: Option<TimeSample>,
    /// The time from a request to the store until the answer arrives.
    pub round_trip: Option<TimeSample>,
    pub clock: Option<ClockFigures>,
    pub failover: Option<FailoverFigures>,
    pub holds: Option<HoldFigures>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClockFigures {
    /// The largest step by which a wall clock is set, in either direction.
    pub step: Option<Span>,
    /// The largest deviation of a clock's rate in either direction, in parts per million.
    pub drift_ppm: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailoverFigures {
    /// The time until the death of the primary is noticed.
    pub detect: Option<Span>,
    /// The time from detecting the failure until another server takes over.
    pub promote: Option<Span>,
    /// The time by which a replica is behind its primary.
    pub lag: Option<Span>,
    pub per_year: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HoldFigures {
    pub per_day: Option<u64>,
    pub sample: TimeSample,
}

pub(super) fn environment(section: &Section<'_>, logs: &Logs<'_>, mistakes: &mut Diagnostics) -> Environment {
    let pause = part(section, "pause", &keys::PAUSES, TIMES, mistakes);
    let unreachable = part(section, "unreachable", &keys::SAMPLE, TIMES, mistakes);
    let round_trip = part(section, "round-trip", &keys::SAMPLE, TIMES, mistakes);
    let clock =
        part(section, "clock", &keys::CLOCK_FIGURES, "{ step = \"200ms\", drift = \"200ppm\" }", mistakes);
    let failover =
        part(section, "failover", &keys::FAILOVER, "{ detect = \"5s\", promote = \"2s\" }", mistakes);
    let holds = part(section, "holds", &keys::HOLDS, TIMES, mistakes);
    Environment {
        pause: pause.and_then(|section| pauses("pause", &section, logs, mistakes)),
        unreachable: unreachable.and_then(|section| sample("unreachable", &section, mistakes)),
        round_trip: round_trip.and_then(|section| sample("round-trip", &section, mistakes)),
        clock: clock.map(|section| ClockFigures {
            step: section.span("step", mistakes),
            drift_ppm: section.ppm("drift", mistakes).map(i64::unsigned_abs),
        }),
        failover: failover.map(|section| FailoverFigures {
            detect: section.span("detect", mistakes),
            promote: section.span("promote", mistakes),
            lag: section.span("lag", mistakes),
            per_year: section.count("per-year", mistakes),
        }),
        holds: holds.and_then(|section| {
            let per_day = section.count("per-day", mistakes);
            Some(HoldFigures { per_day, sample: sample("holds", &section, mistakes)? })
        }),
    }
}

/// An example of measured times, for messages.
const TIMES: &str = "{ p50 = \"8ms\", p99 = \"210ms\", max = \"4.1s\" }";

/// Opens the table under a key. If the value is something else, the message shows `example`.
fn part<'a>(
    section: &Section<'a>,
    key: &str,
    kind: &'static keys::TableSpec,
    example: &str,
    mistakes: &mut Diagnostics,
) -> Option<Section<'a>> {
    let value = section.get(key)?;
    if !value.get_ref().is_table() {
        return wrong_type(key, "a table", &format!("a table such as `{example}`"), value, mistakes);
    }
    Section::of(kind, value, mistakes)
}
