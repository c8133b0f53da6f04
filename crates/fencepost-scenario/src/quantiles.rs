//! Reads the quantiles of a distribution of times.

use crate::Diagnostics;
use crate::keys::QUANTILES;
use crate::section::{Section, wrong_type};
use crate::times::{signed, time};
use std::ops::{Range, RangeInclusive};
use toml::de::DeValue;

/// A quantile: its key, its cumulative probability in parts per million, and its value in nanoseconds.
pub(crate) type Point = (&'static str, u32, i64);

/// A probability of 1, in parts per million.
pub(crate) const WHOLE: u32 = 1_000_000;

pub(crate) fn has_quantiles(section: &Section<'_>) -> bool {
    QUANTILES.iter().any(|(key, _)| section.get(key.name).is_some())
}

/// Reads the quantiles of a table, from `min` to `max`. `name` is the table's name in error messages.
///
/// `min` defaults to 0, or to the lower bound if that is larger. It cannot default to the lowest given
/// quantile, because some values lie below that.
pub fn points(
    name: &str,
    section: &Section<'_>,
    bounds: &RangeInclusive<i64>,
    errors: &mut Diagnostics,
) -> Option<Vec<Point>> {
    let before = errors.len();
    let mut found: Vec<(Point, Range<usize>)> = Vec::new();
    let ends = [("min", 0), ("max", WHOLE)];
    let inner = QUANTILES.iter().map(|(key, rank)| (key.name, *rank));
    for (key, rank) in ends.into_iter().chain(inner) {
        let Some(value) = section.get(key) else { continue };
        let nanos = match value.get_ref() {
            DeValue::Table(_) if rank != WHOLE => {
                let fix = "a time; a point parts a key of TOML in two, so 99.9 % is `p999`";
                wrong_type::<i64>(key, "a time", fix, value, errors)
            }
            _ => time(key, value, bounds, errors),
        };
        found.extend(nanos.map(|nanos| ((key, rank, nanos), value.span())));
    }
    section.require("max", errors)?;
    if errors.len() > before {
        return None;
    }
    found.sort_by_key(|((_, rank, _), _)| *rank);
    let mut points: Vec<Point> = Vec::new();
    if section.get("min").is_none() {
        points.push(("min", 0, (*bounds.start()).max(0)));
    }
    for (point, span) in found {
        if let Some(before) = points.last().filter(|before| before.2 > point.2) {
            report_out_of_order(name, before, &point, span, section, errors);
            return None;
        }
        points.push(point);
    }
    Some(points)
}

/// Reports quantiles that are out of order, such as a p99 below the p50.
fn report_out_of_order(
    name: &str,
    before: &Point,
    point: &Point,
    span: Range<usize>,
    section: &Section<'_>,
    errors: &mut Diagnostics,
) {
    let least = signed(before.2);
    let (message, help) = if before.0 == "min" && section.get("min").is_none() {
        let message = format!(
            "`{}` of `{name}` is below \"{least}\", where a distribution without `min` begins",
            point.0
        );
        (message, "add `min`: the smallest value".to_owned())
    } else {
        let message = format!("`{}` of `{name}` is below its `{}`", point.0, before.0);
        (
            message,
            format!("quantiles rise with their rank: write \"{least}\" or more, or lower `{}`", before.0),
        )
    };
    errors.add("falling-quantiles", span, message, format!("less than \"{least}\""), help);
}
