//! Reads one cell of a list: a number in any common notation, with or without a unit.

use crate::gc_log::pattern;
use fencepost_model::Span;
use regex::Regex;
use std::sync::LazyLock;

static NUMBER: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"^[+-]?[.,]?[0-9](?:[0-9.,'’_\s]*[0-9])?(?:[eE][+-]?[0-9]+)?"));
/// Matches the digits before the decimal mark, if they are in groups of three.
static GROUPED: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\+?[1-9][0-9]{0,2}(?:[.,'’_\s][0-9]{3})+$"));

pub(super) enum Value<'a> {
    /// A number, whose decimal mark is not known yet.
    Number { digits: &'a str, unit: Option<Span> },
    /// A duration of another form, such as `1m 30s` or `00:00:30`.
    Time(Span),
}

impl Value<'_> {
    pub(super) fn of(cell: &str) -> Option<Value<'_>> {
        let number = NUMBER.find(cell).and_then(|found| {
            let unit = cell[found.end()..].trim_start();
            let unit = if unit.is_empty() { None } else { Some(unit_of(unit)?) };
            Some(Value::Number { digits: found.as_str(), unit })
        });
        number.or_else(|| cell.parse().ok().filter(|_| has_falling_units(cell)).map(Value::Time))
    }
}

/// Whether the terms of a duration form one value, as `1m 30s` does, and not a list, as `3ms 12s` does.
fn has_falling_units(cell: &str) -> bool {
    let units = cell.split(|letter: char| !letter.is_alphabetic()).filter_map(unit_of);
    !cell.contains(char::is_whitespace) || units.is_sorted_by(|first, next| first > next)
}

/// The length of a unit such as `ms`; `None` if the word is no unit of time.
pub(super) fn unit_of(word: &str) -> Option<Span> {
    word.chars().all(char::is_alphabetic).then(|| format!("1{word}").parse().ok())?
}

/// Whether a cell says that nothing was measured.
pub(super) fn is_absent(cell: &str) -> bool {
    ["", "-", "na", "n/a", "nan", "null", "none"].iter().any(|word| cell.eq_ignore_ascii_case(word))
}

/// The decimal mark of a column.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DecimalMark {
    Point,
    Comma,
    /// No number shows it. `1,234` is then ambiguous, and so is `1.234` in a file with semicolons.
    Unknown {
        trusts_points: bool,
    },
}

impl DecimalMark {
    /// Takes the mark from the first number that can be read in only one way.
    pub(super) fn of<'a>(mut cells: impl Iterator<Item = &'a str>, has_semicolons: bool) -> DecimalMark {
        let shown = cells.find_map(|cell| {
            let Value::Number { digits, .. } = Value::of(cell)? else { return None };
            match (number(digits, '.'), number(digits, ',')) {
                (Some(_), None) => Some(DecimalMark::Point),
                (None, Some(_)) => Some(DecimalMark::Comma),
                _ => None,
            }
        });
        shown.unwrap_or(DecimalMark::Unknown { trusts_points: !has_semicolons })
    }

    /// Reads a number. The error completes a sentence about it.
    pub(super) fn number(self, digits: &str) -> Result<f64, &'static str> {
        let (by_point, by_comma) = (number(digits, '.'), number(digits, ','));
        let read = match self {
            _ if digits.starts_with('-') => return Err("is negative"),
            _ if by_point.or(by_comma).is_none() => return Err("is not a number"),
            DecimalMark::Point => by_point,
            DecimalMark::Comma => by_comma,
            DecimalMark::Unknown { trusts_points: true } if !digits.contains(',') => by_point,
            DecimalMark::Unknown { .. } if by_point == by_comma => by_point,
            DecimalMark::Unknown { .. } => return Err("may have decimals or thousands"),
        };
        read.ok_or("has another decimal mark than the numbers before it")
    }
}

/// Reads a number with this decimal mark. Any other separator has to stand between groups of three digits.
fn number(digits: &str, mark: char) -> Option<f64> {
    let (whole, decimals) = digits.split_once(mark).unwrap_or((digits, ""));
    let mut plain = whole.to_owned();
    if GROUPED.is_match(whole) {
        plain.retain(|letter| letter.is_ascii_digit());
    }
    if digits.contains(mark) {
        plain += &format!(".{decimals}");
    } else if plain.contains('.') {
        return None;
    }
    plain.parse().ok()
}
