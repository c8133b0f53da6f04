//! Reads times: fixed ones, random ones with their distribution, and signed ones.

use crate::keys;
use crate::quantiles::{has_quantiles, points};
use crate::section::{Section, Value, wrong_type};
use crate::{Diagnostics, words};
use fencepost_model::{Distribution, Span};
use std::ops::{Range, RangeInclusive};
use toml::de::DeValue;

const TIME_HELP: &str = "write a number with a unit, such as \"150ms\", \"2s\" or \"1m 30s\"";

/// A distribution of times that may be negative, stored as its minimum plus a non-negative distribution.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SignedDistribution {
    low: i64,
    above: Distribution,
}

impl SignedDistribution {
    /// The value in nanoseconds at the quantile `rank / 2^64`.
    pub(crate) fn at(&self, rank: u64) -> i64 {
        self.low.saturating_add(i64::try_from(self.above.quantile(rank).0).unwrap_or(i64::MAX))
    }
}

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

/// A distribution as the file describes it.
enum Shape {
    /// The smallest and the largest value, and the mean if the file gives one.
    Ends { min: i64, mean: Option<i64>, max: i64 },
    /// Quantiles as pairs of cumulative probability, in parts per million, and value.
    Points(Vec<(u32, i64)>),
}

fn shape(
    name: &str,
    value: &Value<'_>,
    bounds: &RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<Shape> {
    if !matches!(value.get_ref(), DeValue::Table(_)) {
        let nanos = time(name, value, bounds, errors)?;
        return Some(Shape::Ends { min: nanos, mean: None, max: nanos });
    }
    let section = Section::of(&keys::DISTRIBUTION, value, errors)?;
    if has_quantiles(&section) {
        return by_quantiles(name, &section, bounds, errors);
    }
    let mut end = |key| time(key, section.require(key, errors)?, bounds, errors);
    let (min, max) = (end("min"), end("max"));
    let mean = section.get("mean").map(|value| (time("mean", value, bounds, errors), value.span()));
    let (min, max) = (min?, max?);
    if min > max {
        let message = format!("`{name}` has a `min` above its `max`");
        errors.add("min-above-max", value.span(), message, "empty", "exchange the two");
        return None;
    }
    let Some((mean, span)) = mean else { return Some(Shape::Ends { min, mean: None, max }) };
    let mean = mean?;
    if !(min..=max).contains(&mean) {
        let message = format!("the mean of `{name}` is not between `min` and `max`");
        let help = format!("write a time from \"{}\" to \"{}\"", signed(min), signed(max));
        errors.add("mean-outside", span, message, "outside", help);
        return None;
    }
    Some(Shape::Ends { min, mean: Some(mean), max })
}

fn by_quantiles(
    name: &str,
    section: &Section<'_>,
    bounds: &RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<Shape> {
    let mean = section.get("mean");
    if mean.is_some() {
        let message = format!("`{name}` has a `mean` beside quantiles");
        let help = "keep one of them: the mean follows from the quantiles";
        errors.add("exclusive-keys", section.key_span("mean"), message, "beside quantiles", help);
    }
    let points = points(name, section, bounds, errors)?;
    mean.is_none().then(|| Shape::Points(points.into_iter().map(|(_, rank, value)| (rank, value)).collect()))
}

impl Shape {
    fn min(&self) -> i64 {
        match self {
            Shape::Ends { min, .. } => *min,
            Shape::Points(points) => points.first().map_or(0, |(_, value)| *value),
        }
    }

    /// Builds the distribution, shifted so that its minimum is `start`.
    fn distribution(&self, start: u64) -> Distribution {
        let above = |nanos: i64| Span(start + nanos.abs_diff(self.min()));
        match self {
            Shape::Ends { min, mean: Some(mean), max } => {
                Distribution::with_mean(above(*min), above(*mean), above(*max))
            }
            Shape::Ends { min, mean: None, max } if min == max => Distribution::constant(above(*min)),
            Shape::Ends { min, mean: None, max } => Distribution::uniform(above(*min), above(*max)),
            Shape::Points(points) => {
                let points: Vec<(u32, Span)> =
                    points.iter().map(|(rank, value)| (*rank, above(*value))).collect();
                Distribution::from_quantiles(&points)
                    .unwrap_or_else(|error| unreachable!("points that were checked: {error}"))
            }
        }
    }
}

pub(crate) fn span(
    name: &str,
    value: &Value<'_>,
    bounds: RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<Span> {
    Some(Span(time(name, value, &bounds, errors)?.unsigned_abs()))
}

impl Section<'_> {
    pub(crate) fn distribution(&self, key: &str, errors: &mut Diagnostics) -> Option<Distribution> {
        let shape = shape(key, self.get(key)?, &self.takes(key).times(), errors)?;
        Some(shape.distribution(shape.min().unsigned_abs()))
    }

    pub(crate) fn signed(&self, key: &str, errors: &mut Diagnostics) -> Option<SignedDistribution> {
        let shape = shape(key, self.get(key)?, &self.takes(key).times(), errors)?;
        Some(SignedDistribution { low: shape.min(), above: shape.distribution(0) })
    }

    pub(crate) fn span(&self, key: &str, errors: &mut Diagnostics) -> Option<Span> {
        span(key, self.get(key)?, self.takes(key).times(), errors)
    }
}
