//! Converts decimal numbers of a log into whole nanoseconds, without floating point.

/// Parses a number such as `12`, `0.0123456` or `0,246`, in a unit of 10^`digits` nanoseconds. Some
/// runtimes write a comma, depending on their locale. Fractions of a nanosecond are dropped.
pub(super) fn nanos(text: &str, digits: u32) -> Option<u64> {
    let (whole, part) = text.split_once(['.', ',']).unwrap_or((text, "0"));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(whole) || !is_digits(part) {
        return None;
    }
    let whole = whole.parse::<u64>().ok()?.checked_mul(10u64.pow(digits))?;
    let kept = part.bytes().chain(std::iter::repeat(b'0')).take(digits as usize);
    whole.checked_add(kept.fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0')))
}

/// The decimal exponent that converts a unit to nanoseconds: one second is 10^9 ns.
pub(super) const SECONDS: u32 = 9;
pub(super) const MILLIS: u32 = 6;
pub(super) const MICROS: u32 = 3;

/// Parses a time such as `7.2s`, `500ms` or `3 ms`. The default unit is milliseconds.
pub(super) fn duration(text: &str) -> Option<u64> {
    let (number, unit) =
        text.split_at(text.find(|letter: char| letter.is_ascii_alphabetic()).unwrap_or(text.len()));
    let (digits, times) = match unit {
        "ms" | "" => (MILLIS, 1),
        "s" => (SECONDS, 1),
        "m" => (SECONDS, 60),
        "h" => (SECONDS, 3_600),
        "micros" => (MICROS, 1),
        "nanos" => (0, 1),
        _ => return None,
    };
    nanos(number.trim_end(), digits)?.checked_mul(times)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_exact_and_whatever_else_is_none() {
        for (text, digits, expected) in [
            ("0.0061608", SECONDS, 6_160_800),
            ("0,246", SECONDS, 246_000_000),
            ("5.123", MILLIS, 5_123_000),
            ("12", MILLIS, 12_000_000),
            ("0.1234567899", SECONDS, 123_456_789),
            ("5064714", 0, 5_064_714),
        ] {
            assert_eq!(nanos(text, digits), Some(expected), "{text}");
        }
        for text in
            ["", ".", "1.", ".5", "-1", "+1", "1e3", "1.2.3", "99999999999999999999", "20000000000", "１"]
        {
            assert_eq!(nanos(text, SECONDS), None, "{text}");
        }
    }

    #[test]
    fn units_count() {
        for (text, expected) in [
            ("7.2s", 7_200_000_000),
            ("500ms", 500_000_000),
            ("1.5m", 90_000_000_000),
            ("3 ms", 3_000_000),
            ("0.25", 250_000),
        ] {
            assert_eq!(duration(text), Some(expected), "{text}");
        }
        assert_eq!((duration("3 apples"), duration("s")), (None, None));
    }
}
