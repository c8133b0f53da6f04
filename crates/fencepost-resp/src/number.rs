//! Numbers as Redis reads and writes them.

use super::reply::Failure;

/// Parses a whole number in the only form that Redis accepts: no sign `+`, no space, no leading
/// zero.
pub fn parse_integer(text: &[u8]) -> Option<i64> {
    let digits = text.strip_prefix(b"-").unwrap_or(text);
    let is_canonical = match digits {
        [b'0'] => text.len() == 1,
        [b'1'..=b'9', ..] => true,
        _ => false,
    };
    if !is_canonical {
        return None;
    }
    std::str::from_utf8(text).ok()?.parse().ok()
}

/// Parses an argument that has to be a whole number.
pub fn integer(text: &[u8]) -> Result<i64, Failure> {
    parse_integer(text).ok_or(Failure::NOT_AN_INTEGER)
}

/// Parses an argument that has to be a whole number of at least `least`.
pub fn at_least(least: usize, text: &[u8], error: &'static str) -> Result<usize, Failure> {
    let number = parse_integer(text).and_then(|number| usize::try_from(number).ok());
    number.filter(|number| *number >= least).ok_or(Failure::new(error))
}

/// Parses a number, which may have a fraction or be `inf`. `None` for anything else, including
/// `nan`.
pub fn parse_double(text: &[u8]) -> Option<f64> {
    let text = std::str::from_utf8(text).ok()?;
    let starts_well = text.starts_with(|first: char| !first.is_whitespace());
    let number: f64 = text.parse().ok()?;
    (starts_well && !number.is_nan()).then_some(number)
}

/// Parses an argument that has to be a number.
pub fn double(text: &[u8]) -> Result<f64, Failure> {
    parse_double(text).ok_or(Failure::NOT_A_FLOAT)
}

/// Formats a number as in replies, with up to 17 significant digits.
pub fn format_double(number: f64) -> String {
    format_digits(number, 17)
}

/// Formats a number with up to this many significant digits, as C does for `%g`.
pub fn format_digits(number: f64, digits: i32) -> String {
    if number.is_infinite() {
        return if number > 0.0 { "inf".into() } else { "-inf".into() };
    }
    if number.is_nan() {
        return "nan".into();
    }
    let scientific = format!("{number:.*e}", digits as usize - 1);
    let (mantissa, exponent) = scientific.split_once('e').expect("scientific notation has an exponent");
    let exponent: i32 = exponent.parse().expect("the exponent is an integer");
    let without_zeros = |text: &str| match text.contains('.') {
        true => text.trim_end_matches('0').trim_end_matches('.').to_owned(),
        false => text.to_owned(),
    };
    if (-4..digits).contains(&exponent) {
        let decimals = (digits - 1 - exponent) as usize;
        return without_zeros(&format!("{number:.decimals$}"));
    }
    let sign = if exponent < 0 { '-' } else { '+' };
    format!("{}e{sign}{:02}", without_zeros(mantissa), exponent.abs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_numbers_have_one_form() {
        for (text, number) in [("0", 0), ("-1", -1), ("42", 42), ("-9223372036854775808", i64::MIN)] {
            assert_eq!(parse_integer(text.as_bytes()), Some(number));
        }
        for text in ["", "-", "-0", "01", "+1", " 1", "1 ", "1.0", "9223372036854775808"] {
            assert_eq!(parse_integer(text.as_bytes()), None, "{text:?}");
        }
    }

    #[test]
    fn doubles_have_17_digits() {
        for (number, text) in [
            (1.1, "1.1000000000000001"),
            (3.0, "3"),
            (-0.5, "-0.5"),
            (1e17, "1e+17"),
            (12345678901234567.0, "12345678901234568"),
            (0.0001, "0.0001"),
            (0.00001, "1.0000000000000001e-05"),
            (f64::NEG_INFINITY, "-inf"),
        ] {
            assert_eq!(format_double(number), text);
        }
    }
}
