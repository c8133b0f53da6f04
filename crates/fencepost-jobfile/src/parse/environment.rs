//! Reads `[environment]`: measurements from the user's deployment.

use super::TimeSample;
use super::sample::{Logs, pauses, sample};
use fencepost_model::Span;
use fencepost_scenario::Diagnostics;
use fencepost_scenario::section::{Section, wrong_type};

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
    /// The time for which the lock is held.
    pub holds: Option<TimeSample>,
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
}

pub(super) fn environment(section: &Section<'_>, logs: &Logs<'_>, errors: &mut Diagnostics) -> Environment {
    let pause = subtable(section, "pause", TIMES, errors);
    let unreachable = subtable(section, "unreachable", TIMES, errors);
    let round_trip = subtable(section, "round-trip", TIMES, errors);
    let clock = subtable(section, "clock", "{ step = \"200ms\", drift = \"200ppm\" }", errors);
    let failover = subtable(section, "failover", "{ detect = \"5s\", promote = \"2s\" }", errors);
    let holds = subtable(section, "holds", TIMES, errors);
    // These keys are notes for the reader, so they are only checked.
    for (section, key) in [(&failover, "per-year"), (&holds, "per-day")] {
        if let Some(section) = section {
            section.count(key, errors);
        }
    }
    Environment {
        pause: pause.and_then(|section| pauses("pause", &section, logs, errors)),
        unreachable: unreachable.and_then(|section| sample("unreachable", &section, errors)),
        round_trip: round_trip.and_then(|section| sample("round-trip", &section, errors)),
        clock: clock.map(|section| ClockFigures {
            step: section.span("step", errors),
            drift_ppm: section.ppm("drift", errors).map(i64::unsigned_abs),
        }),
        failover: failover.map(|section| FailoverFigures {
            detect: section.span("detect", errors),
            promote: section.span("promote", errors),
            lag: section.span("lag", errors),
        }),
        holds: holds.and_then(|section| sample("holds", &section, errors)),
    }
}

/// An example of measured times, for error messages.
const TIMES: &str = "{ p50 = \"8ms\", p99 = \"210ms\", max = \"4.1s\" }";

/// Opens the table under a key. If the value is something else, the message shows `example`.
fn subtable<'a>(
    section: &Section<'a>,
    key: &str,

    example: &str,
    errors: &mut Diagnostics,
) -> Option<Section<'a>> {
    let value = section.get(key)?;
    if !value.get_ref().is_table() {
        return wrong_type(key, "a table", &format!("a table such as `{example}`"), value, errors);
    }
    section.section(key, errors)
}
