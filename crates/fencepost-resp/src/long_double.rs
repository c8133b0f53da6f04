//! The arithmetic of `INCRBYFLOAT`. Redis uses the 80-bit numbers of x86 processors, and writes
//! them with 17 decimals. In Redis 10.5 + 0.1 is 10.6; with ordinary 64-bit numbers it would be
//! 10.59999999999999964.

use super::reply::Bytes;
use rustc_apfloat::ieee::X87DoubleExtended;
use rustc_apfloat::{Float, Round};

/// Why two numbers could not be added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Error {
    /// The first operand is not a number.
    First,
    /// The second operand is not a number.
    Second,
    Infinite,
}

/// Adds two numbers given as text, and returns the sum as text.
pub fn sum(first: &[u8], second: &[u8]) -> Result<Bytes, Error> {
    let (first, second) = (parse(first).ok_or(Error::First)?, parse(second).ok_or(Error::Second)?);
    let sum = (first + second).value;
    if sum.is_finite() { Ok(format(sum).into_bytes()) } else { Err(Error::Infinite) }
}

fn parse(text: &[u8]) -> Option<X87DoubleExtended> {
    // Validate the text with the `f64` parser, because 80-bit floats have the same syntax.
    let short = super::number::parse_double(text)?;
    if short.is_infinite() {
        let infinity = X87DoubleExtended::INFINITY;
        return Some(if short > 0.0 { infinity } else { -infinity });
    }
    let text = std::str::from_utf8(text).ok()?;
    let parsed = X87DoubleExtended::from_str_r(text, Round::NearestTiesToEven).ok()?;
    Some(parsed.value)
}

/// Formats the number with 17 decimal places, without trailing zeros.
fn format(number: X87DoubleExtended) -> String {
    const SCALE: u128 = 10_u128.pow(17);
    let bits = number.to_bits();
    let (sign, exponent, mantissa) = (bits >> 79 & 1, (bits >> 64 & 0x7fff) as i32 - 16383 - 63, bits as u64);
    let sign = if sign == 1 && mantissa != 0 { "-" } else { "" };
    if exponent >= 0 {
        // A non-negative exponent means an integer. From 2^127 up, its last digits are printed inexactly.
        let whole = u128::from(mantissa).checked_shl(exponent as u32).filter(|_| exponent < 64);
        let rounded = || format!("{:.0}", mantissa as f64 * 2_f64.powi(exponent));
        return format!("{sign}{}", whole.map_or_else(rounded, |whole| whole.to_string()));
    }
    let shift = exponent.unsigned_abs();
    // The 64-bit mantissa times the 57-bit scale fits in a `u128`, so the product is exact. It is then
    // rounded half to even.
    let scaled = u128::from(mantissa) * SCALE;
    let (whole, rest) = match shift {
        1..=127 => (scaled >> shift, scaled & ((1 << shift) - 1)),
        _ => (0, 0),
    };
    let half = if shift <= 127 { 1_u128 << (shift - 1) } else { u128::MAX };
    let rounded = whole + u128::from(rest > half || rest == half && whole % 2 == 1);
    let text = format!("{}.{:017}", rounded / SCALE, rounded % SCALE);
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "0" { text.into() } else { format!("{sign}{text}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_are_those_of_redis() {
        for (first, second, expected) in [
            ("10.50", "0.1", "10.6"),
            ("10.6", "5.0e3", "5010.60000000000000009"),
            ("5010.60000000000000009", "-5110.6", "-100"),
            ("-100", "1234567.1", "1234467.10000000000002274"),
            ("3", "-3", "0"),
            ("0", "1e30", "1000000000000000000024696061952"),
        ] {
            let sum = sum(first.as_bytes(), second.as_bytes()).expect("both operands are numbers");
            assert_eq!(String::from_utf8_lossy(&sum), expected, "{first} + {second}");
        }
        assert_eq!(sum(b"x", b"1"), Err(Error::First));
        assert_eq!(sum(b"1", b"inf"), Err(Error::Infinite));
    }
}
