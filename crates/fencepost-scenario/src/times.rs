//! Reads fixed times, with or without a sign.

use crate::section::{Section, Value, wrong_type};
use crate::{Diagnostics, words};
use fencepost_model::Span;
use std::ops::{Range, RangeInclusive};
use toml::de::DeValue;

const TIME_HELP: &str = "write a number with a unit, such as \"150ms\", \"2s\" or \"1m 30s\"";

/// Reads a time in nanoseconds. It may be negative if the bounds allow it.
pub(crate) fn time(
    name: &str,
    value: &Value<'_>,
    bounds: &RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<i64> {
    let DeValue::String(text) = value.get_ref() else {
        return wrong_type(name, "a time", &TIME_HELP["write ".len()..], value, errors);
    };
    time_of_text(name, text, value.span(), bounds, errors)
}

/// Like [`time`], for the text of the value at `position`.
pub(crate) fn time_of_text(
    name: &str,
    text: &str,
    position: Range<usize>,
    bounds: &RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<i64> {
    let (sign, digits) = match text.trim().strip_prefix(['-', '+']) {
        Some(digits) if text.trim().starts_with('-') => (-1, digits),
        Some(digits) => (1, digits),
        None => (1, text.trim()),
    };
    match digits.parse::<Span>() {
        // A `Span` is at most ten years, so the cast and the sign are safe.
        Ok(span) => bounded(name, sign * span.0 as i64, bounds, position, errors),
        Err(error) => {
            let label = words::truncate(error.split(';').next().unwrap_or_default(), 100);
            errors.add("bad-time", position, format!("`{name}` is not a time"), label, TIME_HELP);
            None
        }
    }
}

fn bounded(
    name: &str,
    nanos: i64,
    bounds: &RangeInclusive<i64>,
    span: Range<usize>,
    errors: &mut Diagnostics,
) -> Option<i64> {
    if bounds.contains(&nanos) {
        return Some(nanos);
    }
    let why = match nanos {
        ..0 if *bounds.start() >= 0 => "negative",
        _ if nanos < *bounds.start() => "too short",
        _ => "too long",
    };
    let words = format!("a time from \"{}\" to \"{}\"", signed(*bounds.start()), signed(*bounds.end()));
    errors.add_out_of_range(span, name, why, &words);
    None
}

/// Formats a time that may be negative.
pub(crate) fn signed(nanos: i64) -> String {
    let sign = if nanos < 0 { "-" } else { "" };
    format!("{sign}{}", Span(nanos.unsigned_abs()))
}

pub fn span(
    name: &str,
    value: &Value<'_>,
    bounds: RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<Span> {
    Some(Span(time(name, value, &bounds, errors)?.unsigned_abs()))
}

impl Section<'_> {
    pub fn span(&self, key: &str, errors: &mut Diagnostics) -> Option<Span> {
        span(key, self.get(key)?, self.takes(key).times(), errors)
    }
}
