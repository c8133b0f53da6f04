//! Reads the distribution of a random time.

use crate::quantiles::{has_quantiles, points};
use crate::section::{Section, Value};
use crate::times::{signed, time};
use crate::{Diagnostics, keys};
use fencepost_model::{Distribution, Span};
use std::ops::RangeInclusive;
use toml::de::DeValue;

/// A distribution of times that may be negative, stored as its minimum plus a non-negative distribution.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SignedDistribution {
    low: i64,
    above: Distribution,
}

impl SignedDistribution {
    pub fn constant(nanos: i64) -> SignedDistribution {
        SignedDistribution { low: nanos, above: Distribution::constant(Span::ZERO) }
    }

    /// The value in nanoseconds at the quantile `rank / 2^64`.
    pub(crate) fn at(&self, rank: u64) -> i64 {
        self.low.saturating_add(i64::try_from(self.above.quantile(rank).0).unwrap_or(i64::MAX))
    }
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

impl Section<'_> {
    pub(crate) fn distribution(&self, key: &str, errors: &mut Diagnostics) -> Option<Distribution> {
        let shape = shape(key, self.get(key)?, &self.takes(key).times(), errors)?;
        Some(shape.distribution(shape.min().unsigned_abs()))
    }

    pub(crate) fn signed(&self, key: &str, errors: &mut Diagnostics) -> Option<SignedDistribution> {
        let shape = shape(key, self.get(key)?, &self.takes(key).times(), errors)?;
        Some(SignedDistribution { low: shape.min(), above: shape.distribution(0) })
    }
}
